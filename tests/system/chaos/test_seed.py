"""One short seed. `run` plays long ones."""


from tests.support.program_runs import ProgramTestCase
from tests.system.chaos.seeds import Options, play
from tests.system.situations.clusters import PATIENCE_SECONDS

SEED, SECONDS = 326, 40  # it kills each job and a broker of each cluster, and has brokers down during promote


class ShortSeedTest(ProgramTestCase):
    def test_all_rules_hold(self) -> None:
        for result in play([SEED], Options(SECONDS, PATIENCE_SECONDS), self.work):
            self.assertFalse(result.failure, f"\n{result.describe()}")
