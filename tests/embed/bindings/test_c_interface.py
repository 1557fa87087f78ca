"""The C headers match the shared library, and a compiler reports each result that a program ignores."""

import itertools
import re
import subprocess
import unittest

from tests.embed.bindings.c_headers import HEADERS, functions_in
from tests.support.program_runs import ROOT, program

COMPILERS = "gcc", "clang-22"
LANGUAGES = ("c", "c99"), ("c", "c17"), ("c", "c23"), ("c++", "c++11"), ("c++", "c++23")
PROGRAM = """\
#include <slipstream/slipstream.h>
int main(void) { %s slipstream_replicas_close(NULL, NULL); }
"""


def compiler_output(compiler, language, standard, source):
    ended = subprocess.run([compiler, f"-std={standard}", "-pedantic", "-Wall", "-Wextra", "-I", ROOT / "include", "-x", language, "-c", "-",
                            "-o", "/dev/null"], input=source, capture_output=True, text=True, timeout=300, check=False)
    assert ended.returncode == 0, ended.stderr
    return ended.stderr


class CInterfaceTest(unittest.TestCase):
    def test_the_library_exports_exactly_the_declared_functions(self):
        symbols = subprocess.run(["nm", "--dynamic", "--defined-only", program().resolve().with_name("libslipstream.so")],
                                 stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertEqual(set(re.findall(r" [^A] ([^@\s]+)", symbols)), functions_in(HEADERS))  # an A is the name of a version

    def test_each_function_that_can_fail_has_the_attribute(self):
        self.assertEqual(re.findall(r"slipstream_code\s+(\w+)\(", HEADERS), [])

    def test_only_an_ignored_result_gets_a_warning(self):
        for compiler, (language, standard) in itertools.product(COMPILERS, LANGUAGES):
            with self.subTest(compiler=compiler, standard=standard):
                self.assertEqual(compiler_output(compiler, language, standard, PROGRAM % "return"), "")
                self.assertIn("-Wunused-result", compiler_output(compiler, language, standard, PROGRAM % ""))
