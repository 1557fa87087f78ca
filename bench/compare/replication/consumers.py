"""Consumers that follow the end of a topic, or read it from its start. They read only the headers of batches."""

import mmap
import select
import struct
import time
from collections.abc import Sequence

from bench.compare.replication.loads import BatchId, IsOver, Load, Outcome, Topic
from tests.support.api_keys import FETCH, LIST_OFFSETS
from tests.support.client import LATEST, KafkaError
from tests.support.exchange import errors_in, exchange
from tests.support.kafka_wire import array, int8, int32, int64, request, string
from tests.support.log_files import BATCH_OVERHEAD
from tests.support.messages import partitions_of

FETCH_VERSION = 10  # the first that allows zstd
WAIT_MS, PARTITION_BYTES, RESPONSE_BYTES = 500, 1 << 20, 50 << 20  # the defaults of Kafka's consumer
RESPONSE_HEAD = struct.Struct(">8xhii")  # error, session, number of topics
PARTITION_HEAD = struct.Struct(">ih28xi")  # partition, error, bytes of records; there are no aborted transactions
BATCH_HEAD = struct.Struct(">qi11xi")  # base offset, length, last offset delta


def high_watermarks(topic: Topic) -> dict[int, int]:
    offsets: dict[int, int] = {}
    for address, partitions in topic.by_leader().items():
        latest = array([int32(partition) + int64(LATEST) for partition in partitions])
        with topic.connect(address) as connection:
            response = exchange(connection, LIST_OFFSETS, int32(-1) + int8(0) + array([string(topic.name) + latest]))
        if errors := errors_in(response):
            raise KafkaError(f"ListOffsets of {topic.name} got error codes {sorted(errors)}")
        offsets |= {each["index"]: each["offset"] for each in partitions_of(response)}
    return offsets


class Consumer:
    """Fetches from one broker, in a fetch session if the broker grants one. It adds what it gets to `outcome`."""

    def __init__(self, topic: Topic, address: str, offsets: dict[int, int], outcome: Outcome) -> None:
        self._name, self._offsets, self._outcome = topic.name, offsets, outcome
        self._socket = topic.connect(address).socket
        self._buffer = memoryview(mmap.mmap(-1, 2 * RESPONSE_BYTES, flags=mmap.MAP_PRIVATE))
        self._session = self._epoch = 0
        self._changed: set[int] = set()  # the partitions whose offset the session does not have yet

    def fileno(self) -> int:
        return self._socket.fileno()

    def has_reached(self, ends: dict[int, int]) -> bool:
        return all(offset >= ends[partition] for partition, offset in self._offsets.items())

    def rewind(self) -> None:
        self._offsets, self._changed = dict.fromkeys(self._offsets, 0), set(self._offsets)

    def send(self, wait_ms: int = WAIT_MS, partition_bytes: int = PARTITION_BYTES) -> None:
        wanted = [struct.pack(">iiqqi", partition, -1, self._offsets[partition], -1, partition_bytes)
                  for partition in (self._changed if self._session else self._offsets)]
        head = struct.pack(">iiiibii", -1, wait_ms, 1, RESPONSE_BYTES, 0, self._session, self._epoch)
        self._socket.sendall(request(FETCH, FETCH_VERSION, head + array([string(self._name) + array(wanted)] if wanted else []) + array([])))
        self._changed.clear()

    def receive(self) -> list[BatchId]:
        """Waits for the response, and returns its whole batches."""
        response = self._read(int.from_bytes(self._read(4)))
        error, self._session, topics = RESPONSE_HEAD.unpack_from(response)
        if error:
            raise KafkaError(f"Fetch of {self._name} got error code {error}")
        self._epoch = self._epoch + 1 if self._session else 0

        found: list[BatchId] = []
        at = RESPONSE_HEAD.size
        for _ in range(topics):
            at += 2 + len(self._name) + 4
            for _ in range(int.from_bytes(response[at - 4:at])):
                partition, error, size = PARTITION_HEAD.unpack_from(response, at)
                if error:
                    raise KafkaError(f"Fetch of {self._name}-{partition} got error code {error}")
                at += PARTITION_HEAD.size
                if size > 0:
                    found += self._advance(partition, response[at:at + size])
                    at += size
        return found

    def _advance(self, partition: int, records: memoryview) -> list[BatchId]:
        found, at = [], 0
        while at + BATCH_HEAD.size <= len(records):
            base_offset, length, last_delta = BATCH_HEAD.unpack_from(records, at)
            if at + BATCH_OVERHEAD + length > len(records):
                break
            at += BATCH_OVERHEAD + length
            found.append((partition, base_offset))
            self._offsets[partition] = base_offset + last_delta + 1

        self._changed.add(partition)
        self._outcome.size += at
        self._outcome.batches += len(found)
        return found

    def _read(self, size: int) -> memoryview:
        rest = self._buffer[:size]
        while rest:
            if not (received := self._socket.recv_into(rest)):
                raise ConnectionError(f"a leader of {self._name} has closed a consumer's connection")
            rest = rest[received:]
        return self._buffer[:size]


def tail(topic: Topic) -> Load:
    """Notes when each new batch arrives. At its end it still reads up to the high watermarks."""

    def poll(consumers: Sequence[Consumer], outcome: Outcome) -> None:
        for consumer in select.select(consumers, [], [], 0.02)[0]:
            outcome.done |= dict.fromkeys(consumer.receive(), time.monotonic())
            consumer.send()

    def run(is_over: IsOver) -> Outcome:
        outcome, starts = Outcome(), high_watermarks(topic)
        consumers = [Consumer(topic, address, {partition: starts[partition] for partition in partitions}, outcome)
                     for address, partitions in topic.by_leader().items()]
        for consumer in consumers:
            consumer.send(wait_ms=0)  # opens the session before the clock starts
            consumer.receive()
            consumer.send()

        while not is_over():
            poll(consumers, outcome)

        # ListOffsets would delay the batches that are on their way, so it waits for a pause.
        while select.select(consumers, [], [], 0.1)[0]:
            poll(consumers, outcome)
        ends = high_watermarks(topic)
        while not all(consumer.has_reached(ends) for consumer in consumers):
            poll(consumers, outcome)
        return outcome

    return run


def drain(topic: Topic, count: int, partition_bytes: int = PARTITION_BYTES, repeats: bool = True) -> Load:
    """`count` consumers for each leader share the partitions, and read them from their start."""

    def run(is_over: IsOver) -> Outcome:
        outcome, ends = Outcome(), high_watermarks(topic)
        consumers = [Consumer(topic, address, dict.fromkeys(partitions[first::count], 0), outcome)
                     for address, partitions in topic.by_leader().items() for first in range(count)]

        while not is_over() and (busy := [consumer for consumer in consumers if not consumer.has_reached(ends)]):
            for consumer in busy:
                consumer.send(partition_bytes=partition_bytes)
            for consumer in busy:
                consumer.receive()
                if repeats and consumer.has_reached(ends):
                    consumer.rewind()
        return outcome

    return run
