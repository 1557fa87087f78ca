"""`restore --target` beside a second restore, and beside others who change its topics."""

import itertools
import threading
from functools import partial

from tests.support.api_keys import CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, JOIN_GROUP, OFFSET_FETCH, PRODUCE
from tests.support.client import numbered
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.two_leaders import TwoLeadersTestCase

INVALID_REPLICATION_FACTOR, POLICY_VIOLATION = 38, 44
DAY, WEEK, YEAR = "86400000", "604800000", "31536000000"
RECORDS = numbered("orders", 0, range(10))


class RestoreTestCase(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.source.set("orders", "retention.ms", WEEK)
        self.source.produce("orders", 0, range(10))
        self.source.commit("billing", "orders", 0, 4)
        self.backup = self.work / self._testMethodName / "backup"
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.proxy.address, "--to", self.backup, "--until", "caught-up")

    def restore_args(self, name):
        renaming = () if name == "orders" else ("--rename", f"orders={name}")
        return "restore", self.backup, "--target", self.target.proxy.address, *renaming

    def restore(self, *extra, name="orders", expected=EXIT_DONE):
        return self.check(expected, *self.restore_args(name), *extra)

    def after_response(self, api, number, act):
        """Calls `act` before the client gets the response to that request, counted from 1."""
        calls = itertools.count(1)

        def rule(call):
            response = call.forward()
            if next(calls) == number:
                act()
            return response

        self.target.proxy.rules = {api: rule}


class ClaimTest(RestoreTestCase):
    def test_only_one_of_two_restores_begins_a_topic(self):
        have_read_notes, reads, writers = threading.Barrier(2), itertools.count(), []
        may_write = threading.Event()

        def read_notes(call):
            response = call.forward()
            if next(reads) < 2:
                have_read_notes.wait(60)
            return response

        def write(call):
            writers.append(call)
            may_write.wait(60)
            return call.forward()

        self.target.proxy.rules = {OFFSET_FETCH: read_notes, PRODUCE: write}
        runs = [self.start(*self.restore_args("orders")) for _ in range(2)]
        wait_until(lambda: len(writers) > 1 or not all(run.running for run in runs), "the end of one run")
        may_write.set()
        self.assertNotEqual([run.wait() for run in runs], [EXIT_DONE] * 2)
        self.restore()
        self.assertEqual(self.target.read("orders", 0), RECORDS)

    def test_a_restore_that_pauses_with_the_claim_loses_it(self):
        others = []
        self.after_response(OFFSET_FETCH, 2, lambda: others.append(self.restore(name="other")))
        self.assertIn("lost its lock on the topics", self.restore(expected=EXIT_RUNTIME).stderr)
        self.assertEqual((others[0].complaints, self.target.read("other", 0), self.target.read("orders", 0)), ([], RECORDS, {}))
        self.restore()
        self.assertEqual(self.target.read("orders", 0), RECORDS)

    def test_a_restore_takes_over_from_a_frozen_one(self):
        self.after_response(PRODUCE, 1, self.restore)
        self.assertEqual(self.restore().complaints, [])
        self.assertEqual(self.target.read("orders", 0), RECORDS)

    def test_a_topic_that_another_restore_has_begun_is_left_alone(self):
        has_begun, may_write, others = threading.Event(), threading.Event(), []

        def write(call):
            has_begun.set()
            may_write.wait(60)
            return call.forward()

        def begin_other():
            self.target.proxy.rules = {PRODUCE: write}
            others.append(self.start(*self.restore_args("orders")))
            has_begun.wait(60)

        self.after_response(OFFSET_FETCH, 1, begin_other)
        self.assertIn("another restore has just started on topic orders", self.restore(expected=EXIT_CANNOT_START).stderr)
        may_write.set()
        self.assertEqual((others[0].wait(), self.target.read("orders", 0)), (EXIT_DONE, RECORDS))

    def test_the_claim_does_not_wait_for_the_rebalance_delay(self):
        self.target = self.new_cluster("patient", "--property", "group.initial.rebalance.delay.ms=3600000")
        for name in ("orders", "other"):
            self.assertEqual(self.restore(name=name).complaints, [])

    def test_a_target_without_groups_gets_one_line(self):
        self.target.proxy.lacks = {JOIN_GROUP}
        [line] = self.restore().complaints
        self.assertIn("cannot lock them", line)
        self.assertEqual(self.target.read("orders", 0), RECORDS)


class AuditTest(RestoreTestCase):
    def test_a_change_before_the_end_is_no_success(self):
        acts = {
            "lacks older records": lambda name: self.target.delete_records(name, 0, 3),
            "did not write": lambda name: self.target.put(name, 0, [("key", "foreign")]),
            "deletes records too early": lambda name: self.target.set(name, "retention.ms", WEEK),
        }
        for number, (words, act) in enumerate(acts.items()):
            with self.subTest(words):
                name = f"copy{number}"
                # After its records the restore reads the settings, and corrects what it has read.
                self.after_response(PRODUCE, 1, partial(self.after_response, DESCRIBE_CONFIGS, 1, partial(act, name)))
                run = self.restore(name=name, expected=EXIT_DIVERGENCE)
                self.assertIn(words, run.stderr)
                self.assertNotRegex(run.stdout, "restored:|keep all records")
        for name in ("copy0", "copy1"):  # the third has just the source's retention, which a finished restore may have
            self.restore(name=name, expected=EXIT_DIVERGENCE)

    def test_a_run_that_ends_before_its_audit_hides_no_partition(self):
        def grow():
            self.target.grow("orders", 2)
            self.after_response(DESCRIBE_CONFIGS, 2, lambda: run.kill())  # the second request is the audit's

        self.after_response(PRODUCE, 1, grow)
        run = self.start(*self.restore_args("orders"))
        self.assertLess(run.wait(), 0, str(run))
        self.assertIn("more partitions", self.restore(expected=EXIT_DIVERGENCE).stderr)

    def test_clients_may_use_a_finished_restore(self):
        self.restore()
        self.restore("--apply-retention")
        self.target.put("orders", 0, [("key", "new")])
        for offset in (11, 1):
            self.target.commit("billing", "orders", 0, offset)
            self.assertEqual(self.restore().complaints, [])
            self.assertEqual(self.target.committed("billing")["orders", 0][0], offset)
        self.target.delete_records("orders", 0, 3)  # as the retention does
        self.restore()
        self.target.set("orders", "retention.ms", DAY)
        self.assertIn(f"retention.ms={DAY} instead of {WEEK}", self.restore(expected=EXIT_DIVERGENCE).stderr)

    def test_a_deleted_group_gets_its_offsets_again(self):
        self.restore()
        self.target.delete_group("billing")
        self.assertIn("1 group", self.restore().stdout)
        self.assertEqual(self.target.committed("billing"), {("orders", 0): (4, "")})

    def test_a_restore_is_complete_beside_other_topics(self):
        self.target.create("unrelated")
        self.restore()
        verify = ("verify", "--records", self.backup, f"kafka://{self.target.proxy.address}/.*")
        self.assertIn("10 records", self.check(EXIT_DONE, *verify, "--complete").stdout)
        self.assertIn("unrelated: topic: A lacks it", self.check(EXIT_DIVERGENCE, *verify).stderr)

    def test_verify_finds_deleted_and_added_records(self):
        acts = {
            "3 records were deleted": lambda name: self.target.delete_records(name, 0, 3),
            "10 records were deleted": lambda name: self.target.delete_records(name, 0, 10),
            "ends at offset 11": lambda name: self.target.put(name, 0, [("key", "foreign")]),
        }
        for number, (words, act) in enumerate(acts.items()):
            with self.subTest(words):
                name = f"copy{number}"
                verify = ("verify", self.backup, f"kafka://{self.target.proxy.address}/orders", "--rename", f"orders={name}", "--records")
                self.restore(name=name)
                self.check(EXIT_DONE, *verify)
                act(name)
                self.assertIn(words, self.check(EXIT_DIVERGENCE, *verify).stderr)


class ReplicasTest(RestoreTestCase):
    def test_a_broker_that_shuts_down_costs_no_replica(self):
        asked = []

        def refuse_once(call):
            [topic] = call.request["topics"]
            asked.append(topic["replicas"])
            refusal = {"name": topic["name"], "error": INVALID_REPLICATION_FACTOR, "reason": "too few brokers"}
            return call.forward() if len(asked) > 1 else {"throttle_ms": 0, "topics": [refusal]}

        self.target.proxy.rules = {CREATE_TOPICS: refuse_once}
        self.restore()
        self.assertEqual(asked[:2], [1, 1])


class RetentionTest(RestoreTestCase):
    def test_a_limit_that_the_restore_could_not_lift_is_replaced(self):
        def refuse_endless(call):
            [topic] = call.request["topics"]
            if ("retention.ms", "-1") not in [(setting["name"], setting["value"]) for setting in topic["settings"]]:
                return call.forward()
            return {"throttle_ms": 0, "topics": [{"name": topic["name"], "type": 2, "error": POLICY_VIOLATION, "reason": "not here"}]}

        self.target = self.new_cluster("hosted", "--property", f"log.retention.ms={YEAR}")
        self.target.proxy.rules = dict.fromkeys((CREATE_TOPICS, INCREMENTAL_ALTER_CONFIGS), refuse_endless)
        for name in ("untouched", "changed"):
            self.assertIn("refuses unlimited retention", self.restore(name=name).stderr)
        self.target.set("changed", "retention.ms", DAY)
        for name, value in (("untouched", WEEK), ("changed", DAY)):
            self.restore("--apply-retention", name=name)
            self.assertEqual(self.target.settings(name).get("retention.ms"), value)

    def test_a_value_that_its_owner_has_changed_stays(self):
        for number, (applies_first, value) in enumerate([(False, YEAR), (False, DAY), (True, YEAR), (True, "-1")]):
            with self.subTest(applies_first=applies_first, value=value):
                name = f"copy{number}"
                self.restore(name=name)
                if applies_first:
                    self.assertRegex(self.restore("--apply-retention", name=name).stdout, f"retention.ms={WEEK};.*; before: retention.ms=-1\n")
                self.target.set(name, "retention.ms", value)
                self.assertIn(f"{name} keeps retention.ms={value}, which was changed", self.restore("--apply-retention", name=name).stderr)
                self.assertEqual(self.target.settings(name)["retention.ms"], value)
