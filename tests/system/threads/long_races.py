"""Lets the threads of three `join` brokers meet, for ThreadSanitizer: `scripts/test --long tsan`. It runs with any build."""

import contextlib
import functools
import itertools
import random
import re
import signal
import socket
import struct
import time

from bench.compare.replication.batches import batch_of
from tests.support.api_keys import FETCH, PRODUCE
from tests.support.client import KafkaError
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.support.record_batches import record_batch
from tests.system.threads.brokers import NETWORK_THREADS, PROTOCOLS, JoinThreadsTestCase, cpu_times
from tests.system.threads.clients import PATIENCE_SECONDS, NotLeader, fetch_request, intact_batches, produce_request, receive, repeating
from tests.system.threads.crowds import NarrowClient

MEMBERS = (2, 3, 4)
PLACEMENT = 2 * [[2, 3, 4], [3, 4, 2], [4, 2, 3]]
KEPT, EXPIRING, DELETED = "kept", "expiring", "deleted"
SEGMENT_BYTES = 1 << 20
SECONDS = 75  # no round begins later, unless a broker has not had its turn
SANITIZER_REPORT = re.compile(r"^.*\w+Sanitizer", re.MULTILINE)


def is_served(connection, api, frame):
    connection.send(frame)
    try:
        receive(connection, api)
    except NotLeader:
        return False
    return True


class RacesTest(JoinThreadsTestCase):
    def test_elections_truncations_deletions_and_leaving_clients_lose_nothing(self):
        self.addCleanup(self.check_for_reports)  # also after another failure, which a report may explain
        for broker in MEMBERS:
            self.start_member(broker, [self.work / f"broker{broker}{letter}" for letter in "ab"])
        self.ledger.create(KEPT, PLACEMENT, min_insync_replicas=2, segment_bytes=SEGMENT_BYTES)
        self.ledger.create(EXPIRING, PLACEMENT, segment_bytes=SEGMENT_BYTES, retention_bytes=SEGMENT_BYTES, file_delete_delay_ms=0)

        partitions, protocols = range(len(PLACEMENT)), itertools.cycle(PROTOCOLS)
        self.producers = [self.producer(KEPT, partition, next(protocols)) for partition in partitions for _ in range(2)]
        consumers = [self.consumer(KEPT, partition, next(protocols)) for partition in partitions]
        reads, leaves = [consumer.read for consumer in consumers], [functools.partial(self.leave, random.Random(seed)) for seed in (1, 2)]
        with repeating([producer.write for producer in self.producers], 0.3) as self.raise_failure, repeating(reads + leaves, 0.05):
            self.play_rounds()

        for consumer in consumers:
            consumer.check(self.producers)
        self.ledger.wait_for_full_isr(KEPT)
        threads = {len(cpu_times(run, "network-")) for run in self.members.values()}
        for run in self.members.values():
            self.assertEqual(run.terminate(PATIENCE_SECONDS), EXIT_DONE, str(run))

        for partition in partitions:
            first, *others = (read_log(self.partition_dir(broker, KEPT, partition)) for broker in MEMBERS)
            for other in others:
                self.assert_equal_logs(f"{KEPT}-{partition}", other, first)
        self.assertEqual(threads, {NETWORK_THREADS})

    def check_for_reports(self):
        for broker, run in self.members.items():
            if report := SANITIZER_REPORT.search(run.stderr):
                self.fail(f"broker {broker} has printed:\n{run.stderr[report.start():][:20_000]}")

    def play_rounds(self):
        end = time.monotonic() + SECONDS
        for number, broker in enumerate(itertools.cycle(MEMBERS)):
            if number >= len(MEMBERS) and time.monotonic() > end:
                return

            for topic, partition in itertools.product((KEPT, EXPIRING), range(len(PLACEMENT))):
                self.elect(topic, partition, PLACEMENT[partition][(number + 1) % len(MEMBERS)])
            self.wait_for_producers()

            self.truncate(broker, number % len(PLACEMENT))
            self.wait_for_producers()
            self.delete_busy_topic(broker)

    def wait_for_producers(self):
        def have_written():
            self.raise_failure()
            return all(len(producer.confirmed) > count for producer, count in counts.items())

        counts = {producer: len(producer.confirmed) for producer in self.producers}
        wait_until(have_written, "a further batch of each producer", PATIENCE_SECONDS)

    @contextlib.contextmanager
    def paused(self, brokers):
        try:
            for broker in brokers:
                self.members[broker].process.send_signal(signal.SIGSTOP)
            yield
        finally:
            for broker in brokers:
                self.members[broker].process.send_signal(signal.SIGCONT)

    def truncate(self, broker, partition):
        """Lets the broker append batches that its followers lack, and elects one of those. The broker keeps running."""
        def has_lost_record():
            try:
                return lost.encode() in read_log(self.partition_dir(broker, KEPT, partition))
            except FileNotFoundError:  # the truncation is deleting a segment
                return True

        def leads():
            return is_served(connection, PRODUCE, produce_request(KEPT, partition, batch_of(9), acks=1))

        lost, followers = "a record that only the old leader has", [other for other in MEMBERS if other != broker]
        self.elect(KEPT, partition, broker)
        with self.listeners[broker].connect() as connection:
            wait_until(leads, f"broker {broker} leads", PATIENCE_SECONDS)
            with self.paused(followers):
                time.sleep(1)  # the followers' last fetches end. If one is late, it ends within the large batches
                for batch in (*4 * [batch_of(600)], record_batch([(None, lost)])):
                    self.assertTrue(is_served(connection, PRODUCE, produce_request(KEPT, partition, batch, acks=1)))
                self.assertTrue(has_lost_record())

                self.elect(KEPT, partition, followers[0])
                wait_until(lambda: not leads(), f"broker {broker} follows", PATIENCE_SECONDS, 0.02)
        wait_until(lambda: not has_lost_record(), f"broker {broker} truncates {KEPT}-{partition}", PATIENCE_SECONDS, 0.3)

    def delete_busy_topic(self, broker):
        """Deletes a topic during appends, a waiting fetch and half-sent responses. Those stay valid, or their connections close."""
        def is_removed():
            return not any((log_dir / f"{DELETED}-0").exists() for member in MEMBERS for log_dir in self.log_dirs[member])

        self.ledger.create(DELETED, [sorted(MEMBERS, key=lambda member: member != broker)], segment_bytes=SEGMENT_BYTES, file_delete_delay_ms=0)
        for _ in range(3):
            self.admin.put_batch(DELETED, 0, batch_of(900), seconds=PATIENCE_SECONDS)

        with contextlib.ExitStack() as stack:
            waiting = stack.enter_context(self.listeners[broker].connect())
            waiting.send(fetch_request(DELETED, [0], self.admin.offset(DELETED, 0), bytes_min=4 << 20, wait_ms=5000))
            readers = [stack.enter_context(self.listeners[broker].connect(protocol, NarrowClient)) for protocol in PROTOCOLS]
            for reader in readers:
                reader.send(fetch_request(DELETED, [0]))

            writers = [stack.enter_context(self.listeners[broker].connect(protocol)) for protocol in PROTOCOLS]
            frames = [produce_request(DELETED, 0, batch_of(20), acks) for acks in (1, 1, -1)]
            with repeating([functools.partial(is_served, writer, PRODUCE, frame) for writer, frame in zip(writers, frames)], 0.002):
                self.admin.delete_topic(DELETED)
                wait_until(is_removed, f"the removal of {DELETED}", PATIENCE_SECONDS)

            for reader in (waiting, *readers):
                with contextlib.suppress(ConnectionError, KafkaError):
                    list(intact_batches(receive(reader, FETCH)["records"] or b""))

    def leave(self, chance):
        """Connects, and leaves within a request, before its response, or within that."""
        partition = chance.randrange(len(PLACEMENT))
        produce = produce_request(EXPIRING, partition, batch_of(chance.choice((1, 12, 200))), acks=chance.choice((1, -1)))
        topic, frame, awaits_response = chance.choice((
            (EXPIRING, produce[:chance.randrange(1, len(produce))], False),
            (EXPIRING, produce, False),
            (EXPIRING, 3 * produce, True),
            (KEPT, fetch_request(KEPT, [partition], self.producers[2 * partition].confirmed[-1][0], bytes_min=4 << 20, wait_ms=10_000), False),
            (KEPT, fetch_request(KEPT, [partition]), True)))

        with self.connect(topic, partition, chance.choice(PROTOCOLS), NarrowClient) as connection:
            resets = chance.random() < 0.5
            connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", resets, 0))
            connection.send(frame)
            if awaits_response:
                connection.socket.recv(10)
            time.sleep(chance.choice((0, 0.001, 0.02)))
