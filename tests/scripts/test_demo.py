"""scripts/demo: mistakes in its flags. They show before anything is built. The demos themselves are run by hand."""

import subprocess
import tempfile
import unittest
from pathlib import Path

COMMAND = Path(__file__).resolve().parents[2] / "scripts" / "demo"


class DemoTest(unittest.TestCase):
    def assert_refused(self, *flags, because):
        run = subprocess.run([COMMAND, *flags], capture_output=True, text=True, timeout=60)
        self.assertEqual((run.returncode, run.stdout), (2, ""))
        self.assertRegex(run.stderr, f"^scripts/demo: .*{because}.*\n$")

    def test_flags_that_exclude_each_other_are_refused(self):
        self.assert_refused("--mirror", "--cluster", because="choose one")
        self.assert_refused("--backup", "--mirror", because="choose one")
        self.assert_refused("--cluster", "--size", "1M", because="--size does not work with --cluster")

    def test_the_files_of_an_earlier_demo_are_kept(self):
        for part in ("replicas", "leader", "target", "broker1"):
            with tempfile.TemporaryDirectory() as directory:
                (Path(directory) / part).mkdir()
                self.assert_refused("--dir", directory, because="holds an earlier demo")
