"""What a copy is good for: the steps of docs/guides/restore.md and copy-to-files.md by which Kafka takes it over."""

import re
import shutil

from tests.kafka.backups import format_log_dir
from tests.kafka.harness import KafkaTestCase
from tests.kafka.kafka_cluster import KafkaCluster, kafka_script, new_cluster_id
from tests.support.program_runs import EXIT_DONE

TOPICS = {"h-plain": 3, "h-transactions": 2, "h-trimmed": 1}
GROUP = "h-readers"
READ_BEFORE = 1000  # records of h-plain


def read_as_group(cluster, records):
    """The values that the group reads next."""
    return kafka_script("console-consumer", "--bootstrap-server", cluster.address(1), "--topic", "h-plain", "--group", GROUP,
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

    def consumed(self, driver):
        return {(topic, isolation): driver.consume(topic, isolation)
                for topic in TOPICS for isolation in ("read_uncommitted", "read_committed")}

    def test_a_broker_with_a_lost_disk_starts_from_a_copy(self):
        before = self.consumed(self.driver)
        cluster = self.cluster
        log_dir = cluster.data_dir(2)
        cluster.kill(2)
        shutil.rmtree(log_dir)
        self.catch_up(log_dir, ".*", bootstrap=cluster.address(1))
        format_log_dir(cluster, 2, (cluster.directory / "cluster.id").read_text().strip())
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
        new = KafkaCluster(self.work / "described", 1, java_options=self.java_options)
        self.addCleanup(new.close)
        new.start()  # only to have its files
        new.kill(1)
        shutil.rmtree(new.data_dir(1))

        self.catch_up(new.data_dir(1), "h-settings")
        format_log_dir(new, 1, new_cluster_id())
        for _ in range(2):
            self.check(EXIT_DONE, "hand-over", new.data_dir(1))
        new.start_broker(1)
        kafka_script("elect", "--bootstrap-server", new.address(1), "--election-type", "unclean", "--all-topic-partitions")
        self.assertEqual(new.driver.topic_settings("h-settings"),
                         {"cleanup.policy": "compact", "max.message.bytes": "2000000", "retention.ms": "-1", "retention.bytes": "-1",
                          "delete.retention.ms": "86400000", "min.compaction.lag.ms": "0"})
        self.assertEqual([new.driver.committed_offset("h-settings", group) for group in ("h-behind", "h-ahead")], [40, 100])

    def test_a_new_cluster_begins_with_the_topics_of_a_copy(self):
        first = read_as_group(self.cluster, READ_BEFORE)
        before = self.consumed(self.driver)
        new = KafkaCluster(self.work / "new", 1, java_options=self.java_options)
        self.addCleanup(new.close)
        new.start()  # only to have its files
        new.stop_broker(1)
        shutil.rmtree(new.data_dir(1))

        self.catch_up(new.data_dir(1), ".*", extra=["--property", "exclude.internal.topics=false"])
        format_log_dir(new, 1, new_cluster_id())
        self.check(EXIT_DONE, "hand-over", new.data_dir(1))
        new.start_broker(1)
        kafka_script("elect", "--bootstrap-server", new.address(1), "--election-type", "unclean", "--all-topic-partitions")

        self.assertEqual(self.consumed(new.driver), before)
        # The group goes on where it was: it reads the other records, and each of them once.
        rest = read_as_group(new, 3000 - READ_BEFORE)
        self.assertEqual((len(first), len(rest), len(set(first + rest))), (READ_BEFORE, 3000 - READ_BEFORE, 3000))
        # New producers are not taken for those that the copy knows.
        ends = sum(new.driver.end_offsets("h-plain"))
        for _ in range(5):
            new.driver.produce("h-plain", 1, size=200)
        self.assertEqual(sum(new.driver.end_offsets("h-plain")), ends + 5)
