"""Measures what a large cluster asks of Slipstream: quiet partitions, thousands of groups, bad lines, several cores. Needs root.

Brokers are `slipstream lead` unless Kafka is named. Far ones are behind the delay line of `far`. Each case checks its copy after it has
stopped the clock. A case that fails does not end the others. --beside applies to window, loss, cores and split.

In steady, slow and window each program runs once, and the rounds are periods of that run. In steady the target of a link is Kafka, and the
peers have their defaults: MirrorMaker 2 has one task.
"""

import argparse
import os
import pathlib
import resource
import tempfile
import time

from bench.compare.brokers import use_kafka_version
from bench.compare.comparison import build_program, note
from bench.compare.copies import add_common_arguments, franz_go
from bench.compare.large import cores, groups, lines, sizes, starts, steady, stores
from bench.compare.large.testbed import Testbed
from tests.support.delay_line import delay_line, what_is_missing
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.kafka.mirror_maker import mirror_maker_classpath

CASES = {case.__name__: case for case in (
    steady.steady, groups.groups, groups.wide, groups.lagging, groups.transactions, starts.link, starts.resume, starts.rebalance,
    lines.slow, lines.window, lines.loss, cores.cores, cores.split, cores.keys, stores.store, stores.spool, sizes.growth)}
KAFKA_CASES = {"steady", "link"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.epilog = "cases:\n" + "\n".join(f"  {name:14}{case.__doc__}" for name, case in CASES.items())
    add_common_arguments(parser, list(CASES))
    parser.add_argument("--lead", type=pathlib.Path, metavar="PROGRAM", help="the slipstream program of the brokers (default: the measured one)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies partitions, groups and bytes, but not in slow, window and loss")
    parser.add_argument("--threads", type=int, default=2, help="copy.threads of this program in cores; 0: not set (default: %(default)s)")
    parser.add_argument("--link-partitions", type=int, default=10_000, metavar="COUNT", help="in link (default: %(default)s)")
    parser.add_argument("--idle-seconds", type=float, default=15, metavar="SECONDS",
                        help="how long growth watches an idle mirror; 60 include an audit (default: %(default)s)")
    parser.add_argument("--patience", type=float, default=150, metavar="SECONDS", help="a case fails if one step takes longer (default: %(default)s)")


def run_case(name: str, options: argparse.Namespace) -> list[str]:
    """Prints the tables of a case, and returns the names of its parts that have failed."""
    began = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory, delay_line(pathlib.Path(directory)) as line:
        bed = Testbed(options, pathlib.Path(directory), line)
        with bed.part(name):
            CASES[name](bed)
    for what, figures in bed.tables.items():
        figures.report(f"{what}, {os.cpu_count()} cores shared by all")
    note(f"{name} took {time.monotonic() - began:.0f} s")
    return bed.failures


def main(options: argparse.Namespace) -> None:
    if missing := what_is_missing():
        raise SystemExit(f"scripts/compare large: {missing}; run it as root, after scripts/setup compare")
    cases = [name for name in CASES if name in (options.only or CASES)]
    has_peers = "steady" in cases and not options.no_peers
    build_program("test" if has_peers else "kafka", "compare")
    if KAFKA_CASES.intersection(cases):  # nothing can be fetched inside the namespace
        use_kafka_version()
        kafka_script("install")
    if has_peers:
        franz_go()
        mirror_maker_classpath()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    if failed := [part for name in cases for part in run_case(name, options)]:
        raise SystemExit(f"scripts/compare large: failed: {'; '.join(failed)}")
