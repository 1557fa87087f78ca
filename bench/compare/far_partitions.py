"""The cases of `scripts/compare far` that have thousands of partitions: the time of `verify`, and peak memory."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import shutil
import subprocess
import time
from collections.abc import Sequence

from bench.compare.brokers import Broker, Topic, lead_broker, unique
from bench.compare.comparison import note, run_measured
from bench.compare.copies import programs, running
from bench.compare.figures import Figures
from bench.compare.json_batches import json_batches
from tests.support.delay_line import DelayLine, far_address
from tests.support.program_runs import program

VERIFY_PARTITIONS, PARTITION_BYTES = 1000, 10_000
COPY_SECONDS_MAX = 120
VERIFY_COPIES_MAX = 3  # verify is given up after this many times the seconds of the copy
AT_ONCE_MAX = 4  # far programs wait most of the time, so they can share the cores
MEMORY_TOPICS = [f"--generate=t{number}:10:400000" for number in range(1000)]
UNTIL_CAUGHT_UP = ("--until", "caught-up")


def verify_figures() -> Figures:
    return Figures(["commands"], {"seconds to verify": ".1f", "seconds to copy": ".1f", "times the copy": ".2f"})


def memory_figures() -> Figures:
    return Figures(["source", "program"], {"peak RSS MiB": ".0f"}, has_range=False)


def seconds_of(directory: pathlib.Path, command: Sequence[object], seconds_max: float) -> float | None:
    """Runs a program to its end and returns how long that took. None: it was killed after `seconds_max`."""
    began = time.monotonic()
    with running(directory, command) as run:
        try:
            if run.process.wait(seconds_max):
                raise SystemExit(str(run))
        except subprocess.TimeoutExpired:
            return None
        return time.monotonic() - began


def copy_and_verify(directory: pathlib.Path, slipstream: Sequence[object], source: Broker, topic: Topic, records: bool) -> tuple[float, float | None]:
    """Returns the seconds of both. With `records` a mirror copies to a near `lead`, otherwise `follow` copies."""
    with contextlib.ExitStack() as stack:
        copy: list[object]
        if records:
            target = stack.enter_context(lead_broker(directory, program()))
            copy = ["mirror", "--source", source.address, "--target", target.address]
            compared = [f"kafka://{target.address}/{topic.name}", "--records"]
        else:
            stack.callback(shutil.rmtree, log_dir := directory / unique("follow"), ignore_errors=True)
            copy, compared = ["follow", "--bootstrap-server", source.address, "--log-dir", log_dir], [str(log_dir)]
        copied = seconds_of(directory, [slipstream[0], *copy, "--topic", topic.name, *UNTIL_CAUGHT_UP, *slipstream[1:]], COPY_SECONDS_MAX)
        if copied is None:
            raise SystemExit(f"{copy[0]} has not copied {topic.partitions} partitions within {COPY_SECONDS_MAX} s")
        verify = [slipstream[0], "verify", f"kafka://{source.address}/{topic.name}", *compared]
        return copied, seconds_of(directory, verify, VERIFY_COPIES_MAX * copied)


def measure_verify(options: argparse.Namespace, directory: pathlib.Path, line: DelayLine, host: int, source: Broker, figures: Figures) -> None:
    """A `verify` that was given up is not run again."""
    note(f"writing {VERIFY_PARTITIONS} partitions")
    topic = source.fill(VERIFY_PARTITIONS, 1, json_batches(PARTITION_BYTES))
    pairs = {name + label: (slipstream, records) for label, slipstream in programs(options).items()
             for name, records in (("follow, verify", False), ("mirror, verify --records", True))}
    line.set_round_trip(host, options.round_trip)
    for _ in range(options.rounds):
        with concurrent.futures.ThreadPoolExecutor(1 if options.alone else AT_ONCE_MAX) as pool:
            runs = {name: pool.submit(copy_and_verify, directory, slipstream, source, topic, records)
                    for name, (slipstream, records) in pairs.items()}
        for name, run in runs.items():
            copied, verified = run.result()
            if verified is None:
                figures.add([f"{name}: given up after {VERIFY_COPIES_MAX} times the copy"], None, copied, None)
                del pairs[name]
            else:
                figures.add([name], verified, copied, verified / copied)
    line.set_round_trip(host, 0)
    source.delete_topic(topic.name)


def peak_mib(directory: pathlib.Path, slipstream: Sequence[object], command: str, source: Broker) -> int:
    with contextlib.ExitStack() as stack:
        words: list[object]
        if command == "mirror":
            words = ["--source", source.address, "--target", stack.enter_context(lead_broker(directory, program())).address]
        else:
            stack.callback(shutil.rmtree, files := directory / unique("backup"), ignore_errors=True)
            words = ["--bootstrap-server", source.address, "--to", files]
        return run_measured([slipstream[0], command, *words, "--topic", "t.*", *UNTIL_CAUGHT_UP, "--timeout", f"{COPY_SECONDS_MAX}s",
                             *slipstream[1:]], directory / unique("output")).rss_mib


def measure_memory(options: argparse.Namespace, directory: pathlib.Path, line: DelayLine, host: int, figures: Figures) -> None:
    note("writing 10,000 partitions")
    with lead_broker(directory, program(), f"--generate-batch-bytes={PARTITION_BYTES}", *MEMORY_TOPICS, host=far_address(host)) as source:
        for distance, milliseconds in (("near", 0), ("far", options.round_trip)):
            line.set_round_trip(host, milliseconds)
            with concurrent.futures.ThreadPoolExecutor(AT_ONCE_MAX if milliseconds and not options.alone else 1) as pool:
                peaks = {command: pool.submit(peak_mib, directory, programs(options)[""], command, source) for command in ("mirror", "backup")}
                for command, peak in peaks.items():
                    figures.add([distance, f"slipstream {command}"], peak.result())
