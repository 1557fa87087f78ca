"""`restore --append` puts records back into topics of Kafka while producers write there, through kills of itself and of their leader.

SLIPSTREAM_BACKUP_WRITER names the first release with backups, which then writes the backup.
"""

import contextlib
import os
import re
import tarfile
import time

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, ROOT, wait_until
from tests.system.kafka.backups import BackupTestCase
from tests.system.kafka.kafka_cluster import kafka_script

KILLS = 10
WRITER = os.environ.get("SLIPSTREAM_BACKUP_WRITER")
HOUR_MS, DAY_MS = 3_600_000, 86_400_000
RECORDS, OLD_BYTES, NEW_BYTES = 12_000, 1000, 40  # the size of a value tells its kind
LED_BY_2 = [2, 1]


class AppendTest(BackupTestCase):
    brokers = 2
    properties = ("log.initial.task.delay.ms=0", "log.retention.check.interval.ms=200", "offsets.topic.replication.factor=2",
                  "transaction.state.log.replication.factor=2")

    @classmethod
    def set_up_topics(cls):
        """The backups of the first release are of other clusters: see tests/released/write_log_dirs.py."""
        with tarfile.open(ROOT / "tests" / "released" / "log_dirs_3.tar.xz") as archive:
            archive.extractall(cls.work / "released", filter="data")

    def back_up_topic(self, topic):
        """Returns the command that appends its records."""
        self.check(EXIT_DONE, *self.backup_args(self.work / topic, "--topic", topic, "--until", "caught-up"), command=WRITER)
        return "restore", self.work / topic, "--target", self.cluster.bootstrap, "--topic", topic, "--append"

    def read(self, topic):
        """Returns the records of each partition without their offsets."""
        records = self.driver.read(topic, "read_committed")
        return [[record[2:] for record in records if record[0] == index] for index in range(len(self.driver.leaders(topic)))]

    def append_with_kills(self, topic, command, beside=contextlib.nullcontext):
        """`beside` takes the number of a kill, and returns a context for its run."""
        def written():
            return sum(path.stat().st_size for path in self.cluster.data_dir(1).glob(f"{topic}-?/*.log"))

        def await_records(run):
            goal = written() + 100_000
            self.wait_while_running(run, lambda: written() > goal, "more records")

        for kill in range(KILLS):
            with beside(kill):
                run = self.start(*command, "--throttle", "500kB/s")
                await_records(run)
                if kill == KILLS // 2:
                    self.cluster.kill(2)
                    wait_until(lambda: 2 not in self.driver.leaders(topic), "an election")
                    await_records(run)
                run.kill()
        self.check(EXIT_DONE, *command)

    def released_command(self, end):
        return ("restore", self.work / "released" / "backup", "--target", self.cluster.bootstrap, "--topic", "orders",
                "--rename", "orders=released", "--append", "--to-offset", end)

    @contextlib.contextmanager
    def half_append_from_release(self, kill):
        """That backup has only two batches in each partition. So each kill gets a range of its own, with two more offsets."""
        def has_record():
            return any(f"record {2 * kill} of".encode() in path.read_bytes() for path in self.cluster.data_dir(1).glob("released-?/*.log"))

        command = self.released_command(2 * kill + 2)
        run = self.start(*command, "--throttle", "1")
        self.wait_while_running(run, has_record, "a batch")
        yield
        self.assertTrue(run.running, str(run))
        run.kill()
        self.assertIn("4 records including earlier runs", self.check(EXIT_DONE, *command).stdout)

    def assert_has_each_once(self, topic, old, loaded_partitions, command):
        self.check(EXIT_DONE, *command)
        count, partitions = self.driver.stop_load(topic), self.read(topic)
        self.assertTrue([[record for record in records if len(record[1]) != NEW_BYTES] for records in partitions] == old, "other old records")
        new = [[int(record[1].split()[2]) for record in records if len(record[1]) == NEW_BYTES] for records in partitions[:loaded_partitions]]
        self.assertEqual(new, [list(range(index, count, loaded_partitions)) for index in range(loaded_partitions)])

    def start_load(self, topic):
        self.driver.start_load(topic, 100, size=NEW_BYTES)
        ends = self.driver.end_offsets(topic)
        wait_until(lambda: self.driver.end_offsets(topic) != ends, "new records")

    def test_a_deleted_topic_and_a_wrong_retention(self):
        driver = self.driver
        driver.create_topic("orders", [LED_BY_2] * 3)
        driver.produce("orders", RECORDS // 2, size=OLD_BYTES, headers=True)
        driver.produce_transactions("orders", [(RECORDS // 6, commits) for commits in (True, False, True, True)], "writer", size=OLD_BYTES,
                                    first=RECORDS)
        wait_until(lambda: sum(driver.end_offsets("orders")) == RECORDS // 6 * 7 + 12, "all markers")
        old = self.read("orders")
        self.back_up_topic("orders")
        driver.delete_topic("orders")
        driver.create_topic("orders", [LED_BY_2] * 2)
        self.start_load("orders")
        command = self.back_up_topic("orders")
        advice = re.search(r"kafka-topics.sh (.*)", self.check(EXIT_CANNOT_START, *command).stderr)[1]
        kafka_script("topics", *advice.split())
        driver.wait_for_full_isr("orders")
        driver.create_topic("released", [LED_BY_2] * 2, retention_ms=-1)
        self.start_load("released")
        self.append_with_kills("orders", command, beside=self.half_append_from_release)
        self.assert_has_each_once("orders", old, 2, command)
        old = [[(str(number % 10), f"record {number} of orders-{index}", []) for number in range(2 * KILLS)] for index in range(2)]
        self.assert_has_each_once("released", old, 2, self.released_command(2 * KILLS))

        # A leader may forget the producer of records that are so old.
        self.cluster.start_broker(2)
        driver.create_topic("payments", [LED_BY_2] * 2, retention_ms=7 * DAY_MS)
        driver.produce("payments", RECORDS, size=OLD_BYTES, first_timestamp=int(time.time() * 1000) - 2 * DAY_MS)
        old = self.read("payments")
        self.back_up_topic("payments")
        driver.alter_topic("payments", retention_ms=HOUR_MS)
        wait_until(lambda: driver.start_offsets("payments") == [RECORDS // 2] * 2, "the retention")
        self.start_load("payments")
        command = self.back_up_topic("payments")
        self.assertIn(f"retention.ms={HOUR_MS}", self.check(EXIT_CANNOT_START, *command).stderr)
        driver.alter_topic("payments", retention_ms=7 * DAY_MS)
        wait_until(lambda: self.start(*command, "--dry-run").wait() == EXIT_DONE, "the right retention")
        driver.wait_for_full_isr("payments")
        self.append_with_kills("payments", command)
        self.assert_has_each_once("payments", old, 2, command)

    def test_transactions_in_a_backup_of_the_first_release(self):
        backup = self.work / "released" / "backup-of-kafka"
        self.driver.create_topic("ledger", [[1]], retention_ms=-1)
        self.start_load("ledger")
        command = ("restore", backup, "--target", self.cluster.address(1), "--topic", "ledger", "--append", "--from-offset", 0)
        run = self.start(*command, "--throttle", "1")
        self.wait_while_running(run, lambda: any(len(record[1]) != NEW_BYTES for record in self.read("ledger")[0]), "a batch")
        run.kill()
        self.assertIn("9 records including earlier runs", self.check(EXIT_DONE, *command).stdout)
        old = [(None, f"ledger record {number} the quick"[:20], []) for number in (*range(5), *range(8, 12))]
        self.assert_has_each_once("ledger", [old], 1, command)
