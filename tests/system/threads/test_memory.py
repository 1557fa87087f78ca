"""1,000 clients that send faster than the disk takes, never finish a request, or never read, keep `lead` within its stated memory."""

import contextlib

from bench.compare.replication.batches import batch_of
from tests.support.api_keys import METADATA, PRODUCE
from tests.support.kafka_wire import request
from tests.support.program_runs import EXIT_DONE
from tests.system.threads.brokers import PLAINTEXT, SSL, LeadThreadsTestCase
from tests.system.threads.clients import PATIENCE_SECONDS, fetch_request, mixed_batches, produce_request, receive, repeating
from tests.system.threads.crowds import CLIENTS, PER_CONNECTION, Flood, NarrowClient, Trickle, allow_many_files, peak_memory, stated_memory

CROWDED, OTHER = "crowded", "other"


class MemoryTest(LeadThreadsTestCase):
    def setUp(self):
        allow_many_files()
        self.start_broker()

    @contextlib.contextmanager
    def crowd(self, protocol, per_connection=PER_CONNECTION):
        """Yields the connections. Another client writes and reads meanwhile, and a new one before they close."""
        self.broker.client.create(OTHER)
        producer, consumer = self.producer(OTHER, 0, protocol, mixed_batches()), self.consumer(OTHER, 0, protocol)
        before = peak_memory(self.broker)

        connections = [self.enterContext(self.listeners.connect(protocol, NarrowClient)) for _ in range(CLIENTS)]
        with repeating([producer.write, consumer.read], pause_seconds=0.1):
            yield connections

        consumer.check([producer, self.producer(OTHER, 0, protocol, mixed_batches())])
        self.assertLessEqual(peak_memory(self.broker) - before, stated_memory(log_dirs=1, per_connection=per_connection))
        self.assertEqual(self.broker.terminate(), EXIT_DONE, str(self.broker))

    def test_requests_of_1_mb_wait_in_their_sockets(self):
        self.broker.client.create(CROWDED)
        self.broker.client.set(CROWDED, "flush.messages", 1)  # so the disk is slower than the clients

        with self.crowd(PLAINTEXT) as connections:
            flood = Flood(connections, produce_request(CROWDED, 0, batch_of(1, 1_000_000)))
            self.assertTrue(flood.send(PATIENCE_SECONDS), "the broker has stopped reading")
            self.assertCountEqual([receive(connection, PRODUCE)["offset"] for connection in connections], range(CLIENTS))

    def test_unfinished_requests_of_any_kind_lose_their_connections(self):
        """These connections have neither TLS nor responses, so they need little memory beside their two rooms."""
        frames = produce_request(CROWDED, 0, bytes(1_000_000)), request(METADATA, 1, bytes(1_500_000))

        with self.crowd(PLAINTEXT, per_connection=64 << 10) as connections:
            halves = [Trickle(connections[half::2], frame[:-100_000], 1 << 20) for half, frame in enumerate(frames)]
            with repeating([half.send for half in halves], pause_seconds=0.02):
                self.broker.wait_for_output("large requests are waiting for space")
                self.broker.wait_for_output("closed, because other clients are waiting for the memory held by this client's unfinished request")

    def test_slow_producers_that_keep_sending_get_their_records_in(self):
        """Together they need more than the room. Each needs 5 s, which is longer than a silent client may keep its room."""
        self.broker.client.create(CROWDED)
        connections = [self.enterContext(self.listeners.connect(PLAINTEXT, NarrowClient)) for _ in range(100)]
        trickle = Trickle(connections, produce_request(CROWDED, 0, batch_of(1, 700_000)), 14_000)

        with repeating([trickle.send], pause_seconds=0.1):
            self.assertCountEqual([receive(connection, PRODUCE)["offset"] for connection in connections], range(100))

    def leave_responses_unread(self, protocol):
        """A response has 2 MB in small batches, which a broker may copy, and 2 MB in large ones, which it may send from their files."""
        shapes = 256 * [batch_of(8)] + 2 * [batch_of(1000)]
        self.broker.client.create(CROWDED, len(shapes))
        for partition, batch in enumerate(shapes):
            self.broker.client.put_batch(CROWDED, partition, batch)
        frames = [fetch_request(CROWDED, range(len(shapes))[::direction]) for direction in (1, -1)]

        with self.crowd(protocol) as connections:
            for number, connection in enumerate(connections):
                connection.send(2 * frames[number % 2])
            for connection in connections:
                with contextlib.suppress(ConnectionError):  # the broker may close such a connection
                    connection.socket.recv(1)  # waits until the response has begun

    def test_unread_responses_stay_in_their_files(self):
        self.leave_responses_unread(PLAINTEXT)

    def test_unread_responses_stay_in_their_files_with_tls(self):
        self.leave_responses_unread(SSL)
