"""Builds and runs embedded_broker.c with the library beside the program."""

import subprocess
from collections.abc import Sequence
from pathlib import Path

from tests.support.program_runs import ROOT, program


def run_embedded_broker(work: Path, log_dirs: Sequence[Path], *steps: str, properties: str = "") -> list[str]:
    """Returns the lines that it prints. A step is a text such as "become orders 5"."""
    built, library = work / "embedded_broker", program().resolve().with_name("libslipstream.so.2")
    if not built.exists():
        subprocess.run(["cc", "-I", ROOT / "include", Path(__file__).with_suffix(".c"), library, f"-Wl,-rpath,{library.parent}", "-o", built],
                       check=True)
    command = [str(built), ",".join(map(str, log_dirs)), properties, *" ".join(steps).split()]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout.splitlines()
