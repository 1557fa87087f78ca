"""The target has consumers of its own, in a group whose name the source has too."""

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase


class OwnConsumersTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.source.produce("orders", 0, range(100))
        for group in "connect-s3", "stats":
            self.source.commit_as_consumer(group, "orders", 0, 10)
        self.mirror("--group", ".*")

    def offsets(self, cluster):
        return [cluster.group_offsets(group)["orders", 0] for group in ("connect-s3", "stats")]

    def test_their_offset_is_raised_only_if_the_group_is_named(self):
        self.target.commit_as_consumer("connect-s3", "orders", 0, 20)
        for group in "connect-s3", "stats":
            self.source.commit_as_consumer(group, "orders", 0, 90)
        refused = self.mirror("--group", ".*", expected=EXIT_DIVERGENCE)
        self.assertRegex(refused.stderr, "connect-s3 .*consumers at the target have their own offsets in orders")
        self.assertEqual(self.offsets(self.target), [20, 90])
        self.mirror("--group", ".*", "--group", "connect-s3")
        self.assertEqual(self.offsets(self.target), [90, 90])

    def test_a_failback_raises_only_the_offsets_from_before_the_failover(self):
        back = "mirror", "--source", self.target.proxy.address, "--target", self.source.proxy.address, "--topic", "orders", "--until", "caught-up"
        self.target.produce("orders", 0, range(100, 150))
        self.check(EXIT_DONE, *back)
        self.source.commit_as_consumer("stats", "orders", 0, 110)
        for group in "connect-s3", "stats":
            self.target.commit_as_consumer(group, "orders", 0, 140)
        self.check(EXIT_DIVERGENCE, *back, "--group", ".*")
        self.assertEqual(self.offsets(self.source), [140, 110])

    def test_a_file_that_names_groups_copies_their_offsets(self):
        config = self.work / "groups.properties"
        text = (f"clusters=a, b\na.bootstrap.servers={self.source.proxy.address}\nb.bootstrap.servers={self.target.proxy.address}\n"
                "a->b.enabled=true\nreplication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\ngroups=.*\n")
        for more, offset in ("sync.group.offsets.enabled=false\n", 10), ("", 50):
            self.source.commit("connect-s3", "orders", 0, 50)
            config.write_text(text + more)
            self.check(EXIT_DONE, "mirror", "--config", config, "--until", "caught-up")
            self.assertEqual(self.offsets(self.target), [offset, 10])
