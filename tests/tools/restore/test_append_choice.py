"""Which records `restore --append` chooses, after several accidents and earlier writes."""

import itertools
import random
import re
import shlex
import shutil
import time

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME
from tests.support.record_batches import ABORT, COMMIT, TRANSACTIONAL, batch_of_one, end_of_transaction
from tests.tools.restore.appends import HOUR_MS, NOTES_GROUP, SMALL_REQUESTS, AppendTestCase, old

DELETE = "delete"
RESTORE_NOTES_GROUP = "slipstream-mirror-restores"
# What happens between four restore points: nothing, a deletion of the topic, or (partition, new log start offset).
ACCIDENTS = {"deleted": (None, None, DELETE), "neighbours": (None, (0, 15), (1, 5)), "apart": ((0, 7), None, (0, 15)),
             "cut-and-deleted": ((0, 7), None, None, DELETE)}
EARLIER = ("none", "part", "lost", "lost-after-backup")
FLAGS = {"plain": (), "last": ("--last-deletion",), "range": ("--from-offset", 0)}
ADVICE = re.compile(r"(?:Add|give|is available with|that has it is) ((?:--at '[^']*' ?|--from-time '[^']*'|--from-offset 0)+)")


class ChoiceTest(AppendTestCase):
    def run_append(self, topic, *flags):
        run = self.start("restore", self.backup, "--target", self.cluster.proxy.address, "--topic", topic, "--append", *flags)
        self.assertIn(run.wait(), (EXIT_DONE, EXIT_CANNOT_START), str(run))
        return run

    def all_values(self, topic):
        return self.values(0, topic) + self.values(1, topic)

    def cause(self, topic, event):
        if event == DELETE:
            self.cluster.delete(topic)
            self.cluster.create(topic, 2)
        elif event:
            self.cluster.delete_records(topic, *event)

    def test_the_command_and_its_advice_bring_each_record_once(self):
        cases = {"_".join(case): case for case in itertools.product(ACCIDENTS, EARLIER, FLAGS)}
        for topic in cases:
            self.cluster.create(topic, 2)
            self.write(range(20), 0, topic)
            self.write(range(20, 30), 1, topic)
        self.back_up()
        for events in itertools.zip_longest(*ACCIDENTS.values()):
            for topic, (accident, _, _) in cases.items():
                self.cause(topic, events[list(ACCIDENTS).index(accident)])
            self.back_up()
        self.assertEqual(self.run_append(".*_lost-after-backup_.*", "--from-offset", 0).wait(), EXIT_DONE)
        self.back_up()
        self.assertEqual(self.run_append(".*_lost_.*", "--from-offset", 0).wait(), EXIT_DONE)
        self.assertEqual(self.run_append(".*_part_.*", "--from-offset", 2, "--to-offset", 4).wait(), EXIT_DONE)
        for topic, (accident, earlier, flags) in cases.items():
            with self.subTest(topic):
                for partition in (0, 1) if earlier.startswith("lost") else ():
                    self.cluster.delete_records(topic, partition, self.cluster.offset(topic, partition))
                run = self.check_until_whole(topic, FLAGS[flags])
                if not earlier.startswith("lost"):
                    self.assertEqual("or --last-deletion" in run.stderr, flags == "plain" and accident in ("apart", "cut-and-deleted"))

    def check_until_whole(self, topic, flags):
        """A refusal and a repeated command write nothing, and a run that leaves records out names the flags for them."""
        runs = []
        while len(runs) < 4:
            before = self.all_values(topic)
            runs.append(self.run_append(topic, *flags))
            values = self.all_values(topic)
            self.assertEqual(len(set(values)), len(values), str(runs[-1]))
            self.assertEqual(runs[-1].wait() == EXIT_DONE, values != before, str(runs[-1]))
            if values != before:
                self.assertEqual((self.run_append(topic, *flags).wait(), self.all_values(topic)), (EXIT_DONE, values))
            advice = ADVICE.search(runs[-1].stderr)
            self.assertEqual(advice is None, sorted(values) == sorted(old(range(30))), str(runs[-1]))
            if advice is None:
                return runs[0]
            flags = shlex.split(advice[1])
        return self.fail("the advice does not end")

    def test_older_records_that_the_retention_explains_need_no_question(self):
        for first, hours in ((0, 9), (10, 2), (20, 1)):
            self.write(range(first, first + 10), age_ms=hours * HOUR_MS)
        self.cluster.set("orders", "retention.ms", 5 * HOUR_MS)
        for start in (10, 20, 20, 30):
            self.back_up()
            self.cluster.delete_records("orders", 0, start)
        refusal = self.append(expected=EXIT_CANNOT_START).stderr
        self.assertRegex(refusal, "10 records from its last deletion, and 10 from earlier deletions .* Add --from-time")
        self.append("--last-deletion")
        self.assertIn("10 older records, as its retention explains", self.append().stderr)
        self.assertEqual(self.values(), old([*range(20, 30), *range(10, 20)]))
        self.assertIn("20 records", self.restore("--dry-run", "--append", "--rename", "orders=copy", *self.copy_flags(refusal)).stdout)

    def copy_flags(self, refusal):
        self.cluster.create("copy", 2)
        self.cluster.set("copy", "retention.ms", 5 * HOUR_MS)
        return shlex.split(ADVICE.search(refusal)[1])

    def test_a_transaction_that_was_left_out_comes_back_whole(self):
        now = int(time.time() * 1000)

        def record(offset, attributes=0):
            return batch_of_one(offset, str(offset).encode(), attributes=attributes, time_ms=now)

        log = [record(0, TRANSACTIONAL), end_of_transaction(1, ABORT, now), record(2, TRANSACTIONAL), record(3), record(4, TRANSACTIONAL), record(5)]
        self.cluster = self.lead_with_log(self.cluster, log)
        moment = self.back_up()
        self.cluster = self.lead_with_log(self.cluster, [*log, record(6, TRANSACTIONAL), end_of_transaction(7, COMMIT, now), record(8)])
        self.back_up()
        for number, earlier in enumerate(((), ("--append", "--from-offset", 0))):
            with self.subTest(earlier):
                rename = ("--rename", f"orders=copy{number}")
                self.cluster.create(f"copy{number}", 2)
                self.assertIn("a transaction from offset 2 on is left out", self.restore(*rename, "--at", moment, *earlier).stderr)
                for _ in range(2):
                    self.append(*rename, "--from-offset", 0)
                    self.assertEqual(self.values(topic=f"copy{number}"), list("352468"))


class PlanTest(AppendTestCase):
    def test_the_plan_names_the_moments_that_have_the_records(self):
        self.write(range(20))
        self.back_up()
        self.write(range(20, 30))
        self.back_up()
        self.create_again()
        self.assertIn("30 records of the topic as it was at", self.append("--dry-run").stdout)
        plan = self.append("--dry-run", "--from-offset", 0).stdout
        newest = re.search(r"^restore point (.*): 1 topic", plan, re.MULTILINE)[1]
        self.assertRegex(plan, f"30 records that the topic had between .* and {re.escape(newest)}")

    def back_up_without_orders(self):
        self.cluster.create("other", 1)
        self.back_up("--topic", "other")

    def test_a_topic_that_was_left_out_is_no_earlier_topic(self):
        self.write(range(40))
        self.back_up()
        self.cluster.delete_records("orders", 0, 10)
        self.back_up_without_orders()
        self.back_up()
        self.create_again()
        remarks = self.append().stderr
        self.assertNotIn("earlier topic", remarks)
        self.assertIn("10 records from before the backup left it out", remarks)
        self.append(*shlex.split(ADVICE.search(remarks)[1]))
        self.assertEqual(self.values(), ["new", *old([*range(10, 40), *range(10)])])

    def test_no_advice_leads_to_records_that_the_backup_lacks(self):
        self.write(range(20))
        self.back_up()
        self.back_up_without_orders()
        self.write(range(20, 30))
        self.cluster.delete_records("orders", 0, 25)
        self.back_up()
        remarks = self.append().stderr
        self.assertIn("has also deleted 5 later offsets", remarks)
        self.assertNotRegex(remarks, ADVICE)


class NoteSizeTest(AppendTestCase):
    def open_transactions(self, producers):
        """Backs up a log with one record outside of transactions, and one of each producer. Returns the log."""
        now = int(time.time() * 1000)
        log = [batch_of_one(0, b"0", time_ms=now)]
        log += [batch_of_one(offset, str(offset).encode(), b"", TRANSACTIONAL, now, producer) for offset, producer in enumerate(producers, 1)]
        self.cluster = self.lead_with_log(self.cluster, log)
        self.back_up()
        return log

    def test_many_open_transactions_fit_and_come_back_later(self):
        producers = random.Random(1).sample(range(100_000), 200)
        log = self.open_transactions(producers)
        self.cluster.create("appended", 2)
        self.assertIn("from offset 1 on is left out", self.append("--rename", "orders=appended", "--from-offset", 0, "--at", self.back_up()).stderr)
        self.restore("--rename", "orders=restored")
        self.assertEqual([self.values(topic=topic) for topic in ("appended", "restored")], [["0"]] * 2)
        now = int(time.time() * 1000)
        log += [end_of_transaction(offset, COMMIT, now, producer) for offset, producer in enumerate(producers, len(log))]
        self.cluster = self.lead_with_log(self.cluster, log)
        self.back_up()
        for topic in ("appended", "restored") * 2:
            self.append("--rename", f"orders={topic}", "--from-offset", 0)
            self.assertEqual(self.values(topic=topic), [str(number) for number in range(201)])

    def test_many_separate_ranges_fit(self):
        self.lose_topic(count=160)
        for first in range(0, 160, 2):
            self.append("--from-offset", first, "--to-offset", first + 1)
        self.append()
        self.assertEqual(self.values(), ["new", *old([*range(0, 160, 2), *range(1, 160, 2)])])

    def test_the_plan_refuses_a_note_that_is_too_large(self):
        self.open_transactions(random.Random(1).sample(range(1 << 62), 330))
        self.create_again()
        for flags in (("--dry-run",), ()):
            self.assertRegex(self.append(*flags, expected=EXIT_CANNOT_START).stderr, "too many open transactions .* --topic-prefix")
        self.assertEqual((self.values(), self.cluster.groups()), (["new"], []))
        self.restore("--topic-prefix", "copy.")
        self.append("--to-offset", 100)
        self.assertEqual((self.values(), self.values(topic="copy.orders")), (["new", "0"], ["0"]))


class LaterDamageTest(AppendTestCase):
    def object_with(self, content):
        [path] = [path for path in (self.backup / "data").rglob("*") if path.is_file() and content in path.read_bytes()]
        return path

    def check_first_ten_come_back(self):
        for number, flags in enumerate(((), ("--accept-gaps",))):
            self.cluster.create(f"appended{number}", 2)
            for topic, append in ((f"appended{number}", ("--append",)), (f"restored{number}", ())) * 2:
                self.assertEqual(self.restore("--rename", f"orders={topic}", "--to-offset", 10, *append, *flags).complaints, [])
                self.assertEqual(self.values(topic=topic), old(range(10)))

    def back_up_in_three_objects(self):
        for first in (0, 10, 20):
            self.write(range(first, first + 10))
            self.back_up()

    def test_a_missing_later_object_stops_nothing(self):
        self.back_up_in_three_objects()
        self.object_with(b"old 15").unlink()
        self.check_first_ten_come_back()
        self.restore("--topic-prefix", "copy.", "--to-offset", 11, expected=EXIT_DIVERGENCE)
        self.cluster.delete_records("orders", 0, 10)
        self.assertEqual(self.append().complaints, [])
        self.assertEqual(self.values(), old([*range(10, 30), *range(10)]))

    def test_a_changed_later_object_stops_nothing(self):
        self.back_up_in_three_objects()
        path = self.object_with(b"old 15")
        path.write_bytes(path.read_bytes().replace(b"old 15", b"old 1#"))
        self.check_first_ten_come_back()

    def test_a_later_gap_stops_nothing(self):
        self.write(range(10))
        self.back_up()
        self.write(range(10, 30))
        self.cluster.delete_records("orders", 0, 20)
        self.back_up("--accept-gaps")
        self.assertEqual(self.append("--to-offset", 10).complaints, [])
        self.assertEqual(self.values(), old([*range(20, 30), *range(10)]))

    def test_a_lost_outcome_of_a_transaction_is_named(self):
        now = int(time.time() * 1000)
        log = []
        for batches in ([batch_of_one(0, b"plain", time_ms=now), batch_of_one(1, b"open", b"", TRANSACTIONAL, now)],
                        [batch_of_one(2, b"second", time_ms=now), end_of_transaction(3, COMMIT, now)], [batch_of_one(4, b"third", time_ms=now)]):
            log += batches
            self.cluster = self.lead_with_log(self.cluster, log)
            self.back_up()
        self.object_with(b"third").unlink()
        self.restore("--topic-prefix", "whole.", "--to-offset", 2)
        self.assertEqual(self.values(topic="whole.orders"), ["plain", "open"])
        self.object_with(b"second").unlink()
        self.create_again()
        self.assertRegex(self.append("--to-offset", 2, expected=EXIT_DIVERGENCE).stderr, "the outcome of a transaction .* lost offsets from 2 on")
        self.append("--to-offset", 1)
        self.assertEqual(self.values(), ["new", "plain"])


class CopiesTest(AppendTestCase):
    """Offsets 0 to 19 are deleted. An append or a restore gives records a second place from offset 40 on."""

    def setUp(self):
        super().setUp()
        self.write(range(40))
        self.back_up()
        self.cut(20)
        self.back_up()

    def cut(self, start):
        self.cluster.delete_records("orders", 0, start)

    def check_once(self, *others):
        self.assertEqual(sorted(self.values()), sorted([*others, *old(range(40))]))

    def append_between_others_and_delete(self):
        self.after_write(1, lambda: self.write_new("between"))
        self.append(*SMALL_REQUESTS)
        self.cluster.proxy.rules = {}
        self.back_up()
        self.create_again()

    def test_a_range_over_both_places_warns_of_its_duplicates(self):
        self.append()
        self.back_up()
        ranges = {("--from-offset", 0): 20, ("--from-offset", 15): 5, ("--from-offset", 0, "--to-offset", 43): 3,
                  ("--from-offset", 20): 0, ("--from-offset", 0, "--to-offset", 40): 0}
        for number, (flags, duplicates) in enumerate(ranges.items()):
            with self.subTest(flags):
                run = self.restore(*flags, "--rename", f"orders=copy{number}")
                values = self.values(topic=f"copy{number}")
                self.assertEqual(len(values) - len(set(values)), duplicates)
                self.assertEqual(re.findall(r"up to (\d+) duplicates in 1 partition \(orders-0\)", run.stderr), [str(duplicates)] * bool(duplicates))

    def test_a_range_over_a_refilled_topic_warns_of_its_duplicates(self):
        self.refill()
        self.back_up()
        run = self.restore("--from-offset", 0, "--rename", "orders=copy")
        values = self.values(topic="copy")
        self.assertIn(f"up to {len(values) - len(set(values))} duplicates", run.stderr)

    def test_a_deleted_topic_comes_back_without_its_originals(self):
        self.append_between_others_and_delete()
        for _ in range(2):
            self.assertNotIn("twice", self.append("--from-offset", 0).stderr)
            self.check_once("between", "new")

    def test_originals_stay_out_after_their_copies_came_back(self):
        self.append()
        self.back_up()
        self.create_again()
        self.append("--last-deletion")
        self.assertIn("nothing to append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.check_once("new")

    def test_a_range_without_the_copies_gets_the_originals(self):
        self.append()
        self.back_up()
        self.create_again()
        self.append("--to-offset", 5)
        self.assertEqual(self.values(), ["new", *old(range(5))])
        self.append("--from-offset", 0)
        self.check_once("new")

    def test_copies_that_cannot_be_traced_are_named(self):
        self.append_between_others_and_delete()
        self.assertRegex(self.append("--to-offset", 45, "--dry-run").stderr, "orders-0 may get records twice: .* offsets 0 to 19")

    def test_copies_in_a_gap_are_left_out(self):
        self.append()
        self.cut(45)
        self.back_up("--accept-gaps")
        for _ in range(2):
            self.append("--accept-gaps")
            self.check_once()

    def test_a_gap_adds_nothing_after_its_originals_came_back(self):
        self.append()
        self.cut(45)
        self.append()
        self.back_up("--accept-gaps")
        self.append("--accept-gaps")
        self.check_once()

    def test_copies_from_another_backup_count(self):
        self.append()
        first, self.backup = self.backup, self.backup.with_name("second")
        self.back_up()
        self.cut(60)
        self.append()
        self.backup = first
        self.assertIn("nothing to append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.check_once()

    def test_copies_without_notes_stop_the_append(self):
        self.write_new()
        self.assertNotIn("twice", self.append().stderr)
        self.cluster.delete_group(NOTES_GROUP)
        self.assertIn("orders-0 already has records of this append: its offset 41 ", self.append(expected=EXIT_CANNOT_START).stderr)
        self.back_up()
        self.create_empty()
        self.assertNotIn("twice", self.restore("--to-offset", 30).stderr)
        self.cluster.delete_group(RESTORE_NOTES_GROUP)
        self.assertIn("orders-0 already has records of this append: its offset 0 ",
                      self.append("--from-offset", 0, "--dry-run", expected=EXIT_CANNOT_START).stderr)

    def test_other_records_of_the_same_age_only_cause_a_warning(self):
        self.write(range(40, 50), age_ms=2 * HOUR_MS)
        self.back_up()
        self.create_empty()
        self.write(range(50, 60), age_ms=HOUR_MS)
        self.assertIn("orders-0 may get records twice: its offset 0 ", self.append("--from-offset", 0).stderr)
        self.check_once(*old(range(40, 60)))

    def test_a_search_for_copies_that_ends_early_says_so(self):
        for _ in range(20):
            self.cluster.put("orders", 0, [("key", "x" * 950_000)], -HOUR_MS // 2)
        self.assertIn("The search for them is incomplete", self.append("--dry-run").stderr)

    def refill(self):
        moment = self.back_up()
        self.cut(40)
        self.restore("--at", moment, "--partition", 0)

    def test_a_refilled_topic_comes_back_once(self):
        self.refill()
        self.back_up()
        self.create_again()
        self.assertNotIn("twice", self.append("--from-offset", 0).stderr)
        self.check_once("new")

    def test_a_refill_from_another_backup_is_named(self):
        first, self.backup = self.backup, self.backup.with_name("second")
        self.refill()
        self.backup = first
        self.back_up()
        self.create_again()
        self.assertRegex(self.append("--from-offset", 0, "--dry-run").stderr, "orders-0 may get records twice: .* offsets 0 to 39")

    def test_a_restored_topic_stands_for_the_one_before(self):
        self.cluster.delete("orders")
        self.restore()
        self.back_up()
        self.create_again()
        self.append()
        self.append("--from-offset", 0)
        self.check_once("new")

    def test_two_copies_of_a_record_in_a_gap_come_back_once(self):
        first, second = self.backup, self.backup.with_name("second")
        shutil.copytree(first, second)
        self.write(range(40, 50))
        self.back_up()
        for start in (50, 100):  # the first backup never gets a copy, and the second one never gets offsets 40 to 49
            self.cut(start)
            self.backup = first
            self.append("--from-offset", 0)
            self.backup = second
            self.back_up("--accept-gaps")
        self.create_again()
        self.assertNotIn("twice", self.append("--from-offset", 0, "--accept-gaps").stderr)
        self.check_once("new", *old(range(40, 50)))

    def test_an_append_that_cannot_finish_names_the_way_out(self):
        self.kill_after_write(1, "--append")
        self.cut(45)
        self.assertIn(NOTES_GROUP, self.append(expected=EXIT_RUNTIME).stderr)
        self.assertIn(NOTES_GROUP, self.append("--from-offset", 0, expected=EXIT_CANNOT_START).stderr)
