"""A backup that may not read everything says what it lacks, and keeps the rest."""

import json

from tests.support.log_files import copied_end_offsets
from tests.support.program_runs import EXIT_DONE, EXIT_GAP, EXIT_RUNTIME, wait_until
from tests.system.kafka.harness import KafkaTestCase


class BackupRightsTest(KafkaTestCase):
    properties = ("authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true")

    @classmethod
    def set_up_topics(cls):
        for topic in ("open", "secret"):
            cls.driver.create_topic(topic, [[1]])
        cls.driver.produce("secret", 10)
        cls.driver.produce_transactions("open", [(10, True)], "writer")
        cls.driver.commit_offset("open", "readers", 4)
        for topic in ("secret", "__consumer_offsets", "__transaction_state"):
            cls.driver.allow(topic, "User:ANONYMOUS", "DESCRIBE")  # and so nothing else

    def back_up(self, expected_exit, location, *extra):
        return self.check(expected_exit, "backup", "--bootstrap-server", self.cluster.bootstrap, "--to", location, "--until", "caught-up", *extra)

    def test_groups_are_asked_for_if_their_topic_may_not_be_read(self):
        location, log_dir = self.work / "without internal topics", self.work / "restored"
        run = self.back_up(EXIT_DONE, location, "--topic", "open")
        self.assertEqual(len(run.complaints), 2, str(run))
        self.assertIn("may not READ topic __consumer_offsets", run.stderr)
        self.assertIn("lacks __transaction_state", self.check(EXIT_DONE, "restore", location, "--log-dir", log_dir).stderr)
        self.assertEqual(json.loads((log_dir / "slipstream-source.json").read_text())["groups"]["readers"]["open-0"]["offset"], 4)

    def test_a_topic_that_may_not_be_read_is_no_silent_gap(self):
        location, log_dir = self.work / "without a topic", self.work / "in part"
        run = self.back_up(EXIT_RUNTIME, location)
        self.assertEqual(run.stderr.count("allow this client to READ topic secret"), 1, str(run))
        self.assertIn("lacks records of 1 partitions", run.stderr)
        self.assertRegex(self.check(EXIT_GAP, "restore", location, "--log-dir", log_dir).stderr, r"(?s)secret-0: .*--accept-gaps")
        self.check(EXIT_DONE, "restore", location, "--check", "--topic", "open")
        self.assertRegex(self.check(EXIT_GAP, "restore", location, "--check", "--scrub", "1d").stderr,
                         "(?s)no restore point is complete.*secret-0: ")
        self.check(EXIT_DONE, "restore", location, "--log-dir", log_dir, "--accept-gaps")
        self.assertEqual((copied_end_offsets(log_dir, "open"), copied_end_offsets(log_dir, "secret")), ([11], [0]))

    def test_acls_are_restored_if_asked(self):
        location = self.work / "with acls"
        self.driver.allow("op", "User:ANONYMOUS", "ALL", pattern="PREFIXED")
        self.driver.allow("open", "User:shop", "WRITE")
        wait_until(lambda: ("open", "User:shop", "WRITE") in self.driver.acls(), "the rule")
        self.back_up(EXIT_DONE, location, "--topic", "open")
        for name, flags in (("bare", []), ("guarded", ["--acls"])):
            self.check(EXIT_DONE, "restore", location, "--target", self.cluster.bootstrap, "--rename", f"open={name}", *flags)
            self.addCleanup(self.driver.delete_topic, name)
        expected = [("guarded", "User:ANONYMOUS", "ALL"), ("guarded", "User:shop", "WRITE")]
        wait_until(lambda: [acl for acl in self.driver.acls() if acl[0] in ("bare", "guarded")] == expected, self.driver.acls)
