"""The library knows which topics had settings in a release: see write_configured_topics in write_safeguards.py."""

from tests.released.embedded_broker import run_embedded_broker
from tests.released.program import ProgramTest


class ConfiguredTopicsTest(ProgramTest):
    archive = "log_dirs_6.tar.xz"

    def test_the_default_retention_spares_only_configured_topics(self):
        steps = ("become by-id 2", "become named 2", "become unset 2", "log-start unset 1", "log-start by-id 0", "log-start named 0")
        printed = run_embedded_broker(self.work, [self.dir / "configured"], *steps, properties="log.retention.ms=1")
        self.assertEqual(printed[-3:], ["unset starts at 1", "by-id starts at 0", "named starts at 0"])
