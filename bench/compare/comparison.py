"""What the comparisons share: building, CPU time of a process, and a Markdown table that is readable as text too."""

import argparse
import contextlib
import functools
import importlib
import mmap
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator, Sequence
from types import ModuleType
from typing import NamedTuple

from tests.support.program_runs import program

ROOT = pathlib.Path(__file__).resolve().parents[2]
TICKS = os.sysconf("SC_CLK_TCK")
THIS, OTHER = "this program", "the other program"
LASTING_COMPILERS = "-XX:-UseDynamicNumberOfCompilerThreads"  # all compiler threads start with the JVM, and none ends
IS_TRIAL = "COMPARE_TRIAL" in os.environ  # set by `page --trial`: the figures do not count, so JVMs need no warm-up


def module_of(kind: str) -> ModuleType:
    """Returns the module with a kind's add_arguments() and main()."""
    return importlib.import_module("bench.compare." + {"link": "far", "codecs": "compressed", "mirror-lag": "mirror_lag"}.get(kind, kind))


def build(target: str, *packages: str) -> None:
    """Installs the package groups of scripts/setup, then builds a target of the release preset."""
    if packages:
        subprocess.run([ROOT / "scripts" / "setup", *packages], check=True)
    subprocess.run([ROOT / "scripts" / "build", "release", target], check=True, stdout=sys.stderr)


def build_program(*packages: str) -> None:
    """Builds slipstream, unless SLIPSTREAM names a program to use."""
    if "SLIPSTREAM" in os.environ:
        subprocess.run([ROOT / "scripts" / "setup", *packages], check=True)
    else:
        build("slipstream", *packages)


def is_laid_out(path: pathlib.Path) -> bool:
    """Returns true if BOLT has ordered the program's code by a profile."""
    return path.is_file() and b".bolt.org.text" in path.read_bytes()


def describe_program(path: pathlib.Path) -> str:
    return f"{path}, laid out by a profile" if is_laid_out(path) else str(path)


class Usage(NamedTuple):
    cpu_seconds: float
    rss_mib: int  # the peak


def run_measured(args: Sequence[object], log: pathlib.Path) -> Usage:
    """Runs a program to its end and returns what it used. Its output is added to the file `log`."""
    # A child inherits its parent's peak RSS, and Python's is above that of many programs here. So the small program `time` starts them.
    with open(log, "ab") as out, tempfile.NamedTemporaryFile("r") as rss_kib:
        process = subprocess.Popen(["time", "--format=%M", f"--output={rss_kib.name}", *map(str, args)],
                                   stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)
        try:
            _, status, usage = os.wait4(process.pid, 0)
        except KeyboardInterrupt:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            raise
        if status:
            raise SystemExit(f"{' '.join(map(str, args))} failed: {pathlib.Path(log).read_text()[-1000:]}")
        return Usage(usage.ru_utime + usage.ru_stime, int(rss_kib.read()) // 1024)


def memory_mib(pid: int, field: str) -> int:
    """Returns a field of /proc/PID/status, such as VmRSS."""
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().partition(f"{field}:")[2].split()[0]) // 1024


def settle(bytes_needed: float) -> None:
    """Gives each contender the same start: no dirty pages of the one before, and free memory that was in use a moment ago.

    Some virtual machines give free memory back to their host within seconds. Its next use then costs 2 CPU-seconds per GB instead of 0.05.
    """
    os.sync()
    pages = min(int(bytes_needed) // mmap.PAGESIZE + 1, os.sysconf("SC_AVPHYS_PAGES") // 2)
    with mmap.mmap(-1, pages * mmap.PAGESIZE, flags=mmap.MAP_PRIVATE) as memory:
        with contextlib.suppress(OSError):  # a kernel without huge pages only takes longer
            memory.madvise(mmap.MADV_HUGEPAGE)
        memory[:: mmap.PAGESIZE] = bytes(pages)


def note(text: str) -> None:
    """Says on stderr how far the comparison is."""
    print(f"scripts/compare {sys.argv[1]}: {text}", file=sys.stderr)


def keep(rows: list[list[str]], row: list[str]) -> None:
    """Adds a row to the table, and shows it at once."""
    rows.append(row)
    note(", ".join(row))


def thread_cpu(threads: Iterable[pathlib.Path]) -> dict[pathlib.Path, float]:
    """Returns the CPU-seconds of threads by their directories in /proc, without those that have ended."""
    found = {}
    for thread in threads:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            found[thread] = int((thread / "schedstat").read_text().split()[0]) / 1e9
    return found


@functools.cache
def compiler_threads(pid: int) -> list[pathlib.Path]:
    """Returns the directories in /proc of a JVM's just-in-time compilers. REQUIRES: the JVM has started, with LASTING_COMPILERS."""
    found = []
    for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            found += [thread] if " Compiler" in (thread / "comm").read_text() else []
    return found


def compiler_cpu(pid: int) -> float:
    return sum(thread_cpu(compiler_threads(pid)).values())


def process_cpu(pid: int) -> float:
    """Returns user and system seconds so far. A JVM's compilers do not count, because a JVM that has run for hours hardly compiles."""
    total = time.clock_gettime(~pid << 3 | 2)  # the id that clock_getcpuclockid(3) returns; /proc counts in steps of 10 ms
    return total - compiler_cpu(pid)


def machine_cpu() -> float:
    """Returns the busy seconds of all cores since boot, without idle time and waiting for disks."""
    user, nice, system, _, _, irq, softirq, steal, *_ = map(int, pathlib.Path("/proc/stat").read_text().split("\n", 1)[0].split()[1:])
    return (user + nice + system + irq + softirq + steal) / TICKS


def add_beside_argument(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--beside", type=pathlib.Path, metavar="PROGRAM",
                        help="measure another slipstream program in turns with this one, not Kafka; the table has medians")


def add_brief_argument(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--brief", action="store_true", help="measure only what docs/develop/performance.md shows")


def in_turns(other: pathlib.Path, rounds: int) -> Iterator[str]:
    """Yields THIS and OTHER in turns, and makes each the program that program() returns meanwhile. Who goes first changes with each
    round, so that a machine or JVM that gets faster with time favours neither."""
    programs = {THIS: program(), OTHER: other.resolve()}
    try:
        for number in range(rounds):
            for name in (OTHER, THIS) if number % 2 else (THIS, OTHER):
                os.environ["SLIPSTREAM"] = str(programs[name])
                yield name
    finally:
        os.environ["SLIPSTREAM"] = str(programs[THIS])


def median_rows(rows: Sequence[Sequence[str]]) -> list[list[str]]:
    """Returns one row for each name in the first column, with the median of each other column: the upper one of an even number."""
    named: dict[str, list[Sequence[str]]] = {}
    for name, *figures in rows:
        named.setdefault(name, []).append(figures)
    return [[name, *(sorted(column, key=float)[len(column) // 2] for column in zip(*runs))] for name, runs in named.items()]


def table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Returns a Markdown table whose first column is text and whose others are figures."""
    widths = [max(len(row[column]) for row in [head, *rows]) for column in range(len(head))]

    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(c.ljust(w) if i == 0 else c.rjust(w) for i, (c, w) in enumerate(zip(cells, widths))) + " |"

    rule = "|" + "|".join("-" * (w + 1) + ("-" if i == 0 else ":") for i, w in enumerate(widths)) + "|"
    return "\n".join([line(head), rule, *map(line, rows)])


def report(what: str, head: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
    """Prints what was measured on which system, and the table."""
    system = os.uname()
    print(f"{what}, {system.sysname} {system.release.split('-')[0]}\n\n{table(head, rows)}\n", flush=True)
