"""scripts/compare: its kinds and their flags. The measurements are run by hand."""

import re
import subprocess
import sys
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMMAND = ROOT / "scripts" / "compare"
sys.path[:0] = [str(ROOT / "bench" / "compare"), str(ROOT / "tests" / "support")]

import page  # noqa: E402
from comparison import Report  # noqa: E402


def compare(*flags):
    return subprocess.run([COMMAND, *flags], capture_output=True, text=True)


class CompareTest(unittest.TestCase):
    def test_help_lists_the_kinds_and_each_explains_itself(self):
        kinds = re.findall(r"^  (\w+)   ", compare("--help").stdout, re.MULTILINE)
        self.assertEqual(kinds, ["follow", "idle", "lag", "acks", "many", "mirror", "far", "link", "audit", "large", "codecs", "tls",
                                 "backup", "resume", "start", "growth", "limits", "disk", "page"])
        for kind in kinds:
            run = compare(kind, "--help")
            self.assertEqual((run.returncode, run.stderr), (0, ""))
            self.assertTrue(run.stdout.startswith(f"usage: scripts/compare {kind} "), run.stdout)

    def test_a_wrong_kind_is_named(self):
        run = compare("follower")
        self.assertEqual(run.returncode, 2)
        self.assertIn("'follower'; there are follow, idle", run.stderr)


class PageTest(unittest.TestCase):
    def test_a_section_is_replaced_and_the_rest_stays(self):
        text = page.written(page.Section("idle --idle 2"), Report("Two cores", ["who", "idle", "MB/s"], [["Kafka", "2", "7"]]))
        self.assertIn("`scripts/compare idle --idle 2`: Two cores.\n\n| who   | idle | MB/s |", text)
        before = "a\n<!-- x -->\n<!-- end of x -->\nb\n"
        once = page.replace_section(before, "x", text)
        self.assertEqual(once, f"a\n<!-- x -->\n{text}\n<!-- end of x -->\nb\n")
        self.assertEqual(page.replace_section(once, "x", "new"), "a\n<!-- x -->\nnew\n<!-- end of x -->\nb\n")

    def test_the_page_has_all_sections(self):
        for name in page.SECTIONS:
            page.replace_section(page.PAGE.read_text(), name, "")


if __name__ == "__main__":
    unittest.main()
