"""`consume` prints only committed records, unless the user asks for the others."""

from tests.support.program_runs import EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase
from tests.support.word_logs import log_of

LOG = "a0 b1? abort c3? commit d5 e6? f7"  # the transaction of e6 is open
COMMITTED, ALL = ["a0", "c3", "d5"], ["a0", "b1", "c3", "d5", "e6", "f7"]
UNCOMMITTED = "--isolation-level", "read_uncommitted"


class CommittedRecordsTest(TwoLeadersTestCase):
    def serve(self, words):
        return self.lead_with_log(self.source, [log_of(words, producer=7)]).proxy.address

    def consume(self, *flags):
        return self.check(EXIT_DONE, "consume", *flags, "--topic", "orders", "--from-beginning").stdout.split()

    def test_a_cluster_shows_no_aborted_or_open_transaction(self):
        cluster = "--bootstrap-server", self.serve(LOG), "--until", "caught-up"
        self.assertEqual(self.consume(*cluster), COMMITTED)
        self.assertEqual(self.consume(*cluster, *UNCOMMITTED), ALL)

    def test_a_backup_shows_no_aborted_transaction(self):
        backup = self.work / "backup"
        address = self.serve("a0 b1? abort c3? commit d5")
        self.check(EXIT_DONE, "backup", "--bootstrap-server", address, "--topic", "orders", "--to", backup, "--until", "caught-up")
        self.assertEqual(self.consume(backup), COMMITTED)
        self.assertEqual(self.consume(backup, *UNCOMMITTED), ["a0", "b1", "c3", "d5"])
