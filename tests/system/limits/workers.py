"""The rows of the table of shortages: brokers and copies, each with records to store."""

import concurrent.futures
import contextlib
import functools
import pathlib
import tempfile
import threading

from tests.support.api_keys import PRODUCE
from tests.support.client import KafkaError
from tests.support.kafka_wire import WireClient
from tests.support.log_files import batches, read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, Slipstream
from tests.support.record_batches import record_batch, values_in
from tests.support.retrying_client import RetryingClient
from tests.support.tcp_proxy import TcpProxy
from tests.system.kafka.go_cluster import GoCluster
from tests.system.kafka.harness import write_config
from tests.system.threads.clients import PATIENCE_SECONDS, produce_request, receive

SEGMENT_BYTES = 1 << 20
SILENCE_MS = 4000  # `lead` has no setting for it, and waits 30 s


@functools.lru_cache(maxsize=1)
def batch_with(value: str) -> bytes:
    return record_batch([("key", value)])


class Worker:
    """`run` is the process that suffers the shortage. Its records arrive through `line`, and end up on `disk`."""

    run: Slipstream

    def __init__(self, test, prefix: list[str]) -> None:
        self.test, self.prefix = test, prefix
        self.topic = test.id().rpartition(".")[2]
        self.files = test.work / f"{self.topic}-files"
        self.files.mkdir()
        self.disk = test.new_disk(self.topic, 256)
        self.log_dir = self.disk.path / "log"
        self.line = self.new_line()
        self.offered = 0

    def offer(self, values: list[str]) -> None:
        """Gives the worker these records to store, and does not wait for it."""
        raise NotImplementedError

    def confirmed(self) -> dict[int, str]:
        """Returns the values that were reported as stored, by offset."""
        raise NotImplementedError

    def stored(self) -> dict[int, str]:
        return self.read(self.log_dir)

    def read(self, log_dir: pathlib.Path) -> dict[int, str]:
        """Reads the files, without a batch that is being written."""
        log = read_log(log_dir / f"{self.topic}-0")
        end = max((at + size for at, _, size in batches(log) if at + size <= len(log)), default=0)
        return values_in(log[:end])

    def new_line(self) -> TcpProxy:
        return self.test.enterContext(contextlib.closing(TcpProxy()))

    def start(self, *args: object, **options: object) -> Slipstream:
        run = self.test.start(*args, **options)
        self.test.addCleanup(run.kill)
        return run


class Broker(Worker):
    """Leads the partition alone, or follows a peer that confirms nothing without it. A producer repeats each record until it is confirmed."""

    address: str

    def __init__(self, test, prefix: list[str], follows: bool = False) -> None:
        super().__init__(test, prefix)
        addresses = self.start_replicas(follows)
        self._leader, *_ = addresses.values()
        *_, self.address = addresses.values()
        with contextlib.closing(RetryingClient(self._leader)) as admin:
            admin.create_topic(self.topic, 1, {"segment.bytes": SEGMENT_BYTES, "min.insync.replicas": len(addresses)}, tuple(addresses))

        self._acknowledged: dict[int, str] = {}
        self._connection: WireClient | None = None  # kept, since a broker without descriptors accepts no other
        self._has_ended = threading.Event()
        test.addCleanup(self._disconnect)
        self._producer = test.enterContext(concurrent.futures.ThreadPoolExecutor(1))
        test.addCleanup(self._has_ended.set)

    def start_replicas(self, follows: bool) -> dict[int, str]:
        """Returns their addresses by broker id. The leader is the first, and `run` the last."""
        raise NotImplementedError

    def offer(self, values: list[str]) -> None:
        self.offered += len(values)
        for value in values:
            self._producer.submit(self._produce, value)

    def confirmed(self) -> dict[int, str]:
        return self._acknowledged.copy()

    def _produce(self, value: str) -> None:
        while not self._has_ended.is_set():
            try:
                self._connection = self._connection or WireClient(self._leader)
                self._connection.send(produce_request(self.topic, 0, batch_with(value), timeout_seconds=10))
                self._acknowledged[receive(self._connection, PRODUCE)["offset"]] = value
                return
            except KafkaError:
                pass
            except OSError:
                self._disconnect()
            self._has_ended.wait(0.2)

    def _disconnect(self) -> None:
        if self._connection:
            self._connection.socket.close()
        self._connection = None


class LeadBroker(Broker):
    def start_replicas(self, follows: bool) -> dict[int, str]:
        if not follows:
            self.run = alone = self.test.lead(self.log_dir, prefix=self.prefix)
            return {1: alone.address}

        settings = ("-X", "broker.session.timeout.ms=120000")
        peer = self.test.lead(self.files / "peer", "--controller", *settings, proxy=self.line)
        self.run = follower = self.test.lead(self.log_dir, "--join", peer.address, "--broker-id", 2, *settings, prefix=self.prefix)
        for broker in (1, 2):
            peer.wait_for_output(f"broker {broker} is alive")
        return {1: peer.address, 2: follower.address}


class JoinBroker(Broker):
    def start_replicas(self, follows: bool) -> dict[int, str]:
        ports = [free_port_range(1) for _ in range(1 + follows)]  # also the ids, since the cells share a controller
        if follows:
            self.line.connect_to(ports[0])
            self._join(ports[0], [], advertised_listeners=f"PLAINTEXT://{self.line.address}")
        self.run = self._join(ports[-1], self.prefix, log_dirs=self.log_dir, replica_socket_timeout_ms=SILENCE_MS)
        return {port: f"127.0.0.1:{port}" for port in ports}

    def _join(self, port: int, prefix: list[str], **settings: object) -> Slipstream:
        config = write_config(self.files, str(port), self.test.kafka_controller(), port, listeners=f"PLAINTEXT://127.0.0.1:{port}", **settings)
        run = self.start("join", "--config", config, "--mode", "member", prefix=prefix)
        run.wait_for_output("joined cluster", PATIENCE_SECONDS)
        return run


class LibraryBroker(Broker):
    """Broker 1 of examples/go-broker."""

    def start_replicas(self, follows: bool) -> dict[int, str]:
        self.log_dir.mkdir()
        (self.files / "1").mkdir()
        (self.files / "1" / "log").symlink_to(self.log_dir)
        cluster = GoCluster(self.start, self.test.go_programs(), self.files)
        self.run = cluster.runs[1]
        return {broker: cluster.address(broker) for broker in ((2, 1) if follows else (1,))}


class Copy(Worker):
    """Copies the topic from a source of its own."""

    def __init__(self, test, prefix: list[str]) -> None:
        super().__init__(test, prefix)
        self._written: dict[int, str] = {}
        self._source = self.test.lead(self.files / "source", proxy=self.line).client
        self._source.create(self.topic)
        self.run = self.start(*self.command(), "-b", self.line.address, "--topic", self.topic, "--format", "json", prefix=prefix)

    def command(self) -> list[object]:
        raise NotImplementedError

    def offer(self, values: list[str]) -> None:
        self.offered += len(values)
        for value in values:
            self._written[self._source.put_batch(self.topic, 0, batch_with(value))] = value

    def confirmed(self) -> dict[int, str]:
        return {offset: self._written[offset] for offset in range(self.reported_records())}

    def reported_records(self) -> int:
        return self.test.claimed(self.run)


class Follow(Copy):
    def command(self) -> list[object]:
        return ["follow", "--log-dir", self.log_dir, "-X", f"segment.bytes={SEGMENT_BYTES}", "-X", f"replica.socket.timeout.ms={SILENCE_MS}"]


class Mirror(Copy):
    """The disk is the target's."""

    def command(self) -> list[object]:
        self.target_line = self.new_line()
        self.test.lead(self.log_dir, proxy=self.target_line)
        return ["mirror", "--target", self.target_line.address,
                "-X", f"request.timeout.ms={SILENCE_MS}", "-X", f"target.request.timeout.ms={SILENCE_MS}"]


class Backup(Copy):
    """Confirms the records of its newest restore point."""

    def command(self) -> list[object]:
        return ["backup", "--to", self.log_dir, "--interval", "1s", "-X", f"request.timeout.ms={SILENCE_MS}"]

    def reported_records(self) -> int:
        if not self.test.last_progress(self.run, "newest_moment"):
            return 0
        listing = self.test.check(EXIT_DONE, "backup", "list", self.log_dir, "--format", "json")
        return sum(topic["records"] for topic in self.test.lines(listing, "topic"))

    def stored(self) -> dict[int, str]:
        with tempfile.TemporaryDirectory(dir=self.files) as restored:
            self.test.check(EXIT_DONE, "restore", self.log_dir, "--log-dir", restored)
            return self.read(pathlib.Path(restored))
