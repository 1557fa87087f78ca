"""Measures how long a broker with many partitions takes to start: Kafka's, and `slipstream join`, in the same cluster.

A Kafka broker leads two topics. Kafka's second broker follows one of them, Slipstream the other. In each round both are restarted,
one after the other: first after a clean stop, then after kill -9, which makes them recover their logs. The table shows the time from
the start of the process until all of its partitions are in sync again, and what it used until then.
"""

import argparse
import os
import pathlib
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable

from bench.compare.comparison import (
    LASTING_COMPILERS,
    OTHER,
    THIS,
    add_beside_argument,
    build_program,
    in_turns,
    keep,
    median_rows,
    note,
    process_cpu,
    report,
)
from bench.compare.follow import peak_rss_mib
from bench.compare.joined import Joined
from tests.support.program_runs import wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster

HEAD = ["broker", "seconds", "CPU-seconds", "peak RSS MiB"]
RECORD_BYTES = 1000
KAFKA, JOINED = 2, 3  # broker ids; broker 1 leads
SESSION_SECONDS = 6
TOPICS = {KAFKA: "kafka", JOINED: "joined"}
ENDS = {"a clean stop": signal.SIGTERM, "kill -9": signal.SIGKILL}


def measure(cluster: KafkaCluster, name: str, broker: int, start: Callable[[], None], pid: Callable[[], int]) -> list[str]:
    """Starts the broker, which is down, and returns a row of the table."""
    driver, topic = cluster.driver, TOPICS[broker]
    wait_until(lambda: all(broker not in p["isr"] for p in driver.describe(topic)), f"the end of broker {broker}", 60)
    time.sleep(SESSION_SECONDS + 1)  # until then the controller takes a new process for a second one with the same id
    subprocess.run(["sync"], check=True)
    began = time.monotonic()
    start()
    wait_until(lambda: all(broker in p["isr"] for p in driver.describe(topic)), f"{name} in sync", 600, 0.02)
    seconds = time.monotonic() - began
    return [name, f"{seconds:.2f}", f"{process_cpu(pid()):.2f}", str(peak_rss_mib(pid()))]


def make_topic(cluster: KafkaCluster, broker: int, options: argparse.Namespace) -> None:
    note(f"making {options.partitions} partitions for broker {broker}")
    driver, topic = cluster.driver, TOPICS[broker]
    driver.create_topic(topic, [[1, broker]] * options.partitions)
    driver.produce(topic, int(options.partitions * options.mb * 1e6 / RECORD_BYTES), size=RECORD_BYTES, text=False,
                   properties={"acks": "1", "linger.ms": "100", "buffer.memory": str(128 << 20)})
    driver.wait_for_full_isr(topic, 300)


def restart(cluster: KafkaCluster, name: str, broker: int, joined: Joined, by: signal.Signals) -> list[str]:
    joined.end(by)
    return measure(cluster, name, broker, joined.start, lambda: joined.pid)


def compare_programs(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    """The other program takes the place of Kafka's second broker."""
    rows: list[list[str]] = []
    cluster = KafkaCluster(directory / "kafka", 1, [f"broker.session.timeout.ms={SESSION_SECONDS * 1000}"])
    brokers = {THIS: JOINED, OTHER: KAFKA}
    joined = {name: Joined(cluster, pathlib.Path(tempfile.mkdtemp(dir=directory)), broker) for name, broker in brokers.items()}
    try:
        cluster.start()
        for name in in_turns(options.beside, 1):
            joined[name].start()
            joined[name].wait_until_joined()
            make_topic(cluster, brokers[name], options)
        for name in in_turns(options.beside, options.rounds):
            for after, by in ENDS.items():
                keep(rows, restart(cluster, f"{name} after {after}", brokers[name], joined[name], by))
        return median_rows(rows)
    finally:
        for each in joined.values():
            each.end(signal.SIGKILL)
        cluster.close()


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    rows: list[list[str]] = []
    cluster = KafkaCluster(directory / "kafka", 2, [f"broker.session.timeout.ms={SESSION_SECONDS * 1000}"], [LASTING_COMPILERS])
    joined = Joined(cluster, directory, JOINED)
    try:
        cluster.start()
        joined.start()
        joined.wait_until_joined()
        for broker in TOPICS:
            make_topic(cluster, broker, options)
        for number in range(1, options.rounds + 1):
            for after, by in ENDS.items():
                (cluster.kill if by == signal.SIGKILL else cluster.stop_broker)(KAFKA)
                keep(rows, measure(cluster, f"Kafka after {after}, round {number}", KAFKA, lambda: cluster.start_broker(KAFKA),
                                   lambda: cluster.pid(KAFKA)))
                keep(rows, restart(cluster, f"slipstream join after {after}, round {number}", JOINED, joined, by))
        return rows
    finally:
        joined.end(signal.SIGKILL)
        cluster.close()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=1000, help="of each of the two brokers (default: %(default)s)")
    parser.add_argument("--mb", type=float, default=1, help="data of each partition, in 10^6 bytes (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=2, help="restarts of each kind (default: %(default)s)")
    parser.add_argument("--dir", default=tempfile.gettempdir(), help="where the data goes (default: %(default)s)")
    add_beside_argument(parser)


def main(options: argparse.Namespace) -> None:
    build_program("build", "test")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory:
        rows = (compare_programs if options.beside else compare)(options, pathlib.Path(directory))
    report(f"{options.partitions} partitions with {options.mb:g} MB each, loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
