"""Kafka starts from the files that a power cut has left of a broker with flush.messages=1."""

import shutil

from tests.system.disk.harness import CLEAN_MARK
from tests.system.disk.journal_cuts import JOURNAL, JournalCutsTestCase
from tests.system.disk.replica_cuts import PARTITIONS, ReplicaCutsTestCase
from tests.system.disk.reserved_room import ReservedRoomTestCase
from tests.system.kafka.broker_files import replace_partitions
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster

NAMES = [f"t-{partition}" for partition in PARTITIONS]


class KafkaAfterCutsTest(ReplicaCutsTestCase):
    def before_kafka_takes_over(self, kafka):
        """Kafka is stopped."""

    def test_kafka_serves_all_acknowledged_records(self):
        self.write_and_cut_power()
        self.start_brokers()  # in new leader epochs
        self.write_and_cut_power()

        kafka = KafkaCluster(self.work / "kafka", 1, java_options=SHORT_LIVED_JVM)
        self.addCleanup(kafka.close)
        kafka.start()
        kafka.driver.create_topic("t", [[1]] * len(PARTITIONS))
        kafka.driver.end_offsets("t")  # it has created the logs then
        kafka.stop_broker(1)
        self.before_kafka_takes_over(kafka)

        ours, theirs = self.log_dir(2), kafka.data_dir(1)
        for name in NAMES:
            shutil.copy(theirs / name / "partition.metadata", ours / name)  # the topic id of its cluster
        replace_partitions(theirs, ours, NAMES)
        (theirs / CLEAN_MARK).unlink(missing_ok=True)

        kafka.start_broker(1)
        kafka.driver.wait_for_leaders("t", [1] * len(PARTITIONS))
        kafka.driver.end_offsets("t")
        self.assert_serves_acknowledged(lambda _partition: kafka.address(1))


class KafkaAfterReservedRoomTest(KafkaAfterCutsTest, ReservedRoomTestCase):
    """The same with reserved blocks after the end of a segment."""


class KafkaAfterJournalTest(KafkaAfterCutsTest, JournalCutsTestCase):
    # LOG-230
    def before_kafka_takes_over(self, kafka):
        shutil.copytree(self.log_dir(2) / JOURNAL, kafka.data_dir(1) / JOURNAL)
        with self.assertRaisesRegex(RuntimeError, "ended while starting"):
            kafka.start_broker(1)
        self.assertRegex((kafka.directory / "1.log").read_text(), f"Found directory .*{JOURNAL}")

        shutil.rmtree(kafka.data_dir(1) / JOURNAL)
        self.replay()
