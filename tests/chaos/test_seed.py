"""One short seed. `run` plays long ones."""

import paths  # noqa: F401, I001

from clusters import PATIENCE_SECONDS
from program_runs import ProgramTestCase
from seeds import Options, play

SEED, SECONDS = 326, 40  # it kills each job and a broker of each cluster, and has brokers down during promote


class ShortSeedTest(ProgramTestCase):
    def test_all_rules_hold(self) -> None:
        for result in play([SEED], Options(SECONDS, PATIENCE_SECONDS), self.work):
            self.assertFalse(result.failure, f"\n{result.describe()}")
