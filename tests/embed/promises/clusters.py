"""Clusters with default settings and one partition: of `lead`, or of the nodes of one language.

A node is started as `node controller [PIECE...]`, or as `node ID LOG_DIR ADDRESS`. This module is the transport and the
controller's store. Both sides write "message BROKER HEX"; a message to broker -1 is a piece for the store. A node responds to
"TAG COMMAND [KEY]" with "TAG ok error=CODE NAME=VALUE...", where CODE is Kafka's. The commands, and their fields:

    create            creates the topic, by its name alone
    elect             elects a leader uncleanly
    describe          leader, replicas, isr, offline
    tick              has no response; after each line the controller stores and replies

    append KEY        offset
    begin KEY         offset; the record opens a transaction
    abort             aborts that transaction
    read              keys, of one read from offset 0
    latest            offset
"""

import abc
import contextlib
import itertools
import shutil
import signal
import threading
import time
from pathlib import Path
from typing import NamedTuple

from tests.embed.members.nodes import Node, fields, ids
from tests.support import api_keys
from tests.support.client import Client, KafkaError
from tests.support.exchange import errors_in, exchange, one_partition
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.ports import free_port_range
from tests.support.program_runs import Lead, wait_until

TOPIC = "orders"
HANG_SECONDS = 120


class State(NamedTuple):
    leader: int = -1
    replicas: frozenset[int] = frozenset()
    isr: frozenset[int] = frozenset()
    offline: frozenset[int] = frozenset()


class Cluster(abc.ABC):
    """The processes, and a service that appends. Call close at the end."""

    first: tuple[int, ...]  # the processes that make a controller and one broker
    later = (2, 3)
    all: tuple[int, ...]  # a controller that has no replica, and three brokers

    stop = threading.Event()  # ends the waits of all clusters

    def __init__(self, home: Path):
        self.home = home
        self.data = home  # has the log dirs
        self.first_port = free_port_range(5)
        self.processes = {}
        self.acknowledged: list[str] = []
        self.keys = map(str, itertools.count())
        self.on_close = contextlib.ExitStack()

    @abc.abstractmethod
    def launch(self, node: int): ...

    @abc.abstractmethod
    def have_all_joined(self) -> bool: ...

    @abc.abstractmethod
    def create(self) -> bool: ...

    @abc.abstractmethod
    def describe(self) -> State: ...

    @abc.abstractmethod
    def elect_uncleanly(self): ...

    @abc.abstractmethod
    def append(self, broker: int, key: str) -> bool: ...

    @abc.abstractmethod
    def read(self, broker: int) -> set[str] | None: ...

    # Processes and disks

    def address(self, node: int) -> str:
        return f"127.0.0.1:{self.first_port + node}"

    def log_dir(self, node: int) -> Path:
        return self.data / f"broker{node}"

    def start(self, *nodes: int):
        for node in nodes:
            self.processes[node] = self.launch(node)

    def kill(self, *nodes: int):
        for node in nodes:
            self.processes.pop(node).kill()

    def send_signal(self, number: signal.Signals, *nodes: int):
        for node in nodes:
            self.processes[node].process.send_signal(number)

    def lose_disk(self, node: int):
        self.kill(node)
        shutil.rmtree(self.log_dir(node))

    def close(self):
        with self.on_close:
            self.kill(*self.processes)

    # The service

    def wait(self, condition, what: str):
        def check():
            assert not self.stop.is_set(), "the run has ended"
            return condition()

        return wait_until(check, lambda: f"{what}; {self.describe()}; see {self.home}", HANG_SECONDS)

    def begin(self) -> State:
        self.start(*self.all)
        self.wait(self.have_all_joined, "all brokers have joined")
        self.wait(self.create, "the topic is created")
        return self.settle()

    def settle(self) -> State:
        """Gets ten more records acknowledged, and waits until all replicas are in sync."""
        def in_sync():
            state = self.describe()
            return state.leader >= 0 and state.isr == state.replicas and state

        self.acknowledge(10)
        return self.wait(in_sync, "all replicas are in sync")

    def try_append(self, broker: int | None = None):
        """Appends a new key, by default at the leader. Waits for 0.2 seconds at most, but a later acknowledgement counts too."""
        def attempt():
            if self.append(broker, key):
                self.acknowledged.append(key)

        broker, key = broker or self.describe().leader, next(self.keys)
        if broker in self.processes:
            thread = threading.Thread(target=attempt, daemon=True)
            thread.start()
            thread.join(0.2)

    def append_until(self, condition, what: str):
        self.wait(lambda: self.try_append() or condition(), what)

    def acknowledge(self, count: int):
        wanted = len(self.acknowledged) + count
        self.append_until(lambda: len(self.acknowledged) >= wanted, "appends are acknowledged")

    def served(self) -> set[str]:
        """Returns the leader's keys, once they include a new one: a new leader's high watermark may lag."""
        def read_to_end():
            leader, key = self.describe().leader, next(self.keys)
            keys = leader in self.processes and self.append(leader, key) and self.read(leader)
            return keys and key in keys and keys

        return self.wait(read_to_end, "a leader serves a new record")


class Members(Cluster):
    """The nodes of one language."""

    CONTROLLER, STORE = 0, -1
    first, all = (CONTROLLER, 1), (CONTROLLER, 1, 2, 3)

    def __init__(self, home: Path, node_program: Path):
        super().__init__(home)
        self.program = node_program
        self.pieces: list[str] = []
        self.replied_to: set[int] = set()

    def launch(self, node):
        def deliver(broker, line):
            if broker == self.STORE:
                self.pieces.append(line.split()[2])
            elif receiver := self.processes.get(broker if node == self.CONTROLLER else self.CONTROLLER):
                receiver.lines.put(line)
                if node == self.CONTROLLER:
                    self.replied_to.add(broker)

        def tick():
            while started.process.returncode is None:
                started.lines.put("0 tick\n")
                time.sleep(0.25)

        words = ("controller", *self.pieces) if node == self.CONTROLLER else (node, self.log_dir(node), self.address(node))
        started = Node((self.program, *words), self.home / f"events{node}", deliver)
        if node == self.CONTROLLER:
            threading.Thread(target=tick, daemon=True).start()
        return started

    def ask(self, node: int, *words) -> dict[str, str]:
        """Returns the fields of the response; none without a response."""
        process = self.processes.get(node)
        return fields((process and process.ask(*words)) or "")

    def try_on(self, node: int, *words) -> dict[str, str] | None:
        response = self.ask(node, *words)
        return response if response.get("error") == "0" else None

    def on_leader(self, *words) -> dict[str, str]:
        """Repeats the command until it succeeds."""
        return self.wait(lambda: (leader := self.describe().leader) > 0 and self.try_on(leader, *words), f"the leader takes {words}")

    def have_all_joined(self):
        return len(self.replied_to) == 3

    def create(self):
        return bool(self.try_on(self.CONTROLLER, "create"))

    def describe(self):
        found = self.try_on(self.CONTROLLER, "describe")
        return State(int(found["leader"]), *(frozenset(ids(found[name])) for name in State._fields[1:])) if found else State()

    def elect_uncleanly(self):
        self.ask(self.CONTROLLER, "elect")

    def append(self, broker, key):
        return bool(self.try_on(broker, "append", key))

    def read(self, broker):
        response = self.try_on(broker, "read")
        return response and set(response["keys"].split(",")) - {""}


class Leads(Cluster):
    """Processes of `slipstream lead`, and a Kafka client with acks=all.

    The controller is also broker 1. If a fourth broker runs, the topic avoids broker 1, so that no fault of a replica stops
    the controller."""

    CONTROLLER = 1
    first, all = (CONTROLLER,), (CONTROLLER, 2, 3, 4)

    def launch(self, node):
        role = ("--controller",) if node == self.CONTROLLER else ("--join", self.address(self.CONTROLLER), "--broker-id", node)
        return Lead(self.home, self.log_dir(node), *role, listen=self.address(node), syncs=True, seconds=HANG_SECONDS)

    def lose_disk(self, node):
        if node != self.CONTROLLER:
            super().lose_disk(node)
            return

        # The controller's state survives, as the store of the other kinds does.
        self.kill(node)
        shutil.rmtree(self.log_dir(node) / f"{TOPIC}-0")

    def metadata(self):
        return Client(self.address(self.CONTROLLER)).call_once(api_keys.METADATA, array([string(TOPIC)]) + int8(0))

    def have_all_joined(self):
        return len(self.metadata()["brokers"]) == len(self.all)

    def create(self):
        placed = [int32(0) + array([int32(node) for node in self.all[1:]])] if len(self.processes) == len(self.all) else []
        topic = string(TOPIC) + int32(-1) + int16(-1) + array(placed) + array([])
        with WireClient(self.address(self.CONTROLLER)) as connection:
            errors = errors_in(exchange(connection, api_keys.CREATE_TOPICS, array([topic]) + int32(30_000) + int8(0), version=4))
        return not errors or bool(self.describe().replicas)

    def describe(self):
        with contextlib.suppress(OSError):
            metadata = self.metadata()
            for found in metadata["topics"][0]["partitions"]:
                replicas = frozenset(found["replicas"])
                return State(found["leader"], replicas, frozenset(found["isr"]), replicas - {each["id"] for each in metadata["brokers"]})
        return State()

    def elect_uncleanly(self):
        with WireClient(self.address(self.CONTROLLER)) as connection:
            connection.call(request(api_keys.ELECT_LEADERS, 1, int8(1) + one_partition(TOPIC, 0) + int32(30_000)))

    def append(self, broker, key):
        with contextlib.suppress(KafkaError, OSError):
            Client(self.address(broker)).put(TOPIC, 0, [(key, "")])
            return True
        return False

    def read(self, broker):
        with contextlib.suppress(KafkaError, OSError):
            return {key for key, _ in Client(self.address(broker)).read_records(TOPIC, 0).values()}
        return None
