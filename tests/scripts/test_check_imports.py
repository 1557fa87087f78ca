"""scripts/check-imports, on a repository with two modules."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.program_runs import ROOT


def check(folder, source):
    with tempfile.TemporaryDirectory() as root:
        Path(root, folder).mkdir(parents=True)
        Path(root, folder, "neighbour.py").touch()
        Path(root, folder, "checked.py").write_text(source)
        return subprocess.run([ROOT / "scripts" / "check-imports", root], capture_output=True, text=True)


class CheckImportsTest(unittest.TestCase):
    def test_imports_from_the_root_pass(self):
        run = check("tests/tools/mirror", "import os.path\nfrom tests.tools.mirror.neighbour import a\nfrom tests.support import client")
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)

    def test_each_broken_rule_is_named_with_its_line(self):
        for folder, source, words in (
                ("bench/compare", "sys.path[:0] = ['tests']", "uses sys.path"),
                ("tests/tools/mirror", "from neighbour import a", "imports a neighbour"),
                ("tests/tools/mirror", "from . import neighbour", "imports a neighbour"),
                ("tests/tools/mirror", "from tests.tools.mirror.test_runs import a", "imports from a test module"),
                ("tests/tools/mirror", "from tests.system.kafka import long_jobs", "imports from a test module"),
                ("tests/support", "import tests.system.kafka.harness", "tests/support must not")):
            with self.subTest(source):
                run = check(folder, source)
                self.assertEqual(run.returncode, 1)
                self.assertIn(f"{folder}/checked.py:1: {words}", run.stdout)
