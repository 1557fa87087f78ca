"""Idempotent producers with five requests in flight, and consumers that compare a log with what those have sent."""

import concurrent.futures
import contextlib
import io
import itertools
import struct
import threading
import time

from bench.compare.json_batches import CRC_END, crc32c
from bench.compare.replication.batches import batch_of, with_zstd
from tests.support.api_keys import FETCH, INIT_PRODUCER_ID, PRODUCE
from tests.support.client import KafkaError
from tests.support.exchange import errors_in, one_partition
from tests.support.kafka_wire import array, data, int16, int32, request, string
from tests.support.log_files import base_offset, batches, last_offset
from tests.support.messages import RESPONSES, Codec, partitions_of
from tests.support.retrying_client import PASSING_ERRORS

PATIENCE_SECONDS = 180
IN_FLIGHT = 5
VERSIONS = {PRODUCE: 7, FETCH: 10}  # the first that allow zstd
CRC_AT = CRC_END - 4
PRODUCER_AT, PRODUCER = 43, struct.Struct(">qhi")  # id, epoch and sequence


class NotLeader(KafkaError):
    """The response has an error that an election explains."""


def mixed_batches():
    """Returns batches on both sides of 8 KiB, above which a writer appends, and of 16 KiB, above which a request needs room."""
    return [batch_of(40), batch_of(1, 10), with_zstd(batch_of(64)), batch_of(1), batch_of(9), with_zstd(batch_of(2)), batch_of(7)]


def produce_request(topic, partition, batch, acks=-1, timeout_seconds=PATIENCE_SECONDS):
    head = int16(-1) + int16(acks) + int32(1000 * timeout_seconds)
    return request(PRODUCE, VERSIONS[PRODUCE], head + one_partition(topic, partition, data(batch)))


def fetch_request(topic, partitions, offset=0, bytes_min=1, wait_ms=200, bytes_max=4 << 20):
    head = struct.pack(">iiiibii", -1, wait_ms, bytes_min, bytes_max, 0, 0, -1)  # without a session
    wanted = [struct.pack(">iiqqi", partition, -1, offset, -1, bytes_max) for partition in partitions]
    return request(FETCH, VERSIONS[FETCH], head + array([string(topic) + array(wanted)]) + array([]))


def receive(connection, api):
    """Returns the only partition of the next response. Raises an exception for an error code."""
    if (encoded := connection.receive()) is None:
        raise ConnectionResetError("the broker has closed the connection")

    response = Codec(api, VERSIONS[api]).decode(RESPONSES[api], io.BytesIO(encoded))
    if errors := errors_in(response):
        raise (NotLeader if errors <= PASSING_ERRORS else KafkaError)(f"the response to API key {api} has an error: {response}")
    [partition] = partitions_of(response)
    return partition


def intact_batches(records):
    """Yields the whole batches of a fetch response, and checks their CRCs."""
    for at, offset, size in batches(records):
        if len(batch := records[at:at + size]) == size:
            assert batch[CRC_AT:CRC_END] == crc32c(batch[CRC_END:]).to_bytes(4), f"the batch at offset {offset} is damaged"
            yield batch


class PartitionClient:
    """Has one connection, which `connect` returns. With `follows_leader` it connects again after an election.

    Any other error fails the test, and so does a connection that the broker closes."""

    def __init__(self, connect, topic, partition, follows_leader=False):
        self.topic, self.partition = topic, partition
        self._connect, self._follows_leader = connect, follows_leader
        self._connection = connect()

    def close(self):
        self._connection.socket.close()

    def _at_leader(self, action):
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                return action()
            except NotLeader:
                if not self._follows_leader or time.monotonic() > deadline:
                    raise
            self.close()
            time.sleep(0.1)
            self._connection = self._connect()


class Producer(PartitionClient):
    """Sends the batches of `shapes` in turn, with its own id and sequences. It gets the id through the client `admin`."""

    def __init__(self, admin, shapes, *args, **options):
        super().__init__(*args, **options)
        self.id = admin.call(INIT_PRODUCER_ID, int16(-1) + int32(60_000))["producer"]
        self.confirmed = []  # offset and CRC of each batch
        self._shapes, self._sequence, self._in_flight = itertools.cycle(shapes), 0, []
        self.write(1)  # alone, because a broker may accept any sequence from a producer that it does not know

    def write(self, count=2 * IN_FLIGHT):
        """Returns once this many further batches are confirmed."""
        total = len(self.confirmed) + count
        self._at_leader(lambda: self._write_until(total))

    def _write_until(self, total):
        for batch in self._in_flight:  # those of the last connection
            self._send(batch)

        while missing := total - len(self.confirmed):
            while len(self._in_flight) < min(IN_FLIGHT, missing):
                self._in_flight.append(self._next_batch())
                self._send(self._in_flight[-1])

            offset = receive(self._connection, PRODUCE)["offset"]
            self.confirmed.append((offset, self._in_flight.pop(0)[CRC_AT:CRC_END]))

    def _send(self, batch):
        self._connection.send(produce_request(self.topic, self.partition, batch))

    def _next_batch(self):
        shape = next(self._shapes)
        checked = shape[CRC_END:PRODUCER_AT] + PRODUCER.pack(self.id, 0, self._sequence) + shape[PRODUCER_AT + PRODUCER.size:]
        self._sequence += last_offset(shape) + 1
        return shape[:CRC_AT] + crc32c(checked).to_bytes(4) + checked


class Consumer(PartitionClient):
    """Reads a partition from offset 0."""

    def __init__(self, *args, **options):
        super().__init__(*args, **options)
        self._position = 0
        self._seen = {}  # by producer id, as Producer.confirmed

    def read(self, wait_ms=200):
        """Fetches once, and returns whether it has reached the high watermark."""
        def fetch():
            self._connection.send(fetch_request(self.topic, [self.partition], self._position, wait_ms=wait_ms))
            return receive(self._connection, FETCH)

        fetched = self._at_leader(fetch)
        for batch in intact_batches(fetched["records"] or b""):
            assert base_offset(batch) == self._position, f"{self.topic}-{self.partition}: offset {base_offset(batch)}, not {self._position}"
            self._seen.setdefault(PRODUCER.unpack_from(batch, PRODUCER_AT)[0], []).append((self._position, batch[CRC_AT:CRC_END]))
            self._position = last_offset(batch) + 1
        return self._position >= fetched["high_watermark"]

    def check(self, producers):
        """Reads to the end. Each confirmed batch must be there once, in its order, at its offset. REQUIRES: the producers rest."""
        own = [producer for producer in producers if (producer.topic, producer.partition) == (self.topic, self.partition)]
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not self.read(wait_ms=10) or self._position <= max(producer.confirmed[-1][0] for producer in own):
            assert time.monotonic() < deadline, f"{self.topic}-{self.partition} ends at {self._position}, before a confirmed batch"

        for producer in own:
            for confirmed, seen in itertools.zip_longest(producer.confirmed, self._seen.get(producer.id, [])):
                assert confirmed == seen, f"{self.topic}-{self.partition}, producer {producer.id}: {confirmed} was confirmed, {seen} was read"


@contextlib.contextmanager
def repeating(actions, pause_seconds=0):
    """Repeats each action on a thread of its own until the block ends, at least once.

    Yields a function that raises the exception of a failed action. The end of the block does that too."""
    has_ended = threading.Event()

    def repeat(action):
        action()
        while not has_ended.wait(pause_seconds):
            action()

    def raise_failure():
        for future in futures:
            if future.done():
                future.result()

    pool = concurrent.futures.ThreadPoolExecutor(len(actions))
    futures = [pool.submit(repeat, action) for action in actions]
    try:
        yield raise_failure
    finally:
        has_ended.set()
        pool.shutdown(wait=False)  # after a failure the actions may hang until the brokers are killed
    concurrent.futures.wait(futures)
    raise_failure()
