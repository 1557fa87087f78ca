"""What the tests in this folder share. They run the program that SLIPSTREAM names, by default build/release/slipstream."""

import subprocess
import tarfile
from pathlib import Path

from tests.support.program_runs import EXIT_DONE, ProgramTestCase, program

CENTURY_MS = 100 * 365 * 86_400_000  # nothing may expire while the tests are in use
# See write_keys in write_log_dirs.py. The target never compacts, and a repair takes several batches.
KEPT_KEYS, DELETED_KEYS = [f"kept {number}" for number in range(5)], [f"deleted {number:02}" for number in range(30)]
KEYS_FLAGS = ("--topic-config", f"min.compaction.lag.ms={CENTURY_MS}", "--topic-config", "max.message.bytes=1000")


def object_with(backup, text):
    (path,) = (path for path in (backup / "data").rglob("*") if path.is_file() and text.encode() in path.read_bytes())
    return path


def change_byte(path):
    """Damages the records of an object. A second call undoes it."""
    content = bytearray(path.read_bytes())
    content[content.index(b" of orders-0") - 1] ^= 1
    path.write_bytes(content)


def run(*words, **options):
    return subprocess.run([program(), *map(str, words)], capture_output=True, text=True, timeout=120, check=False, **options)


class ProgramTest(ProgramTestCase):
    """Each test has a directory of its own, `dir`, with the files of `archive` in it."""

    leaders_per_test = True
    archive: str | None = None

    def setUp(self):
        self.dir = self.work / self._testMethodName
        self.dir.mkdir()
        if self.archive:
            with tarfile.open(Path(__file__).with_name(self.archive)) as archive:
                archive.extractall(self.dir, filter="data")

    def serve(self, name, *words):
        """Starts a leader. Returns it and a client of it."""
        leader = self.lead(name, *words)
        return leader, leader.client

    def stop(self, *leaders):
        for leader in leaders:
            self.assertEqual(leader.terminate(), EXIT_DONE, str(leader))
