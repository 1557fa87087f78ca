"""Measures how CPU time and memory grow with ten times the partitions, topics, records per batch, consumer groups and idle time.

`slipstream lead` is the source, and the target of the mirror. Each row has both sizes, and the factor between them. A factor clearly above
10 is a cost that grows faster than the work. More records per batch are the same bytes, so they should cost no more.
A longer idle time should take no more memory. Memory is the peak RSS; for idle time it is the RSS at the end. Each figure is of one run.
"""

import argparse
import os
import pathlib
import socket
import struct
import tempfile
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from bench.compare.comparison import build_program, keep, memory_mib, process_cpu, report, run_measured
from bench.compare.follow import peak_rss_mib
from bench.compare.followed import Followed
from tests.support.api_keys import OFFSET_COMMIT
from tests.support.program_runs import Lead, Slipstream, program, wait_until

HEAD = ["what grows", "command", "CPU-s, small", "CPU-s, large", "factor", "MiB, small", "MiB, large"]
Costs = dict[str, tuple[float, int]]  # CPU-seconds and MiB, by command


@dataclass(frozen=True)
class Load:
    topics: int = 1
    partitions: int = 8  # of each topic
    partition_bytes: int = 20_000
    batch_bytes: int = 10_000
    groups: int = 0


PAIRS = {
    "partitions, 500 to 5,000": (Load(partitions=500), Load(partitions=5000)),
    "topics, 500 to 5,000": (Load(topics=500, partitions=1), Load(topics=5000, partitions=1)),
    "records per batch, 10 to 100": (Load(partition_bytes=60_000_000), Load(partition_bytes=60_000_000, batch_bytes=100_000)),
    "groups, 500 to 5,000": (Load(groups=500), Load(groups=5000)),
}


def start_lead(directory: pathlib.Path, name: str, flags: Sequence[str] = ()) -> tuple[Slipstream, str]:
    try:
        lead = Lead(directory, directory / name, *flags)
    except AssertionError as error:
        raise SystemExit(f"scripts/compare growth: lead does not start: {str(error)[-1000:]}") from None
    return lead, lead.address


def generate_flags(load: Load) -> list[str]:
    topics = (f"--generate=t{topic}:{load.partitions}:{load.partitions * load.partition_bytes}" for topic in range(load.topics))
    return [f"--generate-batch-bytes={load.batch_bytes}", *topics]


def commit_offsets(address: str, groups: int) -> None:
    """Lets each group commit offset 1 of t0-0, with version 2 of OffsetCommit."""
    def text(value: str) -> bytes:
        return struct.pack(">h", len(value)) + value.encode()

    host, port = address.split(":")
    with socket.create_connection((host, int(port))) as broker, broker.makefile("rb") as responses:
        for group in range(groups):
            request = (struct.pack(">hhi", OFFSET_COMMIT, 2, group) + text("growth") + text(f"g{group}") + struct.pack(">i", -1) + text("")
                       + struct.pack(">qi", -1, 1) + text("t0") + struct.pack(">iiq", 1, 0, 1) + text(""))
            broker.sendall(struct.pack(">i", len(request)) + request)
            if responses.read(struct.unpack(">i", responses.read(4))[0])[-2:] != b"\0\0":
                raise SystemExit("scripts/compare growth: lead refuses an offset")


def measure(directory: pathlib.Path, load: Load) -> Costs:
    costs: Costs = {}

    def serve(name: str, work: Callable[[], None]) -> None:
        before = process_cpu(source.process.pid)
        work()
        costs[f"lead, serving {name}"] = process_cpu(source.process.pid) - before, peak_rss_mib(source.process.pid)

    def run(name: str, *args: object) -> None:
        costs[name] = run_measured([program(), *args], directory / "commands.log")

    source, address = start_lead(directory, "source", generate_flags(load))
    try:
        target, target_address = start_lead(directory, "target")
        try:
            follow = ("follow", "--bootstrap-server", address, "--topic", "t.*", "--log-dir", directory / "copy", "--until", "caught-up")
            mirror = ["mirror", "--source", address, "--target", target_address, "--topic", "t.*", "--until", "caught-up"]
            if load.groups:
                serve("commits", lambda: commit_offsets(address, load.groups))
                mirror += ["--group", "g.*"]
            else:
                serve("follow", lambda: run("follow", *follow))
                run("follow, started again", *follow)
                serve("verify", lambda: run("verify", "verify", f"kafka://{address}/t.*", directory / "copy"))
            serve("mirror", lambda: run("mirror", *mirror))
            costs["lead, the mirror's target"] = process_cpu(target.process.pid), peak_rss_mib(target.process.pid)
            return costs
        finally:
            target.kill()
    finally:
        source.kill()


def measure_idle(directory: pathlib.Path, seconds: int) -> list[Costs]:
    """Returns the costs after `seconds`, and after ten times as long."""
    load = Load(partitions=5000)
    lead, address = start_lead(directory, "source", generate_flags(load))
    try:
        with Followed(address, directory, ["t0"], interval_ms=1000) as follower:
            wait_until(lambda: follower.last("caught_up") == load.partitions, "the copy")
            time.sleep(6)  # for the checkpoint of the copied records
            pids = {"follow": follower.pid, "lead": lead.process.pid}
            before = {name: process_cpu(pid) for name, pid in pids.items()}
            costs = []
            for pause in (seconds, 9 * seconds):
                time.sleep(pause)
                costs.append({name: (process_cpu(pid) - before[name], memory_mib(pid, "VmRSS")) for name, pid in pids.items()})
            return costs
    finally:
        lead.kill()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--idle-seconds", type=int, default=5, help="the shorter idle time (default: %(default)s)")
    parser.add_argument("--dir", default="/dev/shm", help="where the data goes; takes 2 GB (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", "compare")
    rows: list[list[str]] = []

    def keep_rows(what: str, small: Costs, large: Costs) -> None:
        for command, (cpu, rss) in small.items():
            factor = f"{large[command][0] / cpu:.1f}" if cpu > 0 else "-"
            keep(rows, [what, command, f"{cpu:.2f}", f"{large[command][0]:.2f}", factor, str(rss), str(large[command][1])])

    for what, loads in PAIRS.items():
        costs = []
        for load in loads:
            with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory:
                costs.append(measure(pathlib.Path(directory), load))
        keep_rows(what, *costs)
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory:
        idle = measure_idle(pathlib.Path(directory), options.idle_seconds)
    keep_rows(f"idle time of 5,000 partitions, {options.idle_seconds} to {10 * options.idle_seconds} s", *idle)
    report(f"loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
