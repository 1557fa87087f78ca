"""A controller and three members, each a process of member_node.cc. This module is their transport and their client."""

import contextlib
import itertools
import queue
import shlex
import signal
import subprocess
import threading
import time
from pathlib import Path

from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until

IDS = (1, 2, 3)
CONTROLLER = 0
COMPACTED = ("cleanup.policy=compact",)


def has_rocksdb(node_program: Path) -> bool:
    return b"this program was built without RocksDB" not in node_program.read_bytes()


def build_node(sources: Path, build: Path, output: Path) -> Path:
    """Builds member_node.cc with the libraries in `build`, which are of an earlier release in `sources`."""
    with_rocksdb = (build / "libslipstream_table_rocksdb.a").exists()
    packages = ["slipstream-table-rocksdb" if with_rocksdb else "slipstream-replicas"]
    flags = subprocess.run(["env", f"PKG_CONFIG_PATH={build}", "pkg-config", f"--define-variable=libdir={build}",
                            f"--define-variable=includedir={sources / 'include'}", "--cflags", "--libs", *packages],
                           capture_output=True, text=True, check=True).stdout
    subprocess.run(["c++", "-std=c++20", "-DOF_AN_EARLIER_RELEASE", *(["-DWITH_ROCKSDB"] if with_rocksdb else []),
                    Path(__file__).with_name("member_node.cc"), *shlex.split(flags), "-o", output], check=True, timeout=600)
    return output


def fields(text: str) -> dict[str, str]:
    return dict(word.split("=", 1) for word in text.split())


def ids(text: str) -> set[int]:
    return {int(word) for word in text.split(",") if word}


class Node:
    """One process. A paused or dead process blocks no caller."""

    def __init__(self, command, events: Path, on_message):
        with events.open("a") as errors:
            self.process = subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True)
        self.on_message = on_message
        self.lines = queue.SimpleQueue()
        self.results = {}
        self.tags = itertools.count()
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self._write, self._read)]
        for thread in self.threads:
            thread.start()

    def _write(self):
        with contextlib.suppress(BrokenPipeError), self.process.stdin as pipe:
            while line := self.lines.get():
                pipe.write(line)
                pipe.flush()

    def _read(self):
        with self.process.stdout as pipe:
            for line in pipe:
                if not line.endswith("\n"):  # the process was killed
                    break
                tag, word, rest = line.split(" ", 2)
                if tag == "message":
                    self.on_message(int(word), line)
                elif waiting := self.results.pop(tag, None):
                    waiting.put(rest.strip() if word == "ok" else None)
        self.process.wait()
        for waiting in list(self.results.values()):
            waiting.put(None)

    def ask(self, *words, timeout=60.0) -> str | None:
        """Returns None after an error, or without a response."""
        tag, result = str(next(self.tags)), queue.SimpleQueue()
        self.results[tag] = result
        self.lines.put(" ".join(map(str, (tag, *words))) + "\n")
        try:
            return result.get(timeout=timeout if self.process.poll() is None else 0)
        except queue.Empty:
            return None

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.lines.put(None)
        for thread in self.threads:
            thread.join()

    @contextlib.contextmanager
    def paused(self):
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


class Nodes:
    """`table` is none, memory, heap or rocksdb. Call close at the end."""

    session_seconds = 6

    def __init__(self, home: Path, node_program: Path, table: str, *properties: str):
        home.mkdir(parents=True, exist_ok=True)
        self.home, self.program, self.table, self.properties = home, node_program, table, properties
        self.first_port = free_port_range(len(IDS))
        self.nodes: dict[int, Node] = {}
        self.unheard: set[int] = set()  # brokers whose messages to and from the controller are lost

    def __getitem__(self, node: int) -> Node:
        return self.nodes[node]

    def start(self, node: int, node_program: Path | None = None):
        """Kills the node's last process."""
        def deliver(broker, line):
            if broker not in self.unheard and (receiver := self.nodes.get(broker if node == CONTROLLER else CONTROLLER)):
                receiver.lines.put(line)

        if node in self.nodes:
            self.nodes[node].kill()
        words = (self.home / f"broker{node}", node, self.first_port + node - 1, self.table, *self.properties)
        command = (node_program or self.program, *(("controller", self.home / "store", self.session_seconds) if node == CONTROLLER else words))
        self.nodes[node] = Node(command, self.home / f"events{node}", deliver)

    def start_all(self, *settings: str, replicas=IDS):
        """With settings it also creates the topic."""
        for node in (CONTROLLER, *IDS):
            self.start(node)
        if settings:
            wait_until(lambda: self[CONTROLLER].ask("create", ",".join(map(str, replicas)), *settings) is not None, self.events)
        self.wait_until_ready(replicas)

    def leave(self, node: int):
        assert self[node].ask("leave") is not None, self.events()
        self[node].kill()

    def close(self):
        for node in self.nodes.values():
            node.kill()

    def events(self) -> str:
        return "".join(f"== {path.name}\n{path.read_text()[-4000:]}" for path in sorted(self.home.glob("events*")))

    def describe(self) -> dict[str, str]:
        return fields(self[CONTROLLER].ask("describe", timeout=5) or "leader=-1 isr=")

    def leader(self) -> int:
        return wait_until(lambda: max(int(self.describe()["leader"]), 0), self.events)

    def wait_until_ready(self, replicas=IDS):
        """Waits as the manual says for a rolling restart."""
        def is_ready():
            partition = self.describe()
            return partition["leader"] != "-1" and ids(partition["isr"]) == set(replicas) and not partition.get("unfit")

        wait_until(is_ready, self.events, seconds=600)

    def try_on_leader(self, *words, timeout=2.0) -> str | None:
        leader = int(self.describe()["leader"])
        return self[leader].ask(*words, timeout=timeout) if leader in IDS else None

    def on_leader(self, *words) -> str:
        """Repeats the command until it succeeds."""
        def attempt():
            result = self.try_on_leader(*words, timeout=60)
            return result is not None and [result]

        return wait_until(attempt, self.events)[0]


class Client:
    """Calls `attempt(number)` again and again on a thread, while it is entered."""

    def __init__(self, attempt, pause=0.005):
        self.attempt, self.pause = attempt, pause
        self.succeeded: list[int] = []
        self.times = [time.monotonic()]  # of the start, each success, and the end
        self.stop = threading.Event()
        self.thread = threading.Thread(target=self._run, daemon=True)

    def _run(self):
        for number in itertools.count():
            if self.stop.wait(self.pause):
                return
            if self.attempt(number) is not None:
                self.succeeded.append(number)
                self.times.append(time.monotonic())

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.stop.set()
        self.thread.join()
        self.times.append(time.monotonic())

    def wait_for_successes(self, count: int, explain):
        wanted = len(self.succeeded) + count
        wait_until(lambda: len(self.succeeded) >= wanted, explain)

    def longest_pause(self) -> float:
        return max(later - earlier for earlier, later in itertools.pairwise(self.times))
