"""Measures `slipstream backup` to an S3 server beside `follow` and other programs, with the same data and leader, and then `restore`.

A Kafka broker leads 8 partitions with batches of 100 KB, or of one record of 1 KB. The S3 server is S3Proxy, on the same cores and disk. In each
round all contenders copy everything, one after the other; the table has the median of each. A round before the first warms the JVMs up. CPU time is
user and system time of the contender per GB. Each backup of Slipstream's is restored, and compared with the leader's files.

With --beside, only the backups of the two programs run, and none is restored.
"""

import argparse
import functools
import os
import pathlib
import shlex
import shutil
import tempfile
from collections.abc import Callable

from bench.compare.comparison import add_beside_argument, add_brief_argument, build_program, in_turns, note, report
from bench.compare.follow import BATCHES, PARTITIONS, TOPIC, Contenders, Figures, fill_topic, measure_rounds, medians_of
from tests.support.program_runs import program
from tests.system.kafka.kafka_cluster import KafkaCluster
from tests.tools.backup.s3_server import S3Server

HEAD = ["program", "MB/s", "CPU-s/GB", "peak RSS MiB"]
BUCKET = "bucket"
LOCATION = f"s3://{BUCKET}/compare"
TO_BUCKET, TO_DIRECTORY = "slipstream backup", "slipstream backup, to a directory"


def empty_bucket(server: S3Server) -> None:
    for folder in (server.data / BUCKET).iterdir():
        shutil.rmtree(folder)


def list_contenders(options: argparse.Namespace, contenders: Contenders, server: S3Server) -> dict[str, Callable[[], Figures]]:
    def run_on_empty_bucket(*args: object) -> Figures:
        empty_bucket(server)
        return contenders.run(args)

    def run_other(command: str) -> Figures:
        figures = run_on_empty_bucket(*shlex.split(command.format(broker=broker, topic=TOPIC, endpoint=server.endpoint, bucket=BUCKET)))
        stored = sum(path.stat().st_size for path in (server.data / BUCKET).rglob("*") if path.is_file())
        if stored < 0.9 * contenders.total:  # the records are random, so no codec helps
            raise SystemExit(f"scripts/compare backup: '{command}' has stored only {stored} of {contenders.total} bytes")
        return figures

    broker = contenders.cluster.address(1)
    backup = [program(), "backup", "--bootstrap-server", broker, "--until", "caught-up", "--to"]
    restore = [program(), "restore", LOCATION, "--log-dir", contenders.copy]
    key = ["--key-file", contenders.directory / "backup.key"]
    (contenders.directory / "backup.key").write_text("the key of the encrypted backup")
    listed: dict[str, Callable[[], Figures]] = {
        TO_BUCKET: functools.partial(run_on_empty_bucket, *backup, LOCATION),
        "slipstream restore": functools.partial(contenders.run, restore, contenders.check_copy),
        TO_DIRECTORY: functools.partial(contenders.run, [*backup, contenders.copy]),
    }
    if not options.brief:
        listed[f"{TO_BUCKET}, encrypted"] = functools.partial(run_on_empty_bucket, *backup, LOCATION, *key)
        listed["slipstream restore, encrypted"] = functools.partial(contenders.run, [*restore, *key], contenders.check_copy)
        listed[f"{TO_DIRECTORY}, encrypted"] = functools.partial(contenders.run, [*backup, contenders.copy, *key])
        listed["slipstream follow"] = functools.partial(contenders.slipstream, program(), [])
    for other in options.other:
        name, _, command = other.partition("=")
        listed[name] = functools.partial(run_other, command)
    return listed


def measure_programs(options: argparse.Namespace, contenders: Contenders, server: S3Server) -> dict[str, list[Figures]]:
    """Measures the backups of both programs in turns. A round before the first does not count."""
    measured: dict[str, list[Figures]] = {}
    for name in (TO_BUCKET, TO_DIRECTORY):
        for whose in in_turns(options.beside, 1 + options.rounds):
            figures = list_contenders(options, contenders, server)[name]()
            note(f"{name}, {whose}, {figures.mb_per_second:.0f} MB/s")
            measured.setdefault(f"{name}, {whose}", []).append(figures)
    return {name: figures[1:] for name, figures in measured.items()}


def compare(options: argparse.Namespace, directory: pathlib.Path, server: S3Server) -> list[list[str]]:
    cluster = KafkaCluster(directory / "kafka", 1)
    try:
        cluster.start()
        cluster.driver.create_topic(TOPIC, [[1]] * PARTITIONS)
        fill_topic(cluster, options.gb, options.batches)
        contenders = Contenders(cluster, directory)
        if options.beside:
            medians = medians_of(measure_programs(options, contenders, server))
        else:
            medians = medians_of(measure_rounds(list_contenders(options, contenders, server), options.rounds))
    finally:
        cluster.close()
    return [[name, f"{each.mb_per_second:.0f}", f"{each.cpu_per_gb:.2f}", f"{each.rss_mib:.0f}"] for name, each in medians.items()]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--gb", type=float, default=2, help="how much data, in 10^9 bytes (default: 2)")
    parser.add_argument("--batches", choices=sorted(BATCHES), default="100KB", help="how the records were written (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=5, help="copies of each (default: 5)")
    parser.add_argument("--other", action="append", default=[], metavar="NAME=COMMAND",
                        help="another program that backs {topic} of {broker} up into {bucket} at {endpoint}; the keys are in its environment")
    add_beside_argument(parser)
    add_brief_argument(parser)
    parser.add_argument("--dir", default=tempfile.gettempdir(), help="where the data goes; takes three times --gb (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "test", "compare")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as name, S3Server(pathlib.Path(name) / "s3") as server:
        server.create_bucket(BUCKET)
        os.environ.update(server.environment())
        rows = compare(options, pathlib.Path(name), server)
    batches = "of 100 KB" if options.batches == "100KB" else "of one record"
    data = f"{options.gb:g} GB, {PARTITIONS} partitions, batches {batches}"
    report(f"{data}, loopback, {os.cpu_count()} cores shared by all, median of {options.rounds}", HEAD, rows)
