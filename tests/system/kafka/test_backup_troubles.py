"""A backup loses, mixes and duplicates no record when leaders change, the source has a gap, or a second backup starts. It prints
one line for each trouble. tests/system/chaos kills backups and makes their store fail."""

import re
import time
from datetime import datetime

from tests.support.log_files import copied_end_offsets, read_log
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_GAP, wait_until
from tests.system.kafka.backups import S3BackupTestCase, with_environment
from tests.tools.backup.faulty_proxy import FaultyProxy


class BackupTroublesTest(S3BackupTestCase):
    brokers = 3
    properties = ("log.cleaner.backoff.ms=200",)

    def setUp(self):
        self.cluster.start_those_down()

    def wait_for_moment(self, backup):
        """Until one is stored that began after this call. Older ones may still wait for the store."""
        called, later = time.time(), set()

        def second_one():
            if (newest := self.last_progress(backup, "newest_moment")) and datetime.fromisoformat(newest).timestamp() > called:
                later.add(newest)
            return len(later) >= 2

        wait_until(second_one, lambda: f"further moments of {backup}", 120)
        return max(later)

    def test_the_moments_before_an_unclean_election_keep_the_lost_records(self):
        topic, watching, nightly = "unclean", "s3://backups/watching", "s3://backups/nightly"
        self.driver.create_topic(topic, [[2, 3]], unclean_leader_election_enable="true", min_insync_replicas=1)
        self.driver.produce(topic, 1000)
        self.driver.wait_for_full_isr(topic)
        self.cluster.stop_broker(3)
        self.driver.produce(topic, 500, properties={"batch.size": "1000"})
        backup = self.start(*self.backup_args(watching, "--topic", topic, "--interval", "500ms", "--format", "json"))
        before = {watching: self.wait_for_moment(backup), nightly: self.back_up(nightly, "--topic", topic)}
        lost_history = read_log(self.cluster.leader_dir(topic, 0))
        self.cluster.stop_broker(2)
        wait_until(lambda: self.driver.leaders(topic) != [2], f"{topic} without its leader")
        self.cluster.start_broker(3)
        if self.driver.leaders(topic) != [3]:
            self.driver.elect_unclean(topic, 0)
        self.driver.wait_for_leaders(topic, [3])
        self.driver.produce(topic, 2500, size=90, first=100000)
        self.cluster.start_broker(2)
        self.wait_for_moment(backup)
        self.assertEqual(backup.terminate(), EXIT_DONE, str(backup))
        self.assertEqual(len(re.findall(r"unclean-0: the source has lost records.*offsets 1000 to 1499", backup.stderr)), 1, str(backup))
        self.back_up(nightly, "--topic", topic)

        new_history, log_dir = read_log(self.cluster.data_dir(3) / f"{topic}-0"), self.work / topic
        for location, moment in before.items():
            self.restore(location, log_dir, "--at", moment)
            self.assert_equal_logs("before", read_log(log_dir / f"{topic}-0"), lost_history)
            self.restore(location, log_dir)
            self.assert_equal_logs("after", read_log(log_dir / f"{topic}-0"), new_history)
            self.assertIn("the source has lost records", self.check(EXIT_DONE, "backup", "list", location).stdout)
        for each in self.moments(watching):
            self.restore(watching, log_dir, "--at", each["moment"], "--accept-gaps")
            restored = read_log(log_dir / f"{topic}-0")
            self.assertTrue(restored == lost_history or new_history.startswith(restored), each)

    def test_a_second_backup_leaves_the_first_one_alone(self):
        topic, location = "second", "s3://backups/second"
        self.driver.create_topic(topic, [[1]])
        args = self.backup_args(location, "--topic", topic, "--interval", "500ms", "--format", "json")
        first = self.start(*args)
        self.wait_for_moment(first)
        self.assert_one_line(EXIT_CANNOT_START, ["another backup writes to", f"process {first.process.pid} on"], *args)
        self.driver.produce(topic, 100)
        self.wait_for_moment(first)
        self.assertEqual(first.terminate(), EXIT_DONE, str(first))
        self.check(EXIT_DONE, "verify", location, f"kafka://{self.cluster.bootstrap}/{topic}", "--records", "--max-lag", 0)

    def test_a_store_that_ignores_conditions_needs_a_promise(self):
        self.driver.create_topic("promised", [[1]])
        args = self.backup_args("s3://backups/promised", "--topic", "promised", "--until", "caught-up")
        with FaultyProxy(self.s3, strips_condition=True) as proxy:
            prefix = with_environment(proxy.environment())
            self.assert_one_line(EXIT_CANNOT_START, ["ignores If-None-Match", "--only-writer"], *args, prefix=prefix)
            self.check(EXIT_DONE, *args, "--only-writer", prefix=prefix)

    def test_a_gap_is_reported_and_the_backup_goes_on(self):
        topic, location = "gap", "s3://backups/gap"
        self.driver.create_topic(topic, [[1]])
        self.driver.produce(topic, 100)
        before = self.back_up(location, "--topic", topic)
        self.driver.produce(topic, 200, first=100)
        self.driver.delete_records(topic, 0, 250)
        run = self.check(EXIT_GAP, *self.backup_args(location, "--topic", topic, "--until", "caught-up"))
        self.assertIn("gap-0: the source deleted records before they were copied: offsets 100 to 249", run.stderr)
        self.restore(location, self.work / topic, "--at", before)
        self.assertEqual(copied_end_offsets(self.work / topic, topic), [100])
        self.restore(location, self.work / topic)
        self.assertIn(": identical", self.verify(self.work / topic, topic).stdout)

    def test_a_key_that_was_deleted_during_a_pause_does_not_come_back(self):
        topic, location = "paused", "s3://backups/paused"
        self.driver.create_topic(topic, [[1]], cleanup_policy="compact", delete_retention_ms=100, segment_ms=100, min_cleanable_dirty_ratio=0)
        self.driver.produce(topic, 1, keys=100, first=4)
        self.driver.produce(topic, 1, keys=100, first=5)
        self.back_up(location, "--topic", topic)
        self.driver.produce(topic, 1, keys=100, first=304, nulls=True)  # the tombstone of the first key

        def is_cleaned():
            self.driver.produce(topic, 1, keys=100, first=6)
            return "key-00000004" not in [record[2] for record in self.driver.read(topic)]

        wait_until(is_cleaned, "the tombstone is compacted away", step=0.3)
        self.back_up(location, "--topic", topic)
        self.restore(location, self.work / topic)
        log = read_log(self.work / topic / f"{topic}-0")
        self.assertIn(b"key-00000005", log)
        self.assertNotIn(b"key-00000004", log)
        self.check(EXIT_DONE, "verify", location, f"kafka://{self.cluster.bootstrap}/{topic}", "--records")
