"""Measures partitions in sync, alone and beside one that catches up: without a limit, with a throttle, with a quota.

A Kafka broker leads partitions that get records at a steady rate, and one with a backlog. The table shows how long after the
leader's append a record of the steady ones is in the copy, and how fast all of them together are copied.
"""

import argparse
import concurrent.futures
import os
import pathlib
import shutil
import tempfile
import time

from bench.compare.append_delays import append_delays, newest_log, percentile
from bench.compare.comparison import build_program, keep, note, report
from bench.compare.followed import Followed
from tests.support.log_files import directory_bytes
from tests.support.program_runs import wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster

HEAD = ["beside", "held back by", "median delay, ms", "p99, ms", "batches", "copied, MB/s"]
STEADY, BACKLOG = "steady", "backlog"
WATCHED = 10  # of the steady partitions


def steady_logs(follower: Followed) -> list[pathlib.Path]:
    return [newest_log(follower.log_dir / f"{STEADY}-{partition}") for partition in range(WATCHED)]


def wait_for_steady(follower: Followed) -> None:
    wait_until(lambda: all(list((follower.log_dir / f"{STEADY}-{p}").glob("*.log")) for p in range(WATCHED)), "the copies", 60, 0.02)


def row(beside: str, held_back_by: str, delays: list[float], rate: str) -> list[str]:
    return [beside, held_back_by, f"{percentile(delays, 50):.1f}", f"{percentile(delays, 99):.1f}", str(len(delays)), rate]


def alone(cluster: KafkaCluster, directory: pathlib.Path, options: argparse.Namespace) -> list[str]:
    with Followed(cluster.address(1), directory, [STEADY]) as follower:
        wait_for_steady(follower)
        time.sleep(options.warm_up)
        return row("nothing", "", append_delays(steady_logs(follower), options.seconds), "")


def catch_up(cluster: KafkaCluster, directory: pathlib.Path, total: int, flags: list[str],
             options: argparse.Namespace) -> tuple[list[float], int, float]:
    """Copies the backlog beside the steady partitions, which are copied already. Returns their delays, the bytes and the seconds."""
    with Followed(cluster.address(1), directory, [STEADY, BACKLOG], flags) as follower:
        copied = lambda: follower.last("bytes")  # file sizes do not tell, because files are extended ahead of the writes
        wait_until(lambda: copied() > 0, "the first of the backlog", 60, 0.01)
        began, at_begin = time.monotonic(), copied()
        seconds = options.seconds if flags else max(1, options.gb * 0.6)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            watching = pool.submit(append_delays, steady_logs(follower), seconds)
            if flags:
                time.sleep(options.seconds)
            else:
                wait_until(lambda: copied() >= total, "the whole backlog", 300, 0.02)
            bytes_copied = copied() - at_begin
            took = time.monotonic() - began
            delays = watching.result()
    shutil.rmtree(directory / "copy" / f"{BACKLOG}-0")
    return delays, bytes_copied, took


def catching_up(cluster: KafkaCluster, directory: pathlib.Path, total: int, held_back_by: str, flags: list[str],
                options: argparse.Namespace) -> list[str]:
    """Returns a row of the table. Without `flags` nothing limits the backlog: it is copied --repeats times, for enough delays."""
    runs = [catch_up(cluster, directory, total, flags, options) for _ in range(1 if flags else options.repeats)]
    delays = [delay for run_delays, _, _ in runs for delay in run_delays]
    rate = sum(copied for _, copied, _ in runs) / 1e6 / sum(took for _, _, took in runs)
    return row(f"a backlog of {total / 1e9:.1f} GB", held_back_by, delays, f"{rate:.1f}")


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    cluster = KafkaCluster(directory / "kafka", 1, ())
    rows: list[list[str]] = []
    try:
        cluster.start()
        driver = cluster.driver
        driver.create_topic(STEADY, [[1]] * options.partitions, message_timestamp_type="LogAppendTime")
        driver.create_topic(BACKLOG, [[1]])
        note(f"writing {options.gb:g} GB")
        driver.produce(BACKLOG, int(options.gb * 1e5), size=10_000, text=False,
                       properties={"acks": "1", "batch.size": "102400", "linger.ms": "100", "buffer.memory": str(128 << 20)})
        total = directory_bytes(cluster.data_dir(1) / f"{BACKLOG}-0")
        driver.start_load(STEADY, options.rate, properties={"acks": "1", "linger.ms": "0"})
        keep(rows, alone(cluster, directory, options))
        keep(rows, catching_up(cluster, directory, total, "nothing", [], options))
        keep(rows, catching_up(cluster, directory, total, f"--throttle {options.throttle}", ["--throttle", options.throttle], options))
        quota = ["--property", f"follower.replication.throttled.rate={options.throttle}",
                 "--property", f"follower.replication.throttled.replicas={BACKLOG}=*"]
        keep(rows, catching_up(cluster, directory, total, f"a quota of {options.throttle}", quota, options))
        driver.stop_load(STEADY)
        return rows
    finally:
        cluster.close()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=100, help="number of partitions in sync (default: %(default)s)")
    parser.add_argument("--rate", type=int, default=1000, help="records per second to all of them (default: %(default)s)")
    parser.add_argument("--gb", type=float, default=4, help="size of the backlog in 10^9 bytes (default: %(default)s)")
    parser.add_argument("--repeats", type=int, default=10, help="how often the backlog is copied without a limit (default: %(default)s)")
    parser.add_argument("--throttle", default="20MB/s", help="rate of the throttle and of the quota (default: %(default)s)")
    parser.add_argument("--seconds", type=int, default=30, help="length of each measurement (default: %(default)s)")
    parser.add_argument("--warm-up", type=int, default=5, help="seconds of load before the first one (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-") as directory:
        rows = compare(options, pathlib.Path(directory))
    report(f"{options.rate} records/s to {options.partitions} partitions, loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
