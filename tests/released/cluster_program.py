"""Builds and runs cluster_program.cc with the library beside the program."""

import shlex
import subprocess
from pathlib import Path

from tests.support.program_runs import ROOT, program

# Two runs of the controller. Broker 3 is killed at the end of the first, and misses the second.
FIRST_RUN = ("start 1", "start 2", "start 3",
             "create orders 1,2,3 2,3,1 3,1,2", "configure orders retention.ms=-1 min.insync.replicas=2",
             "create moved 1,2", "create shrunk 1,3", "create stranded 3", "create deleted 1,3", "create gone 1,2,3", "sync",
             "append orders 0 a b", "append orders 1 c", "append orders 2 d", "append moved 0 e", "append shrunk 0 f", "append stranded 0 g",
             "append deleted 0 h", "delete gone", "sync",
             "mute 3", "reassign moved 0 1,3 1000000", "close 1", "close 2", "kill")
SECOND_RUN = ("start 1", "start 2", "expire 3", "sync", "elect orders 0", "elect orders 1", "sync",
              "append orders 0 i", "append orders 2 j", "append moved 0 k",
              "reassign shrunk 0 1 -1", "delete deleted", "sync", "leave 2", "close 1")


def output_of(*command: str | Path) -> str:
    ended = subprocess.run(command, capture_output=True, text=True, timeout=300, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def library_flags(package: str, include_dir: Path) -> list[str]:
    """Returns the compiler's flags for a library of the program's build, which need not be installed."""
    build = program().resolve().parent
    return shlex.split(output_of("pkg-config", f"--define-variable=libdir={build}", f"--define-variable=includedir={include_dir}",
                                 "--cflags", "--libs", build / f"{package}.pc"))


def run_cluster_program(work: Path, directory: Path, *steps: str, sources: Path = ROOT) -> str:
    """Returns what it prints. `sources` is the clone that the library was built from."""
    built = work / "cluster_program"
    if not built.exists():
        flags = library_flags("slipstream-replicas", sources / "include")
        output_of("c++", "-std=c++20", Path(__file__).with_name("cluster_program.cc"), *flags, "-o", built)
    return output_of(built, directory, *steps)
