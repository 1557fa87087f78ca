"""What `slipstream mirror` carries besides records: ACLs, MirrorMaker's own topics, and where a topic comes from."""

import signal
import struct

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.system.kafka.kafka_cluster import KafkaCluster
from tests.system.kafka.mirrors import MirrorTestCase

AUTHORIZER = ("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS")


class MirrorTopicsTest(MirrorTestCase):
    properties = target_properties = AUTHORIZER

    def between(self, source, target, *args):
        return ["mirror", "--source", source.bootstrap, "--target", target.bootstrap, "--topic", "ring", *args]

    def test_a_replication_loop_over_a_third_cluster_is_refused(self):
        third = KafkaCluster(self.work / "third", 1, (), self.java_options)
        self.addCleanup(third.close)
        third.start()
        self.driver.create_topic("ring", [[1]])
        self.driver.produce("ring", 100)
        runs = []
        for source, target in ((self.cluster, self.target), (self.target, third)):
            runs.append(self.start(*self.between(source, target)))
            wait_until(lambda t=target: "ring" in t.driver.topics() and t.driver.end_offsets("ring") == [100], "the copy", 60)
        refused = self.check(EXIT_RUNTIME, *self.between(third, self.cluster, "--until", "caught-up"))
        self.assertRegex(refused.stderr, "ring-0 is not mirrored any more: its records come from the target .*replication loop")
        # With a prefix the copy has a name of its own. It is left out without further words, as MirrorMaker does.
        runs.append(self.start(*self.between(third, self.cluster, "--topic-prefix", "back.")))
        wait_until(lambda: runs[-1].stdout or runs[-1].stderr, "the first line of the mirror with the prefix")
        self.driver.produce("ring", 50, first=100)
        wait_until(lambda: third.driver.end_offsets("ring") == [150], "the new records", 30)
        for run in runs:
            self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.assertEqual(self.driver.end_offsets("ring"), [150])
        self.assertNotIn("back.ring", self.driver.topics())

    def test_swapped_clusters_change_nothing(self):
        """The target is production, the source an older copy of it with a short retention."""
        production = self.target.driver
        self.driver.create_topic("swapped", [[1]] * 3, retention_ms=60_000)
        self.driver.allow("swapped", "User:reader", "READ")
        production.create_topic("swapped", [[1]] * 2, retention_ms=2_592_000_000)
        for driver, first in ((self.driver, 0), (production, 1000)):
            driver.produce("swapped", 100, first=first)
        before = self.settings_of("swapped", self.target), production.describe("swapped"), production.end_offsets("swapped"), production.acls()
        refused = self.mirror("swapped", extra=("--acls",), expected=EXIT_RUNTIME)
        self.assertRegex(refused.stderr, "are not in the source's .* nowhere else: check that source and target are not swapped")
        self.assertNotIn("delete swapped", refused.stderr)
        self.assertEqual(before, (self.settings_of("swapped", self.target), production.describe("swapped"),
                                  production.end_offsets("swapped"), production.acls()))
        self.assertIsNone(production.committed_offset("swapped", "slipstream-mirror-origins"))

    def test_records_behind_the_last_partition_of_the_source_are_somebody_elses(self):
        self.driver.create_topic("narrow", [[1]] * 2)
        self.driver.produce("narrow", 100)
        self.target.driver.create_topic("narrow", [[1]] * 3)
        self.target.driver.produce("narrow", 10, partition=2)
        refused = self.mirror("narrow", expected=EXIT_RUNTIME)
        self.assertRegex(refused.stderr, "nothing is written to topic narrow of the target, because it is not a copy: narrow-2 has records")
        self.assertEqual(self.target.driver.end_offsets("narrow"), [0, 0, 10])

    def test_the_targets_own_settings_win_at_each_sync(self):
        self.driver.create_topic("tuned", [[1]], retention_ms=86_400_000, segment_ms=70_000)
        self.driver.produce("tuned", 10, keys=10)
        own = ("--topic-config", "retention.ms=3600000,cleanup.policy=[compact,delete]", "--topic-config", "min.insync.replicas=1")
        self.mirror("tuned", extra=own)
        self.driver.alter_topic("tuned", retention_ms=172_800_000, segment_ms=80_000)
        self.mirror("tuned", extra=own)
        settings = self.settings_of("tuned", self.target)
        for setting in ("retention.ms=3600000 ", "cleanup.policy=compact,delete ", "min.insync.replicas=1 ", "segment.ms=80000 "):
            self.assertIn(setting, settings)
        self.mirror("tuned")  # without them the source's count
        self.assertIn("retention.ms=172800000 ", self.settings_of("tuned", self.target))

    def test_who_may_read_may_read_the_copy(self):
        for topic in ("acl-a", "acl-b"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 10)
        self.driver.allow("acl-", "User:reader", "READ", pattern="PREFIXED")
        self.driver.allow("acl-a", "User:writer", "WRITE")
        self.driver.allow("acl-b", "User:owner", "ALL")
        self.mirror("acl-.*", extra=("--acls", "--topic-prefix", "east."))
        self.assertEqual(self.target.driver.acls(), [("east.acl-a", "User:reader", "READ"), ("east.acl-b", "User:owner", "READ"),
                                                     ("east.acl-b", "User:reader", "READ")])

    def mm2_file(self, *lines):
        path = self.work / "mm2.properties"
        path.write_text("\n".join(["clusters = east, west", f"east.bootstrap.servers = {self.cluster.bootstrap}",
                                   f"west.bootstrap.servers = {self.target.bootstrap}", "east->west.enabled = true", *lines]))
        return path

    def test_deleted_and_recreated_topics_are_named_and_others_go_on(self):
        for topic in ("fate-gone", "fate-again", "fate-healthy"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 100)
        run = self.start(*self.mirror_args("fate-.*"))
        run.wait_for_output("created topic fate-healthy")
        wait_until(lambda: [self.target.driver.end_offsets(f"fate-{name}") for name in ("gone", "again", "healthy")] == [[100]] * 3,
                   lambda: str(run))
        self.driver.delete_topic("fate-gone")
        self.driver.delete_topic("fate-again")
        run.wait_for_output("topic fate-gone was deleted at the source.*; the target keeps its copy")
        wait_until(lambda: "fate-again" not in self.driver.topics(), "the topic deleted")
        self.driver.create_topic("fate-again", [[1]])
        run.wait_for_output("fate-again-0 is not mirrored any more: .* deleted and created again at the source; --start-at 'fate-again=beginning'")
        self.driver.produce("fate-healthy", 50, first=100)
        wait_until(lambda: self.target.driver.end_offsets("fate-healthy") == [150], lambda: str(run))
        self.assertEqual(self.target.driver.end_offsets("fate-gone"), [100])
        self.assertEqual(run.terminate(), EXIT_RUNTIME, str(run))

    def test_a_copy_that_is_deleted_begins_again(self):
        self.driver.create_topic("again", [[1]])
        self.driver.produce("again", 100)
        run = self.start(*self.mirror_args("again"))
        run.wait_for_output("created topic again")
        wait_until(lambda: self.target.driver.end_offsets("again") == [100], lambda: str(run))
        self.target.driver.delete_topic("again")
        self.driver.produce("again", 10, first=100)
        wait_until(lambda: "again" in self.target.driver.topics() and self.target.driver.end_offsets("again") == [110], lambda: str(run))
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.assert_same_records("again")

    def test_a_changed_file_counts_from_sighup_on(self):
        for topic in ("live-a", "live-b"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 100)
        run = self.start("mirror", "--config", self.mm2_file("topics = live-a"))
        run.wait_for_output("created topic east.live-a")
        wait_until(lambda: self.target.driver.end_offsets("east.live-a") == [100], lambda: str(run))
        config = self.mm2_file("topics = live-b", "replication.factor = 1")
        run.process.send_signal(signal.SIGHUP)
        run.wait_for_output("these changes take effect at the next start: replication.factor\\n")
        run.wait_for_output("topic live-a is not selected any more; the target keeps its copy")
        run.wait_for_output("created topic east.live-b")
        config.write_text("clusters = east\n")
        run.process.send_signal(signal.SIGHUP)
        run.wait_for_output("the settings stay as they are: .*mm2.properties: 'clusters' names fewer than two")
        wait_until(lambda: self.target.driver.end_offsets("east.live-b") == [100], lambda: str(run))
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_mirror_makers_file_and_its_topics(self):
        self.driver.create_topic("checked", [[1]])
        self.driver.produce_transactions("checked", [(100, True)] * 3, "checker")
        self.driver.read_in_group("checked", "readers", 300)
        config = self.mm2_file("east->west.topics = checked", "emit.checkpoints.enabled = true", "emit.heartbeats.enabled = true")
        self.check(EXIT_DONE, "mirror", "--config", config, "--until", "caught-up")
        [(_, _, key, value, _)] = self.target.driver.read("east.checkpoints.internal")
        self.assertEqual(key, "\0\7readers" + "\0\x0ceast.checked" + "\0\0\0\0")
        # The markers of the first two transactions take offsets at the source only.
        self.assertEqual(struct.unpack(">hqqh", value.encode("latin-1")), (0, 302, 300, 0))
        self.assertGreater(self.target.driver.end_offsets("east.heartbeats")[0], 0)
        config = self.mm2_file("east->west.topics = checked", "emit.checkpoints.enabled = true", "replication.policy.separator = -")
        self.check(EXIT_DONE, "mirror", "--config", config, "--until", "caught-up")
        self.assertEqual(self.target.driver.end_offsets("east-checkpoints-internal"), [1])


class OpenTargetTest(MirrorTestCase):
    """Everybody may use a topic of the target until it has an ACL."""

    properties = AUTHORIZER
    target_properties = (AUTHORIZER[0], "allow.everyone.if.no.acl.found=true")

    def test_acls_lock_nobody_out(self):
        self.driver.create_topic("open", [[1]])
        self.driver.produce("open", 10)
        self.driver.allow("open", "User:owner", "ALL")
        held = self.mirror("open", extra=("--acls",), expected=EXIT_DIVERGENCE)
        self.assertIn("the first ACLs of a topic are not copied: ALLOW READ on topic open for User:owner", held.stderr)
        self.assertEqual((self.target.driver.acls(), self.target.driver.end_offsets("open")), ([], [10]))
        self.target.driver.allow("open", "User:ANONYMOUS", "ALL")
        wait_until(self.target.driver.acls, "the ACL at the broker")
        self.mirror("open", extra=("--acls",))
        self.assertEqual(self.target.driver.acls(), [("open", "User:ANONYMOUS", "ALL"), ("open", "User:owner", "READ")])


class ClosedTargetTest(MirrorTestCase):
    """The target sets the same value to false, which it hides too. The mirror is a super user."""

    properties = AUTHORIZER
    target_properties = (*AUTHORIZER, "allow.everyone.if.no.acl.found=false")

    def test_the_first_acls_are_copied_with_a_warning(self):
        self.driver.create_topic("closed", [[1]])
        self.driver.allow("closed", "User:owner", "ALL")
        self.assertIn("these are the first ACLs of a topic", self.mirror("closed", extra=("--acls",)).stderr)
        self.assertEqual(self.target.driver.acls(), [("closed", "User:owner", "READ")])


class FormerMembersTest(MirrorTestCase):
    def test_an_offset_without_a_leader_epoch_stays_if_the_group_has_had_members(self):
        self.driver.create_topic("sunk", [[1]])
        self.driver.produce("sunk", 100)
        self.mirror("sunk")
        self.target.driver.read_in_group("sunk", "connect-s3", 5)
        self.target.driver.commit_offset("sunk", "connect-s3", 15)  # as Kafka Connect commits
        rounds = (60, "connect-.*", EXIT_DIVERGENCE, 15), (60, "connect-s3", EXIT_DONE, 60), (70, "connect-.*", EXIT_DONE, 70)
        for offset, groups, expected, there in rounds:
            self.driver.commit_offset("sunk", "connect-s3", offset)
            self.mirror("sunk", extra=("--group", groups), expected=expected)
            self.assertEqual(self.target.driver.committed_offset("sunk", "connect-s3"), there)


class RevokedAclsTest(MirrorTestCase):
    """The mirror is a super user, and cannot see whether a topic without ACLs is open to everybody."""

    properties = AUTHORIZER
    target_properties = (*AUTHORIZER, "allow.everyone.if.no.acl.found=false")

    def readers(self, topic):
        return [principal.removeprefix("User:") for name, principal, _ in self.target.driver.acls() if name == topic]

    def copy(self, topic, *readers):
        self.driver.create_topic(topic, [[1]])
        self.driver.produce(topic, 10)
        for reader in readers:
            self.driver.allow(topic, f"User:{reader}", "READ")
        wait_until(lambda: sum(name == topic for name, _, _ in self.driver.acls()) == len(readers), "the ACLs at the broker")
        self.mirror(topic, extra=("--acls",))

    def test_a_later_run_removes_only_what_a_mirror_has_created(self):
        self.target.driver.allow("cards", "User:granted-here", "READ")
        wait_until(lambda: self.readers("cards"), "the ACL at the broker")
        self.copy("cards", "granted-here", "leaves", "stays")
        for reader in "granted-here", "leaves":
            self.driver.revoke_read("cards", f"User:{reader}")
        self.assertIn("removed ACLs that the source has revoked: ALLOW READ on topic cards for User:leaves",
                      self.mirror("cards", extra=("--acls",)).output)
        self.assertEqual(self.readers("cards"), ["granted-here", "stays"])

    def test_the_last_acl_stays_and_fails_the_audit(self):
        self.copy("last", "first", "second")
        for reader in "first", "second":
            self.driver.revoke_read("last", f"User:{reader}")
        self.assertIn("allows what the source has revoked", self.mirror("last", extra=("--acls",), expected=EXIT_DIVERGENCE).stderr)
        self.assertEqual(self.readers("last"), ["second"])

    def test_the_acls_of_a_topic_that_is_read_at_the_target_stay(self):
        self.copy("moved", "billing", "other")
        self.target.driver.read_in_group("moved", "billing", 5)
        self.driver.revoke_read("moved", "User:billing")
        self.mirror("moved", extra=("--acls",))
        self.assertEqual(self.readers("moved"), ["billing", "other"])
