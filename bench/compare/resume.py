"""Measures how long a mirror takes to start again over thousands of idle partitions that it has copied before.

Two Kafka 4.4 clusters of one broker. In each round the mirror starts, finds out that nothing is new, and ends. The table shows how long that
takes, and how many bytes of records the mirror fetched from either broker. `--beside` measures another program too, such as an earlier release.
"""

import argparse
import os
import pathlib
import tempfile
import time

from bench.compare.comparison import build_program, keep, note, report, run_measured
from tests.support.ports import free_port_range
from tests.support.program_runs import program
from tests.system.kafka.kafka_cluster import KafkaCluster

HEAD = ["mirror", "seconds", "CPU-seconds", "fetched from the source, bytes", "from the target"]
PARTITIONS_PER_TOPIC = 1000  # a controller refuses requests for 10,000
RECORDS_PER_PARTITION = 5
WARM_UP_ROUNDS = 1


class MeasuredCluster(KafkaCluster):
    """One broker that tells how many bytes of records its clients have fetched."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.jmx_port = free_port_range(1)
        options = {"com.sun.management.jmxremote.port": self.jmx_port, "com.sun.management.jmxremote.rmi.port": self.jmx_port,
                   "com.sun.management.jmxremote.host": "127.0.0.1", "java.rmi.server.hostname": "127.0.0.1",
                   "com.sun.management.jmxremote.authenticate": "false", "com.sun.management.jmxremote.ssl": "false"}
        super().__init__(directory, 1, (), [f"-D{key}={value}" for key, value in options.items()])

    def fetched_bytes(self) -> int:
        return int(self.driver.call("fetched_bytes", port=self.jmx_port))


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    rows: list[list[str]] = []
    programs = {"slipstream mirror": program()} | ({"the other program": options.beside} if options.beside else {})
    source, target = MeasuredCluster(directory / "source"), MeasuredCluster(directory / "target")

    def run(executable: pathlib.Path) -> tuple[float, float]:
        began = time.monotonic()
        usage = run_measured([executable, "mirror", "--source", source.bootstrap, "--target", target.bootstrap, "--topic", "idle-.*",
                              "--until", "caught-up"], directory / "mirror.log")
        return time.monotonic() - began, usage.cpu_seconds

    try:
        source.start()
        target.start()
        note(f"making {options.partitions} partitions")
        for first in range(0, options.partitions, PARTITIONS_PER_TOPIC):
            count = min(PARTITIONS_PER_TOPIC, options.partitions - first)
            source.driver.create_topic(f"idle-{first}", [[1]] * count)
            source.driver.produce(f"idle-{first}", count * RECORDS_PER_PARTITION)
        note("copying them")
        run(program())
        for number in range(1 - WARM_UP_ROUNDS, options.rounds + 1):
            for name, executable in programs.items():
                before = source.fetched_bytes(), target.fetched_bytes()
                seconds, cpu = run(executable)
                fetched = source.fetched_bytes() - before[0], target.fetched_bytes() - before[1]
                row = [f"{name}, round {number}", f"{seconds:.2f}", f"{cpu:.2f}", *map(str, fetched)]
                if number > 0:
                    keep(rows, row)
                else:
                    note(f"warming the brokers up: {', '.join(row)}")
        return rows
    finally:
        source.close()
        target.close()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=10_000, help="number of partitions (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="starts of each program (default: %(default)s)")
    parser.add_argument("--beside", type=pathlib.Path, metavar="PROGRAM", help="another slipstream program to measure in turn with this one")
    parser.add_argument("--dir", default=tempfile.gettempdir(), help="where the data goes (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test", "compare")
    os.environ["SLIPSTREAM_KAFKA_VERSION"] = "4.4.0"
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory:
        rows = compare(options, pathlib.Path(directory))
    report(f"{options.partitions} idle partitions, loopback, {os.cpu_count()} cores shared by both brokers and the mirror", HEAD, rows)
