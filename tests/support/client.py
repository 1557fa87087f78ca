"""A small Kafka client, so that most tests need no JVM."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from tests.support import api_keys
from tests.support.exchange import errors_in, exchange, one_partition
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, int64, request, string
from tests.support.log_files import batches
from tests.support.messages import Message, partitions_of
from tests.support.record_batches import Record, record_batch, records_in

TOPIC, BROKER = 2, 4  # what has settings
SET_BY_CLIENT = (1, 2)  # the sources of a setting: DYNAMIC_TOPIC_CONFIG, DYNAMIC_BROKER_CONFIG
EARLIEST, LATEST = -2, -1


class KafkaError(AssertionError):
    """A response has an error code."""


class Partition(NamedTuple):
    leader: int
    replicas: list[int]
    isr: list[int]


def numbered(topic: str, partition: int, numbers: Iterable[int]) -> dict[int, str]:
    """Returns the values that Client.produce writes, by their offset in the cluster that they are written to."""
    return {number: f"record {number} of {topic}-{partition}" for number in numbers}


class Client:
    """Sends each request once, to one broker. The caller must choose the partition's leader, or the group's coordinator.

    RetryingClient also finds leaders, and waits until errors have passed."""

    timeout_ms = 30_000  # how long the broker may wait for replicas or the controller

    def __init__(self, address: str) -> None:
        self.address = address

    def call_once(self, api: int, body: bytes, address: str | None = None) -> Message:
        """Returns the response, also one with error codes. exchange.py has the version that `body` must have."""
        with WireClient(address or self.address, seconds=60) as connection:
            return exchange(connection, api, body)

    def call(self, api: int, body: bytes, leader_of: tuple[str, int] | None = None, seconds: float | None = None) -> Message:
        """Raises KafkaError if the response has an error code. Only RetryingClient uses `leader_of` and `seconds`."""
        response = self.call_once(api, body)
        if errors := errors_in(response):
            raise KafkaError(f"error code {', '.join(map(str, sorted(errors)))}")
        return response

    # Topics

    def topics(self) -> dict[str, list[Partition]]:
        return {topic["name"]: [Partition(each["leader"], each["replicas"], sorted(each["isr"]))
                                for each in sorted(topic["partitions"], key=lambda each: each["index"])]
                for topic in self.call_once(api_keys.METADATA, int32(-1) + int8(0))["topics"]}

    def create(self, topic: str, partitions: int = 1) -> None:
        """The topic may exist already, with as many partitions."""
        topics = array([string(topic) + int32(partitions) + int16(1) + array([]) + array([])])
        self.call_once(api_keys.CREATE_TOPICS, topics + int32(self.timeout_ms) + int8(0))
        assert len(self.topics()[topic]) == partitions

    def delete(self, topic: str) -> None:
        self.call_once(api_keys.DELETE_TOPICS, array([string(topic)]) + int32(self.timeout_ms))
        assert topic not in self.topics()

    def grow(self, topic: str, partitions: int) -> None:
        self.call_once(api_keys.CREATE_PARTITIONS, array([string(topic) + int32(partitions) + int32(-1)]) + int32(self.timeout_ms) + int8(0))
        assert len(self.topics()[topic]) == partitions

    # Records

    def produce(self, topic: str, partition: int, numbers: range) -> None:
        """Writes one batch with acks=all. The key is the number's last digit. REQUIRES: the log ends at the first number."""
        offset = self.put(topic, partition, [(str(number % 10), value) for number, value in numbered(topic, partition, numbers).items()])
        assert offset == numbers[0], f"{topic}-{partition} ended at {offset}, not at {numbers[0]}"

    def put(self, topic: str, partition: int, keys_and_values: Sequence[Record], age_ms: int = 0) -> int:
        """Writes one batch with acks=all, and returns its offset. A value of None is a tombstone."""
        return self.put_batch(topic, partition, record_batch(keys_and_values, age_ms))

    def put_batch(self, topic: str, partition: int, batch: bytes, transaction: str | None = None, seconds: float | None = None) -> int:
        """Writes an encoded batch with acks=all, and returns its offset."""
        head = (string(transaction) if transaction else int16(-1)) + int16(-1) + int32(self.timeout_ms)
        response = self.call(api_keys.PRODUCE, head + one_partition(topic, partition, data(batch)), (topic, partition), seconds)
        return partitions_of(response)[0]["offset"]

    def offset(self, topic: str, partition: int, which: int = LATEST, is_committed: bool = False) -> int:
        body = int32(-1) + int8(is_committed) + one_partition(topic, partition, int64(which))
        return partitions_of(self.call(api_keys.LIST_OFFSETS, body, (topic, partition)))[0]["offset"]

    def fetch(self, topic: str, partition: int, offset: int, bytes_max: int = 8 << 20) -> bytes:
        """Returns the batches from `offset` on, also those of aborted and open transactions. The last one may be incomplete."""
        wanted = one_partition(topic, partition, int64(offset) + int64(-1) + int32(bytes_max))
        body = int32(-1) + int32(0) + int32(0) + int32(bytes_max) + int8(0) + wanted
        return partitions_of(self.call(api_keys.FETCH, body, (topic, partition)))[0]["records"] or b""

    def read(self, topic: str, partition: int) -> dict[int, str]:
        """Returns the values from the log start offset to the high watermark, by offset."""
        return {offset: value or "" for offset, (_, value) in self.read_records(topic, partition).items()}

    def read_records(self, topic: str, partition: int) -> dict[int, Record]:
        records: dict[int, Record] = {}
        position, end = self.offset(topic, partition, EARLIEST), self.offset(topic, partition)
        while position < end:
            log = self.fetch(topic, partition, position, 1 << 20)
            whole = log[:max((at + size for at, _, size in batches(log) if at + size <= len(log)), default=0)]
            fetched = {offset: record for offset, record in records_in(whole).items() if offset >= position}
            assert fetched, f"{topic}-{partition} has no records from {position} on, but ends at {end}"
            records |= fetched
            position = max(fetched) + 1
        return records

    def delete_records(self, topic: str, partition: int, before: int) -> None:
        self.call_once(api_keys.DELETE_RECORDS, one_partition(topic, partition, int64(before)) + int32(self.timeout_ms))
        assert self.offset(topic, partition, EARLIEST) == before

    # Groups

    def groups(self) -> list[str]:
        return sorted(group["name"] for group in self.call(api_keys.LIST_GROUPS, b"")["groups"])

    def delete_group(self, group: str) -> None:
        self.call(api_keys.DELETE_GROUPS, array([string(group)]))

    def commit(self, group: str, topic: str, partition: int, offset: int, metadata: str = "", retention_ms: int = -1) -> None:
        committed = one_partition(topic, partition, int64(offset) + string(metadata))
        self.call(api_keys.OFFSET_COMMIT, string(group) + int32(-1) + string("") + int64(retention_ms) + committed)

    def commit_as_consumer(self, group: str, topic: str, partition: int, offset: int) -> None:
        """Commits with a leader epoch, as consumers do and mirrors do not."""
        committed = one_partition(topic, partition, int64(offset) + int32(0) + string(""))
        with WireClient(self.address) as connection:
            connection.call(request(api_keys.OFFSET_COMMIT, 6, string(group) + int32(-1) + string("") + committed))
        assert self.group_offsets(group)[topic, partition] == offset

    def committed(self, group: str) -> dict[tuple[str, int], tuple[int, str]]:
        """Returns offset and metadata by topic and partition."""
        return {(topic["name"], partition["index"]): (partition["offset"], partition["text"] or "")
                for topic in self.call(api_keys.OFFSET_FETCH, string(group) + int32(-1))["topics"] for partition in topic["partitions"]}

    def group_offsets(self, group: str) -> dict[tuple[str, int], int]:
        return {partition: offset for partition, (offset, _) in self.committed(group).items() if offset >= 0}

    # Settings

    def settings(self, name: str, kind: int = TOPIC) -> dict[str, str]:
        """Returns the settings that clients have given to the topic or broker."""
        return {each["name"]: each["value"] or "" for each in self._describe_settings(name, kind) if each["source"] in SET_BY_CLIENT}

    def all_settings(self, topic: str) -> dict[str, str]:
        """Returns the defaults too."""
        return {each["name"]: each["value"] for each in self._describe_settings(topic, TOPIC)}

    def set(self, name: str, key: str, value: object, kind: int = TOPIC) -> None:
        change = array([string(key) + int8(0) + string(str(value))])
        self.call(api_keys.INCREMENTAL_ALTER_CONFIGS, array([int8(kind) + string(name) + change]) + int8(0))

    def _describe_settings(self, name: str, kind: int) -> list[Message]:
        return self.call(api_keys.DESCRIBE_CONFIGS, array([int8(kind) + string(name) + int32(-1)]) + int8(0))["topics"][0]["settings"]
