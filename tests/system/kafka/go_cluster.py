"""The controllers and the three brokers of examples/go-broker, built against an installed Slipstream."""

import os
import shutil
import subprocess

from tests.support.ports import free_port_range
from tests.support.program_runs import ROOT, program, wait_until
from tests.system.kafka.ledger import Ledger

BROKERS = (1, 2, 3)


def build(work):
    """Returns the folder with both programs. The library is the one that was built or installed with the program under test."""
    prefix = program().parent.parent
    if (program().parent / "cmake_install.cmake").exists():
        prefix = work / "prefix"
        subprocess.run(["cmake", "--install", program().parent, "--prefix", prefix], stdout=subprocess.DEVNULL, check=True)
    description = next(prefix.rglob("slipstream.pc"))
    environment = {**os.environ, "PKG_CONFIG_PATH": str(description.parent), "GOFLAGS": "-mod=readonly -buildvcs=false"}
    # Go's cache knows neither the library's headers nor what pkg-config says. Flags with the path make it compile the binding again.
    environment["CGO_LDFLAGS"] = f"-Wl,-rpath,{description.parent.parent}"
    subprocess.run(["go", "build", "-o", f"{work}/bin/", "./broker", "./controller"], cwd=ROOT / "examples" / "go-broker",
                   env=environment, check=True)
    return work / "bin"


class GoCluster:
    """`start` runs a program, as ProgramTestCase.start does. `runs` has the newest process of each broker, and the controller's as 0."""

    def __init__(self, start, programs, directory):
        self._start, self._programs, self._directory = start, programs, directory
        self._port = free_port_range(12)  # 0 to 3 for clients, 4 to 7 for brokers; the others are for EtcdCluster
        self._rpc = self._at(4)
        self.bootstrap = ",".join(map(self.address, BROKERS))
        self.ledger = Ledger(self._at(0))
        self.runs = {}
        self._start_controllers()
        for broker in BROKERS:
            self.start_broker(broker)

    def _at(self, number):
        return f"127.0.0.1:{self._port + number}"

    def address(self, node):
        return self.ledger.bootstrap if node == 0 else self._at(node)

    def dir(self, node):
        return self._directory / str(node)

    def _start_controllers(self):
        self.start_controller()

    def start_controller(self, until="listening on"):
        self.runs[0] = self._start("-listen", self.address(0), "-rpc", self._rpc, "-dir", self.dir(0), command=self._programs / "controller")
        self.runs[0].wait_for_output(until)

    def start_broker(self, broker):
        """Returns when the controller has registered the new process."""
        def registrations():
            return self.runs[0].output.count(f"broker {broker} is alive")

        before = registrations()
        self.launch_broker(broker)
        wait_until(lambda: registrations() > before, lambda: f"the registration of {self.runs[broker]}")

    def launch_broker(self, broker, *flags):
        self.runs[broker] = self._start("-id", broker, "-listen", self.address(broker), "-replication", self._at(4 + broker),
                                        "-controller", self._rpc, "-dir", self.dir(broker), *flags, command=self._programs / "broker")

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
    """Has an etcd of its own, and two controllers. Node 0 is the active one."""

    def _start_controllers(self):
        tools = subprocess.run([ROOT / "scripts" / "setup", "--tools"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        self._etcd, peers = f"http://{self._at(8)}", f"http://{self._at(9)}"
        self.runs["etcd"] = self._start(
            "--data-dir", self.dir("etcd"), "--listen-client-urls", self._etcd, "--advertise-client-urls", self._etcd, "--listen-peer-urls", peers,
            "--initial-advertise-peer-urls", peers, "--initial-cluster", f"default={peers}", command=f"{tools}/etcd")

        self._rpcs = {self._at(0): self._at(4), self._at(10): self._at(11)}  # by the address for clients, which is also a key of `runs`
        self._rpc = ",".join(self._rpcs.values())
        self.start_controller()
        self.wait_for_takeover()

    def start_controller(self):
        """Starts each one that does not run."""
        for address, rpc in self._rpcs.items():
            if address not in self.runs or not self.runs[address].running:
                self.runs[address] = self._start("-listen", address, "-rpc", rpc, "-etcd", self._etcd, command=self._programs / "controller")

    def wait_for_takeover(self):
        def has_taken_over(address):
            run = self.runs[address]
            return run is not self.runs.get(0) and run.running and "listening on" in run.output.rpartition("standing by")[2]

        self.ledger.bootstrap = wait_until(lambda: next(filter(has_taken_over, self._rpcs), None), "the next controller")
        self.runs[0] = self.runs[self.ledger.bootstrap]
