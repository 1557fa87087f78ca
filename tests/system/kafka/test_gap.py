"""Records deleted at the source before we copied them are a gap: reported with its range, skipped only when asked to."""

import re
import shutil

from tests.support.log_files import base_offset, read_log
from tests.support.program_runs import EXIT_DONE, EXIT_GAP
from tests.system.kafka.broker_files import replace_partitions
from tests.system.kafka.harness import KafkaTestCase


class GapTest(KafkaTestCase):
    shares_clusters = True

    def follow_then_delete(self, topic, copied, written, deleted_before):
        """We hold [0, copied); the source keeps [deleted_before, written)."""
        copy = self.work / topic
        self.driver.create_topic(topic, [[1]], segment_bytes=1 << 20)
        self.driver.produce(topic, copied, size=500, text=False, properties={"batch.size": "4000"})
        self.catch_up(copy, topic)
        self.driver.produce(topic, written - copied, size=500, text=False, properties={"batch.size": "4000"})
        self.driver.delete_records(topic, 0, deleted_before)
        return copy

    def test_gap_stops_the_copy_and_names_the_range(self):
        copy = self.follow_then_delete("gap-stop", 1000, 3000, 2500)
        before = read_log(copy / "gap-stop-0")
        run = self.check(EXIT_GAP, *self.follow_args(copy, "gap-stop"), "--until", "caught-up")
        self.assertRegex(run.stderr, r"gap-stop-0.*\b1000\b.*\b2499\b")
        self.assertEqual(read_log(copy / "gap-stop-0"), before)

    def test_restart_policy_continues_at_the_new_start(self):
        copy = self.follow_then_delete("gap-restart", 1000, 3000, 2500)
        run = self.catch_up(copy, "gap-restart", extra=("--property", "gap.policy=restart"))
        self.assertRegex(run.output, r"gap-restart-0.*\b1000\b.*\b2499\b")
        first = base_offset(read_log(copy / "gap-restart-0"))
        self.assertTrue(1000 < first <= 2500, first)
        self.verify(copy, "gap-restart")
        self.assert_same_bytes("gap-restart", copy, self.driver.start_offsets("gap-restart"))

    def test_restart_when_nothing_is_left(self):
        copy = self.follow_then_delete("gap-all", 1000, 3000, 3000)
        self.check(EXIT_GAP, *self.follow_args(copy, "gap-all"), "--until", "caught-up")
        self.catch_up(copy, "gap-all", extra=("--property", "gap.policy=restart"))
        self.driver.produce("gap-all", 500, size=100)
        self.catch_up(copy, "gap-all")
        self.verify(copy, "gap-all")
        self.assertEqual(base_offset(read_log(copy / "gap-all-0")), 3000)

    def test_what_came_and_went_after_an_empty_copy_is_a_gap(self):
        copy = self.follow_then_delete("gap-empty", 0, 1000, 800)
        run = self.check(EXIT_GAP, *self.follow_args(copy, "gap-empty"), "--until", "caught-up")
        self.assertRegex(run.stderr, r"gap-empty-0.*\b0\b.*\b799\b")
        run = self.catch_up(copy, "gap-empty", extra=("--property", "gap.policy=restart"))
        self.assertRegex(run.output, r"gap-empty-0.*\b0\b.*\b799\b")
        self.verify(copy, "gap-empty")

    def test_a_new_copy_begins_where_the_source_does(self):
        topic, copy = "gap-new", self.work / "gap-new"
        self.driver.create_topic(topic, [[1]])
        self.driver.produce(topic, 1000, size=500, text=False, properties={"batch.size": "4000"})
        self.driver.delete_records(topic, 0, 800)
        self.catch_up(copy, topic)
        self.verify(copy, topic)
        self.assert_same_bytes(topic, copy, self.driver.start_offsets(topic))

    def test_deleting_what_we_hold_is_no_gap(self):
        copy = self.follow_then_delete("gap-none", 1000, 3000, 600)
        self.check(EXIT_DONE, *self.follow_args(copy, "gap-none"), "--until", "caught-up")
        self.verify(copy, "gap-none")


class SetAsideTest(KafkaTestCase):
    """gap.policy=set-aside: the old copy is kept where it is in nobody's way."""

    brokers = 2
    shares_clusters = True

    @classmethod
    def set_up_topics(cls):
        cls.driver.create_topic("aside", [[1, 2]], segment_bytes=1 << 20)

    def lose(self, records, begin):
        """The source writes more records, and keeps those from `begin` on, which lies inside a batch."""
        self.driver.produce("aside", records, size=500, text=False, properties={"batch.size": "4000", "linger.ms": "50"})
        self.driver.wait_for_full_isr("aside")
        self.driver.delete_records("aside", 0, begin)

    def content(self, directory):
        return {path.relative_to(directory): path.read_bytes() for path in directory.rglob("*") if path.is_file()}

    def test_a_broker_boots_beside_old_copies_and_leaves_them_as_they_are(self):
        copy, kept = self.work / "copy", []
        self.lose(1000, 0)
        self.catch_up(copy, "aside")
        for begin in (2501, 5501):
            self.lose(3000, begin)
            before = read_log(copy / "aside-0")
            run = self.catch_up(copy, "aside", extra=("--property", "gap.policy=set-aside"))
            kept.append(copy / re.search(r"aside-0: gap: .* kept in \S+/(aside-0\.\S+-stray)", run.stderr)[1])
            self.assertEqual(read_log(kept[-1] / "aside-0"), before)
            self.verify(copy, "aside")
        self.assertEqual(self.catch_up(copy, "aside").complaints, [])
        leader = self.lead(kept[0])
        address = leader.address
        self.check(EXIT_DONE, "verify", f"kafka://{address}/aside", kept[0])
        leader.terminate()

        self.cluster.stop_broker(2)
        theirs = self.cluster.data_dir(2)
        replace_partitions(theirs, copy, ["aside-0"])
        for old in kept:
            shutil.copytree(old, theirs / old.name)
        before = [self.content(old / "aside-0") for old in kept]
        self.cluster.start_broker(2)
        self.driver.wait_for_full_isr("aside")
        self.cluster.stop_broker(2)
        self.assertEqual([self.content(theirs / old.name / "aside-0") for old in kept], before)
        log = (self.cluster.directory / "2.log").read_text()
        self.assertEqual([line for line in log.splitlines() if "aside" in line and " ERROR " in line], [])
