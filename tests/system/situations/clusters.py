"""The processes of one cell, and clusters of one `slipstream lead` behind a proxy."""

import base64
import contextlib
import hashlib
import itertools
import pathlib
import threading
from collections.abc import Callable

from tests.support.api_keys import CREATE_TOPICS, PRODUCE
from tests.support.exchange import errors_in, exchange
from tests.support.kafka_wire import WireClient, array, data, int16, int32, string
from tests.support.letter_logs import batch, last_epoch, split
from tests.support.messages import partitions_of
from tests.support.ports import free_port_range
from tests.support.program_runs import Lead, Slipstream, wait_until
from tests.support.proxy import Proxy

TOPIC = "orders"
PATIENCE_SECONDS = 240  # only ends a hang
WITH_AWS_KEYS = ("env", "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=secret", "AWS_REGION=us-east-1")  # for the proxy that plays Amazon MSK
STARTING_BROKERS = threading.Semaphore(3)  # so cells begin only as fast as the machine can serve them


class Workspace(contextlib.ExitStack):
    """A directory. Leaving the `with` block ends all that was started in it."""

    interrupted = threading.Event()  # ends all waits, in every thread

    def __init__(self, directory: pathlib.Path) -> None:
        super().__init__()
        directory.mkdir()
        self.directory = directory
        self.proxies: list[Proxy] = []
        self._numbers = itertools.count(1)

    def new_path(self, name: str) -> pathlib.Path:
        return self.directory / f"{name}{next(self._numbers)}"

    def start(self, *args: object) -> Slipstream:
        run = Slipstream(self.directory, *args, prefix=WITH_AWS_KEYS)
        self.callback(run.kill)
        return run

    def start_lead(self, log_dir: pathlib.Path, *flags: object, **options: object) -> Lead:
        assert not self.interrupted.is_set(), "interrupted"
        leader = Lead(self.directory, log_dir, *flags, seconds=PATIENCE_SECONDS, **options)
        self.callback(leader.kill)
        return leader

    def start_proxy(self) -> Proxy:
        self.proxies.append(self.enter_context(contextlib.closing(Proxy())))
        return self.proxies[-1]

    def wait_for(self, run: Slipstream, condition: Callable[[], object], what: str, step: float = 0.2) -> None:
        """Fails at once if the run ends without the condition."""
        def is_reached() -> bool:
            mistakes = [mistake for proxy in self.proxies for mistake in proxy.mistakes]
            assert not mistakes, mistakes[0]
            assert not self.interrupted.is_set(), "interrupted"
            was_running = run.running
            if condition():
                return True
            assert was_running, f"the process has ended without {what}: {run.stderr[-300:]}"
            return False

        wait_until(is_reached, what, PATIENCE_SECONDS, step)

    def wait_for_end(self, run: Slipstream) -> int:
        self.wait_for(run, lambda: not run.running, "the end of the process", step=0.1)
        return run.wait()


def id_of(name: str) -> str:
    return base64.b64encode(hashlib.sha256(name.encode()).digest()[:16], altchars=b"ab").decode().rstrip("=")


def write_log_dir(directory: pathlib.Path, batches: bytes, cluster: str, topic_id: str = "first") -> pathlib.Path:
    """Writes a log dir whose only partition has these batches. Without batches it has no topic."""
    directory.mkdir()
    (directory / "meta.properties").write_text(f"version=1\nnode.id=1\ncluster.id={id_of(cluster)}\n")
    if batches:
        (directory / "slipstream-leader-epoch").write_text(str(last_epoch(batches)))  # or `lead` would choose a random next one
        partition = directory / f"{TOPIC}-0"
        partition.mkdir()
        (partition / "partition.metadata").write_text(f"version: 0\ntopic_id: {id_of(topic_id)}")
        (partition / f"{next(split(batches))[0]:020}.log").write_bytes(batches)
    return directory


class Cluster:
    """Clients know only the proxy's address. So a test can replace all that the cluster has in one step."""

    def __init__(self, workspace: Workspace, name: str) -> None:
        self.proxy = workspace.start_proxy()
        self.address = self.proxy.address
        self.settings: list[str] = []  # of `lead`
        self.log_dir = pathlib.Path()
        self.broker_port = 0
        self._workspace, self._name = workspace, name
        self._broker: Slipstream | None = None

    def serve(self, batches: bytes = b"", topic_id: str = "first", cluster_id: str = "") -> None:
        """Starts a broker with this log, in the place of the one before. The ids are made from any two words."""
        self.log_dir = write_log_dir(self._workspace.new_path(self._name), batches, cluster_id or self._name, topic_id)
        self.broker_port = free_port_range(1)
        with STARTING_BROKERS:
            broker = self._workspace.start_lead(self.log_dir, *(f"--property={setting}" for setting in self.settings),
                                                listen=f"127.0.0.1:{self.broker_port}", proxy=self.proxy)
        if self._broker:
            self._broker.kill()
        self._broker = broker

    def reconnect(self) -> None:
        """Closes all connections, and accepts new ones. So no request that is under way escapes a new rule."""
        self.proxy.connect_to(self.broker_port)

    def create_topic(self, name: str) -> None:
        with WireClient(f"127.0.0.1:{self.broker_port}", PATIENCE_SECONDS) as client:
            topics = array([string(name) + int32(1) + int16(1) + array([]) + array([])])
            response = exchange(client, CREATE_TOPICS, topics + int32(PATIENCE_SECONDS * 1000) + b"\0")
        assert not errors_in(response), "CreateTopics has failed"

    def append(self, letters: str) -> None:
        for letter in letters:
            error = produce(f"127.0.0.1:{self.broker_port}", letter)
            assert error == 0, f"Produce has failed with error {error}"


def produce(broker: str, letters: str) -> int:
    """Appends one batch, and returns the error code."""
    topics = array([string(TOPIC) + array([int32(0) + data(batch(0, letters))])])
    with WireClient(broker, PATIENCE_SECONDS) as client:
        response = exchange(client, PRODUCE, int16(-1) + int16(-1) + int32(PATIENCE_SECONDS * 1000) + topics, version=3)
    return partitions_of(response)[0]["error"]
