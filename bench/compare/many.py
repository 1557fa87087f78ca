"""Measures one `slipstream follow` with thousands of partitions of three Kafka brokers.

It starts and copies them all, stops, and starts again from its logs. Then one leader is killed and its partitions go on at the
other brokers; a second one is killed, and the follower stops. The table shows the seconds of each step. The copy is verified.

Needs root: the copy is on an ext4 file system of its own, in an image file. On the brokers' file system, each sync would write
their data too, and new files would cost up to a millisecond each because brokers delete files all the time.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import time

from bench.compare.comparison import build_program, report
from bench.compare.followed import Followed
from tests.support.disks import Disk, what_is_missing
from tests.support.program_runs import program, wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster

HEAD = ["step", "seconds", "CPU-seconds"]
TOPIC = "many"
VICTIM, SECOND_VICTIM = 3, 2  # broker 1 is the controller
DISK_MEGABYTES = 16 << 10


def wait_for_responses(follower: Followed, partitions: int, what: str, seconds: int = 120) -> None:
    """Waits until every partition was fetched once."""
    wait_until(lambda: follower.last("partitions") == partitions and follower.last("awaiting_leader") == 0, what, seconds, 0.01)


def wait_for_all(follower: Followed, partitions: int, what: str, seconds: int = 120) -> None:
    """Waits until every partition has caught up with its leader."""
    wait_until(lambda: follower.last("partitions") == partitions == follower.last("caught_up"), what, seconds, 0.01)


def assigned(follower: Followed, without: int | None = None) -> int:
    """Returns how many partitions are assigned to their leaders' fetchers, without those of one broker."""
    fetchers = follower.last("fetchers")
    threads = fetchers["threads"] if fetchers else []
    return sum(lane["partitions"] for thread in threads if thread["leader"] != without for lane in thread["lanes"].values())


def make(directory: pathlib.Path) -> pathlib.Path:
    directory.mkdir(exist_ok=True)
    return directory


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    rows = []

    def keep(step: str, seconds: float, cpu: float | None = None) -> None:
        rows.append([step, f"{seconds:.2f}", "" if cpu is None else f"{cpu:.2f}"])
        print(f"scripts/compare many: {', '.join(rows[-1])}", file=sys.stderr)

    cluster = KafkaCluster(directory / "kafka", 3, ("broker.session.timeout.ms=6000",))
    disk = Disk(directory, "disk", DISK_MEGABYTES)
    disk.mount()
    try:
        cluster.start()
        driver = cluster.driver
        print(f"scripts/compare many: making {options.partitions} partitions of two replicas", file=sys.stderr)
        driver.create_topic(TOPIC, [[i % 3 + 1, (i + 1) % 3 + 1] for i in range(options.partitions)])
        driver.produce(TOPIC, options.partitions * 20, size=200, text=False, properties={"acks": "1", "linger.ms": "100"})
        driver.wait_for_full_isr(TOPIC, 300)

        os.sync()  # or the start would wait for data of the brokers
        follow = lambda name: Followed(cluster.bootstrap, make(disk.path / name), [TOPIC], interval_ms=20)
        # Reading a partition's index for the first time costs a broker some milliseconds, for any follower.
        for name, state in (("first", "brokers cold"), ("second", "brokers warm")):
            with follow(name) as follower:
                wait_until(lambda: assigned(follower) == options.partitions, "all partitions assigned", 60, 0.01)
                keep(f"start to all with their leaders' fetchers, new logs, {state}", time.monotonic() - follower.began, follower.cpu())
                wait_for_responses(follower, options.partitions, "all partitions fetched")
                keep("... and all fetched", time.monotonic() - follower.began, follower.cpu())
                wait_for_all(follower, options.partitions, "all partitions copied")
                keep("... and all copied", time.monotonic() - follower.began, follower.cpu())
                keep("... stop", follower.stop())

        with follow("second") as follower:
            wait_for_all(follower, options.partitions, "all partitions fetched")
            keep("start to all copied, old logs", time.monotonic() - follower.began, follower.cpu())
            driver.start_load(TOPIC, options.rate, properties={"acks": "1", "linger.ms": "5", "retries": "1000"})
            time.sleep(options.warm_up)
            cluster.kill(VICTIM)
            killed = not_before = asked = time.monotonic()
            while VICTIM in driver.leaders(TOPIC):
                time.sleep(0.05)
                not_before, asked = asked, time.monotonic()  # the metadata changed after not_before
            moved, before = time.monotonic(), follower.cpu()
            keep("a leader's kill -9 to its partitions' new leaders, in the metadata of a client", moved - killed)
            wait_until(lambda: assigned(follower, without=VICTIM) == options.partitions, "all with the new leaders' fetchers", 60, 0.01)
            keep("... to all of them with the new leaders' fetchers", time.monotonic() - moved)
            keep("... since the client last saw the old leader", time.monotonic() - not_before)
            driver.end_offsets(TOPIC)  # returns once the brokers lead their partitions
            keep("... to all of these leading them", time.monotonic() - moved)
            wait_for_all(follower, options.partitions, "all fetched from the new leaders")
            keep("... and all fetched there", time.monotonic() - moved, follower.cpu() - before)
            driver.stop_load(TOPIC)
            copy = follower.log_dir
            wait_for_all(follower, options.partitions, "all copied")
            cluster.kill(SECOND_VICTIM)
            time.sleep(0.2)
            keep("stop beside a leader that is dead", follower.stop())

        cluster.start_those_down()
        driver.wait_for_full_isr(TOPIC, 300)
        subprocess.run([program(), "follow", "--bootstrap-server", cluster.bootstrap, "--log-dir", copy, "--topic", TOPIC,
                        "--until", "caught-up"], check=True, stdout=subprocess.DEVNULL)
        subprocess.run([program(), "verify", f"kafka://{cluster.address(1)}/{TOPIC}", copy], check=True, stdout=sys.stderr)
        return rows
    finally:
        cluster.close()
        disk.discard()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--partitions", type=int, default=5000, help="number of partitions (default: %(default)s)")
    parser.add_argument("--rate", type=int, default=1000, help="records per second to all of them while a leader dies (default: %(default)s)")
    parser.add_argument("--warm-up", type=int, default=5, help="seconds of that load before (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-") as directory:
        if missing := what_is_missing(directory):
            sys.exit(f"scripts/compare many: {missing}")
        rows = compare(options, pathlib.Path(directory))
    report(f"{options.partitions} partitions of 3 brokers, loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
