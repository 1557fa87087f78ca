"""scripts/fresh-debian: what it says when it cannot work. scripts/test --long demo uses it."""

import os
import subprocess
import unittest
from pathlib import Path

COMMAND = Path(__file__).resolve().parents[2] / "scripts" / "fresh-debian"


class FreshDebianTest(unittest.TestCase):
    def assert_refused(self, code, because, *arguments, prefix=()):
        run = subprocess.run([*prefix, COMMAND, *arguments], capture_output=True, text=True, timeout=60)
        self.assertEqual((run.returncode, run.stdout), (code, ""))
        self.assertRegex(run.stderr, f"^scripts/fresh-debian: .*{because}.*\n$")

    def test_mistakes_in_its_flags_are_named(self):
        self.assert_refused(2, "which command")
        self.assert_refused(2, "--suite takes a name", "--suite", "13", "true")
        self.assert_refused(2, "--mount takes two absolute paths", "--mount", "out", "true")

    def test_it_needs_root(self):
        nobody = ["unshare", "--user"] if os.geteuid() == 0 else []
        if subprocess.run([*nobody, "true"], capture_output=True).returncode != 0:
            self.skipTest("a process in a chroot cannot become another user's")
        self.assert_refused(1, "needs root", "true", prefix=nobody)
