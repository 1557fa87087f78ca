"""The crate has all of the C interface. This needs no Rust."""

import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CRATE = ROOT / "embed" / "rust"
# The safe layer calls a more general function instead, or frees one event at a time.
NOT_WRAPPED = {"slipstream_controller_spread_replicas", "slipstream_events_free", "slipstream_reader_new"}


class DeclarationsTest(unittest.TestCase):
    def test_declarations_match_the_headers(self):
        checked = subprocess.run([ROOT / "scripts" / "generate-rust", "--check"], capture_output=True, text=True, check=False)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)

    def test_each_exported_function_is_declared_and_wrapped(self):
        exported = set(re.findall(r"(slipstream_\w+);", (ROOT / "cmake" / "slipstream.map").read_text()))
        self.assertEqual(set(re.findall(r"pub fn (\w+)", (CRATE / "src" / "sys.rs").read_text())), exported)
        safe_layer = "".join(path.read_text() for path in (CRATE / "src").glob("*.rs") if path.name != "sys.rs")
        self.assertEqual(exported - set(re.findall(r"(slipstream_\w+)\(", safe_layer)), NOT_WRAPPED)
