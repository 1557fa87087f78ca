"""Single brokers for a comparison, Kafka or `slipstream lead`, and the few requests that it needs. No JVM starts for a request."""

import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import shutil
import ssl
import struct
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from bench.compare.comparison import LASTING_COMPILERS
from tests.support.api_keys import CREATE_TOPICS, DELETE_TOPICS, LIST_OFFSETS, OFFSET_COMMIT, PRODUCE
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, int64, request, string
from tests.support.ports import free_port_range
from tests.support.program_runs import Lead, wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster

KAFKA_VERSION = "4.4.0"
LOCAL = "127.0.0.1"
TIMEOUT_MS = 60_000
RECORD_COUNT_AT = 57
PRODUCE_VERSION = 7  # the first that allows zstd
PRODUCE_RESULT = ">ihqqq"  # partition, error, base offset, append time, log start offset
OFFSET_RESULT = ">ihqq"  # partition, error, timestamp, offset
KAFKA_PROPERTIES = ("log.segment.delete.delay.ms=200", "file.delete.delay.ms=200",
                    "broker.session.timeout.ms=60000")  # so that load cannot get the broker fenced
# The kernel then tunes the buffers of Kafka's sockets, as it does Slipstream's.
KERNEL_TUNED_SOCKETS = {"socket.send.buffer.bytes": "-1", "socket.receive.buffer.bytes": "-1", "replica.socket.receive.buffer.bytes": "-1"}

_numbers = itertools.count(1)


def unique(word: str) -> str:
    """Returns a name that this process has not used yet."""
    return f"{word}{next(_numbers)}"


def as_lines(settings: Mapping[str, object]) -> list[str]:
    return [f"{key}={value}" for key, value in settings.items()]


def use_kafka_version() -> None:
    os.environ["SLIPSTREAM_KAFKA_VERSION"] = KAFKA_VERSION


def record_count(batch: bytes) -> int:
    return int.from_bytes(batch[RECORD_COUNT_AT:RECORD_COUNT_AT + 4], "big")


def produce_request(topic: str, batches: Sequence[bytes]) -> bytes:
    """Returns a request with acks=all and one batch for each partition, from partition 0 on."""
    partitions = array([int32(partition) + data(batch) for partition, batch in enumerate(batches)])
    return request(PRODUCE, PRODUCE_VERSION, int16(-1) + int16(-1) + int32(TIMEOUT_MS) + array([string(topic) + partitions]))


class Topic(NamedTuple):
    name: str
    partitions: int
    size: int  # in bytes
    records: int


class Login(NamedTuple):
    """SASL_SSL with PLAIN."""
    ca_file: pathlib.Path
    user: str
    password: str


class Broker:
    """Clients use `address`. The requests of this class go to 127.0.0.1 instead, and so pass no delay line."""

    def __init__(self, host: str, port: int, log_dir: pathlib.Path, pid: int, login: Login | None = None) -> None:
        self.address, self.port, self.log_dir, self.pid, self.login = f"{host}:{port}", port, log_dir, pid, login
        self._client = self.connect()

    def connect(self) -> WireClient:
        client = WireClient(f"{LOCAL}:{self.port}")
        if self.login:
            client.socket = ssl.create_default_context(cafile=self.login.ca_file).wrap_socket(client.socket, server_hostname=LOCAL)
            client.log_in(self.login.user, self.login.password)
        return client

    def at(self, host: str, port: int) -> Broker:
        """Returns the same broker with another of its listeners."""
        return Broker(host, port, self.log_dir, self.pid, self.login)

    def close(self) -> None:
        self._client.socket.close()

    def create_topic(self, name: str, partitions: int, settings: Mapping[str, str] | None = None) -> None:
        """Returns when broker 1 leads all partitions."""
        assignment = array([int32(partition) + array([int32(1)]) for partition in range(partitions)])
        configs = array([string(key) + string(value) for key, value in (settings or {}).items()])
        self._call(request(CREATE_TOPICS, 2, array([string(name) + int32(-1) + int16(-1) + assignment + configs]) + int32(TIMEOUT_MS) + int8(0)))
        wait_until(lambda: min(self._end_offsets(name, partitions)) >= 0, f"a leader of {name} at {self.address}", 120, 0.01)

    def delete_topic(self, name: str) -> None:
        self._call(request(DELETE_TOPICS, 1, array([string(name)]) + int32(TIMEOUT_MS)))

    def records(self, name: str, partitions: int) -> int:
        """Returns the sum of the log end offsets, 0 if the topic does not exist."""
        return sum(max(end, 0) for end in self._end_offsets(name, partitions))

    def produce(self, name: str, batches: Sequence[bytes]) -> None:
        """Appends one batch to each partition, from partition 0 on."""
        response = self._call(produce_request(name, batches))
        if errors := {error for _, error, *_ in struct.iter_unpack(PRODUCE_RESULT, response[10 + len(name):-4]) if error}:
            raise SystemExit(f"{self.address} refuses batches for {name} with error codes {sorted(errors)}")

    def commit(self, group: str, name: str, partitions: int, offset: int) -> None:
        """Commits the offset for all partitions of a topic. REQUIRES: the group's coordinator is ready."""
        offsets = array([int32(partition) + int64(offset) + string("") for partition in range(partitions)])
        response = self._call(request(OFFSET_COMMIT, 2, string(group) + int32(-1) + string("") + int64(-1) + array([string(name) + offsets])))
        if errors := {error for _, error in struct.iter_unpack(">ih", response[10 + len(name):]) if error}:
            raise SystemExit(f"{self.address} refuses offsets of {group} with error codes {sorted(errors)}")

    def fill(self, partitions: int, size: float, batches: Sequence[bytes]) -> Topic:
        """Creates a topic, and appends the batches again and again until it has `size` bytes."""
        name, written, supply = unique("data"), 0, itertools.cycle(batches)
        self.create_topic(name, partitions)
        while written < size:
            self.produce(name, [batch := next(supply)] * partitions)
            written += len(batch) * partitions
        return Topic(name, partitions, written, self.records(name, partitions))

    def _end_offsets(self, name: str, partitions: int) -> list[int]:
        latest = array([int32(partition) + int64(-1) for partition in range(partitions)])
        response = self._call(request(LIST_OFFSETS, 1, int32(-1) + array([string(name) + latest])))
        return [-1 if error else end for _, error, _, end in struct.iter_unpack(OFFSET_RESULT, response[10 + len(name):])]

    def _call(self, frame: bytes) -> bytes:
        if (response := self._client.call(frame)) is None:
            raise SystemExit(f"the broker {self.address} has closed the connection")
        return response


class KafkaSetup(NamedTuple):
    host: str = LOCAL  # that it advertises
    properties: Sequence[str] = ()
    java_options: Sequence[str] = (LASTING_COMPILERS,)


@contextlib.contextmanager
def kafka_brokers(directory: pathlib.Path, *setups: KafkaSetup) -> Iterator[list[Broker]]:
    """Starts a cluster of one broker for each setup, all at once. Its controller listens one port below the broker."""
    clusters = [KafkaCluster(directory / unique("kafka"), 1, (*KAFKA_PROPERTIES, f"advertised.listeners=PLAINTEXT://{host}:{{broker1}}", *more),
                             java_options) for host, more, java_options in setups]
    with contextlib.ExitStack() as stack:
        for cluster in clusters:
            stack.callback(cluster.close)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(KafkaCluster.start, clusters))
        yield [stack.enter_context(contextlib.closing(Broker(setup.host, cluster.port + 1, cluster.data_dir(1), cluster.pid(1))))
               for setup, cluster in zip(setups, clusters)]


@contextlib.contextmanager
def lead_broker(directory: pathlib.Path, program: pathlib.Path, *flags: object, host: str = LOCAL, login: Login | None = None,
                advertised_port: int | None = None) -> Iterator[Broker]:
    """Runs `lead` on a new log dir, which is removed afterwards. With `login`, the flags must name a file with the listener's settings."""
    port, log_dir = free_port_range(1), pathlib.Path(tempfile.mkdtemp(prefix="lead-", dir=directory))
    lead = Lead(directory, log_dir, "--advertise", f"{host}:{advertised_port or port}", *flags,
                listen=f"{'SASL_SSL' if login else 'PLAINTEXT'}://{LOCAL}:{port}", seconds=300, command=program)
    try:
        with contextlib.closing(Broker(host, port, log_dir, lead.process.pid, login)) as broker:
            yield broker
    finally:
        lead.kill()
        shutil.rmtree(log_dir)
