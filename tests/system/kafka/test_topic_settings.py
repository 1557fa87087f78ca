"""Topic settings as Kafka's users have them: no broker of ours deletes a record that Kafka keeps."""

import os

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import USUAL_SESSIONS, KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import Driver

OURS = 3
FOREVER = 2**63 - 1
KEEP = {"retention.ms": "-1"}  # the broker's default deletes these old records
RECORDS, KEYS = 200, 10
LONG_AGO = 1_000_000_000_000  # in 2001

SETTINGS = [
    KEEP,
    {"retention.ms": f" {FOREVER} "},
    {"retention.ms": "+9000000000000000000"},
    {**KEEP, "retention.bytes": "-7"},
    {**KEEP, "retention.bytes": str(FOREVER)},
    {**KEEP, "delete.retention.ms": str(FOREVER)},
    {**KEEP, "file.delete.delay.ms": str(FOREVER)},
    {**KEEP, "min.compaction.lag.ms": str(FOREVER)},
    {**KEEP, "max.compaction.lag.ms": str(FOREVER)},
    {**KEEP, "segment.ms": str(FOREVER)},
    {**KEEP, "segment.jitter.ms": str(FOREVER)},
    {**KEEP, "segment.bytes": str(2**31 - 1)},
    {**KEEP, "segment.index.bytes": "12"},
    {**KEEP, "index.interval.bytes": "0"},
    {**KEEP, "flush.messages": "1", "flush.ms": "0"},
    {**KEEP, "max.message.bytes": str(2**31 - 1)},
    {**KEEP, "min.insync.replicas": str(2**31 - 1)},
    {**KEEP, "compression.type": "zstd", "compression.zstd.level": "-131072"},
    {**KEEP, "preallocate": "TRUE", "unclean.leader.election.enable": "False"},
    {**KEEP, "local.retention.ms": "1", "local.retention.bytes": "1"},
    {**KEEP, "remote.log.copy.disable": "true", "remote.log.delete.on.disable": "true"},
    {**KEEP, "leader.replication.throttled.replicas": "0:7, 1:7,", "follower.replication.throttled.replicas": "*"},
    {**KEEP, "message.timestamp.before.max.ms": str(FOREVER), "message.timestamp.after.max.ms": str(FOREVER)},
    {"message.timestamp.type": " LogAppendTime"},
    {"cleanup.policy": "compact"},
    {"cleanup.policy": " compact , delete ", **KEEP},
    {"cleanup.policy": "compact", "min.compaction.lag.ms": str(FOREVER)},
    {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "NaN", "segment.ms": "100"},
    {"cleanup.policy": "compact,delete", **KEEP, "min.cleanable.dirty.ratio": "1e0", "segment.ms": "100"},
]
# Here compaction leaves the newest record of each key at least.
WITH_COMPACTION = [
    {"cleanup.policy": "compact", "delete.retention.ms": str(FOREVER), "segment.ms": "100"},
    {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.5d", "segment.ms": "100"},
]
# Settings that Kafka 4.0 has removed. They stay in the metadata of clusters that had them.
REMOVED = [
    {**KEEP, "message.format.version": "2.8-IV1"},
    {**KEEP, "message.downconversion.enable": "false"},
    {**KEEP, "message.timestamp.difference.max.ms": str(FOREVER)},
]
# Here Kafka deletes, and so do we: once that is seen, all other topics had their turn too.
DELETED = {"retention.ms": "1000"}
COMPACTED = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "segment.ms": "100"}


class TopicSettingsTest(KafkaTestCase):
    properties = ("log.retention.check.interval.ms=500", "log.initial.task.delay.ms=500", "log.cleaner.backoff.ms=500", USUAL_SESSIONS)

    @classmethod
    def set_up_topics(cls):
        removed = REMOVED if os.environ.get("SLIPSTREAM_KAFKA_VERSION", "").startswith("3.") else []
        cls.settings = SETTINGS + removed + WITH_COMPACTION
        cls.fill(cls.driver, "kafkas", 1)
        cls.wait_for_deletion(cls.driver, "kafkas")

    @classmethod
    def names(cls, prefix):
        return [f"{prefix}-{number}" for number in range(len(cls.settings))]

    @classmethod
    def fill(cls, driver, prefix, broker, settings=None, set_later=()):
        """Makes a topic for each entry, with the same old records. It gets the settings of `set_later` once it exists."""
        all_settings = dict(zip(cls.names(prefix), settings or cls.settings)) | {
            f"{prefix}-deleted": DELETED, f"{prefix}-compacted": COMPACTED}
        for topic, configs in all_settings.items():
            driver.call("create_topic", topic=topic, assignment=[[broker]], configs={key: configs[key] for key in configs if key not in set_later})
            if later := {key: configs[key] for key in set_later if key in configs}:
                driver.alter_topic(topic, **later)
            driver.produce(topic, RECORDS, size=20, keys=KEYS, first_timestamp=LONG_AGO, properties={"batch.size": "500"})

    @classmethod
    def wait_for_deletion(cls, driver, prefix):
        wait_until(lambda: driver.start_offsets(f"{prefix}-deleted") == [RECORDS], f"{prefix}-deleted is empty", 90)
        wait_until(lambda: cls.records(driver, f"{prefix}-compacted") < RECORDS, f"{prefix}-compacted is compacted", 90)

    @staticmethod
    def records(driver, topic):
        return driver.consume(topic)[0]["records"]

    @classmethod
    def readable(cls, driver, prefix):
        return [cls.records(driver, topic) for topic in cls.names(prefix)]

    def assert_keeps_what_kafka_keeps(self, driver, prefix):
        for settings, kept in zip(self.settings, self.readable(driver, prefix)):
            with self.subTest(settings=settings):
                if settings in WITH_COMPACTION:
                    self.assertGreaterEqual(kept, KEYS)
                else:
                    self.assertEqual(kept, RECORDS)

    def join(self, name, *args, **settings):
        config = write_config(self.work, name, f"127.0.0.1:{self.cluster.port}", OURS, **settings)
        run = self.start("join", "--config", config, "--mode", "member", *args)
        self.addCleanup(lambda: run.running and run.terminate())
        run.wait_for_output(r"joined cluster \S+ as broker \d")
        return run

    def lead_with_driver(self, name):
        """Like a broker of Kafka, it deletes after a week by default."""
        run = self.lead(name, "--property", "log.retention.hours=168", "--property", "log.cleaner.backoff.ms=500")
        driver = Driver(run.address, self.work / f"{name}.log")
        self.addCleanup(driver.close)
        return run, driver

    def test_kafka_keeps_these_records(self):
        self.assert_keeps_what_kafka_keeps(self.driver, "kafkas")

    def test_join_keeps_what_kafka_keeps(self):
        run = self.join("joined", log_cleaner_backoff_ms=500)
        self.fill(self.driver, "joined", OURS)
        self.wait_for_deletion(self.driver, "joined")
        self.assert_keeps_what_kafka_keeps(self.driver, "joined")
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        self.assertNotRegex(run.stderr, "topic joined-", "a line about a setting that Kafka takes")

    def test_lead_keeps_what_kafka_keeps(self):
        run, driver = self.lead_with_driver("led")
        self.fill(driver, "led", 1, set_later=("min.insync.replicas",))  # `lead` creates no topic with fewer replicas than that
        self.wait_for_deletion(driver, "led")
        self.assert_keeps_what_kafka_keeps(driver, "led")
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_a_mirror_to_ours_keeps_what_kafka_keeps(self):
        run, driver = self.lead_with_driver("mirrored")
        self.check(EXIT_DONE, "mirror", "--source", self.cluster.bootstrap, "--target", run.address,
                   "--topic", "kafkas-.*", "--until", "caught-up")
        self.fill(driver, "turn", 1, settings=[KEEP])
        self.wait_for_deletion(driver, "turn")
        self.assert_keeps_what_kafka_keeps(driver, "kafkas")
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))

    def test_log_append_time_of_the_brokers_file_counts(self):
        self.join("stamped", log_message_timestamp_type="LogAppendTime", log_retention_hours=1)
        self.driver.call("create_topic", topic="stamped", assignment=[[OURS]], configs={})
        self.driver.create_topic("turn-stamped", [[OURS]], retention_ms=1)
        for topic in ("stamped", "turn-stamped"):
            self.driver.produce(topic, RECORDS, first_timestamp=LONG_AGO)
        wait_until(lambda: self.driver.start_offsets("turn-stamped") == [RECORDS], "the other topic is empty")
        self.assertEqual(self.driver.start_offsets("stamped"), [0])

    def test_dynamic_settings_of_the_brokers_count(self):
        self.join("dynamic")

        def set_type(value):  # as kafka-configs --entity-type brokers --entity-default does
            self.driver.call("alter_config", type="BROKER", name="", configs={"log.message.timestamp.type": value})

        set_type("LogAppendTime")
        self.addCleanup(set_type, None)
        self.driver.call("create_topic", topic="dynamic", assignment=[[OURS]], configs={})
        self.driver.create_topic("turn-dynamic", [[OURS]], retention_ms=1)
        for topic in ("dynamic", "turn-dynamic"):
            self.driver.produce(topic, RECORDS, first_timestamp=LONG_AGO)
        wait_until(lambda: self.driver.start_offsets("turn-dynamic") == [RECORDS], "the other topic is empty")
        self.assertEqual(self.driver.start_offsets("dynamic"), [0])
