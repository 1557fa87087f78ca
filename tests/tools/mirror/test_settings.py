"""Which topic settings a copy gets, also at a target that refuses some, as hosted clusters do."""

import itertools

from tests.support.api_keys import CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME
from tests.support.two_leaders import TwoLeadersTestCase

UNKNOWN_TOPIC, NOT_AUTHORIZED, POLICY_VIOLATION = 3, 29, 44
NINETY_DAYS, WEEK = "7776000000", "604800000"


class RefusedSettingsTest(TwoLeadersTestCase):
    source_flags = ("--property", f"log.retention.ms={NINETY_DAYS}")

    def setUp(self):
        super().setUp()
        self.target = self.new_cluster("hosted", "--property", f"log.retention.ms={WEEK}")
        self.source.produce("orders", 0, range(10))

    def refuse(self, is_refused, apis=(CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS)):
        def rule(call):
            [topic] = call.request["topics"]
            if not any(is_refused(setting["name"]) for setting in topic["settings"]):
                return call.forward()
            return {"throttle_ms": 0, "topics": [{"name": topic["name"], "type": 2, "error": POLICY_VIOLATION, "reason": "not here"}]}

        self.target.proxy.rules = dict.fromkeys(apis, rule)

    def test_one_refused_setting_blocks_no_other(self):
        self.source.set("orders", "segment.ms", 1000)
        self.source.set("orders", "segment.bytes", 2_000_000)
        self.refuse("segment.ms".__eq__)
        self.assert_line_of_error(self.mirror(), ["orders does not get segment.ms=1000", "POLICY_VIOLATION: not here"])
        self.assertEqual(self.target.settings("orders"), {"retention.ms": NINETY_DAYS, "segment.bytes": "2000000"})

    def test_a_changed_setting_is_named(self):
        self.mirror()
        self.source.set("orders", "max.message.bytes", 5_000_000)
        self.assertRegex(self.mirror().stdout, r"changed settings of topic orders at the target: max.message.bytes=5000000 instead of \d+")

    def test_a_target_that_changes_nothing_later_gets_the_retention(self):
        self.refuse(lambda name: True, [INCREMENTAL_ALTER_CONFIGS])
        self.assertEqual(self.mirror().complaints, [])
        self.assertEqual(self.target.settings("orders")["retention.ms"], NINETY_DAYS)

    def test_a_copy_that_keeps_less_is_a_trouble_unless_chosen(self):
        self.refuse("retention.ms".__eq__)
        self.assertIn(f"retention.ms={WEEK} instead of {NINETY_DAYS}", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.offset("orders", 0), 10)
        self.mirror("--topic-config", f"retention.ms={WEEK}", expected=EXIT_DONE)
        address = self.run_mirror("--http", "127.0.0.1:0").wait_for_output(r"status on (http://\S+/)")[1]
        status = self.start("status", "--http", address)
        status.wait()
        self.assertIn("keeps-less", status.stdout)

    def test_a_short_retention_waits_for_the_policy_that_ignores_it(self):
        self.mirror()
        self.source.set("orders", "cleanup.policy", "compact")
        self.source.set("orders", "retention.ms", 1000)
        self.refuse("cleanup.policy".__eq__)
        self.assertIn("retention.ms=1000, because it would delete records without cleanup.policy", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.settings("orders")["retention.ms"], NINETY_DAYS)

    def test_a_restore_fails_where_its_records_would_be_deleted_early(self):
        backup = self.work / "backup"
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.proxy.address, "--topic", "orders", "--to", backup, "--until", "caught-up")
        self.refuse("retention.ms".__eq__)
        restore = self.check(EXIT_RUNTIME, "restore", backup, "--target", self.target.proxy.address)
        self.assertIn("the target's retention is lower than the source's was", restore.stderr)
        self.assertNotIn("keep all records", restore.stdout)

    def hide_settings(self, errors):
        """The target responds with the next of these errors, and notes how many records it had then."""
        records = []

        def rule(call):
            response = call.forward()
            records.append(self.target.offset("orders", 0))
            error = next(errors, 0)
            return response | {"topics": [topic | {"error": error, "settings": []} for topic in response["topics"]]} if error else response

        self.target.create("orders", 1)
        self.target.proxy.rules = {DESCRIBE_CONFIGS: rule}
        return records

    def test_records_wait_until_the_target_describes_their_topic(self):
        records = self.hide_settings(iter([UNKNOWN_TOPIC] * 5))
        self.assertEqual(self.mirror().complaints, [])
        self.assertEqual(records[:6], [0] * 6)
        self.target.proxy.rules = {}
        self.assertEqual(self.target.settings("orders")["retention.ms"], NINETY_DAYS)

    def test_settings_that_cannot_be_read_are_named(self):
        self.hide_settings(itertools.repeat(NOT_AUTHORIZED))
        self.assert_line_of_error(self.mirror(), ["orders: the target does not describe the settings (TOPIC_AUTHORIZATION_FAILED)"])
        self.assertEqual(self.target.offset("orders", 0), 10)

    def test_more_partitions_at_the_target_are_named(self):
        self.target.create("orders", 3)
        self.assert_line_of_error(self.mirror(), ["orders has 3 partitions at the target, and 1 at the source"])


class SourceDefaultsTest(TwoLeadersTestCase):
    def test_the_default_of_flush_messages_is_not_copied(self):
        source = self.lead("synced", "--property", f"log.retention.ms={WEEK}", syncs=True).client
        for topic in "plain", "chosen":
            source.create(topic)
        source.set("chosen", "flush.messages", 1)
        self.assertEqual(source.all_settings("plain")["flush.messages"], "1")

        config = self.work / "mm2.properties"
        config.write_text(f"clusters=a,b\na.bootstrap.servers={source.address}\nb.bootstrap.servers={self.target.proxy.address}\n"
                          "a->b.enabled=true\nuse.defaults.from=source\n")
        self.check(EXIT_DONE, "mirror", "--config", config, "--until", "caught-up")

        self.assertEqual(self.target.settings("a.plain")["retention.ms"], WEEK)
        self.assertNotIn("flush.messages", self.target.settings("a.plain"))
        self.assertEqual(self.target.settings("a.chosen")["flush.messages"], "1")
