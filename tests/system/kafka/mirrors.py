"""What the tests of `mirror` share: two real clusters, and a comparison of their records."""


from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import kafka_script


class MirrorTestCase(KafkaTestCase):
    """A second cluster, and runs of the mirror between the two."""

    target_brokers = 1
    target_properties = ()

    @classmethod
    def set_up_class(cls):
        super().set_up_class()
        cls.target = cls.running_cluster("target", cls.target_brokers, cls.target_properties)

    def mirror_args(self, *topics, extra=()):
        return ["mirror", "--source", self.cluster.bootstrap, "--target", self.target.bootstrap,
                *(word for topic in topics for word in ("--topic", topic)), *extra]

    def mirror(self, *topics, extra=(), expected=EXIT_DONE):
        return self.check(expected, *self.mirror_args(*topics, extra=extra), "--until", "caught-up")

    def assert_same_records(self, topic, there=None):
        """As a Java consumer sees them, and as our own comparison does."""
        ours = self.driver.consume(topic, isolation="read_committed", offsets=False)
        theirs = self.target.driver.consume(there or topic, isolation="read_uncommitted", offsets=False)
        self.assertEqual(ours, theirs, topic)
        self.assertGreater(sum(partition["records"] for partition in ours), 0)
        prefix = ("--topic-prefix", there[:-len(topic)]) if there else ()
        self.check(EXIT_DONE, "verify", "--records", "--max-lag", "0", *prefix,
                   f"kafka://{self.cluster.bootstrap}/{topic}", f"kafka://{self.target.bootstrap}/{topic}")

    def settings_of(self, topic, cluster):
        return kafka_script("configs", "--bootstrap-server", cluster.address(1), "--describe", "--topic", topic)

    def create_compacted(self, topic, records):
        """REQUIRES: log.cleaner.backoff.ms is small."""
        self.driver.create_topic(topic, [[1]], cleanup_policy="compact", segment_bytes=1 << 20, min_cleanable_dirty_ratio="0.01")
        self.driver.produce(topic, records, size=150, keys=300, properties={"batch.size": "8192"})
        self.wait_until_compacted(topic, records)

    def wait_until_compacted(self, topic, records):
        """Until the cleaner is done: a later pass would make the source differ from its copy."""
        counts = [records]

        def is_done():
            counts.append(self.driver.consume(topic)[0]["records"])
            return counts[-1] == counts[-2] < records

        wait_until(is_done, lambda: f"{topic} compacted: {counts}", 60, step=1)
