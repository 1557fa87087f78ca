"""A cluster with every kind of topic is backed up and destroyed. Three of its moments come back in a new cluster and in a live one."""

import datetime
import re
import shutil

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, wait_until
from tests.system.kafka.backups import CODECS, LARGE, OF_BROKERS, S3BackupTestCase
from tests.system.kafka.dump_log import dump_log_complaints
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import KAFKA, Driver, KafkaCluster

LOCATION = "s3://backups/east"
GROUPS = ("readers", "grüne-leser")


def state_of(driver, topics, prefix=""):
    """All that clients can see of these topics."""
    return {
        "records": {(topic, isolation): driver.consume(prefix + topic, isolation)
                    for topic in topics for isolation in ("read_uncommitted", "read_committed")},
        "offsets": {topic: driver.call("offsets", topic=prefix + topic) for topic in topics},
        "groups": {group: {name.removeprefix(prefix): offset for name, offset in driver.committed_offsets(group).items()
                           if name.startswith(prefix) and name.removeprefix(prefix).rsplit("-", 1)[0] in topics} for group in GROUPS},
        "settings": {topic: driver.topic_settings(prefix + topic) for topic in topics}}


class BackupTest(S3BackupTestCase):
    # The records of "plain" are older than its retention. The source must not delete them between two looks; the other clusters might.
    properties = ("log.initial.task.delay.ms=3600000", "log.retention.hours=8760")
    maxDiff = None

    @classmethod
    def set_up_topics(cls):
        """Lives through three moments while a backup runs, and ends with the source's destruction."""
        driver = cls.driver
        driver.create_topic("plain", [[1]] * 3, retention_ms=86400000, max_message_bytes=2000000)
        for topic in ("codecs", "transactions", "empty", "recreated", "trimmed", "running"):
            driver.create_topic(topic, [[1]] * 2)
        driver.create_topic("compacted", [[1]], cleanup_policy="compact", min_compaction_lag_ms=3600000)
        driver.create_topic("large", [[1]], max_message_bytes=11000000)
        driver.produce("trimmed", 1000)
        driver.delete_records("trimmed", 0, 123)  # within a batch
        driver.delete_records("trimmed", 1, 500)  # all
        backup = cls.start("backup", "--bootstrap-server", cls.cluster.bootstrap, "--to", LOCATION, "--interval", "500ms", "--format", "json")
        driver.start_load("running", 500)
        cls.states = {}
        for step in range(3):
            cls.change_the_source(step)
            state = state_of(driver, [topic for topic in driver.topics() if topic != "running"])
            quiet = datetime.datetime.now(datetime.UTC)
            moment = wait_until(lambda since=quiet: cls.moment_after(backup, since), lambda: f"a later moment: {backup}")
            cls.states[moment] = state
        driver.stop_load("running")
        cls.running = driver.consume("running")
        assert backup.terminate() == EXIT_DONE, str(backup)
        assert [line.split()[2] for line in backup.complaints] == ["recreated", "empty"], str(backup)
        cls.verified = cls.start("verify", LOCATION, f"kafka://{cls.cluster.bootstrap}/.*", "--records")
        cls.verified.wait()
        cls.cluster.close()
        shutil.rmtree(cls.cluster.data_dir(1))

    @classmethod
    def moment_after(cls, backup, since):
        progress = cls.lines(cls, backup, "progress")
        newest = progress[-1]["newest_moment"] if progress else None
        return newest if newest and datetime.datetime.fromisoformat(newest) > since + datetime.timedelta(seconds=1) else None

    @classmethod
    def change_the_source(cls, step):
        driver = cls.driver
        driver.produce("plain", 900, first=900 * step, keys=50, headers=True, nulls=False, first_timestamp=1600000000000)
        for codec in CODECS:
            driver.produce("codecs", 200, headers=True, properties={"compression.type": codec})
        driver.produce_transactions("transactions", [(20, True), (20, False), (20, True)], "writer")
        driver.produce("compacted", 300, keys=10, nulls=True, first=300 * step)
        driver.produce("large", 1, size=10000000, text=False, seed=step, properties=LARGE)
        if step == 1:
            driver.delete_topic("recreated")
            driver.create_topic("recreated", [[1]] * 3, segment_ms=7200000)
            driver.delete_records("trimmed", 0, 300)
        if step == 2:
            driver.alter_topic("codecs", retention_bytes=10 ** 9, message_timestamp_type="LogAppendTime")
            driver.delete_topic("empty")
        driver.produce("recreated", 100, first=100 * step)
        driver.read_in_group("plain", GROUPS[0], 200)
        driver.commit_offset("codecs", GROUPS[1], 100 + step)

    def apply_retention(self, log_dir, cluster):
        self.check(EXIT_DONE, log_dir / "slipstream-apply-retention.sh", KAFKA, "configs", "--bootstrap-server", cluster.bootstrap, command="sh")

    def test_the_backup_was_identical_to_the_source(self):
        self.assertEqual(self.verified.process.returncode, EXIT_DONE, str(self.verified))
        self.assertRegex(self.verified.stdout,
                         r"downloading [\d.]+ MB in \d+ requests\nthe newest restore point is .+ old\ncompared 16 partitions.*: identical")

    def test_each_moment_begins_a_new_cluster(self):
        new = self.new_cluster("new")
        log_dir = new.data_dir(1)
        for number, (moment, state) in enumerate(self.states.items()):
            with self.subTest(moment=number):
                self.restore(LOCATION, log_dir, "--at", moment)
                self.assertIn(": identical", self.check(EXIT_DONE, "verify", LOCATION, log_dir, "--records", "--at", moment).stdout)
                if number == 0:
                    complaints, lines = dump_log_complaints(sorted(log_dir.glob("*/*.log")) + sorted(log_dir.glob("*/*index")))
                    self.assertEqual(complaints, [])
                    self.assertGreater(lines, 100)
                self.hand_over(new)
                driver = Driver(new.bootstrap, self.work / "driver.log")
                self.addCleanup(driver.close)
                topics = list(state["settings"])
                self.assertEqual(sorted(driver.topics()), sorted([*topics, "running"]))
                kept = {topic: {**OF_BROKERS, **own, "retention.ms": "-1", "retention.bytes": "-1"} for topic, own in state["settings"].items()}
                self.assertEqual(state_of(driver, topics), {**state, "settings": kept})
                verified = self.check(EXIT_DONE, "verify", LOCATION, f"kafka://{new.bootstrap}/.*", "--records", "--at", moment)
                self.assertIn(": identical", verified.stdout)
                if number == 2:
                    self.check_the_life_of(new, driver, state)
                driver.close()
                new.kill(1)

    def check_the_life_of(self, new, driver, state):
        rest = driver.read_in_group("plain", GROUPS[0], 2700 - sum(state["groups"][GROUPS[0]].values()))
        self.assertEqual(len(rest) + sum(state["groups"][GROUPS[0]].values()), 2700)
        self.assert_one_line(EXIT_CANNOT_START, ["is the backup of cluster", "another --to"],
                             "backup", "--bootstrap-server", new.bootstrap, "--to", LOCATION)
        script = new.data_dir(1) / "slipstream-apply-retention.sh"
        script.write_text(re.sub(r"(?m)^apply (?!codecs |plain ).*\n", "", script.read_text()))  # each line takes a JVM
        self.apply_retention(new.data_dir(1), new)
        for topic in ("codecs", "plain"):
            self.assertEqual(driver.topic_settings(topic), OF_BROKERS | state["settings"][topic])

    def test_each_moment_joins_a_live_cluster(self):
        live = KafkaCluster(self.work / "live", 1, java_options=self.java_options)
        self.addCleanup(live.close)
        live.start()
        for number, (moment, state) in enumerate(self.states.items()):
            with self.subTest(moment=number):
                log_dir, prefix = self.work / f"restored-{number}", f"at{number}."
                self.restore(LOCATION, log_dir, "--at", moment)
                lead = self.lead(log_dir)
                address = lead.address
                config = write_config(self.work, f"link-{number}", f"127.0.0.1:{live.port}", 10 + number)
                link = self.start("mirror", "--mode", "link", "--source", address, "--target-config", config, "--topic", ".*",
                                  "--group", ".*", "--topic-prefix", prefix)
                link.wait_for_output(r"joined cluster")
                topics = list(state["settings"])
                self.wait_until_linked(config)
                self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
                self.assertEqual(link.wait(), EXIT_DONE, str(link))
                self.assertEqual(lead.terminate(), EXIT_DONE, str(lead))
                found = state_of(live.driver, topics, prefix)
                for topic, own in state["settings"].items():
                    wanted = {name: value for name, value in own.items() if not name.startswith("retention.")}
                    self.assertEqual({name: found["settings"][topic].get(name) for name in wanted}, wanted, topic)
                self.assertEqual({**found, "settings": None}, {**state, "settings": None})
                verified = self.check(EXIT_DONE, "verify", LOCATION, f"kafka://{live.bootstrap}/.*", "--records", "--at", moment,
                                      "--topic-prefix", prefix)
                self.assertIn(": identical", verified.stdout)

    def wait_until_linked(self, config):
        wait_until(lambda: self.start("mirror", "promote", "--target-config", config, "--dry-run").wait() == EXIT_DONE, "the link copies", step=0.5)

    def test_the_last_moment_has_all_that_a_running_producer_wrote(self):
        self.restore(LOCATION, self.work / "last", "--topic", "running")
        self.assertEqual(sorted(path.name for path in (self.work / "last").glob("*/")), ["running-0", "running-1"])
        lead = self.lead("last")
        driver = Driver(lead.address, self.work / "driver.log")
        self.addCleanup(driver.close)
        self.assertEqual(driver.consume("running"), self.running)
