"""What plain `verify` says about records that it cannot compare."""


from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.tools.verify.gates import GateTestCase, url


class UncomparedRecordsTest(GateTestCase):
    def verify(self, expected, *flags):
        return self.check(expected, "verify", "--records", url(self.source), url(self.target), *flags)

    def test_a_later_start_is_counted_and_an_emptied_copy_fails(self):
        self.source.set("orders", "retention.ms", -1)
        self.mirror()
        self.target.delete_records("orders", 0, 7)
        self.assertIn("not compared: 7 records in 1 partition that only A still has; orders-0 has 7, from offset 0 on", self.verify(EXIT_DONE).stdout)
        self.target.delete_records("orders", 0, 10)
        self.assertIn("A has 10 records, B has none of them", self.verify(EXIT_DIVERGENCE).stderr)
        self.assertIn(": disjoint", self.verify(EXIT_DONE, "--excuse", "partition:orders-0").stdout)
        self.target.set("orders", "retention.ms", 1)
        self.assertIn(": disjoint", self.verify(EXIT_DONE).stdout)

    def test_records_that_were_never_copied_are_only_behind(self):
        self.source.set("orders", "retention.ms", -1)
        self.mirror()
        self.source.produce("orders", 0, range(10, 12))
        for cluster in self.source, self.target:
            cluster.delete_records("orders", 0, 10)
        self.assertIn(": behind", self.verify(EXIT_DONE, "--max-lag", 2).stdout)

    def test_records_that_expired_before_they_were_copied_differ(self):
        self.mirror()
        self.source.produce("orders", 0, range(10, 15))
        self.source.delete_records("orders", 0, 15)
        self.assertIn("A begins at 15, B has only its records before 10", self.verify(EXIT_DIVERGENCE).stderr)

    def test_groups_are_named_but_a_lag_fails_only_with_a_limit(self):
        self.mirror("--group", ".*")
        self.assertIn("correct  1 group\n", self.verify(EXIT_DONE, "--group", "billing").stdout)
        self.source.commit("billing", "orders", 0, 6)
        self.assertIn("behind   group billing", self.verify(EXIT_DONE, "--group", "billing").stdout)
        self.verify(EXIT_DIVERGENCE, "--group", "billing", "--max-lag", "1")
