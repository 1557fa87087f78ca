"""`join` and a link in a cluster with metadata.version 4.5-IV0, which Kafka 4.4 has as an unstable level: scripts/test --long level."""

from tests.support.api_keys import INCREMENTAL_ALTER_CONFIGS
from tests.support.client import Client
from tests.support.kafka_wire import array, int8, string
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import LONG_SESSIONS
from tests.system.kafka.joins import MANY_SNAPSHOTS, listener_port
from tests.system.kafka.kafka_cluster import KafkaCluster, kafka_script
from tests.system.kafka.links import OURS, TopicsTestCase

KAFKA_VERSION, LEVEL = "4.4.0", 34
GROUP = 32  # what has settings
INVALID_CONFIG, INVALID_REQUEST = 40, 42


class MetadataLevelTest(TopicsTestCase):
    @classmethod
    def set_up_class(cls):
        # With metadata.log.dir, scripts/kafka does not reuse this format for other clusters.
        properties = ("unstable.feature.versions.enable=true", f"metadata.log.dir={cls.work}/metadata", LONG_SESSIONS, MANY_SNAPSHOTS)
        cls.target = KafkaCluster(cls.work / "target", 1, properties, cls.java_options, version=KAFKA_VERSION)
        cls.addClassCleanup(cls.target.close)
        cls.target.start()
        kafka_script("--version", KAFKA_VERSION, "run", "org.apache.kafka.tools.FeatureCommand", "--bootstrap-server", cls.target.bootstrap,
                     "upgrade", "--feature", f"metadata.version={LEVEL}")

    def assert_checks_settings_of_groups(self, config):
        """Kafka 4.5's controller leaves this check to the broker. That of 4.4 still has it, but would accept the valid half of a request."""
        ours = Client(f"127.0.0.1:{listener_port(config)}")

        def set_session_timeouts(**by_group):
            groups = [int8(GROUP) + string(group) + array([string("consumer.session.timeout.ms") + int8(0) + string(str(timeout_ms))])
                      for group, timeout_ms in by_group.items()]
            return {each["name"]: each["error"] for each in ours.call_once(INCREMENTAL_ALTER_CONFIGS, array(groups) + int8(0))["topics"]}

        self.assertEqual(set_session_timeouts(valid=50_000), {"valid": 0})
        self.assertEqual(set_session_timeouts(valid=50_000, short=1), {"valid": INVALID_REQUEST, "short": INVALID_CONFIG})

    def test_a_link_copies_and_is_promoted(self):
        source, target = self.lead("source"), Client(self.target.bootstrap)
        source.client.create("linked")
        source.client.produce("linked", 0, range(100))
        config = self.config("link")
        link = self.link(config, "linked", source=source.address)
        self.wait_until_caught_up(link, 1)
        with self.subTest("settings of groups"):
            self.assert_checks_settings_of_groups(config)

        self.promote(config)
        self.assert_promoted("linked")
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        target.produce("linked", 0, range(100, 110))
        self.assertEqual(list(target.read("linked", 0)), list(range(110)))

    def test_join_leads_and_follows(self):
        config, driver = self.config("member", node_id=OURS + 1), self.target.driver
        member = self.start("join", "--config", config, "--mode", "member")
        self.addCleanup(member.kill)
        member.wait_for_output("joined cluster")
        driver.create_topic("joined", [[OURS + 1, 1], [1, OURS + 1]])
        driver.wait_for_leaders("joined", [OURS + 1, 1])
        driver.produce_transactions("joined", [(100, True), (50, False), (100, True)], "writer")
        wait_until(lambda: len(driver.read("joined", "read_committed")) == 200, "all committed records")
        driver.wait_for_full_isr("joined")
        with self.subTest("settings of groups"):
            self.assert_checks_settings_of_groups(config)

        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assertEqual(len(driver.read("joined", "read_committed")), 200)
