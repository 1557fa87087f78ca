"""The three brokers of examples/go-broker, built against an installed Slipstream."""

import base64
import contextlib
import json
import os
import shutil
import subprocess
import urllib.request

from tests.support.api_keys import METADATA
from tests.support.kafka_wire import array
from tests.support.ports import free_port_range
from tests.support.program_runs import ROOT, program, wait_until
from tests.system.kafka.ledger import NO_RESPONSE, Ledger, call

BROKERS = (1, 2, 3)


def build(work):
    """Returns the folder with the program. The library is the one that was built or installed with the program under test."""
    prefix = program().parent.parent
    if (program().parent / "cmake_install.cmake").exists():
        prefix = work / "prefix"
        subprocess.run(["cmake", "--install", program().parent, "--prefix", prefix], stdout=subprocess.DEVNULL, check=True)
    description = next(prefix.rglob("slipstream.pc"))
    environment = {**os.environ, "PKG_CONFIG_PATH": str(description.parent), "GOFLAGS": "-mod=readonly -buildvcs=false"}
    # Go's cache knows neither the library's headers nor what pkg-config says. Flags with the path make it compile the binding again.
    environment["CGO_LDFLAGS"] = f"-Wl,-rpath,{description.parent.parent}"
    subprocess.run(["go", "build", "-o", f"{work}/bin/", "./broker"], cwd=ROOT / "examples" / "go-broker",
                   env=environment, check=True)
    return work / "bin"


class GoCluster:
    """`start` runs a program, as ProgramTestCase.start does. `runs` has the newest process of each broker. Broker 1 has the controller's state."""

    def __init__(self, start, programs, directory):
        self._start, self._programs, self._directory = start, programs, directory
        self._port = free_port_range(8)  # 1 to 3 for clients, 5 to 7 for brokers; the others are for etcd
        self.bootstrap = ",".join(map(self.address, BROKERS))
        self.ledger = Ledger(self.address(1))
        self.runs = {}
        self._store = self._start_store()
        self.start_brokers(*BROKERS)

    def address(self, number):
        return f"127.0.0.1:{self._port + number}"

    def dir(self, broker):
        return self._directory / str(broker)

    def log_dir(self, broker):
        return self.dir(broker) / "log"

    def _start_store(self):
        """Returns the brokers' flags for it."""
        return "-controller", f"1@{self.address(5)}"

    def start_brokers(self, *brokers, flags=()):
        """Returns when a controller has registered the new processes."""
        for broker in brokers:
            self.runs[broker] = self._start("-id", broker, "-listen", self.address(broker), "-replication", self.address(4 + broker),
                                            *self._store, "-dir", self.dir(broker), *flags, command=self._programs / "broker")
        for broker in brokers:
            wait_until(lambda broker=broker: self._knows_itself(broker), lambda broker=broker: f"the registration of {self.runs[broker]}")

    def _knows_itself(self, broker):
        with contextlib.suppress(*NO_RESPONSE):
            return broker in [each["id"] for each in call(self.address(broker), METADATA, 1, array([]))["brokers"]]
        return False

    def ask_other_than(self, broker):
        """Lets the ledger use a broker that stays."""
        self.ledger.bootstrap = self.address(broker % len(BROKERS) + 1)

    def empty_disk(self, broker):
        shutil.rmtree(self.dir(broker))

    def create(self, topic):
        """With three partitions, each on all brokers. Returns when their leaders serve them."""

        def is_created():
            try:
                self.ledger.create(topic, [])
            except AssertionError as refusal:
                if "replication factor" not in str(refusal):  # on a busy machine a session may have expired
                    raise
                return False
            return True

        wait_until(is_created, f"three brokers for {topic}")
        wait_until(lambda: all(self.ledger._read(topic, partition) for partition in range(3)), f"the leaders of {topic}")

    def leaders(self, topic):
        return [partition["leader"] for partition in self.ledger.describe(topic)]

    def close(self):
        for run in self.runs.values():
            run.kill()


class EtcdCluster(GoCluster):
    """Has an etcd of its own."""

    def _start_store(self):
        tools = subprocess.run([ROOT / "scripts" / "setup", "--tools"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        self._etcd, peers = f"http://{self.address(0)}", f"http://{self.address(4)}"
        self.runs["etcd"] = self._start(
            "--data-dir", self.dir("etcd"), "--listen-client-urls", self._etcd, "--advertise-client-urls", self._etcd, "--listen-peer-urls", peers,
            "--initial-advertise-peer-urls", peers, "--initial-cluster", f"default={peers}", command=f"{tools}/etcd")
        return "-etcd", self._etcd

    def controller(self):
        """Returns the broker that has the lock."""
        def holder():
            body = json.dumps({"key": base64.b64encode(b"/go-broker/lock").decode()}).encode()
            with urllib.request.urlopen(f"{self._etcd}/v3/kv/range", body, timeout=30) as response:
                return next((int(base64.b64decode(lock["value"]).partition(b"@")[0]) for lock in json.load(response).get("kvs", ())), None)

        return wait_until(holder, "a controller")
