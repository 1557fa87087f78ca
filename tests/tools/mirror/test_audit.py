"""What the audit of a mirror finds, and what it must not call a finding."""

import itertools
import json
import time
import urllib.request
from unittest import mock

from tests.support import messages
from tests.support.api_keys import CREATE_TOPICS, DESCRIBE_CONFIGS, FETCH, HEARTBEAT, JOIN_GROUP, LIST_GROUPS, METADATA, OFFSET_FETCH
from tests.support.kafka_wire import array, data, int32, string
from tests.support.messages import TEXT
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, growing_limits, wait_until
from tests.support.record_batches import ABORT, COMMIT, TRANSACTIONAL, batch_of_one, end_of_transaction
from tests.support.troubles import COORDINATOR_LOADS
from tests.support.two_leaders import TwoLeadersTestCase

TOPIC_NOT_AUTHORIZED, GROUP_NOT_AUTHORIZED, UNKNOWN_MEMBER = 29, 30, 25
WITH_GROUP = ("--group", "billing")
MINUTE_MS, HOUR_MS = 60_000, 3_600_000


class AuditTestCase(TwoLeadersTestCase):
    def fill(self):
        self.source.produce("orders", 0, range(100))
        self.source.commit("billing", "orders", 0, 40)

    def fill_with_transactions(self):
        """The source has ten transactions of one record, and every other one is aborted."""
        self.source = self.lead_with_log(self.source, [
            batch_of_one(2 * i, b"row %d" % i, attributes=TRANSACTIONAL) + end_of_transaction(2 * i + 1, end)
            for i, end in zip(range(10), itertools.cycle((COMMIT, ABORT)))])

    def gate(self, expected):
        return self.check(expected, "verify", "--complete", *self.mirror_args()[1:]).stdout


class AuditTest(AuditTestCase):
    def refuse_group(self, cluster, error=GROUP_NOT_AUTHORIZED):
        def rule(call):
            response = call.forward()
            refused = {"topics": [], "error": error}
            return response | {"groups": [group | refused if group["name"] == "billing" else group for group in response["groups"]]}

        cluster.proxy.rules = {OFFSET_FETCH: rule}

    def mirror_until_it_gives_up(self, *flags):
        """Returns a run that has failed after twice its request timeout, and in which no response has missed that timeout."""
        file = self.work / "impatient.properties"
        for timeout_ms in growing_limits(1500, "every response of the brokers"):
            file.write_text(f"request.timeout.ms={timeout_ms}\n")
            run = self.start(*self.mirror_args("--until", "caught-up", *flags, "--source-config", file, "--target-config", file))
            code = run.wait()
            if f"no response within {timeout_ms} ms" not in run.stderr:
                break

        self.assertEqual(code, EXIT_DIVERGENCE, str(run))
        return run

    def start_with_status(self, *flags):
        """Returns the run, and a function that returns its status."""
        run = self.run_mirror("--http", "127.0.0.1:0", *flags)
        address = run.wait_for_output(r"status on (http://\S+/)")[1]

        def status():
            with urllib.request.urlopen(address + "status", timeout=30) as response:
                return json.load(response)

        return run, status

    def test_a_copy_without_its_oldest_records_fails(self):
        self.fill()
        self.mirror()
        self.target.delete_records("orders", 0, 30)
        self.assert_line_of_error(self.mirror(expected=EXIT_DIVERGENCE), ["orders-0", "lacks older records", "30 instead of 0"])
        self.source.delete_records("orders", 0, 30)
        self.assertEqual(self.mirror().complaints, [])

    def test_records_tell_the_start_between_transactions(self):
        self.fill_with_transactions()
        self.mirror()
        self.source.delete_records("orders", 0, 6)  # the next committed record is the third
        self.target.delete_records("orders", 0, 2)
        self.assertEqual(self.mirror().complaints, [])
        self.target.delete_records("orders", 0, 3)
        self.assert_line_of_error(self.mirror(expected=EXIT_DIVERGENCE), ["orders-0", "lacks older records"])

    def test_records_expire_where_the_target_hides_its_settings(self):
        def rule(call):
            response = call.forward()
            return response | {"topics": [topic | {"error": TOPIC_NOT_AUTHORIZED, "settings": []} for topic in response["topics"]]}

        self.fill()
        self.source.set("orders", "cleanup.policy", "compact")
        self.target.create("orders")
        self.target.proxy.rules = {DESCRIBE_CONFIGS: rule}
        self.assert_line_of_error(self.mirror(), ["the target does not describe the settings"])
        self.target.delete_records("orders", 0, 100)
        self.assertIn("lacks older records", self.mirror(expected=EXIT_DIVERGENCE).stderr)

    def test_a_group_that_a_cluster_refuses_fails_the_run(self):
        self.fill()
        for cluster, words in (self.target, "the target does not take the group's offsets"), (self.source, "the source did not respond, or refused"):
            with self.subTest(words):
                self.refuse_group(cluster)
                self.assertIn(f"group billing: {words}", self.mirror(*WITH_GROUP, expected=EXIT_DIVERGENCE).stderr)
                cluster.proxy.rules = {}
        self.assertEqual(self.mirror(*WITH_GROUP).complaints, [])
        self.assertEqual(self.target.committed("billing"), {("orders", 0): (40, "")})

    def test_a_coordinator_that_stays_down_ends_the_run(self):
        self.fill()
        for side, cluster in ("source", self.source), ("target", self.target):
            with self.subTest(side):
                self.refuse_group(cluster, COORDINATOR_LOADS)
                run = self.mirror_until_it_gives_up(*WITH_GROUP)
                self.assertRegex(run.stderr, f"groups stay unavailable: .*{side}.*COORDINATOR_LOAD_IN_PROGRESS")
                self.assertEqual(self.target.offset("orders", 0), 100)
                cluster.proxy.rules = {}
        self.assertEqual(self.mirror(*WITH_GROUP).complaints, [])

    def test_a_failed_search_for_hidden_groups_proves_nothing(self):
        self.fill()
        self.mirror("--group", "b.*")
        self.source.proxy.rules = {LIST_GROUPS: lambda call: call.forward() | {"groups": []}}
        self.target.proxy.rules = {LIST_GROUPS: lambda call: call.forward() | {"error": COORDINATOR_LOADS, "groups": []}}
        run = self.mirror_until_it_gives_up("--group", "b.*")
        self.assertRegex(run.stderr, "groups stay unavailable: .*target.*COORDINATOR_LOAD_IN_PROGRESS")

    def test_doctor_fails_if_the_target_refuses_a_group(self):
        self.fill()
        for layouts, layout in ((messages.REQUESTS, [("group", TEXT)]), (messages.RESPONSES, [("error", "h")]), (messages.VERSIONS_MAX, 0)):
            patch = mock.patch.dict(layouts, {HEARTBEAT: layout})
            patch.start()
            self.addCleanup(patch.stop)
        self.target.proxy.rules = {HEARTBEAT: lambda call: {"error": GROUP_NOT_AUTHORIZED if call.request["group"] == "billing" else UNKNOWN_MEMBER}}
        found = self.check(EXIT_RUNTIME, "doctor", *self.mirror_args(*WITH_GROUP)[1:]).stdout
        self.assertRegex(found, "(?m)^failed .*may not commit the offsets of billing: .*--group '?billing")
        self.assertNotIn("their offsets are copied", found)

    def test_a_group_that_is_ahead_is_named(self):
        self.fill_with_transactions()
        self.source.commit("billing", "orders", 0, 8)
        self.assertEqual(self.mirror(*WITH_GROUP).complaints, [])
        self.assertEqual(self.target.committed("billing")["orders", 0][0], 2)
        self.target.commit("billing", "orders", 0, 3)  # within the bounds of the note
        self.assert_line_of_error(self.mirror(*WITH_GROUP), ["group billing", "would skip records", "3 instead of 2"])
        _run, status = self.start_with_status(*WITH_GROUP)
        wait_until(lambda: [group["state"] for group in status()["groups"]] == ["ahead"], "the state of the group")
        self.source.commit("billing", "orders", 0, 12)
        wait_until(lambda: [group["state"] for group in status()["groups"]] == ["synced"], "the state of the group")

    def test_a_failback_names_a_group_that_is_ahead(self):
        self.fill()
        self.mirror(*WITH_GROUP)
        self.target.produce("orders", 0, range(100, 110))
        self.target.commit("billing", "orders", 0, 50)
        self.source.commit("billing", "orders", 0, 60)
        self.source, self.target = self.target, self.source
        self.assert_line_of_error(self.mirror(*WITH_GROUP), ["group billing", "would skip records", "60 instead of 50"])
        self.target.commit("billing", "orders", 0, 50)
        self.assertEqual(self.mirror(*WITH_GROUP).complaints, [])

    def test_a_young_transaction_is_no_trouble(self):
        self.source = self.lead_with_log(self.source, [batch_of_one(0, b"plain"), batch_of_one(1, b"open", attributes=TRANSACTIONAL)])
        run = self.start(*self.mirror_args("--http", "127.0.0.1:0"))
        self.addCleanup(run.kill)
        address = run.wait_for_output(r"status on (http://\S+/)")[1]

        def waits():
            with urllib.request.urlopen(address + "status", timeout=30) as response:
                status = json.load(response)
            self.assertNotIn("open-transaction", [trouble["name"] for trouble in status["troubles"]])
            return status["lag"] == 1

        wait_until(waits, "the record before the transaction")

    def test_a_run_passes_an_aborted_transaction_at_the_end(self):
        self.fill_with_transactions()
        self.mirror()
        self.gate(EXIT_DONE)

    def test_members_are_noticed_without_a_refused_commit(self):
        self.fill()
        self.mirror(*WITH_GROUP)
        protocols = array([string("range") + data(b"")])
        joined = self.target.call_once(JOIN_GROUP, string("billing") + 2 * int32(300_000) + string("") + string("consumer") + protocols)
        self.assertEqual(joined["error"], 0)
        self.assert_line_of_error(self.mirror(*WITH_GROUP), ["group billing", "has members"])
        _run, status = self.start_with_status(*WITH_GROUP)
        wait_until(lambda: [group["state"] for group in status()["groups"]] == ["active_at_target"], "the state of the group")

    def test_a_group_before_the_start_of_the_copy_is_named(self):
        self.fill()
        self.source.delete_records("orders", 0, 50)
        for flags in ("--start-at", "orders=end"), ():
            self.assertEqual(self.mirror(*WITH_GROUP, *flags).stderr.count("group billing would skip 50 unread offsets"), 1)
        self.source.delete_records("orders", 0, 100)
        self.assertEqual(self.mirror(*WITH_GROUP).complaints, [])

    def test_a_running_mirror_reports_what_two_audits_find(self):
        self.fill()
        self.mirror()
        self.target.delete_records("orders", 0, 30)
        run, status = self.start_with_status()
        run.wait_for_output("audit: partition orders-0: the copy lacks older records")
        self.assertIn("start-lost", json.dumps(status()))

    def test_replicas_count_where_the_target_shows_them(self):
        shown = {}

        def create(call):
            return call.forward_changed(topics=[topic | {"replicas": 1} for topic in call.request["topics"]])

        def describe(call):
            response = call.forward()
            for topic in response["topics"]:
                for partition in topic["partitions"]:
                    partition["replicas"] += range(100, 99 + shown.get(topic["name"], 1))
            return response

        self.fill()
        self.target.create("other")
        self.target.proxy.rules = {CREATE_TOPICS: create, METADATA: describe}
        cases = (3, 1, 1, False), (3, 1, 3, True), (3, 2, 1, True), (3, 3, 3, False), (3, 4, 3, False), (-1, 1, 3, False)
        for asked, of_copy, of_other, fails in cases:
            with self.subTest(asked=asked, of_copy=of_copy, of_other=of_other):
                prefix = f"copy{len(shown)}."
                shown |= dict.fromkeys([*shown, "other"], of_other) | {prefix + "orders": of_copy}
                flags = ("--topic-prefix", prefix, *(("--replication-factor", asked) if asked > 0 else ()))
                run = self.mirror(*flags, expected=EXIT_DIVERGENCE if fails else EXIT_DONE)
                self.assertEqual(f"fewer replicas than were asked for ({of_copy} instead of {asked})" in run.stderr, fails, run.stderr)
                if fails:
                    self.mirror(*flags)  # this run has not created the topic


class RaisedRetentionTest(AuditTestCase):
    """DeleteRecords stands in for the target's retention."""

    def fill_with_ages(self, *ages_ms):
        """Writes ten records of each age."""
        self.source.set("orders", "retention.ms", -1)
        for index, age in enumerate(ages_ms):
            with mock.patch("tests.support.record_batches.time") as clock:
                clock.time_ns.return_value = time.time_ns() - age * 1_000_000
                self.source.produce("orders", 0, range(10 * index, 10 * index + 10))

    def assert_only_ten_are_excused(self):
        for _run_that_raises_and_next in range(2):
            self.assertEqual(self.mirror().complaints, [])
            self.assertIn("an earlier retention", self.gate(EXIT_DONE))
        self.target.delete_records("orders", 0, 11)
        self.assertIn("lacks older records", self.mirror(expected=EXIT_DIVERGENCE).stderr)
        self.assertIn("lacks older records", self.gate(EXIT_DIVERGENCE))

    def test_a_dropped_flag_still_excuses_what_it_covered(self):
        self.fill_with_ages(2 * HOUR_MS, HOUR_MS // 2)
        self.mirror("--topic-config", f"retention.ms={HOUR_MS}")
        self.target.delete_records("orders", 0, 10)
        self.assert_only_ten_are_excused()

    def test_a_retention_of_the_source_still_excuses_what_it_covered(self):
        self.fill_with_ages(2 * HOUR_MS, HOUR_MS // 2)
        self.source.set("orders", "retention.ms", HOUR_MS)
        self.mirror()
        self.target.delete_records("orders", 0, 10)
        self.source.set("orders", "retention.ms", 24 * HOUR_MS)
        self.assert_only_ten_are_excused()

    def test_young_markers_and_aborted_records_retain_nothing(self):
        now = time.time_ns() // 1_000_000
        old = b"old", 2 * HOUR_MS, COMMIT
        rows = [old] * 3 + [(b"aborted", 0, ABORT), old] + [(b"young", 0, COMMIT)] * 9
        self.source.set("orders", "retention.ms", -1)
        self.source = self.lead_with_log(self.source, [
            batch_of_one(2 * i, value, attributes=TRANSACTIONAL, time_ms=now - age) + end_of_transaction(2 * i + 1, end, now)
            for i, (value, age, end) in enumerate(rows)])
        flags = "--topic-config", f"retention.ms={HOUR_MS}"
        self.mirror(*flags)
        self.target.delete_records("orders", 0, 4)
        self.assertEqual(self.mirror(*flags).complaints, [])
        self.assertIn("past its retention", self.gate(EXIT_DONE))
        self.target.delete_records("orders", 0, 5)
        self.assertIn("lacks older records", self.mirror(*flags, expected=EXIT_DIVERGENCE).stderr)
        self.assertIn("lacks older records", self.gate(EXIT_DIVERGENCE))

    def test_a_size_excuses_no_record_after_its_raise(self):
        self.fill_with_ages(0, -30 * MINUTE_MS)
        self.mirror("--topic-config", "retention.bytes=100")
        self.target.delete_records("orders", 0, 10)
        self.assert_only_ten_are_excused()

    def test_a_size_that_was_never_reached_excuses_nothing(self):
        self.fill_with_ages(0, 0)
        self.mirror("--topic-config", "retention.bytes=1000000")
        self.target.delete_records("orders", 0, 10)
        self.assertIn("lacks older records", self.mirror(expected=EXIT_DIVERGENCE).stderr)

    def test_a_retention_that_nobody_asked_for_excuses_nothing(self):
        self.fill_with_ages(2 * HOUR_MS, 0)
        self.mirror()
        self.target.set("orders", "retention.ms", HOUR_MS)
        self.target.delete_records("orders", 0, 10)
        self.assertIn("lacks older records", self.mirror(expected=EXIT_DIVERGENCE).stderr)
        self.assertEqual(self.target.settings("orders")["retention.ms"], "-1")


class StoredNotesTest(AuditTestCase):
    """`verify --complete` has only the notes in the target."""

    def test_a_copy_that_is_longer_than_its_note(self):
        self.fill()
        run = self.run_mirror()
        for numbers in range(100, 110), range(110, 120):  # while the mirror runs, and after a kill
            self.source.produce("orders", 0, numbers)
            wait_until(lambda end=numbers.stop: self.target.offset("orders", 0) == end, "the copy", step=0.01)
            if numbers.stop == 120:
                run.kill()
            self.target.commit("billing", "orders", 0, 40)
            self.gate(EXIT_DONE)
        for cluster in self.source, self.target:
            cluster.produce("orders", 0, range(120, 121))
        self.assertIn("records that this job did not write", self.gate(EXIT_DIVERGENCE))

    def test_records_tell_the_place_of_a_group_between_transactions(self):
        self.fill_with_transactions()
        self.source.commit("billing", "orders", 0, 8)
        self.mirror(*WITH_GROUP)
        for offset, words in (1, "lacks the newest commits"), (2, "1 group"), (3, "3 instead of 2"):
            with self.subTest(offset):
                self.target.commit("billing", "orders", 0, offset)
                self.assertIn(words, self.gate(EXIT_DONE if offset == 2 else EXIT_DIVERGENCE))

    def test_only_a_given_start_at_is_named_as_an_excuse(self):
        self.fill()
        self.mirror(*WITH_GROUP, "--start-at", "orders-0=30")
        self.assertIn("(--start-at)", self.gate(EXIT_DONE))
        (group,) = (name for name in self.target.groups() if name.startswith("slipstream-mirror-positions"))
        offset, note = self.target.committed(group)["orders", 0]
        self.target.commit(group, "orders", 0, offset, note.removesuffix(" 0:0:start"))
        self.assertIn("an earlier leader had deleted them", self.gate(EXIT_DONE))

    def test_the_flags_of_the_mirror_excuse_without_reading_records(self):
        self.fill()
        self.source.set("orders", "retention.ms", -1)
        self.mirror(*WITH_GROUP, "--start-at", "orders-0=60", "--topic-config", "retention.ms=1000")
        self.target.delete_records("orders", 0, 40)
        fetches = []
        self.source.proxy.rules = self.target.proxy.rules = {FETCH: lambda call: fetches.append(call) or call.forward()}
        found = self.gate(EXIT_DONE)
        for words in "retention.ms=1000", "past its retention", "before the first copied offset":
            self.assertIn(words, found)
        self.assertEqual(len(fetches), 1, "only the sample that looks for schema ids")
