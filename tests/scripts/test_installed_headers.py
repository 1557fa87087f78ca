"""The engine's headers that are installed. tests/embed/run compiles them from an installed build."""

import re
import unittest

from tests.support.program_runs import ROOT

ROWS = [line.split() for line in (ROOT / "cmake/installed_headers.txt").read_text().splitlines() if line and not line.startswith("#")]
LISTED = {row[0] for row in ROWS}
OLD_PATHS = {path for row in ROWS for path in row[1:]}
RELEASED = set(re.findall(r"^#include <(.*)>$", (ROOT / "tests/embed/released_headers.cc").read_text(), re.MULTILINE))


class InstalledHeadersTest(unittest.TestCase):
    def test_a_listed_header_includes_only_listed_ones(self):
        needs = [(header, included) for header in sorted(LISTED)
                 for included in re.findall(r'^#include "(.*)"', (ROOT / header).read_text(), re.MULTILINE)]
        self.assertGreater(len(needs), 1000)
        self.assertEqual([need for need in needs if need[1] not in LISTED], [])

    # The compiler alone would miss a dropped path, because a build dir keeps the forwarders of earlier builds.
    def test_each_released_path_is_installed(self):
        self.assertGreater(len(RELEASED), 500)
        self.assertEqual(RELEASED - LISTED - OLD_PATHS, set())

    def test_each_forwarder_is_compiled(self):
        self.assertEqual(OLD_PATHS - RELEASED, set())

    def test_no_file_takes_the_path_of_a_forwarder(self):
        self.assertEqual([path for path in OLD_PATHS if (ROOT / path).exists()], [])
