"""The requests of a connection take effect in their order, whichever threads serve it."""

import contextlib
import functools
import os
import time
import unittest

from bench.compare.replication.batches import batch_of, with_zstd
from tests.support.limits_checks import cpu_seconds
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.threads.brokers import NETWORK_THREADS, PROTOCOLS, LeadThreadsTestCase, cpu_times
from tests.system.threads.clients import mixed_batches, repeating

TOPIC = "orders"


class OrderTest(LeadThreadsTestCase):
    def start_clients(self, shapes):
        """Gives each of two partitions a producer and a consumer for each protocol."""
        self.broker.client.create(TOPIC, 2)
        self.producers = [self.producer(TOPIC, partition, protocol, shapes) for partition in range(2) for protocol in PROTOCOLS]
        self.consumers = [self.consumer(TOPIC, partition, protocol) for partition in range(2) for protocol in PROTOCOLS]

    def check_records_and_exit(self):
        for consumer in self.consumers:
            consumer.check(self.producers)
        self.assertEqual(self.broker.terminate(), EXIT_DONE, str(self.broker))

    def test_five_requests_in_flight_keep_their_order(self):
        self.check_order(syncs=False)

    def test_they_keep_their_order_while_they_wait_for_syncs(self):
        self.check_order(syncs=True)

    def check_order(self, syncs):
        self.start_broker(syncs=syncs)
        self.start_clients([batch_of(300), *3 * mixed_batches()])

        writes = [functools.partial(producer.write, 300) for producer in self.producers]
        with repeating([consumer.read for consumer in self.consumers]), repeating(writes):
            pass

        threads = [len(cpu_times(self.broker, name)) for name in ("network-", "writer")]
        self.check_records_and_exit()
        self.assertEqual(threads, [NETWORK_THREADS, 1])

    def network_threads_run_during(self, work):
        before = cpu_times(self.broker, "network-")
        work()
        return cpu_times(self.broker, "network-") != before

    def load(self):
        """The broker spreads its connections once it uses half a core for 100 ms."""
        with repeating([producer.write for producer in self.producers]):
            wait_until(lambda: self.network_threads_run_during(lambda: time.sleep(0.3)), "the connections move to the network threads", 120)

    def quiet(self):
        """The broker gathers its connections once it uses less than a fifth of a core for a second."""
        def trickle():
            for producer in self.producers:
                before = cpu_seconds(self.broker.process)
                producer.write(2)
                time.sleep(max(0.1, 10 * (cpu_seconds(self.broker.process) - before)))

        wait_until(lambda: not self.network_threads_run_during(trickle), "the connections leave the network threads", 120)

    @unittest.skipIf(len(os.sched_getaffinity(0)) < 2, "on one core a broker starts no network threads")
    def test_connections_lose_nothing_through_load_quiet_and_load(self):
        self.start_broker("auto")
        with contextlib.suppress(PermissionError):  # without this priority, the load may take long on a busy machine
            os.setpriority(os.PRIO_PROCESS, self.broker.process.pid, -10)
        costly = with_zstd(batch_of(30_000, 0))  # the broker checks each record, so it works harder than the clients
        self.start_clients([costly, batch_of(1), costly, batch_of(9)])

        with repeating([consumer.read for consumer in self.consumers], pause_seconds=0.05):
            self.load()
            self.quiet()
            self.load()

        self.check_records_and_exit()
