"""scripts/check-rules on small repositories."""

import subprocess
import tempfile
import unittest
from pathlib import Path

COMMAND = Path(__file__).resolve().parents[2] / "scripts" / "check-rules"


class CheckRulesTest(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.root = Path(directory.name)

    def check(self, rules, **files):
        """The exit code and the lines about problems. Files are named by folder and ending, as in tests_cc."""
        for name, text in {"log_md": rules, **files}.items():
            folder, ending = name.split("_")
            path = self.root / folder / ("RULES.md" if ending == "md" else f"file.{ending}")
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        run = subprocess.run([COMMAND, self.root], capture_output=True, text=True)
        return run.returncode, run.stderr.splitlines()

    def test_a_rule_needs_a_test_or_a_reason(self):
        problem = "check-rules: log/RULES.md:1: XY-01 has neither a test nor a reason"
        self.assertEqual(self.check("- XY-01: A rule.\n"), (1, [problem]))
        self.assertEqual(self.check("- XY-01: A rule. No test:\n"), (1, [problem]))
        self.assertEqual(self.check("- XY-01: A rule. No test: one thread does it.\n"), (0, []))
        self.assertEqual(self.check("- XY-01: A rule. Not built: nobody needs it.\n"), (0, []))

    def test_the_id_leads_the_name_of_the_test(self):
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_cc="TEST_F(Suite,\n       Xy01_Holds) {}\n")[0], 0)
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_cc="TEST_F(Suite, HoldsXy01_Too) {}\n")[0], 1)
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_py="    def test_xy01_holds(self):\n")[0], 0)

    def test_or_it_is_in_the_comment_directly_above(self):
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_cc="// XY-01: why\n// it matters.\nTEST(Suite, Holds) {}\n")[0], 0)
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_cc="// XY-01\n\nTEST(Suite, Holds) {}\n")[0], 1)
        self.assertEqual(self.check("- XY-01: A rule.\n", tests_py="    # XY-01\n    def test_holds(self):\n")[0], 0)

    def test_code_outside_of_tests_holds_no_rule(self):
        self.assertEqual(self.check("- XY-01: A rule.\n", log_cc="TEST(Suite, Xy01_Holds) {}\n")[0], 1)

    def test_ids_on_one_line_share_a_test(self):
        self.assertEqual(self.check("- XY-01, XY-02: A rule.\n", tests_cc="TEST(Suite, Xy02_Holds) {}\n"), (0, []))

    def test_a_reason_goes_once_there_is_a_test(self):
        code, problems = self.check("- XY-01: A rule. No test: too hard.\n", tests_cc="TEST(Suite, Xy01_Holds) {}\n")
        self.assertEqual((code, len(problems)), (1, 1))
        self.assertIn("XY-01 has a test", problems[0])

    def test_ids_that_are_named_are_listed_once(self):
        code, problems = self.check("- XY-01: A rule. No test: none.\n- XY-01: Again. No test: none.\n", log_cc="// XY-03\n")
        self.assertEqual(code, 1)
        self.assertEqual(problems, ["check-rules: log/RULES.md:2: XY-01 is listed already, at log/RULES.md:1",
                                    "check-rules: log/file.cc: XY-03 is in no RULES.md"])

    def test_a_line_of_another_form_is_reported(self):
        self.assertEqual(self.check("- XY-1 A rule.\n"), (1, ["check-rules: log/RULES.md:1: not of the form '- ID: rule'"]))
