"""The patches in tests/sim/mutants still apply to the code. `scripts/test --long mutants` checks that the simulators find them."""

import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class MutantsTest(unittest.TestCase):
    def test_every_patch_applies(self):
        patches = sorted((ROOT / "tests/sim/mutants").rglob("*.patch"))
        self.assertGreater(len(patches), 20)
        for patch in patches:
            with self.subTest(patch.stem):
                fits = subprocess.run(["git", "apply", "--check", patch], cwd=ROOT, capture_output=True, text=True)
                self.assertEqual(fits.returncode, 0, fits.stderr)
