"""Runs `slipstream follow` for a measurement and reads its JSON progress lines."""

import json
import os
import pathlib
import subprocess
import time
from collections.abc import Sequence
from typing import Any, Self

from bench.compare.comparison import process_cpu
from tests.support.program_runs import program

TAIL_BYTES = 64 << 10  # of the output: reading all of it each time would disturb the measurement


class Followed:
    """Copies into directory/copy. Use it in a `with` block, which stops it at its end."""

    def __init__(self, bootstrap: str, directory: pathlib.Path, topics: Sequence[str], extra: Sequence[str] = (), interval_ms: int = 100) -> None:
        self.log_dir = directory / "copy"
        self.began = time.monotonic()
        self._output_path = directory / "progress.json"
        self._output = open(self._output_path, "wb")
        self._process = subprocess.Popen(
            [program(), "follow", "--bootstrap-server", bootstrap, "--log-dir", self.log_dir,
             *(word for topic in topics for word in ("--topic", topic)), "--format", "json",
             "--property", f"progress.interval.ms={interval_ms}", *extra],
            stdin=subprocess.DEVNULL, stdout=self._output, stderr=self._output)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        if self._process.poll() is None:
            self.stop()
        self._output.close()

    def last(self, figure: str) -> Any:  # noqa: ANN401
        """Returns a figure of the newest progress line, 0 before the first."""
        with open(self._output_path, "rb") as output:
            output.seek(max(0, output.seek(0, os.SEEK_END) - TAIL_BYTES))
            lines = output.read().decode(errors="replace").rpartition("\n")[0].splitlines()
        progress = (line for line in reversed(lines) if line.startswith("{") and '"type":"progress"' in line)
        return next((json.loads(line)[figure] for line in progress), 0)

    @property
    def pid(self) -> int:
        return self._process.pid

    def cpu(self) -> float:
        return process_cpu(self.pid)

    def stop(self) -> float:
        """Stops it and returns how many seconds that took."""
        began = time.monotonic()
        self._process.terminate()
        code = self._process.wait(300)
        took = time.monotonic() - began
        if code:
            raise SystemExit(f"follow ended with exit code {code}:\n{self._output_path.read_text()[-2000:]}")
        return took
