"""What the commands do with each stand-in of a hosted cluster. The table of situations has more rows about throttled reads,
logins and rebuilt batches, for all commands that read."""

import signal
from dataclasses import replace

from tests.support.api_keys import ALTER_CONFIGS
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME
from tests.system.hosted.moves import MoveTestCase
from tests.system.hosted.services import CONFLUENT_CLOUD, EVENT_HUBS, EVENT_HUBS_PREMIUM, GZIP, MSK_SERVERLESS, NO_CODEC, REDPANDA, WARPSTREAM
from tests.system.hosted.stand_ins import StandIn, act_as_msk, act_as_warpstream_source
from tests.system.situations.clusters import produce

NINETY_DAYS, CENTURY = "7776000000", "3153600000000"
LINES = [f"{number:>1000}" for number in range(3000)]
# These tests are about records. The table has the limits on settings.
HUB, PREMIUM_HUB = (replace(tier, bounds={}, lacks=tier.lacks - {ALTER_CONFIGS}) for tier in (EVENT_HUBS, EVENT_HUBS_PREMIUM))


class EventHubsTest(MoveTestCase):
    def setUp(self):
        self.source, self.target = self.new_cluster("source"), self.new_cluster("hub", "--property", "log.message.timestamp.type=LogAppendTime")
        self.source.create("orders")

    def assert_mirror_and_restore_copy(self, *extra):
        runs = self.mirror(*extra), self.restore(*extra)
        self.assert_copied()
        self.assert_copied("restored.orders")
        return runs

    def test_requests_stay_below_its_limit(self):
        self.source.set("orders", "max.message.bytes", 4_000_000)
        self.write(LINES, "batch.size=2000000", "max.request.size=4000000", "linger.ms=60000")
        hub = StandIn(self.target, HUB)
        self.assertIn("the target closes the connection on large requests", self.mirror().output)
        self.assert_copied()
        closed = hub.closed
        self.restore("--target-config", self.file("hub.properties", "max.request.size=1000000"))
        self.assert_copied("restored.orders")
        self.assertEqual(hub.closed, closed)

    def test_throttled_writes_are_sent_again(self):
        self.write(LINES[:100])
        hub = StandIn(self.target, HUB, throttled_writes=range(0, 1000, 2))
        self.assert_mirror_and_restore_copy()
        self.assertGreaterEqual(hub.throttled, 2)

    def test_batches_are_unpacked_for_a_tier_without_codecs(self):
        self.write(LINES, "compression.type=gzip", "batch.size=900000", "linger.ms=60000")
        hub = StandIn(self.target, HUB)
        for run in self.assert_mirror_and_restore_copy():
            self.assert_line_of_error(run, ["UNSUPPORTED_FOR_MESSAGE_FORMAT", "written without compression"])
        self.assertEqual((hub.codecs, hub.closed), ({NO_CODEC}, 0))

    def test_premium_gets_gzip_as_it_is_and_no_other_codec(self):
        hub = StandIn(self.target, PREMIUM_HUB)
        self.write(LINES[:100], "compression.type=gzip")
        self.assertEqual((self.mirror().complaints, hub.codecs), ([], {GZIP}))
        self.write(LINES[:100], "compression.type=zstd")
        self.assertIn("UNSUPPORTED_COMPRESSION_TYPE", self.mirror().stderr)
        self.assert_copied()

    def test_append_times_of_a_source_are_kept(self):
        self.source = self.new_cluster("stamping", "--property", "log.message.timestamp.type=LogAppendTime")
        self.source.create("orders")
        StandIn(self.source, HUB)
        self.source.produce("orders", 0, range(10))
        self.assert_mirror_and_restore_copy()

    def test_doctor_names_what_it_lacks_and_a_hub_with_append_time(self):
        self.target.create("orders")
        for cluster in self.source, self.target:
            StandIn(cluster, HUB)
        self.target.proxy.lacks.add(ALTER_CONFIGS)
        plan = self.plan(expected=EXIT_RUNTIME)
        self.assert_planned(plan, "requests", "warning", "lacks OffsetForLeaderEpoch", "unclean election")
        self.assert_planned(plan, "requests", "warning", "lacks IncrementalAlterConfigs", "only when they create it")
        self.assert_planned(plan, "topic settings", "failed", "orders: the target would overwrite the records' timestamps")


class FixedCleanupPolicyTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        for name, value in ("cleanup.policy", "compact"), ("retention.ms", NINETY_DAYS), ("segment.ms", 700_000):
            self.source.set("orders", name, value)
        self.source.produce("orders", 0, range(10))

    def policy_of(self, topic):
        return self.target.settings(topic).get("cleanup.policy", "delete")

    def assert_compacted_from_creation(self):
        self.mirror()
        self.restore()
        self.assertEqual([self.policy_of("orders"), self.policy_of("restored.orders")], ["compact", "compact"])
        self.assertEqual(self.target.settings("orders")["retention.ms"], NINETY_DAYS)

    def test_warpstream_gets_later_changes_by_the_older_request(self):
        StandIn(self.target, WARPSTREAM)
        self.assert_compacted_from_creation()
        self.source.set("orders", "segment.ms", 800_000)
        plan = self.plan()
        self.assert_planned(plan, "requests", "ok", "lacks IncrementalAlterConfigs", "use AlterConfigs")
        self.assertEqual(self.target.settings("orders")["segment.ms"], "700000")
        self.assertEqual(self.mirror().complaints, [])
        self.assertEqual(self.target.settings("orders"), self.source.settings("orders") | {"message.timestamp.type": "CreateTime"})

    def test_msk_serverless_gets_the_policy_though_it_refuses_other_settings(self):
        StandIn(self.target, MSK_SERVERLESS)
        self.assert_compacted_from_creation()

    def test_a_topic_that_was_created_with_another_policy_fails(self):
        StandIn(self.target, MSK_SERVERLESS)
        self.target.create("orders")
        self.assert_planned(self.plan(expected=EXIT_RUNTIME), "topic settings", "failed", "retain less data", "delete instead of compact")
        self.assertIn("cleanup.policy=delete instead of compact", self.mirror(expected=EXIT_RUNTIME).stderr)


class OtherServicesTest(MoveTestCase):
    def test_warpstream_as_a_source_is_copied_once(self):
        act_as_warpstream_source(self.source.proxy)
        for letters in "abc", "de":
            self.assertEqual(produce(self.source.address, letters), 0)
            follow = self.check(EXIT_DONE, "follow", "--bootstrap-server", self.source.proxy.address, "--topic", "orders",
                                "--log-dir", self.path("copy"), "--until", "caught-up")
            self.assertEqual([run.complaints for run in (follow, self.mirror(), self.back_up())], [[], [], []])
        self.assert_copied()

    def test_msk_throttles_logins_and_the_positions_are_kept(self):
        self.source.produce("orders", 0, range(10))
        refusals = act_as_msk(self.target.proxy)
        client = self.file("msk.properties", "security.protocol=SASL_PLAINTEXT", "sasl.mechanism=AWS_MSK_IAM",
                           "sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;")
        self.check(EXIT_DONE, *self.mirror_args("--until", "caught-up", "--target-config", client),
                   prefix=("env", "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=secret", "AWS_REGION=us-east-1"))
        self.assertTrue(refusals)
        self.assertEqual(self.target.offset("orders", 0), 10)
        [positions] = [group for group in self.target.groups() if group.startswith("slipstream-mirror-positions")]
        self.assertEqual(self.target.committed(positions)["orders", 0][0], 10)

    def test_tombstones_that_redpanda_keeps_for_ever_stay_in_copies(self):
        self.source = self.new_cluster("redpanda", "--property", f"log.retention.ms={NINETY_DAYS}")
        self.source.create("orders")
        self.source.set("orders", "cleanup.policy", "compact,delete")
        self.source.produce("orders", 0, range(10))
        StandIn(self.source, REDPANDA)
        self.assertEqual([self.mirror().complaints, self.restore().complaints], [[], []])
        for topic in "orders", "restored.orders":
            self.assertEqual(self.target.settings(topic)["delete.retention.ms"], CENTURY)

    def test_a_setting_that_redpanda_hides_is_sent_once(self):
        changed = StandIn(self.target, REDPANDA).changed
        self.source.set("orders", "segment.index.bytes", 1_000_000)
        flow = self.file("mm2.properties", "clusters=a,b", f"a.bootstrap.servers={self.source.proxy.address}", "a->b.enabled=true",
                         f"b.bootstrap.servers={self.target.proxy.address}")
        run = self.start("mirror", "--config", flow)
        self.addCleanup(run.kill)
        run.wait_for_output("created topic a.orders")
        for value in 700_000, 800_000:
            self.source.set("orders", "segment.ms", value)
            run.process.send_signal(signal.SIGHUP)  # compares the settings at once
            self.wait_while_running(run, lambda value=value: self.target.settings("a.orders").get("segment.ms") == str(value), "the change", 0.05)
        self.assertLessEqual(changed.count("segment.index.bytes"), 1)

    def test_confluent_cloud_gets_all_settings_that_it_allows(self):
        StandIn(self.target, CONFLUENT_CLOUD)
        for name, value in ("segment.ms", 1000), ("retention.ms", NINETY_DAYS), ("segment.bytes", 60_000_000):
            self.source.set("orders", name, value)
        self.source.produce("orders", 0, range(10))
        for run in self.mirror(), self.restore():
            self.assert_line_of_error(run, ["does not get segment.ms=1000", "POLICY_VIOLATION"])
        self.assertEqual(self.target.settings("orders"),
                         {"retention.ms": NINETY_DAYS, "segment.bytes": "60000000", "message.timestamp.type": "CreateTime"})
        self.assertEqual(self.target.settings("restored.orders")["segment.bytes"], "60000000")
