"""The controller and the three brokers of examples/go-broker, built against an installed Slipstream."""

import json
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
        self._port = free_port_range(5)
        self._rpc = f"127.0.0.1:{self._port + 4}"
        self.bootstrap = ",".join(map(self.address, BROKERS))
        self.ledger = Ledger(self.address(0))
        self.runs = {}
        self.start_controller()
        for broker in BROKERS:
            self.start_broker(broker)

    def address(self, node):
        return f"127.0.0.1:{self._port + node}"

    def dir(self, node):
        return self._directory / str(node)

    def start_controller(self):
        self.runs[0] = self._start("-listen", self.address(0), "-rpc", self._rpc, "-dir", self.dir(0), command=self._programs / "controller")
        self.runs[0].wait_for_output("listening on")

    def start_broker(self, broker):
        """Returns when the controller has given the new process its broker epoch."""
        before = self._epoch(broker)
        run = self._start("-id", broker, "-listen", self.address(broker), "-controller", self._rpc, "-dir", self.dir(broker),
                          command=self._programs / "broker")
        self.runs[broker] = run
        wait_until(lambda: self._epoch(broker) > before, lambda: f"the registration of {run}")

    def _epoch(self, broker):
        return json.loads((self.dir(0) / "cluster.json").read_text())["Brokers"].get(str(broker), {"Epoch": -1})["Epoch"]

    def empty_disk(self, broker):
        shutil.rmtree(self.dir(broker))

    def create(self, topic):
        """With three partitions, each on all brokers. Returns when their leaders serve them."""

        def is_created():
            try:
                self.ledger.create(topic, [])
            except AssertionError as refusal:
                if "brokers are alive" not in str(refusal):  # on a busy machine a session may have expired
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
