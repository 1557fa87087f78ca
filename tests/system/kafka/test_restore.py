"""`restore --target` writes every kind of topic into running Kafka clusters, and is killed again and again.

SLIPSTREAM_BACKUP_WRITER names the first release with backups, which then writes the backup.
"""

import os
import time

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, wait_until
from tests.system.kafka.backups import CODECS, LARGE, OF_BROKERS, BackupTestCase
from tests.system.kafka.kafka_cluster import KafkaCluster
from tests.system.kafka.random_faults import fault_chance

KILLS = 10
WRITER = os.environ.get("SLIPSTREAM_BACKUP_WRITER")
TOPICS = ("bulk", "codecs", "transactions", "compacted", "empty", "recreated", "trimmed", "large", "stamped")
GROUPS = {"transactions": 45, "codecs": 333, "trimmed": 200}  # the offset of group "of-TOPIC" in partition 0


def contents(driver, topics):
    return {topic: driver.consume(topic, "read_committed", offsets=False) for topic in topics}


def next_records(driver):
    """What each group reads next in partition 0."""
    found = {}
    for topic in GROUPS:
        committed = driver.committed_offset(topic, f"of-{topic}")
        found[topic] = [record[2:] for record in driver.read(topic, "read_committed") if record[0] == 0 and record[1] >= committed]
    return found


class RestoreTest(BackupTestCase):
    properties = ("log.initial.task.delay.ms=3600000", "log.retention.hours=8760")
    maxDiff = None

    @classmethod
    def set_up_topics(cls):
        driver, cls.location = cls.driver, cls.work / "backup"
        for topic in ("codecs", "transactions", "empty", "recreated", "trimmed"):
            driver.create_topic(topic, [[1]] * 2)
        driver.create_topic("bulk", [[1]] * 4, retention_ms=86400000)
        driver.create_topic("compacted", [[1]], cleanup_policy="compact", min_compaction_lag_ms=3600000)
        driver.create_topic("large", [[1]], max_message_bytes=11000000)
        driver.create_topic("stamped", [[1]], message_timestamp_type="LogAppendTime")
        driver.produce("trimmed", 1000)
        driver.delete_records("trimmed", 0, 123)
        for step in range(3):
            driver.produce("bulk", 50_000, first=50_000 * step, size=1000, first_timestamp=1600000000000)
            for codec in CODECS:
                driver.produce("codecs", 200, headers=True, properties={"compression.type": codec})
            driver.produce_transactions("transactions", [(20, True), (20, False), (20, True)], "writer")
            driver.produce_transactions("bulk", [(2000, False), (2000, True)], "bulk-writer")
            driver.produce("compacted", 300, keys=10, nulls=True, first=300 * step)
            driver.produce("large", 1, size=10000000, text=False, seed=step, properties=LARGE)
            driver.produce("stamped", 100)
            if step == 1:
                driver.delete_topic("recreated")
                driver.create_topic("recreated", [[1]] * 3, segment_ms=7200000)
            driver.produce("recreated", 100, first=100 * step)
            for topic, offset in GROUPS.items():
                driver.commit_offset(topic, f"of-{topic}", offset)
            assert cls.start(*cls.backup_args(cls, cls.location, "--until", "caught-up"), command=WRITER).wait() == EXIT_DONE
        cls.contents, cls.next_records = contents(driver, TOPICS), next_records(driver)
        # The first release with backups stored only a topic's own settings.
        inherited = {"retention.bytes": "-1", "retention.ms": "-1"} if WRITER else OF_BROKERS
        cls.settings = {topic: inherited | driver.topic_settings(topic) for topic in TOPICS}

    def restore_with_kills(self, cluster):
        command = ("restore", self.location, "--target", cluster.bootstrap)
        chance = fault_chance(61)
        for kill in range(KILLS):
            def written():
                return sum(path.stat().st_size for path in cluster.data_dir(1).glob("bulk-?/*.log"))

            before, run = written(), self.start(*command)
            if kill < 2:
                time.sleep(chance.uniform(0, 0.5))  # any step of the start will do
            else:
                wait_until(lambda before=before, run=run: written() > before or not run.running, "more records", step=0.002)
            run.kill()
        self.check(EXIT_DONE, *command)
        self.assertEqual(contents(cluster.driver, TOPICS), self.contents)
        self.assertEqual(next_records(cluster.driver), self.next_records)
        self.assertIn(": identical", self.check(EXIT_DONE, "verify", self.location, f"kafka://{cluster.bootstrap}/.*", "--records").stdout)
        self.assertEqual(cluster.driver.topic_settings("bulk")["retention.ms"], "-1")
        self.assertRegex(self.check(EXIT_DONE, *command, "--apply-retention").stdout, r"bulk: .*retention.ms=86400000; the target may delete [1-9]")
        wait_until(lambda: {topic: cluster.driver.topic_settings(topic) for topic in TOPICS} == self.settings,
                   lambda: f"{self.settings}, not {[cluster.driver.topic_settings(topic) for topic in TOPICS]}", 20)

    def test_deleted_topics_come_back_in_their_cluster(self):
        self.driver.delete_all_topics()
        self.driver.create_topic("empty", [[1]])
        self.driver.start_reader("of-codecs", ["empty"], 1)
        wait_until(lambda: self.start("restore", self.location, "--target", self.cluster.bootstrap, "--dry-run").wait() != EXIT_DONE, "a member")
        refused = self.check(EXIT_CANNOT_START, "restore", self.location, "--target", self.cluster.bootstrap)
        self.assertIn("group of-codecs has members", refused.stderr)
        self.assertEqual(list(self.driver.topics()), ["empty"])
        self.driver.stop_reader("of-codecs")
        self.restore_with_kills(self.cluster)

    def test_they_come_back_in_another_cluster_of_three_brokers(self):
        other = KafkaCluster(self.work / "other", 3, properties=(*self.properties, "log.message.timestamp.before.max.ms=3600000"),
                             java_options=self.java_options)
        self.addCleanup(other.close)
        other.start()
        self.restore_with_kills(other)

        other.driver.create_topic("replicated", [[1, 2], [2, 3]], min_insync_replicas=2)
        other.driver.produce("replicated", 10)
        self.check(EXIT_DONE, "backup", "--bootstrap-server", other.bootstrap, "--to", self.work / "replicated", "--topic", "replicated",
                   "--until", "caught-up")
        for cluster, replicas in ((other, 2), (self.cluster, 1)):
            self.check(EXIT_DONE, "restore", self.work / "replicated", "--target", cluster.bootstrap, "--rename", "replicated=copy")
            self.assertEqual([len(partition["replicas"]) for partition in cluster.driver.describe("copy")], [replicas] * 2)
            wait_until(lambda cluster=cluster, replicas=replicas: cluster.driver.topic_settings("copy").get("min.insync.replicas") == str(replicas),
                       "min.insync.replicas")
