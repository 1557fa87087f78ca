"""The folders that these tests read."""

import pathlib

TESTS = pathlib.Path(__file__).resolve().parent.parent
PACKAGING = TESTS.parent / "packaging"
