"""A broker of ours leads a topic whose old records Kafka has moved to remote storage: all of them are still there afterwards."""

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.tiered_storage import tiered_storage

RECORDS = 2500  # of 1000 bytes: two segments and a part of one
SEGMENT_BYTES = 1 << 20  # the least a topic may have
LONG_AGO = 1_000_000_000_000  # in 2001; the broker's default would delete these records


class JoinTieredTest(KafkaTestCase):
    brokers = 2

    @classmethod
    def set_up_class(cls):
        cls.properties = tiered_storage(cls.work / "storage", cls.brokers)
        super().set_up_class()

    @classmethod
    def set_up_topics(cls):
        cls.driver.wait_for_full_isr("__remote_log_metadata")  # the brokers make it, for which they must all be up

    def create(self, topic, replicas):
        self.driver.create_topic(topic, [replicas], segment_bytes=SEGMENT_BYTES, remote_storage_enable="true", retention_ms=-1,
                                 local_retention_bytes=1)

    def fill(self, topic, first=0):
        self.driver.produce(topic, RECORDS, size=1000, text=False, first=first, first_timestamp=LONG_AGO, properties={"batch.size": "8000"})

    def local_segments(self, topic, broker):
        return len(list((self.cluster.data_dir(broker) / f"{topic}-0").glob("*.log")))

    def wait_until_moved(self, topic, *brokers):
        wait_until(lambda: all(self.local_segments(topic, broker) == 1 for broker in brokers), f"{topic} in remote storage", 90)

    def join(self, name, node, **settings):
        config = write_config(self.work, name, f"127.0.0.1:{self.cluster.port}", node, **settings)
        run = self.start("join", "--config", config, "--mode", "member")
        self.addCleanup(lambda: run.running and run.terminate())
        run.wait_for_output(r"joined cluster \S+ as broker \d")
        return run

    def elect(self, topic, leader, other):
        self.driver.wait_for_full_isr(topic)
        self.driver.reassign(topic, [[leader, other]])
        wait_until(lambda: self.driver.describe(topic)[0]["replicas"][0] == leader, f"{leader} preferred for {topic}")
        self.driver.elect_preferred(topic, 0)
        self.driver.wait_for_leaders(topic, [leader])

    def assert_nothing_is_lost_while_ours_leads(self, topic, ours):
        """Kafka's followers take over the log start of their leader, and delete remote segments below it."""
        self.elect(topic, ours, 1)
        self.fill(topic, first=RECORDS)
        self.driver.create_topic(f"turn-{topic}", [[ours]], retention_ms=1)
        self.driver.produce(f"turn-{topic}", 10, first_timestamp=LONG_AGO)
        wait_until(lambda: self.driver.start_offsets(f"turn-{topic}") == [10], "a round of retention")
        self.elect(topic, 1, ours)
        self.wait_until_moved(topic, 1)  # so another round of Kafka's remote storage is over too
        self.assertEqual(self.driver.start_offsets(topic), [0])
        self.assertEqual(self.driver.consume(topic)[0]["records"], 2 * RECORDS)

    def test_a_replica_from_the_beginning(self):
        run = self.join("whole", 3)
        self.create("whole", [1, 3])
        self.fill("whole")
        self.wait_until_moved("whole", 1)
        self.assert_nothing_is_lost_while_ours_leads("whole", 3)
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.assertRegex(run.stderr, "topic whole: remote.storage.enable=true: this broker has no tiered storage; .* deletes no records")

    def test_the_log_dir_of_a_kafka_broker(self):
        self.create("taken", [1, 2])
        self.fill("taken")
        self.wait_until_moved("taken", 1, 2)
        self.cluster.stop_broker(2)
        run = self.join("taken", 2, log_dirs=self.cluster.data_dir(2), listeners=f"PLAINTEXT://{self.cluster.address(2)}")
        self.assert_nothing_is_lost_while_ours_leads("taken", 2)
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.cluster.start_broker(2)
