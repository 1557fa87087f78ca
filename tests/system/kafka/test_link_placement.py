"""Where a link's copies lie, which topics of the target it takes over, and several links in one target."""

from tests.support.api_keys import CREATE_PARTITIONS, INIT_PRODUCER_ID, UNREGISTER_BROKER
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.system.kafka.harness import write_config
from tests.system.kafka.links import DAY_MS, OURS, TopicsTestCase

OTHER_LINK = 4
UNCLEAN = "unclean.leader.election.enable"
PAGE = ("--http", "127.0.0.1:0")


class PlacementTest(TopicsTestCase):
    def broker_config(self, node, **settings):
        self.addCleanup(self.unregister, node)  # or the next test's copies would get replicas there
        return write_config(self.work, f"{self._testMethodName}-{node}", f"127.0.0.1:{self.target.port}", node, **settings)

    def unregister(self, node):
        no_tags = int8(0)
        with WireClient(self.target.address(1)) as client:
            client.call(request(UNREGISTER_BROKER, 0, no_tags + int32(node) + no_tags))

    def join(self, config):
        run = self.start("join", "--config", config, "--mode", "member")
        self.addCleanup(lambda: run.running and run.terminate())
        run.wait_for_output("joined cluster")
        return run

    def grow(self, cluster, topic, count, *new_replicas):
        assignments = array([array([int32(each) for each in replicas]) for replicas in new_replicas]) if new_replicas else int32(-1)
        with WireClient(cluster.address(1)) as client:
            client.call(request(CREATE_PARTITIONS, 0, array([string(topic) + int32(count) + assignments]) + int32(10000) + int8(0)))

    def wait_for(self, topic, field, is_right):
        def found():
            return [partition[field] for partition in self.target.driver.describe(topic)] if topic in self.target.driver.topics() else []

        wait_until(lambda: (now := found()) and is_right(now), lambda: f"other {field} of {topic} than {found()}")

    def wait_for_settings(self, topic, wanted):
        """None: the topic has no such setting of its own."""
        def found():
            own = self.target.driver.topic_settings(topic)
            return {name: own.get(name) for name in wanted}

        wait_until(lambda: found() == wanted, lambda: f"{wanted} for {topic}, which has {found()}")

    def test_only_empty_topics_are_taken_over(self):
        refused = ("made-wide", "made-used", "made-raced")
        for topic in ("made-narrow", *refused):
            self.driver.create_topic(topic, [[1]] * 2, retention_ms=90 * DAY_MS)
            self.driver.produce(topic, 100)
            self.target.driver.create_topic(topic, [[1]] * (3 if topic == "made-wide" else 1), retention_ms=DAY_MS, segment_bytes=1 << 20,
                                            unclean_leader_election_enable="true")
        own = self.target.driver.topic_settings("made-raced")
        for topic in ("made-used", "made-raced"):
            self.target.driver.produce(topic, 5, first=1000)
        self.target.driver.delete_records("made-used", 0, 5)
        # As after a kill between the first look at a topic and the proof. A producer has written meanwhile.
        config = self.config("made")
        (self.work / "made").mkdir()
        (self.work / "made" / "slipstream-linked-topics").write_text(
            f"made-raced source made-raced {'A' * 22}\n#own-settings made-raced slipstream.was-empty=true "
            + " ".join(f"{name}={value}" for name, value in own.items()) + "\n")
        link = self.link(config, "made-.*", extra=PAGE)
        link.wait_for_output("took over the empty topic made-narrow")
        self.assert_copied("made-narrow")
        self.wait_for_settings("made-narrow", {"retention.ms": "-1", "segment.bytes": None, UNCLEAN: "false"})
        link.wait_for_output("another topic made-wide, with 3 partitions instead of 2")
        link.wait_for_output("topic made-raced is handed back unchanged to the target's own brokers")
        for topic in ("made-used", "made-raced"):
            link.wait_for_output(f"another topic {topic}, which has had records")
        wait_until(lambda: self.states_of(link) == {"made-narrow": "leading"} | dict.fromkeys(refused, "failed"), lambda: f"{self.states_of(link)}")
        for topic in refused:
            self.assert_promoted(topic)
            self.wait_for_settings(topic, own | {"min.insync.replicas": None})
        self.assertEqual(self.target.driver.consume("made-raced")[0]["records"], 5)
        self.assertIn("all records of 3 topics that the target lacks", self.promote(config, extra=("--without-source", "--dry-run")).stdout)
        self.promote(config, extra=[word for topic in refused for word in ("--excuse", f"topic:{topic}")])
        self.wait_for_settings("made-narrow", {"retention.ms": str(90 * DAY_MS), "min.insync.replicas": None, UNCLEAN: None})
        self.assertEqual(self.target.driver.consume("made-narrow"), self.driver.consume("made-narrow"))
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_replicas_go_to_brokers_that_are_down(self):
        configs = [self.broker_config(node, broker_rack="second") for node in (11, 12)]
        for config in configs:
            self.assertEqual(self.join(config).terminate(), EXIT_DONE)
        self.driver.create_topic("spread", [[1]] * 3)
        self.driver.produce("spread", 100)
        config = self.config("spreader")
        link = self.link(config, "spread", extra=("--replication-factor", 2))
        self.wait_until_caught_up(link, 3)
        self.target.driver.create_topic("stray", [[OURS, 1]])
        self.wait_for("stray", "leader", [1].__eq__)
        for each in configs:
            self.join(each)
        self.grow(self.cluster, "spread", 8)
        self.wait_until_caught_up(link, 8)
        self.target.driver.alter_topic("spread", unclean_leader_election_enable="true", segment_bytes=1 << 20)
        link.wait_for_output(f"put back {UNCLEAN}=false, the default of segment.bytes")
        self.promote(config)
        for topic in ("spread", "stray"):
            self.wait_for(topic, "replicas", lambda partitions: all(sorted(replicas) in ([1, 11], [1, 12]) for replicas in partitions))
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_two_links_serve_one_target(self):
        for topic in ("left", "right", "wanted"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 100, properties={"enable.idempotence": "true"})
        self.write_as(self.cluster.bootstrap, "left", 20_000)
        configs = self.config("first-of-two"), self.broker_config(OTHER_LINK)
        first = self.link(configs[0], "left", "wanted")
        self.wait_until_caught_up(first, 2)
        second = self.link(configs[1], "right", "wanted", extra=("--replication-factor", 2, *PAGE))
        second.wait_for_output(f"topic wanted is not copied: another link, broker {OURS}, copies into wanted")
        second.wait_for_output("right cannot have the 2 replicas")
        self.assert_copied("right")
        self.wait_for("right", "replicas", [[OTHER_LINK, 1]].__eq__)
        self.assertEqual(self.states_of(second)["wanted"], "failed")
        self.target.driver.create_topic("on-links", [[OURS, OTHER_LINK], [OTHER_LINK, OURS]])
        self.assert_promoted("on-links")

        # Nobody may write to a partition that was added at the target.
        self.grow(self.target, "wanted", 2, [1, OTHER_LINK])
        self.wait_for("wanted", "leader", [OURS, OURS].__eq__)
        self.wait_for("wanted", "replicas", ([[OURS, 1]] * 2).__eq__)
        self.assertIn("more partitions", self.promote(configs[0], expected=EXIT_RUNTIME).stderr)

        def producer_id_from_second_link():
            address = configs[1].read_text().split("listeners=PLAINTEXT://")[1].split()[0]
            with WireClient(address) as client:
                return int.from_bytes(client.call(request(INIT_PRODUCER_ID, 0, int16(-1) + int32(1000)))[-10:-2], "big", signed=True)

        wait_until(lambda: producer_id_from_second_link() >= 0, "a producer id")
        self.promote(configs[0], extra=("--excuse", "topic:wanted"))
        self.assertGreater(producer_id_from_second_link(), 20_000)
        for topic in ("left", "wanted"):
            self.assert_promoted(topic)
        self.assertEqual(first.wait(60), EXIT_DONE, str(first))
        self.assertIn("fewer replicas", self.promote(configs[1], extra=("--excuse", "topic:wanted")).stdout)
        self.assertEqual(second.wait(60), EXIT_DONE, str(second))
