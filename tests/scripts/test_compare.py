"""scripts/compare: its kinds and their flags. The measurements are run by hand."""

import re
import subprocess
import unittest
from pathlib import Path

from bench.compare import page, page_sections, page_text
from bench.compare.comparison import table

ROOT = Path(__file__).resolve().parents[2]
COMMAND = ROOT / "scripts" / "compare"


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
    PAGE = ("<!-- origin -->\nAll tables were measured at A.\n<!-- end of origin -->\n"
            "a\n<!-- x -->\nold x\n<!-- end of x -->\nb\n<!-- y -->\nold y\n<!-- end of y -->\n")

    def test_a_section_is_replaced_and_the_rest_stays(self):
        self.assertEqual(page_text.with_section(self.PAGE, "x", "new x", "at A"), self.PAGE.replace("old x", "new x"))

    def test_a_section_of_another_commit_says_so(self):
        mixed = page_text.with_section(page_text.with_section(self.PAGE, "x", "new x", "at B"), "x", "new x", "at C")
        self.assertEqual([page_text.read_section(mixed, name) for name in ("origin", "x", "y")],
                         ["Unless a table says otherwise, it was measured at C.\n", "new x\n", "**These figures were measured at A.**\n\nold y\n"])
        self.assertEqual(page_text.with_section(mixed, "y", "new y", "at C"), self.PAGE.replace("old", "new").replace("at A", "at C"))

    def test_figures_are_found_by_row_and_column(self):
        results = page_sections.Results(table(["who", "MB/s"], [["Kafka", "7"]]) + "\n\ntext\n\n" + table(["who", "ms"], [["Kafka", "2"]]))
        self.assertEqual(results.cells(["ms", "MB/s"], "Kafka"), ["2", "7"])
        self.assertRaises(LookupError, results.cells, ["ms"], "follow")

    def test_every_table_of_the_page_is_in_a_section_that_is_measured(self):
        text = page.PAGE.read_text()
        for name in ("origin", *page_sections.SECTIONS):
            text = page_text.replace_section(text, name, "")
        self.assertNotIn("\n|", text)

    def test_the_flags_are_those_of_a_release(self):
        script = (ROOT / "scripts" / "release").read_text()
        self.assertEqual("".join(re.search(r'FLAGS_RELEASE="\${CXXFLAGS:-(.*?)}(.*?)"', script).groups()), page.RELEASE_FLAGS)
