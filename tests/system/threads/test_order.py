"""The requests of a connection take effect in their order, whichever threads serve it."""

import functools
import time

from bench.compare.replication.batches import batch_of, with_zstd
from tests.support.program_runs import EXIT_DONE
from tests.system.threads.brokers import NETWORK_THREADS, PROTOCOLS, LeadThreadsTestCase, cpu_times
from tests.system.threads.clients import mixed_batches, repeating

TOPIC = "orders"
PHASE_SECONDS_MAX = 4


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
        self.start_broker()
        self.start_clients([batch_of(300), *3 * mixed_batches()])

        writes = [functools.partial(producer.write, 300) for producer in self.producers]
        with repeating([consumer.read for consumer in self.consumers]), repeating(writes):
            pass

        threads = [len(cpu_times(self.broker, name)) for name in ("network-", "writer")]
        self.check_records_and_exit()
        self.assertEqual(threads, [NETWORK_THREADS, 1])

    def reaches(self, uses_network_threads, work):
        """Repeats the work until the network threads run during it, or rest. Returns False if that takes too long."""
        deadline = time.monotonic() + PHASE_SECONDS_MAX
        while time.monotonic() < deadline:
            before = cpu_times(self.broker, "network-")
            work()
            if (cpu_times(self.broker, "network-") != before) == uses_network_threads:
                return True
        return False

    def load(self):
        with repeating([producer.write for producer in self.producers]):
            return self.reaches(True, lambda: time.sleep(0.3))

    def quiet(self):
        def trickle():
            for producer in self.producers:
                producer.write(2)
                time.sleep(0.1)

        return self.reaches(False, trickle)

    def test_connections_lose_nothing_through_load_quiet_and_load(self):
        self.start_broker("auto")
        costly = with_zstd(batch_of(30_000, 0))  # the broker checks each record, so it works harder than the clients
        self.start_clients([costly, batch_of(1), costly, batch_of(9)])

        with repeating([consumer.read for consumer in self.consumers], pause_seconds=0.05):
            has_moved = self.load() and self.quiet() and self.load()

        self.check_records_and_exit()
        if not has_moved:
            self.skipTest("the records are right, but the connections have not moved three times: that needs two cores, and half of one free")
