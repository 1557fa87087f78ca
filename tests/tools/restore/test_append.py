"""`restore --append`, with `lead` as the cluster that was backed up."""

import itertools
import re
import shlex
from functools import partial

from tests.support.api_keys import OFFSET_FETCH, PRODUCE
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, EXIT_RUNTIME, EXIT_USAGE
from tests.tools.restore.appends import HOUR_MS, NOTES_GROUP, SMALL_REQUESTS, WEEK_MS, AppendTestCase, old

GROUP_AUTHORIZATION_FAILED = 30
KILLS = 10


class AccidentTest(AppendTestCase):
    def test_a_topic_that_was_created_again_gets_each_record_once(self):
        self.write(range(600))
        self.write(range(1000, 1020), partition=1)
        self.cluster.commit("billing", "orders", 0, 50)
        self.back_up()
        self.create_again(partitions=1)
        self.cluster.commit("billing", "orders", 0, 1)
        self.back_up()
        self.assertIn("--append", self.restore(expected=EXIT_CANNOT_START).stderr)
        self.assertIn("--alter --topic orders --partitions 2", self.append(expected=EXIT_CANNOT_START).stderr)
        self.cluster.grow("orders", 2)
        self.assertRegex(self.append("--dry-run").stdout, "orders: 620 records .* after newer records, and the topic's consumers will read them")
        self.assertEqual((self.values(), self.cluster.groups()), (["new"], ["billing"]))
        for kill in range(KILLS):
            self.kill_after_write(1 + kill % 3, "--append")
            self.write_new(f"new {kill}")
        self.assertIn("620 records including earlier runs", self.append().stdout)
        self.assertIn("an earlier run has appended 620 records", self.append().stdout)
        self.assertEqual([value for value in self.values() if value.startswith("old")], old(range(600)))
        self.assertEqual([value for value in self.values() if value.startswith("new")], ["new", *(f"new {kill}" for kill in range(KILLS))])
        self.assertEqual(self.values(1), old(range(1000, 1020)))
        self.assertEqual((self.cluster.committed("billing"), self.cluster.settings("orders")), ({("orders", 0): (1, "")}, {}))

    def test_all_that_a_wrong_retention_has_deleted_comes_back(self):
        self.write(range(40))
        self.back_up()
        self.cluster.delete_records("orders", 0, 10)  # before the accident
        self.back_up()
        self.cluster.set("orders", "retention.ms", HOUR_MS)
        for start, end in ((25, 60), (55, 80), (73, 90)):
            self.write(range(self.cluster.offset("orders", 0), end))
            self.back_up()
            self.cluster.delete_records("orders", 0, start)
        self.cluster.set("orders", "retention.ms", WEEK_MS)
        self.back_up()
        self.assertRegex(self.append(expected=EXIT_CANNOT_START).stderr, "63 records from its last deletion, and 10 from earlier deletions")
        self.assertIn("63 records that it has deleted", self.append("--last-deletion").stdout)
        self.assertEqual(self.values(), old([*range(73, 90), *range(10, 73)]))
        self.append("--last-deletion")
        self.append("--from-offset", 5)
        self.assertEqual(self.values(), old([*range(73, 90), *range(10, 73), *range(5, 10)]))

    def test_records_that_the_backup_never_got_are_named(self):
        self.write(range(20))
        self.back_up()
        self.write(range(20, 40))
        self.cluster.delete_records("orders", 0, 30)
        self.assertIn("has also deleted 10 later offsets", self.append("--dry-run").stderr)
        self.back_up("--accept-gaps")
        self.assertIn("offsets 20 to 29", self.append(expected=EXIT_GAP).stderr)
        self.append("--accept-gaps")
        self.assertEqual(self.values(), old([*range(30, 40), *range(20)]))

    def test_a_pattern_names_the_topics_that_nobody_created_again(self):
        self.cluster.create("payments")
        self.write(range(5), topic="payments")
        self.lose_topic(count=10)
        self.cluster.delete("payments")
        self.back_up()
        advice = re.search("topic payments was deleted, and is left out .* (--at '.*')", self.append("--topic", ".*s").stderr)[1]
        self.restore("--topic", "payments", "--exclude", "orders", *shlex.split(advice))
        self.assertEqual((self.values(), self.values(topic="payments")), (["new", *old(range(10))], old(range(5))))

    def test_a_second_deletion_leads_to_the_first(self):
        self.write(range(20))
        first = self.back_up()
        self.create_again()
        self.back_up()
        self.create_again()
        self.back_up()
        self.assertIn("an even earlier topic orders is available with --at", self.append().stderr)
        self.append()
        self.assertEqual(self.values(), ["new", "new"])
        self.append("--at", first)
        self.assertEqual(self.values(), ["new", "new", *old(range(20))])

    def test_records_of_a_restore_are_not_appended_again(self):
        self.write(range(20))
        self.back_up()
        self.assertIn("nothing to append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.cluster.delete("orders")
        self.assertIn("without --append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.restore("--from-offset", 5)
        self.append()
        self.assertEqual(self.values(), old([*range(5, 20), *range(5)]))


class RefusalTest(AppendTestCase):
    def test_a_setting_that_would_lose_records_is_named(self):
        self.lose_topic(age_ms=2 * HOUR_MS)
        settings = {"retention.ms": (HOUR_MS, -1), "retention.bytes": (5000, -1), "cleanup.policy": ("compact,delete", "delete"),
                    "message.timestamp.before.max.ms": (HOUR_MS, WEEK_MS), "message.timestamp.type": ("LogAppendTime", "CreateTime")}
        for name, (wrong, right) in settings.items():
            with self.subTest(name):
                self.cluster.set("orders", name, wrong)
                self.assertIn(f"has {name}={wrong}", self.append(expected=EXIT_CANNOT_START).stderr)
                self.cluster.set("orders", name, right)
        self.assertEqual(self.values(), ["new"])
        self.cluster.grow("orders", 3)
        self.assertIn("records keep their partition", self.append().stderr)

    def test_a_batch_above_the_limit_is_named_before_any_write(self):
        self.write(range(2))
        self.write(range(2, 12))
        self.back_up()
        self.create_again()
        self.cluster.set("orders", "max.message.bytes", 700)
        refusal = self.append(expected=EXIT_CANNOT_START).stderr
        self.assertEqual((self.values(), self.cluster.groups()), (["new"], []))
        self.append("--to-offset", 4)  # only its part of the large batch counts
        self.cluster.set("orders", "max.message.bytes", re.search(r"max.message.bytes=700, .* batch of (\d+) bytes", refusal)[1])
        self.append()
        self.assertEqual(self.values(), ["new", *old(range(12))])

    def test_a_topic_that_was_compacted_needs_another_name(self):
        self.cluster.set("orders", "cleanup.policy", "compact")
        self.lose_topic()
        self.back_up()
        for policy in ("delete", "compact"):
            self.cluster.set("orders", "cleanup.policy", policy)
            advice = re.search("old values would replace newer ones.* (--at '.*')", self.append(expected=EXIT_CANNOT_START).stderr)[1]
            self.assertIn("100 records", self.restore("--topic-prefix", policy, *shlex.split(advice)).stdout)

    def test_lost_settings_and_an_early_deletion_are_named(self):
        self.cluster.set("orders", "retention.ms", -1)
        self.lose_topic(age_ms=WEEK_MS - HOUR_MS)
        self.cluster.set("orders", "retention.ms", WEEK_MS)
        warnings = self.append("--dry-run").stderr
        self.assertIn(f"retention.ms=-1 (now {WEEK_MS})", warnings)
        self.assertIn("may delete the first appended records within", warnings)
        self.cluster.set("orders", "retention.ms", -1)
        self.assertEqual(self.append().complaints, [])

    def test_only_a_limit_for_timestamps_refuses_a_late_record(self):
        for number, hours in enumerate((2, 9, 1)):
            self.write([number], age_ms=hours * HOUR_MS)
        self.lose_topic(count=0)
        for name in ("retention.ms", "message.timestamp.before.max.ms"):
            self.cluster.set("orders", name, 5 * HOUR_MS)
        self.assertRegex(self.append(expected=EXIT_CANNOT_START).stderr, "would refuse .* until they are appended")
        self.cluster.set("orders", "message.timestamp.before.max.ms", WEEK_MS)
        self.append("--from-time", "4h ago")
        self.assertEqual(self.values(), ["new", *old(range(3))])

    def test_a_copy_needs_a_range_and_a_stopped_mirror(self):
        self.write(range(20))
        self.back_up()
        self.source = self.cluster
        self.cluster = self.target = self.new_cluster("target")
        mirror = self.start(*self.mirror_args())
        mirror.wait_for_output("2/2 partitions caught up")
        self.assertIn("--from-offset 0", self.append(expected=EXIT_CANNOT_START).stderr)
        self.assertIn("copy of a running mirror", self.append("--to-offset", 3, expected=EXIT_CANNOT_START).stderr)
        self.assertEqual(mirror.terminate(), EXIT_DONE)
        self.assertIn("already has records", self.append("--from-offset", 0, "--to-offset", 3, expected=EXIT_CANNOT_START).stderr)
        self.cluster.delete_records("orders", 0, 10)
        self.append("--to-offset", 3)
        self.assertEqual(self.values(), old([*range(10, 20), *range(3)]))

    def test_nothing_is_written_without_notes_or_with_damage(self):
        def refuse(call):
            response = call.forward()
            for group in response.get("groups", [response]):
                group["error"] = GROUP_AUTHORIZATION_FAILED
            return response

        self.lose_topic()
        self.cluster.proxy.rules = {OFFSET_FETCH: refuse}
        self.assertIn("an append needs checkpoints", self.append(expected=EXIT_CANNOT_START).stderr)
        self.cluster.proxy.rules = {}
        [path] = [path for path in (self.backup / "data").rglob("*") if path.is_file()]
        path.write_bytes(path.read_bytes().replace(b"old 99", b"old 9#"))
        self.append(expected=EXIT_DIVERGENCE)
        self.assertEqual(self.values(), ["new"])

    def test_flags_that_contradict_each_other(self):
        for flags in (("--append", "--group", "billing"), ("--append", "--apply-retention"), ("--from-offset", 5, "--to-offset", 5),
                      ("--from-offset", -1), ("--from-time", "1h ago", "--to-time", "2h ago"), ("--from-time", "latest"), ("--throttle", "fast"),
                      ("--from-time", "1h ago", "--from-offset", 1)):
            with self.subTest(flags):
                self.restore(*flags, expected=EXIT_USAGE)
        self.assertIn("--topic", self.check(EXIT_USAGE, "restore", self.backup, "--target", self.cluster.address, "--append").stderr)


class ResumeTest(AppendTestCase):
    def test_a_lost_response_is_counted(self):
        def lose_response():
            self.write_new()
            raise ConnectionError

        self.lose_topic(age_ms=2 * HOUR_MS)  # the leader may have forgotten who wrote such records
        self.after_write(3, lose_response)
        self.append(*SMALL_REQUESTS, "--threads", 2)
        self.assertEqual([value for value in self.values() if value != "new"], old(range(100)))

    def test_a_second_run_takes_over_from_a_frozen_one(self):
        self.lose_topic()
        self.after_write(2, self.append)
        self.append(*SMALL_REQUESTS)
        self.assertEqual(self.values(), ["new", *old(range(100))])

    def test_a_frozen_run_leaves_the_note_of_a_later_append(self):
        self.lose_topic()
        self.after_write(1, lambda: [self.append(*flags) for flags in (("--to-offset", 50), ("--from-offset", 50))])
        self.assertIn("another append", self.append("--to-offset", 50, expected=EXIT_CANNOT_START).stderr)
        self.assertIn("nothing to append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.assertEqual(self.values(), ["new", *old(range(100))])

    def test_it_stops_if_its_checkpoint_was_deleted(self):
        self.lose_topic()
        self.kill_after_write(1, "--append")
        self.assertIn("finish it first", self.append("--to-offset", 90, expected=EXIT_CANNOT_START).stderr)
        self.cluster.delete_records("orders", 0, 5)
        stopped = self.append(expected=EXIT_RUNTIME)
        self.assertIn("cannot be counted", stopped.stderr)
        self.assertNotIn("resumes", stopped.stderr)
        self.assertEqual(self.values(), old(range(4, 10)))

    def test_a_batch_that_reaches_a_new_topic_is_not_appended_again(self):
        def create_again_before(number, calls, call):
            if next(calls) == number:
                self.create_again()
            return call.forward()

        self.lose_topic(count=50)
        for number, outcome in ((1, EXIT_DONE), (3, EXIT_RUNTIME)):  # nothing can go before the third batch any more
            with self.subTest(number):
                self.create_again()
                self.cluster.proxy.rules = {PRODUCE: partial(create_again_before, number, itertools.count(1))}
                self.assertNotEqual(self.start(*self.restore_args("--append", *SMALL_REQUESTS)).wait(), EXIT_DONE)
                self.append(expected=outcome)
                self.assertEqual(len(set(self.values())), len(self.values()))
                self.assertEqual(self.values() == ["new", *old(range(50))], outcome == EXIT_DONE)

    def test_it_begins_again_in_a_new_topic_without_its_batches(self):
        def create_again(partitions):
            self.create_again(partitions)
            raise ConnectionError

        self.lose_topic(count=10)
        for partitions in (2, 1):
            with self.subTest(partitions=partitions):
                self.create_again()
                self.after_write(1, partial(create_again, partitions))
                self.assertIn("deleted and created again", self.append(expected=EXIT_RUNTIME).stderr)
                self.cluster.grow("orders", 3)
                self.append()
                self.assertEqual(self.values(), ["new", *old(range(10))])

    def test_it_resumes_no_records_that_were_restored_since(self):
        self.lose_topic(count=20)
        self.create_empty()
        self.kill_before_first_write("--append")
        self.restore()
        self.assertRegex(self.append(expected=EXIT_CANNOT_START).stderr, f"restored since.*{NOTES_GROUP}")
        self.cluster.delete_group(NOTES_GROUP)
        self.assertIn("nothing to append", self.append(expected=EXIT_CANNOT_START).stderr)
        self.assertEqual(self.values(), old(range(20)))

    def test_it_resumes_after_a_restore_of_other_records(self):
        self.lose_topic(count=20)
        self.create_empty()
        self.kill_before_first_write("--append", "--to-offset", 10)
        self.restore("--from-offset", 10)
        self.append("--to-offset", 10)
        self.assertEqual(self.values(), old([*range(10, 20), *range(10)]))

    def test_a_change_before_the_end_is_no_success(self):
        acts = {"has deleted appended records": partial(self.cluster.delete_records, "orders", 0, 2),
                "retention.ms": partial(self.cluster.set, "orders", "retention.ms", HOUR_MS),
                "cleanup.policy": partial(self.cluster.set, "orders", "cleanup.policy", "compact")}
        self.lose_topic(count=10, age_ms=2 * HOUR_MS)
        for words, act in acts.items():
            with self.subTest(words):
                self.create_again()
                self.after_write(1, act)
                self.assertIn(words, self.append(expected=EXIT_DIVERGENCE).stderr)
                if "deleted" in words:
                    self.append()
                    self.assertEqual(self.values(), old([*range(1, 10), 0]))
                else:
                    self.assertIn(words, self.append(expected=EXIT_DIVERGENCE).stderr)
