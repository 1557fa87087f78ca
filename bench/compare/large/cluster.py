"""A client for clusters with several brokers and thousands of topics. It goes to 127.0.0.1, and so passes no delay line."""

import collections
import itertools
import struct
from collections.abc import Iterable, Iterator, Mapping, Sequence

from bench.compare.brokers import LOCAL, PRODUCE_VERSION, TIMEOUT_MS
from tests.support.api_keys import CREATE_TOPICS, LIST_GROUPS, LIST_OFFSETS, METADATA, OFFSET_COMMIT, OFFSET_FETCH, PRODUCE
from tests.support.kafka_wire import WireClient, array, data, int16, int32, int64, request, string
from tests.support.program_runs import wait_until

PATIENCE_SECONDS = 120
PRODUCE_BYTES_MAX = 4_000_000
CREATED_AT_ONCE = 2000  # partitions; Kafka's controller refuses 10,000

Partition = tuple[str, int]


def partitions_of(topics: int, each: int, prefix: str = "t") -> list[Partition]:
    return [(f"{prefix}{number}", index) for number in range(topics) for index in range(each)]


def by_topic(partitions: Iterable[Partition], fields: bytes) -> bytes:
    """Returns the list of topics of a request, with the same fields after each partition's number."""
    return array([string(topic) + array([int32(index) + fields for _, index in some])
                  for topic, some in itertools.groupby(sorted(partitions), lambda partition: partition[0])])


def produce_request(partitions: Iterable[Partition], batch: bytes, acks: int) -> bytes:
    return request(PRODUCE, PRODUCE_VERSION, int16(-1) + int16(acks) + int32(TIMEOUT_MS) + by_topic(partitions, data(batch)))


class Response:
    """Reads the fields of a response one after the other."""

    def __init__(self, content: bytes | None) -> None:
        if content is None:
            raise ConnectionError("a broker has closed the connection")
        self._content, self._at = content, 0

    def numbers(self, layout: str) -> tuple[int, ...]:
        found = struct.unpack_from(">" + layout, self._content, self._at)
        self._at += struct.calcsize(">" + layout)
        return found

    def field(self, length_layout: str = "i") -> bytes:
        length = max(self.numbers(length_layout)[0], 0)
        self._at += length
        return self._content[self._at - length:self._at]

    def text(self) -> str:
        return self.field("h").decode()

    def items(self) -> range:
        return range(self.numbers("i")[0])

    def partitions(self) -> Iterator[Partition]:
        """The caller reads the other fields of each."""
        for _ in self.items():
            topic = self.text()
            for _ in self.items():
                yield topic, self.numbers("i")[0]


class Cluster:
    """Programs use `address`. Used on one thread. Groups work only where the first broker coordinates them all, as with `lead`."""

    def __init__(self, host: str, port: int, pid: int) -> None:
        self.address, self.port, self.pid = f"{host}:{port}", port, pid  # of the first broker
        self.leader_ports: dict[Partition, int] = {}
        self._clients: dict[int, WireClient] = {}

    def close(self) -> None:
        for client in self._clients.values():
            client.socket.close()

    def connect_to_leader(self, partition: Partition) -> WireClient:
        return WireClient(f"{LOCAL}:{self.leader_ports[partition]}", PATIENCE_SECONDS)

    def read_metadata(self) -> dict[int, int]:
        """Updates `leader_ports`, and returns the port of each broker by its id."""
        response, ports = self._call(self.port, request(METADATA, 1, int32(-1))), {}
        for _ in response.items():
            (broker,), _, (port,), _ = response.numbers("i"), response.text(), response.numbers("i"), response.text()
            ports[broker] = port
        response.numbers("i")  # the controller
        self.leader_ports = {}
        for _ in response.items():
            _, topic, _ = response.numbers("h"), response.text(), response.numbers("b")
            for _ in response.items():
                _, index, leader = response.numbers("hii")
                for _ in ("replicas", "in sync"):
                    response.numbers(f"{len(response.items())}i")
                if leader in ports:
                    self.leader_ports[topic, index] = ports[leader]
        return ports

    def create(self, partitions: Sequence[Partition], brokers: Sequence[int] = (1,), settings: Mapping[str, str] | None = None) -> None:
        """Gives the partitions of each topic to the brokers in turn, and returns when all have a leader."""
        counts = collections.Counter(topic for topic, _ in partitions)
        configs = array([string(key) + string(value) for key, value in (settings or {}).items()])
        assignment = [int32(index) + array([int32(brokers[index % len(brokers)])]) for index in range(max(counts.values()))]
        topics = [string(topic) + int32(-1) + int16(-1) + array(assignment[:count]) + configs for topic, count in counts.items()]
        step = max(1, CREATED_AT_ONCE // len(assignment))
        for first in range(0, len(topics), step):
            self._call(self.port, request(CREATE_TOPICS, 2, array(topics[first:first + step]) + int32(TIMEOUT_MS) + bytes(1)))
        wait_until(lambda: len(self.ends(partitions)) == len(partitions), f"leaders of the new topics at {self.address}", PATIENCE_SECONDS, 0.2)

    def ends(self, partitions: Sequence[Partition]) -> dict[Partition, int]:
        """Returns the high watermarks of those partitions that have a leader."""
        if any(partition not in self.leader_ports for partition in partitions):
            self.read_metadata()
        found = {}
        for port, some in self._by_leader(partition for partition in partitions if partition in self.leader_ports).items():
            response = self._call(port, request(LIST_OFFSETS, 1, int32(-1) + by_topic(some, int64(-1))))
            for partition in response.partitions():
                error, _, end = response.numbers("hqq")
                if error:
                    del self.leader_ports[partition]
                else:
                    found[partition] = end
        return found

    def records(self, partitions: Sequence[Partition]) -> int:
        return sum(self.ends(partitions).values())

    def produce(self, partitions: Sequence[Partition], batch: bytes) -> None:
        """Appends the batch to each partition."""
        step = max(1, PRODUCE_BYTES_MAX // len(batch))
        for port, some in self._by_leader(partitions).items():
            for first in range(0, len(some), step):
                response = self._call(port, produce_request(some[first:first + step], batch, acks=1))
                self._check("batches", {response.numbers("hqqq")[0] for _ in response.partitions()})

    def commit(self, group: str, partitions: Sequence[Partition], offset: int) -> None:
        head = string(group) + int32(-1) + string("") + int64(-1)
        response = self._call(self.port, request(OFFSET_COMMIT, 2, head + by_topic(partitions, int64(offset) + string(""))))
        self._check(f"offsets of {group}", {response.numbers("h")[0] for _ in response.partitions()})

    def commits(self, group: str, partitions: Sequence[Partition]) -> list[int]:
        """Returns the group's offset in each partition, -1 if it has none."""
        response, found = self._call(self.port, request(OFFSET_FETCH, 2, string(group) + by_topic(partitions, b""))), {}
        for partition in response.partitions():
            (found[partition],), _, _ = response.numbers("q"), response.text(), response.numbers("h")
        return [found.get(partition, -1) for partition in partitions]

    def offsets(self, group: str, partitions: Sequence[Partition]) -> set[int]:
        """Returns the different offsets that the group has in these partitions."""
        return set(self.commits(group, partitions))

    def groups(self) -> list[str]:
        response = self._call(self.port, request(LIST_GROUPS, 0))
        self._check("to list groups", set(response.numbers("h")))
        return [name for name, _ in ((response.text(), response.text()) for _ in response.items())]

    def _by_leader(self, partitions: Iterable[Partition]) -> dict[int, list[Partition]]:
        found = collections.defaultdict(list)
        for partition in partitions:
            found[self.leader_ports[partition]].append(partition)
        return found

    def _call(self, port: int, frame: bytes) -> Response:
        if port not in self._clients:
            self._clients[port] = WireClient(f"{LOCAL}:{port}", PATIENCE_SECONDS)
        return Response(self._clients[port].call(frame))

    def _check(self, what: str, errors: set[int]) -> None:
        if errors - {0}:
            raise RuntimeError(f"{self.address} refuses {what} with error codes {sorted(errors - {0})}")
