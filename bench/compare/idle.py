"""Measures one busy partition alone and beside many idle ones, with Kafka's own follower and with `slipstream follow`.

A Kafka broker leads a partition that gets records at a steady rate, and idle ones. The table shows how much of a core the leader
and the follower used, and how long after the leader's append a record was in the follower's file. The leader's clock counts whole
milliseconds, so a delay may be up to 1 ms too large.
"""

import argparse
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable

from bench.compare.append_delays import append_delays, newest_log, percentile
from bench.compare.comparison import LASTING_COMPILERS, add_beside_argument, build_program, in_turns, keep, median_rows, note, process_cpu, report
from tests.support.program_runs import program, wait_until
from tests.system.kafka.kafka_cluster import Driver, KafkaCluster

HEAD = ["follower", "idle", "leader, % of a core", "follower, % of a core", "median delay, ms", "p99, ms", "batches"]
BUSY, IDLE = "busy", "idle"


def measure(name: str, idle: int, leader_pid: int, follower_pid: int, log: pathlib.Path, seconds: int) -> list[str]:
    """Returns a row of the table. Call it while the load runs."""
    began, leader, follower = time.monotonic(), process_cpu(leader_pid), process_cpu(follower_pid)
    seen = append_delays([log], seconds)
    took = time.monotonic() - began
    leader, follower = process_cpu(leader_pid) - leader, process_cpu(follower_pid) - follower
    return [name, str(idle), f"{100 * leader / took:.1f}", f"{100 * follower / took:.1f}",
            f"{percentile(seen, 50):.1f}", f"{percentile(seen, 99):.1f}", str(len(seen))]


def with_load(driver: Driver, options: argparse.Namespace, warm_up: int, measured: Callable[[], list[str]]) -> list[str]:
    driver.start_load(BUSY, options.rate, properties={"acks": "1", "linger.ms": "0"})
    try:
        time.sleep(warm_up)
        return median_rows([measured() for _ in range(options.windows)])[0]
    finally:
        driver.stop_load(BUSY)


def slipstream_phase(cluster: KafkaCluster, directory: pathlib.Path, idle: int, options: argparse.Namespace,
                     name: str = "slipstream follow", is_first: bool = False) -> list[str]:
    """`is_first`: nobody has followed the idle partitions yet."""
    log_dir = directory / f"copy-{idle}"
    topics = [BUSY, IDLE] if idle else [BUSY]
    args = [program(), "follow", "--bootstrap-server", cluster.address(1), "--log-dir", log_dir,
            *(word for topic in topics for word in ("--topic", topic)), *(w for p in options.property for w in ("--property", p))]
    with open(directory / "slipstream.log", "ab") as out:
        process = subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    try:
        wait_until(lambda: len(list(log_dir.glob("*-*/*.log"))) == idle + 1, "a log of each partition", 300)
        # After new topics the leader's JVM compiles for some 40 s, whoever follows.
        return with_load(cluster.driver, options, options.kafka_warm_up if is_first else options.warm_up,
                         lambda: measure(name, idle, cluster.pid(1), process.pid, newest_log(log_dir / f"{BUSY}-0"), options.seconds))
    finally:
        process.terminate()
        process.wait()
        shutil.rmtree(log_dir)


def kafka_phase(cluster: KafkaCluster, follower: int, idle: int, options: argparse.Namespace) -> list[str]:
    return with_load(cluster.driver, options, options.kafka_warm_up,
                     lambda: measure("Kafka follower", idle, cluster.pid(1), cluster.pid(follower),
                                     newest_log(cluster.data_dir(follower) / f"{BUSY}-0"), options.seconds))


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    cluster = KafkaCluster(directory / "kafka", 1, (), [LASTING_COMPILERS])
    rows: list[list[str]] = []
    try:
        cluster.start()
        driver = cluster.driver
        driver.create_topic(BUSY, [[1]], message_timestamp_type="LogAppendTime")
        note("warming the leader up")
        slipstream_phase(cluster, directory, 0, options)
        note(f"making {options.idle} idle partitions")
        driver.create_topic(IDLE, [[1]] * options.idle)
        driver.wait_for_leaders(IDLE, [1] * options.idle)
        if options.beside:
            for name in in_turns(options.beside, options.rounds):
                keep(rows, slipstream_phase(cluster, directory, options.idle, options, name, is_first=not rows))
            return median_rows(rows)
        note("warming the leader up with them")
        slipstream_phase(cluster, directory, options.idle, options, is_first=True)
        for idle in (0, options.idle):  # the leader has the idle partitions in both, as for Kafka's follower
            keep(rows, slipstream_phase(cluster, directory, idle, options))
        follower = cluster.add_broker()
        driver.reassign(BUSY, [[1, follower]])
        driver.wait_for_full_isr(BUSY)
        keep(rows, kafka_phase(cluster, follower, 0, options))
        driver.reassign(IDLE, [[1, follower]] * options.idle)
        driver.wait_for_full_isr(IDLE, 300)
        keep(rows, kafka_phase(cluster, follower, options.idle, options))
        return rows
    finally:
        cluster.close()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--idle", type=int, default=2000, help="number of idle partitions (default: 2000)")
    parser.add_argument("--rate", type=int, default=1000, help="records per second of the busy partition (default: 1000)")
    parser.add_argument("--seconds", type=int, default=20, help="length of each measurement (default: 20)")
    parser.add_argument("--windows", type=int, default=1, help="consecutive measurements; a row has their medians (default: 1)")
    parser.add_argument("--warm-up", type=int, default=5, help="seconds of load before the first (default: 5)")
    parser.add_argument("--kafka-warm-up", type=int, default=45,
                        help="the same with Kafka's follower, and once after making idle partitions (default: 45)")
    parser.add_argument("--property", action="append", default=[], metavar="KEY=VALUE", help="given to slipstream follow")
    add_beside_argument(parser)
    parser.add_argument("--rounds", type=int, default=3, help="with --beside: turns of each program (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-") as directory:
        rows = compare(options, pathlib.Path(directory))
    report(f"{options.rate} records/s to one partition, loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
