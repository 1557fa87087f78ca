"""Measures `slipstream restore`.

  cluster  `restore --target` from a directory and from S3Proxy, beside `mirror` and other programs, all into the same Kafka 4.4 broker.
           The data is 8 partitions of JSON in batches of 100 KB. A rate is that of a whole run, with its start. A first round does not count
  ranges   a generated backup of 3,000 partitions and 102 minutes, each with one record, into a log dir on the disk; --beside applies to it
  week     a generated backup of 1,000 partitions and a week, with ten million ranges. Generating it takes minutes, so it stays in
           build/compare (2 GB). The target is `lead`
  month    the plans for 1 and for 100 topics, each with one partition and a retention of three days, from a generated backup of a month (1 GB)

ranges, week and month run once.
"""

import argparse
import contextlib
import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import time
from collections.abc import Sequence

from bench.compare.brokers import Broker, KafkaSetup, kafka_brokers, lead_broker, use_kafka_version
from bench.compare.comparison import ROOT, build, build_program, memory_mib, note, process_cpu, run_measured, settle
from bench.compare.copies import GB, MB, add_common_arguments, mirror_command, programs, running, target_topic
from bench.compare.figures import Figures, in_turn
from bench.compare.json_batches import json_batches
from tests.support.program_runs import Lead, program, wait_until
from tests.tools.backup.s3_server import S3Server

CASES = ("cluster", "ranges", "week", "month")
PARTITIONS, BATCH_BYTES = 8, 100_000
BUCKET = "bucket"
PREFIX = "{prefix}"  # each run fills it in
DAY_MINUTES = 24 * 60
WEEK_MINUTES, KEPT_MINUTES = 7 * DAY_MINUTES, 3 * DAY_MINUTES
GENERATED_CLUSTER_ID = "AAAAAAAAQACAAAAAAAAAAg"  # as in long_backup.cc


def measure_cluster(options: argparse.Namespace, directory: pathlib.Path, figures: Figures) -> None:
    with kafka_brokers(directory, KafkaSetup(), KafkaSetup()) as (source, target), S3Server(directory / "s3") as server:
        server.create_bucket(BUCKET)
        os.environ.update(server.environment())
        topic, log = source.fill(PARTITIONS, options.mb * MB, json_batches(BATCH_BYTES)), directory / "output"
        commands: dict[str, Sequence[object]] = {
            "slipstream mirror": mirror_command([program(), "--until", "caught-up"], source, target, topic, PREFIX)}
        (key := directory / "backup.key").write_text("the key of the encrypted backup")
        places = {"a directory": [f"{directory}/backup"], "S3Proxy": [f"s3://{BUCKET}/compare"]}
        places |= {f"{name}, encrypted": [f"{location}-encrypted", "--key-file", str(key)] for name, (location,) in places.items()}
        for name, place in places.items():
            run_measured([program(), "backup", "--bootstrap-server", source.address, "--to", *place, "--until", "caught-up"], log)
            commands[f"slipstream restore, from {name}"] = [program(), "restore", *place, "--target", target.address, "--topic-prefix", PREFIX]
        for name, back_up, restore in options.other:
            fields = {"topic": topic.name, "directory": directory, "prefix": PREFIX}
            run_measured(shlex.split(back_up.format(broker=source.address, **fields)), log)
            commands[name] = shlex.split(restore.format(broker=target.address, **fields))
        for number in range(options.rounds + 1):
            for name, command in in_turn(list(commands.items()), number):
                with target_topic(target, topic) as prefix:
                    settle(1.2 * topic.size)
                    began = time.monotonic()
                    usage = run_measured([str(word).replace(PREFIX, prefix) for word in command], log)
                    seconds = time.monotonic() - began
                    if (records := target.records(prefix + topic.name, PARTITIONS)) != topic.records:
                        raise SystemExit(f"{name} has written {records} records instead of {topic.records}")
                if number > 0:
                    figures.add([name], topic.size / MB / seconds, usage.cpu_seconds * GB / topic.size, usage.rss_mib)


def generated_backup(partitions: int, minutes: int, per_topic: int = 10, kept_minutes: int | None = None) -> pathlib.Path:
    shape = [str(number) for number in (partitions, per_topic, minutes, kept_minutes or minutes)]
    location = ROOT / "build" / "compare" / "-".join(["backup", *shape])
    if not location.exists():
        build("long_backup")
        note(f"generating {location}")
        shutil.rmtree(part := location.with_suffix(".part"), ignore_errors=True)
        subprocess.run([ROOT / "build" / "release" / "long_backup", part, *shape], check=True)
        part.rename(location)
    return location


def measure_run(directory: pathlib.Path, command: Sequence[object]) -> tuple[float, float, int]:
    began = time.monotonic()
    usage = run_measured(command, directory / "output")
    return time.monotonic() - began, *usage


def measure_ranges(options: argparse.Namespace, directory: pathlib.Path, figures: Figures) -> None:
    backup = generated_backup(3000, 102)
    with contextlib.ExitStack() as stack:  # creating files is slow while the file system still deletes others
        for label, slipstream in programs(options).items():
            log_dir = stack.enter_context(tempfile.TemporaryDirectory(dir=backup.parent))
            figures.add(["306,000 ranges", f"restore --log-dir{label}"],
                        *measure_run(directory, [slipstream[0], "restore", backup, "--log-dir", log_dir]))


def measure_week(directory: pathlib.Path, target: Broker, figures: Figures) -> None:
    backup = generated_backup(1000, WEEK_MINUTES)
    figures.add(["a week", "backup list"], *measure_run(directory, [program(), "backup", "list", backup]))
    figures.add(["a week", "backup prune --keep 6d --dry-run"],
                *measure_run(directory, [program(), "backup", "prune", backup, "--keep", "6d", "--dry-run"]))
    restore = [program(), "restore", backup, "--target", target.address]
    began = time.monotonic()
    with running(directory, [*restore, "--topic-prefix", "first."]) as run:
        wait_until(lambda: target.records("first.shop.events.0", 1), lambda: f"the first record of {run}", 600)
        figures.add(["a week", "restore --target, until its first record"],
                    time.monotonic() - began, process_cpu(run.process.pid), memory_mib(run.process.pid, "VmHWM"))
    figures.add(["a week", "restore --target"], *measure_run(directory, restore))
    if (records := sum(target.records(f"shop.events.{topic}", 10) for topic in range(100))) != 1000 * WEEK_MINUTES:
        raise SystemExit(f"the restore has written {records} records instead of {1000 * WEEK_MINUTES}")


def measure_month(directory: pathlib.Path, backup: pathlib.Path, figures: Figures) -> None:
    """The target is the cluster of the backup, where each topic was deleted and created again."""
    (log_dir := directory / "month").mkdir()
    (log_dir / "meta.properties").write_text(f"version=1\nnode.id=1\ncluster.id={GENERATED_CLUSTER_ID}\n")
    requests = {"a restore point": ["--topic-prefix", "copy."], "--append": ["--append"],
                "a range of the whole month": ["--topic-prefix", "copy.", "--from-time", "2020-01-01 00:00", "--to-time", "1h ago"]}
    # The topics keep the records of the last restore point, and no older ones.
    kept_seconds = int(time.time() - backup.stat().st_mtime + 1.01 * 60 * KEPT_MINUTES)
    lead = Lead(directory, log_dir)
    try:
        for number in range(100):
            lead.client.create(f"shop.events.{number}")
            lead.client.set(f"shop.events.{number}", "retention.ms", 1000 * kept_seconds)
        for name, flags in requests.items():
            for topics, pattern in (("1 topic", "shop.events.0"), ("100 topics", "shop.*")):
                command = [program(), "restore", backup, "--target", lead.address, "--topic", pattern, "--dry-run", *flags]
                figures.add(["a month", f"plan of {name}, {topics}"], *measure_run(directory, command))
    finally:
        lead.kill()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    add_common_arguments(parser, CASES)
    parser.add_argument("--mb", type=float, default=1000, help="size of the topic in the case cluster (default: 1000)")
    parser.add_argument("--other", action="append", nargs=3, default=[], metavar=("NAME", "BACKUP", "RESTORE"),
                        help="two commands of another program: they copy {topic} of {broker} into {directory}, and from there to {prefix}{topic}")


def main(options: argparse.Namespace) -> None:
    build_program("kafka", "compare")
    use_kafka_version()
    cases = options.only or CASES
    rates = Figures(["program"], {"MB/s": ".0f", "CPU-s/GB": ".2f", "peak RSS MiB": ".0f"})
    costs = Figures(["backup", "command"], {"seconds": ".1f", "CPU-seconds": ".1f", "peak RSS MiB": ".0f"}, has_range=False)
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as name:
        directory = pathlib.Path(name)
        if "cluster" in cases:
            measure_cluster(options, directory, rates)
        if "ranges" in cases:
            measure_ranges(options, directory, costs)
        if "week" in cases:
            with lead_broker(directory, program()) as target:
                measure_week(directory, target, costs)
        if "month" in cases:
            measure_month(directory, generated_backup(100, 30 * DAY_MINUTES, 1, KEPT_MINUTES), costs)
    system = f"{os.cpu_count()} cores shared by all"
    rates.report(f"{options.mb:g} MB, {PARTITIONS} partitions, JSON in batches of 100 KB, loopback, {system}, median of {options.rounds}")
    costs.report(f"backups in a directory, {system}, one run")
