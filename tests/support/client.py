"""A small Kafka client, so that the tests of stored files need no JVM."""

import io
import struct
import time
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple, TypeVar

from tests.support.kafka_wire import (
    DESCRIBE_CONFIGS,
    INCREMENTAL_ALTER_CONFIGS,
    METADATA,
    OFFSET_COMMIT,
    OFFSET_FETCH,
    PRODUCE,
    WireClient,
    array,
    crc32c,
    data,
    int8,
    int16,
    int32,
    int64,
    request,
    string,
    varint,
)
from tests.support.log_files import BATCH_HEADER, batches

FETCH, LIST_OFFSETS, LIST_GROUPS, CREATE_TOPICS, DELETE_RECORDS, CREATE_PARTITIONS, DELETE_GROUPS = 1, 2, 16, 19, 21, 37, 42
DELETE_TOPICS = 20
TOPIC, BROKER = 2, 4  # what has settings
SET_BY_CLIENT = (1, 2)  # the sources of a setting: DYNAMIC_TOPIC_CONFIG, DYNAMIC_BROKER_CONFIG
EARLIEST, LATEST = -2, -1
TIMEOUT_MS = 30_000

Item = TypeVar("Item")
Record = tuple[str | None, str | None]  # key and value


class KafkaError(AssertionError):
    """A response has an error code."""


class Partition(NamedTuple):
    leader: int
    replicas: list[int]
    isr: list[int]


def numbered(topic: str, partition: int, numbers: Iterable[int]) -> dict[int, str]:
    """Returns the values that Client.produce writes, by their offset in the cluster that they are written to."""
    return {number: f"record {number} of {topic}-{partition}" for number in numbers}


class Reader(io.BytesIO):
    def numbers(self, layout: str) -> tuple[int, ...]:
        return struct.unpack(">" + layout, self.read(struct.calcsize(">" + layout)))

    def number(self, layout: str) -> int:
        return self.numbers(layout)[0]

    def varint(self) -> int:
        value = shift = 0
        while True:
            byte = self.number("B")
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value >> 1 ^ -(value & 1)

    def string(self) -> str:
        return self.read(max(self.number("h"), 0)).decode()

    def key_or_value(self) -> str | None:
        length = self.varint()
        return None if length < 0 else self.read(length).decode(errors="replace")

    def array(self, read_item: Callable[[], Item]) -> list[Item]:
        return [read_item() for _ in range(self.number("i"))]

    def check_error(self) -> None:
        if code := self.number("h"):
            raise KafkaError(f"error code {code}")

    def check_only_partition(self) -> None:
        """Reads the response about one partition up to and including its error code."""
        self.number("i")
        self.string()
        self.numbers("ii")
        self.check_error()


def only_partition(topic: str, partition: int, fields: bytes) -> bytes:
    return array([string(topic) + array([int32(partition) + fields])])


def record_batch(keys_and_values: Sequence[tuple[str, str | None]], age_ms: int = 0) -> bytes:
    records = b""
    for delta, pair in enumerate(keys_and_values):
        fields = (varint(-1) if text is None else varint(len(text)) + text.encode() for text in pair)
        record = int8(0) + varint(0) + varint(delta) + b"".join(fields) + varint(0)
        records += varint(len(record)) + record
    count, now = len(keys_and_values), int64(time.time_ns() // 1_000_000 - age_ms)
    no_producer = int64(-1) + int16(-1) + int32(-1)
    content = int16(0) + int32(count - 1) + now + now + no_producer + int32(count) + records
    return int64(0) + data(int32(-1) + int8(2) + crc32c(content).to_bytes(4, "big") + content)


def records_in(log: bytes) -> dict[int, Record]:
    """Returns the records of uncompressed record batches, by offset."""
    found = {}
    for at, base_offset, size in batches(log):
        records = Reader(log[at + BATCH_HEADER - 4:at + size])
        for _ in range(records.number("i")):
            record = Reader(records.read(records.varint()))
            _attributes, _time, offset = record.read(1), record.varint(), base_offset + record.varint()
            assert offset not in found, f"offset {offset} is there twice"
            found[offset] = record.key_or_value(), record.key_or_value()
    return found


def values_in(log: bytes) -> dict[int, str]:
    return {offset: value or "" for offset, (_, value) in records_in(log).items()}


class Client:
    """Sends every request to one broker. The caller must choose the partition's leader, or the group's coordinator."""

    def __init__(self, address: str) -> None:
        self.address = address

    def _call(self, api: int, version: int, body: bytes = b"") -> Reader:
        with WireClient(self.address, seconds=60) as connection:
            response = connection.call(request(api, version, body))
        if response is None:
            raise ConnectionResetError(f"{self.address} closed the connection at a request with API key {api}")
        return Reader(response)

    def topics(self) -> dict[str, list[Partition]]:
        response = self._call(METADATA, 1, int32(-1))
        response.array(lambda: (response.number("i"), response.string(), response.number("i"), response.string()))  # brokers
        response.number("i")  # the controller

        def brokers() -> list[int]:
            return response.array(lambda: response.number("i"))

        def partition() -> tuple[int, Partition]:
            _error, index, leader = response.numbers("hii")
            return index, Partition(leader, brokers(), sorted(brokers()))

        def topic() -> tuple[str, list[Partition]]:
            _error, name, _is_internal = response.number("h"), response.string(), response.number("b")
            return name, [each for _, each in sorted(response.array(partition))]

        return dict(response.array(topic))

    def create(self, topic: str, partitions: int = 1) -> None:
        self._call(CREATE_TOPICS, 2, array([string(topic) + int32(partitions) + int16(1) + array([]) + array([])]) + int32(TIMEOUT_MS) + int8(0))
        assert len(self.topics()[topic]) == partitions

    def delete(self, topic: str) -> None:
        self._call(DELETE_TOPICS, 1, array([string(topic)]) + int32(TIMEOUT_MS))
        assert topic not in self.topics()

    def grow(self, topic: str, partitions: int) -> None:
        self._call(CREATE_PARTITIONS, 0, array([string(topic) + int32(partitions) + int32(-1)]) + int32(TIMEOUT_MS) + int8(0))
        assert len(self.topics()[topic]) == partitions

    def produce(self, topic: str, partition: int, numbers: range) -> None:
        """Writes one batch with acks=all. The key is the number's last digit. REQUIRES: the log ends at the first number."""
        offset = self.put(topic, partition, [(str(number % 10), value) for number, value in numbered(topic, partition, numbers).items()])
        assert offset == numbers[0], f"{topic}-{partition} ended at {offset}, not at {numbers[0]}"

    def put(self, topic: str, partition: int, keys_and_values: Sequence[tuple[str, str | None]], age_ms: int = 0) -> int:
        """Writes one batch with acks=all, and returns its offset. A value of None is a tombstone."""
        batch = record_batch(keys_and_values, age_ms)
        response = self._call(PRODUCE, 3, int16(-1) + int16(-1) + int32(TIMEOUT_MS) + only_partition(topic, partition, data(batch)))
        response.check_only_partition()
        return response.number("q")

    def offset(self, topic: str, partition: int, which: int = LATEST) -> int:
        response = self._call(LIST_OFFSETS, 1, int32(-1) + only_partition(topic, partition, int64(which)))
        response.check_only_partition()
        return response.numbers("qq")[1]

    def read(self, topic: str, partition: int) -> dict[int, str]:
        """Returns the values from the log start offset to the high watermark, by offset."""
        return {offset: value or "" for offset, (_, value) in self.read_records(topic, partition).items()}

    def read_records(self, topic: str, partition: int) -> dict[int, Record]:
        records: dict[int, Record] = {}
        position, end = self.offset(topic, partition, EARLIEST), self.offset(topic, partition)
        while position < end:
            wanted = only_partition(topic, partition, int64(position) + int32(1 << 20))
            response = self._call(FETCH, 4, int32(-1) + int32(0) + int32(0) + int32(1 << 20) + int8(0) + wanted)
            response.number("i")  # throttle time
            response.check_only_partition()
            response.numbers("qq")  # high watermark, last stable offset
            response.array(lambda: response.numbers("qq"))  # aborted transactions
            log = response.read(response.number("i"))  # may end with a part of a batch
            whole = log[:max((at + size for at, _, size in batches(log) if at + size <= len(log)), default=0)]
            fetched = {offset: record for offset, record in records_in(whole).items() if offset >= position}
            assert fetched, f"{topic}-{partition} has no records from {position} on, but ends at {end}"
            records |= fetched
            position = max(fetched) + 1
        return records

    def delete_records(self, topic: str, partition: int, before: int) -> None:
        self._call(DELETE_RECORDS, 1, only_partition(topic, partition, int64(before)) + int32(TIMEOUT_MS))
        assert self.offset(topic, partition, EARLIEST) == before

    def groups(self) -> list[str]:
        response = self._call(LIST_GROUPS, 0)
        response.check_error()
        return sorted(name for name, _protocol in response.array(lambda: (response.string(), response.string())))

    def delete_group(self, group: str) -> None:
        response = self._call(DELETE_GROUPS, 0, array([string(group)]))
        _throttle_time_and_count, _name = response.numbers("ii"), response.string()
        response.check_error()

    def commit(self, group: str, topic: str, partition: int, offset: int, metadata: str = "", retention_ms: int = -1) -> None:
        committed = only_partition(topic, partition, int64(offset) + string(metadata))
        self._call(OFFSET_COMMIT, 2, string(group) + int32(-1) + string("") + int64(retention_ms) + committed).check_only_partition()

    def committed(self, group: str) -> dict[tuple[str, int], tuple[int, str]]:
        """Returns offset and metadata by topic and partition."""
        response = self._call(OFFSET_FETCH, 2, string(group) + int32(-1))
        offsets = {}
        for _ in range(response.number("i")):
            topic = response.string()
            for _ in range(response.number("i")):
                partition, offset = response.numbers("iq")
                offsets[topic, partition] = offset, response.string()
                response.check_error()
        response.check_error()
        return offsets

    def settings(self, name: str, kind: int = TOPIC) -> dict[str, str]:
        """Returns the settings that clients have given to the topic or broker."""
        response = self._call(DESCRIBE_CONFIGS, 1, array([int8(kind) + string(name) + int32(-1)]) + int8(0))
        response.numbers("ii")  # throttle time, number of results
        response.check_error()
        _message, _kind, _name = response.string(), response.number("b"), response.string()
        settings = {}
        for _ in range(response.number("i")):
            key, value = response.string(), response.string()
            _read_only, source, _sensitive, _synonyms = response.numbers("bbbi")
            if source in SET_BY_CLIENT:
                settings[key] = value
        return settings

    def set(self, name: str, key: str, value: object, kind: int = TOPIC) -> None:
        change = array([string(key) + int8(0) + string(str(value))])
        response = self._call(INCREMENTAL_ALTER_CONFIGS, 0, array([int8(kind) + string(name) + change]) + int8(0))
        response.numbers("ii")  # throttle time, number of results
        response.check_error()
