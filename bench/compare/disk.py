"""Measures appending to logs and recovering them, beside fio and beside bare pwrite on the same disk.

Both sides take turns, so that other load on the machine affects both, and each turn is a new process. The table shows the medians;
"of it" is our rate as a share of the one above. CPU is user and system time of the process and its kernel workers. fio reads and
writes directly, 1 MiB at a time, four in flight.
"""

import argparse
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Mapping, Sequence
from typing import Any

from bench.compare.comparison import ROOT, build, report

Turn = tuple[float, float]  # bytes per second, CPU seconds per GB

HEAD = ["what", "MB/s", "of it", "CPU-s/GB"]
BENCH = ROOT / "build" / "release" / "log_bench"
CRC = ((0, ""), (1, ", CRCs checked before"))
DIRECT, TAIL = 1, 0  # log.write.mode direct, and appends by inline pwrite
BUFFERED_SIZES = (1 << 10, 16 << 10, 64 << 10, 256 << 10, 1 << 20)
FIO = ("fio", "--name=disk", "--direct=1", "--ioengine=io_uring", "--bs=1m", "--iodepth=4", "--output-format=json")


def run_for_json(*command: object, directory: pathlib.Path) -> dict[str, Any]:
    # Benchmarks keep their files in TMPDIR.
    done = subprocess.run([*map(str, command)], stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          env={**os.environ, "TMPDIR": str(directory)})
    if done.returncode:
        raise SystemExit(f"scripts/compare disk: {command[0]} failed: {(done.stderr or done.stdout)[-1000:]}")
    return json.loads(done.stdout[done.stdout.index("{"):])


def fio(kind: str, gigabytes: int, directory: pathlib.Path) -> Turn:
    """Runs one sequential job over a file of that size in GiB."""
    scratch = directory / "fio"
    scratch.mkdir(exist_ok=True)
    job = run_for_json(*FIO, f"--rw={kind}", f"--size={gigabytes}g", f"--directory={scratch}", directory=directory)["jobs"][0]
    cpu = (job["usr_cpu"] + job["sys_cpu"]) / 100 * job["job_runtime"] / 1000
    bytes_moved = job[kind]["io_bytes"]
    shutil.rmtree(scratch)
    return bytes_moved / (job[kind]["runtime"] / 1000), cpu / (bytes_moved / 1e9)


def bench(name: str, seconds: float, directory: pathlib.Path) -> Turn:
    """Runs the benchmark with exactly this name."""
    results = run_for_json(BENCH, f"--benchmark_filter=^{name}$", f"--benchmark_min_time={seconds}", "--benchmark_format=json",
                           directory=directory)["benchmarks"]
    if len(results) != 1:
        raise SystemExit(f"scripts/compare disk: {len(results)} benchmarks have the name {name}")
    return results[0]["bytes_per_second"], results[0]["cpu_s_per_GB"]


def rows_of(what: str, theirs: Sequence[Turn], ours: Sequence[tuple[str, Sequence[Turn]]]) -> list[list[str]]:
    """Returns a row for their turns, then one for each series of ours."""
    rows: list[list[str]] = []
    for name, turns in ((what, theirs), *ours):
        rate, cpu = (statistics.median(figures) for figures in zip(*turns))
        share = f"{statistics.median(our[0] / their[0] for our, their in zip(turns, theirs)):.2f}" if rows else ""
        rows.append([name, f"{rate / 1e6:.0f}", share, f"{cpu:.2f}"])
        print(f"scripts/compare disk: {', '.join(rows[-1])}", file=sys.stderr)
    return rows


def beside_fio(kind: str, names: Mapping[str, str], options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    """Runs fio and the benchmarks in turns. `names` maps a benchmark to its text in the table."""
    disk: list[Turn] = []
    ours: dict[str, list[Turn]] = {name: [] for name in names}
    for _ in range(options.turns):
        disk.append(fio(kind, options.gb, directory))
        for name, turns in ours.items():
            turns.append(bench(name, options.seconds, directory))
    return rows_of(f"fio, sequential direct {kind}", disk, [(names[name], turns) for name, turns in ours.items()])


def beside_pwrite(size: int, options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    bare = f"BM_BarePwrite/run:{size}/real_time"
    ours = {f"BM_AppendTail/ring:{TAIL}/run:{size}/logs:1/crc:{crc}/real_time": f"append of {size >> 10} KiB, buffered{what}" for crc, what in CRC}
    figures: dict[str, list[Turn]] = {name: [] for name in (bare, *ours)}
    for _ in range(options.turns):
        for name, turns in figures.items():
            turns.append(bench(name, options.seconds / 3, directory))
    return rows_of(f"pwrite of {size >> 10} KiB", figures[bare], [(what, figures[name]) for name, what in ours.items()])


def compare(options: argparse.Namespace, directory: pathlib.Path) -> list[list[str]]:
    appends = {f"BM_AppendBulk/mode:{DIRECT}/run:{size << 20}/batch:100000/logs:8/crc:{crc}/real_time":
               f"append, direct, {size} MiB runs to 8 logs{what}"
               for size in (1, 8) for crc, what in CRC}
    rows = beside_fio("write", appends, options, directory)
    rows += beside_fio("read", {"BM_RecoverUnclean/MiB:4096/real_time": "recovery of 4 GiB after a crash"}, options, directory)
    for size in BUFFERED_SIZES:
        rows += beside_pwrite(size, options, directory)
    return rows


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--gb", type=int, default=4, help="size of fio's file in GiB (default: 4)")
    parser.add_argument("--seconds", type=float, default=3, help="minimum time of each benchmark; buffered ones take a third (default: 3)")
    parser.add_argument("--turns", type=int, default=5, help="how often each is measured (default: 5)")
    parser.add_argument("--dir", default=tempfile.gettempdir(), help="on the disk to measure; takes 10 GiB (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build("log_bench", "build", "compare")
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir) as directory:
        rows = compare(options, pathlib.Path(directory))
    report(f"{os.cpu_count()} cores", HEAD, rows)
