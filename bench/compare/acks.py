"""Measures how long a producer with acks=all waits: two `slipstream lead` processes beside two Kafka brokers, and beside a Kafka
broker whose follower is `slipstream join`.

Each record is replicated to both processes before it is confirmed (min.insync.replicas=2), and neither syncs it first
(flush.messages=none). One partition gets records at a steady rate; the others are idle.
The same producer, written in C++, measures both, from the call that sends a record to its confirmation.
"""

import argparse
import os
import pathlib
import subprocess
import tempfile
import time

from bench.compare.append_delays import percentile
from bench.compare.comparison import (
    LASTING_COMPILERS,
    ROOT,
    add_beside_argument,
    build,
    build_program,
    in_turns,
    keep,
    median_rows,
    note,
    process_cpu,
    report,
)
from bench.compare.joined import Joined
from tests.support.ports import free_port_range
from tests.support.program_runs import WITHOUT_SYNC, program, wait_until
from tests.system.kafka.kafka_cluster import Driver, KafkaCluster

HEAD = ["brokers", "median, ms", "p99, ms", "records", "leader, % of a core", "follower, % of a core"]
BUSY, IDLE = "busy", "idle"
SETTINGS = ("min.insync.replicas=2",)


def client() -> pathlib.Path:
    return pathlib.Path(os.environ.get("SLIPSTREAM_ACK_DELAYS", ROOT / "build" / "release" / "ack_delays"))


def make_topics(driver: Driver, idle: int) -> None:
    driver.create_topic(BUSY, [[1, 2]])
    if idle:
        try:
            driver.create_topic(IDLE, [[1, 2]] * idle)
        except RuntimeError as error:  # the brokers create thousands of logs before their metadata has the topic
            if "UnknownTopicOrPartition" not in str(error):
                raise
        wait_until(lambda: IDLE in driver.topics(), "the idle partitions", 300)
        driver.wait_for_full_isr(IDLE, 300)
    driver.wait_for_full_isr(BUSY)


def measure(name: str, address: str, pids: list[int], warm_up: int, options: argparse.Namespace) -> list[str]:
    """Returns a row of the table."""
    args = [client(), address, BUSY, options.rate, warm_up, options.seconds]
    with subprocess.Popen([*map(str, args)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as run:
        time.sleep(warm_up)
        before, began = [process_cpu(pid) for pid in pids], time.monotonic()
        output = run.communicate()[0]
        took = time.monotonic() - began
    if run.returncode != 0:
        raise SystemExit(f"{name}: the client ended with {run.returncode}")
    cores = [f"{100 * (process_cpu(pid) - cpu) / took:.0f}" for pid, cpu in zip(pids, before)]
    delays = [int(line) / 1000 for line in output.split()]
    return [name, f"{percentile(delays, 50):.2f}", f"{percentile(delays, 99):.2f}", str(len(delays)), *cores]


def slipstream_phase(directory: pathlib.Path, options: argparse.Namespace, name: str = "slipstream lead") -> list[str]:
    port = free_port_range(2)
    addresses = [f"127.0.0.1:{port + i}" for i in range(2)]
    roles = [["--controller"], ["--join", addresses[0], "--broker-id", "2"]]
    settings = [word for setting in (*SETTINGS, "broker.session.timeout.ms=30s", *options.property) for word in ("--property", setting)]
    processes: list[subprocess.Popen[str]] = []
    try:
        for address, role in zip(addresses, roles):
            args = [program(), "lead", "--log-dir", directory / f"lead{len(processes)}", "--listen", address, *role, *WITHOUT_SYNC, *settings]
            with open(directory / f"lead{len(processes)}.log", "ab") as log:
                processes.append(subprocess.Popen([*map(str, args)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=log, text=True))
            output = processes[-1].stdout
            if output is None or "listening on" not in output.readline():
                raise SystemExit((directory / f"lead{len(processes) - 1}.log").read_text()[-1000:])
        driver = Driver(",".join(addresses), directory / "driver.log")
        try:
            make_topics(driver, options.idle)
        finally:
            driver.close()
        return measure(name, addresses[0], [process.pid for process in processes], options.warm_up, options)
    finally:
        for process in reversed(processes):  # the controller last
            process.terminate()
            process.wait()


def kafka_phase(directory: pathlib.Path, options: argparse.Namespace) -> list[str]:
    cluster = KafkaCluster(directory / "kafka", 2, SETTINGS, [LASTING_COMPILERS])
    try:
        cluster.start()
        make_topics(cluster.driver, options.idle)
        return measure("Kafka", cluster.address(1), [cluster.pid(1), cluster.pid(2)], options.kafka_warm_up, options)
    finally:
        cluster.close()


def join_phase(directory: pathlib.Path, options: argparse.Namespace) -> list[str]:
    """Kafka leads, and `slipstream join` is its follower."""
    cluster = KafkaCluster(directory / "joined", 1, SETTINGS, [LASTING_COMPILERS])
    follower = None
    try:
        cluster.start()
        follower = Joined(cluster, directory, 2)
        follower.start()
        follower.wait_until_joined()
        make_topics(cluster.driver, options.idle)
        return measure("Kafka, follower slipstream join", cluster.address(1), [cluster.pid(1), follower.pid], options.kafka_warm_up, options)
    finally:
        if follower:
            follower.end()
        cluster.close()


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    rows: list[list[str]] = []
    note("two slipstream processes")
    keep(rows, slipstream_phase(directory, options))
    note("two Kafka brokers")
    keep(rows, kafka_phase(directory, options))
    note("a Kafka broker with slipstream join as its follower")
    keep(rows, join_phase(directory, options))
    return rows


def compare_programs(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    rows: list[list[str]] = []
    for name in in_turns(options.beside, options.rounds):
        keep(rows, slipstream_phase(pathlib.Path(tempfile.mkdtemp(dir=directory)), options, name))
    return median_rows(rows)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--idle", type=int, default=2000, help="number of idle partitions (default: %(default)s)")
    parser.add_argument("--rate", type=int, default=1000, help="records per second of the busy partition (default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=20, help="length of each measurement (default: %(default)s)")
    parser.add_argument("--warm-up", type=int, default=5, help="seconds of load before it (default: %(default)s)")
    parser.add_argument("--kafka-warm-up", type=int, default=45, help="the same for Kafka, whose JVM compiles meanwhile (default: %(default)s)")
    parser.add_argument("--property", action="append", default=[], metavar="KEY=VALUE", help="given to slipstream lead")
    add_beside_argument(parser)
    parser.add_argument("--rounds", type=int, default=3, help="with --beside: turns of each program (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test")
    if "SLIPSTREAM_ACK_DELAYS" not in os.environ:
        build("ack_delays")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-") as directory:
        rows = (compare_programs if options.beside else compare)(options, pathlib.Path(directory))
    report(f"acks=all, {options.rate} records/s beside {options.idle} idle partitions, loopback, {os.cpu_count()} cores shared by all",
           HEAD, rows)
