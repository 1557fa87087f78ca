"""What a copy is good for: the steps of docs/guides/restore-with-offsets.md and copy-to-files.md by which Kafka takes it over."""

import re
import shutil

from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until
from tests.system.guides.runner import Machine
from tests.system.kafka.harness import LONG_SESSIONS, KafkaTestCase
from tests.system.kafka.kafka_cluster import KAFKA, Driver, java_command, kafka_script

TOPICS = {"h-plain": 3, "h-transactions": 2, "h-trimmed": 1}
NEW_CLUSTER = "restore-with-offsets.md", "Start a new cluster"
GROUP = "h-readers"
READ_BEFORE = 1000  # records of h-plain


def read_as_group(address, records):
    """The values that the group reads next."""
    return kafka_script("console-consumer", "--bootstrap-server", address, "--topic", "h-plain", "--group", GROUP,
                        "--from-beginning", "--max-messages", records, "--timeout-ms", 60000).splitlines()


class HandOverTest(KafkaTestCase):
    brokers = 2
    # The first test destroys a broker's disk, which may hold these.
    properties = ("offsets.topic.replication.factor=2", "transaction.state.log.replication.factor=2")

    @classmethod
    def set_up_topics(cls):
        driver = cls.driver
        for topic, partitions in TOPICS.items():
            driver.create_topic(topic, [[1, 2]] * partitions, **({"segment_bytes": 1 << 20} if topic == "h-trimmed" else {}))
        driver.produce("h-plain", 1500, size=200)
        for _ in range(3):  # several leader epochs
            for replicas in ([2, 1], [1, 2]):
                driver.reassign("h-plain", [replicas] * TOPICS["h-plain"])
                for partition in range(TOPICS["h-plain"]):
                    driver.elect_preferred("h-plain", partition)
                driver.wait_for_leaders("h-plain", [replicas[0]] * TOPICS["h-plain"])
        driver.produce("h-plain", 1500, size=200, first=1500)
        driver.produce_transactions("h-transactions", [(120, n % 2 == 0) for n in range(6)], "hand-over")
        driver.produce("h-trimmed", 20000, size=200, text=False, properties={"linger.ms": "5"})
        driver.delete_records("h-trimmed", 0, 9999)
        for topic in TOPICS:
            driver.wait_for_full_isr(topic)

    def setUp(self):
        self.machine = Machine(self, {"broker1:9092": self.cluster.address(1)})
        classpath = kafka_script("classpath").strip()
        for name, *arguments in (("kafka-storage", "kafka.tools.StorageTool"), ("kafka-server-start", "-Dkafka.log.level=INFO", "kafka.Kafka"),
                                 ("kafka-leader-election", "org.apache.kafka.tools.LeaderElectionCommand")):
            self.machine.install(name, java_command(classpath, *arguments))
        self.machine.install("kafka-configs", [KAFKA, "configs"])

    def start_new_cluster(self, guide):
        """Takes the steps up to the election, and returns the cluster's address and a driver."""
        address = f"127.0.0.1:{free_port_range(1)}"
        self.machine.names |= {"HOST:9092": address, "HOST:PORT": address, "HOST:9093": f"127.0.0.1:{free_port_range(1)}"}
        self.machine.append("server.properties", f"{LONG_SESSIONS}\ngroup.initial.rebalance.delay.ms=0\n")
        self.machine.run(guide.up_to("hand-over"))  # a second run must do no harm
        guide.run("hand-over", shown=["Start broker 1"])  # the page has other topics
        guide.start("kafka-server-start").wait_for_output("Kafka Server started", 180)
        guide.run("kafka-leader-election")

        driver = Driver(address, self.machine.path("driver.log"))
        self.addCleanup(driver.close)
        return address, driver

    def consumed(self, driver):
        return {(topic, isolation): driver.consume(topic, isolation)
                for topic in TOPICS for isolation in ("read_uncommitted", "read_committed")}

    def test_a_broker_with_a_lost_disk_starts_from_a_copy(self):
        before = self.consumed(self.driver)
        cluster = self.cluster
        log_dir = cluster.data_dir(2)
        cluster.kill(2)
        shutil.rmtree(log_dir)
        self.machine.names |= {"orders.*": ".*", "/data/kafka": log_dir, "server.properties": cluster.directory / "2.properties",
                               "CLUSTER_ID": (cluster.directory / "cluster.id").read_text().strip()}
        with self.machine.follow("copy-to-files.md", "Give the copy to a broker that lost its disk") as guide:
            guide.skip("kafka-server-start", "scripts/kafka starts this broker")
        cluster.start_broker(2)
        for topic in TOPICS:
            self.driver.wait_for_full_isr(topic)
        log = (cluster.directory / "2.log").read_text()
        self.assertEqual(re.findall(r".*(?:stray|Truncating partition h-|Corruption).*", log)[:5], [])
        for topic, partitions in TOPICS.items():
            self.driver.reassign(topic, [[2, 1]] * partitions)
            for partition in range(partitions):
                self.driver.elect_preferred(topic, partition)
            self.driver.wait_for_leaders(topic, [2] * partitions)
        self.assertEqual(self.consumed(self.driver), before)

    def test_groups_and_settings_come_along_without_internal_topics(self):
        self.driver.create_topic("h-settings", [[1, 2]], cleanup_policy="compact", max_message_bytes=2000000, retention_ms=1000)
        self.driver.produce("h-settings", 100, keys=100)
        self.driver.commit_offset("h-settings", "h-behind", 40)
        self.driver.commit_offset("h-settings", "h-ahead", 140)
        self.catch_up(self.machine.path("/data/kafka"), "h-settings")
        with self.machine.follow(*NEW_CLUSTER) as guide:
            _, new = self.start_new_cluster(guide)
            self.assertEqual(new.topic_settings("h-settings"),
                             {"cleanup.policy": "compact", "max.message.bytes": "2000000", "retention.ms": "-1", "retention.bytes": "-1",
                              "delete.retention.ms": "86400000", "min.compaction.lag.ms": "0"})
            self.assertEqual([new.committed_offset("h-settings", group) for group in ("h-behind", "h-ahead")], [40, 100])
            guide.skip("verify", "the test with all topics runs it")
        wait_until(lambda: new.topic_settings("h-settings")["retention.ms"] == "1000", "the source's retention")

    def test_a_new_cluster_begins_with_the_topics_of_a_copy(self):
        first = read_as_group(self.cluster.address(1), READ_BEFORE)
        before = self.consumed(self.driver)
        self.catch_up(self.machine.path("/data/kafka"), ".*", extra=["--property", "exclude.internal.topics=false"])
        self.machine.names["/backups/east --at '2026-12-26 15:56:48'"] = f"--source {self.cluster.address(1)} --topic {','.join(TOPICS)}"
        with self.machine.follow(*NEW_CLUSTER) as guide:
            address, new = self.start_new_cluster(guide)
            self.assertEqual(self.consumed(new), before)
            guide.skip("apply-retention", "the test with settings runs it")

        # The group goes on where it was: it reads the other records, and each of them once.
        rest = read_as_group(address, 3000 - READ_BEFORE)
        self.assertEqual((len(first), len(rest), len(set(first + rest))), (READ_BEFORE, 3000 - READ_BEFORE, 3000))
        # New producers are not taken for those that the copy knows.
        ends = sum(new.end_offsets("h-plain"))
        for _ in range(5):
            new.produce("h-plain", 1, size=200)
        self.assertEqual(sum(new.end_offsets("h-plain")), ends + 5)
