"""Without a checkpoint, the records decide whether the target's topic is a copy."""

import itertools

from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, EXIT_RUNTIME
from tests.support.two_leaders import TwoLeadersTestCase
from tests.support.word_logs import batch_of, key_and_value, log_of


def run_of(*ranges):
    return " ".join(f"a{time}" for time in itertools.chain(*ranges))


class TakeoverTest(TwoLeadersTestCase):
    def with_logs(self, cluster, logs, producer, policy):
        for topic in logs:
            cluster.create(topic)
            cluster.set(topic, "cleanup.policy", policy)
        cluster.run.terminate()
        (cluster.log_dir / ".kafka_cleanshutdown").unlink()
        for topic, text in logs.items():
            (cluster.log_dir / f"{topic}-0" / f"{0:020}.log").write_bytes(log_of(text, producer))
        return self.new_cluster(cluster.log_dir.name, "--property", "log.cleaner.enable=false")

    def prepare(self, cases, producers=(7, -1), policy="delete"):
        """`cases` has the source's log and the target's, by topic. `producers` has their producer ids."""
        self.source = self.with_logs(self.source, {topic: case[0] for topic, case in cases.items()}, producers[0], policy)
        self.target = self.with_logs(self.target, {topic: case[1] for topic, case in cases.items()}, producers[1], policy)

    def records(self, topic):
        return list(self.target.read_records(topic, 0).values())

    def assert_untouched(self, cases, *flags, expected=EXIT_RUNTIME):
        before = {topic: (self.records(topic), self.target.settings(topic)) for topic in cases}
        for topic in cases:
            self.source.set(topic, "max.message.bytes", 2_000_000)
        run = self.mirror(*flags, expected=expected)
        self.assertEqual({topic: (self.records(topic), self.target.settings(topic)) for topic in cases}, before)
        self.assertNotIn("--repair-keys", run.stdout + run.stderr)

    def assert_appended(self, cases, *flags):
        """The third part of a case has the records that the target gets. A second run adds none."""
        expected = {topic: self.records(topic) + list(map(key_and_value, case[2].split())) for topic, case in cases.items()}
        for _ in range(2):
            self.mirror(*flags)
            self.assertEqual({topic: self.records(topic) for topic in cases}, expected)

    def test_a_foreign_compacted_topic_stays_as_it_is(self):
        cases = {"other-keys": ("- - a5 b6", "x1 y2"),
                 "same-keys": ("a3 - - b6 c7", "b1 c2"),
                 "newer": ("a1 - b3", "a8 b9"),
                 "own-key-after-a-copy": ("a1 - - b5", "a1 x2"),
                 "own-value-after-a-copy": ("a1 c3 - b5", "a1 b2"),
                 "newer-value-after-a-copy": ("a1 - b3", "a1 b9"),
                 "swapped": ("a1 - b3", "a1 b2 b3 a4")}
        self.prepare(cases, policy="compact")
        for flags in (), ("--on-gap", "continue"), ("--start-at", "common-end"), ("--repair-keys", ",".join(cases)):
            self.assert_untouched(cases, *flags)

    def test_a_cleaned_batch_needs_more_than_its_producer_id(self):
        cases = {"foreign": ("a4,-,c6 b7", "a1,b2,x3"), "linked": ("a1,b2,- c4", "a1,b2,c3", "c4")}
        self.prepare(cases, producers=(0, 0), policy="compact")
        self.assert_appended({"linked": cases["linked"]}, "--exclude", "foreign")
        self.assert_untouched(["foreign"], "--exclude", "linked")

    def test_a_compacted_copy_resumes(self):
        cases = {"last-is-there": ("a1 - c3 b4", "a1 b2 c3", "b4"),
                 "last-are-replaced": ("a1 - - b4 c5", "a1 b2 c3", "b4 c5"),
                 "tombstone-has-expired": ("a1 - - c4", "a1 b2 b3!", "c4"),
                 "only-copy-is-compacted": ("a1 b2 b3 c4", "a1 - b3", "c4"),
                 "with-duplicates": ("a1 - - b4 c5", "a1 b2 c3 b2 c3", "b4 c5"),
                 "duplicate-is-replaced": ("x0 - b2 c3 a4", "x0 a1 b2 c3 a1", "a4"),
                 "first-are-replaced": ("- - c3 a4 b5", "a1 b2 c3", "a4 b5"),
                 "began-after-compaction": ("- - - a4 - c6 b7", "a4 b5 c6", "b7"),
                 "both-are-compacted": ("- - - a4 - c6 a7 b8", "- b5 c6 a7", "b8"),
                 "rows-came-again": ("- - x9 a1 - b2", "a1 b2", "x9 a1 b2"),
                 "aborted-are-removed": ("a1? commit - - abort d4", "a1 b2 c3", "d4"),
                 "match-is-far-back": (f"b0 {'- ' * 40} a41", f"b0 {run_of(range(1, 41))}", "a41")}
        self.prepare(cases, policy="compact")
        self.assert_appended(cases)

    def test_the_user_names_a_copy_without_any_match(self):
        cases = {"replaced": ("- - a3 b4", "a1 b2", "a3 b4")}
        self.prepare(cases, policy="compact")
        self.assert_untouched(cases)
        plan = self.check(EXIT_RUNTIME, *self.mirror_args("--dry-run"))
        self.assertRegex(plan.stderr, "--start-at 'replaced=beginning' .* --confirm-direction replaced")
        self.assert_untouched(cases, "--start-at", "replaced=beginning")
        self.assert_appended(cases, "--start-at", "replaced=beginning", "--confirm-direction", "replaced")

    def test_a_copy_may_have_aborted_records(self):
        cases = {"in-the-middle": ("a1? commit b2? abort c3? commit d4", "a1 b2 c3", "d4"),
                 "at-the-end": ("a1? commit b2? abort c3? commit", "a1 b2", "c3"),
                 "half-of-them": ("a1? commit b2? c3? abort d4", "a1 b2", "d4"),
                 "nothing-else": ("a1? b2? abort c3", "a1 b2", "c3")}
        self.prepare(cases)
        self.assert_appended(cases)

    def test_taking_over_a_compacted_copy_warns_of_aborted_values(self):
        self.prepare(dict.fromkeys(("events", "users"), ("a1? commit a2? abort b3 c4", "a1 a2 b3")))
        for cluster in self.source, self.target:
            cluster.set("users", "cleanup.policy", "compact")
        for run in self.check(EXIT_DONE, *self.mirror_args("--dry-run")), self.mirror():
            (warning,) = (line for line in run.stderr.splitlines() if "aborted values" in line)
            self.assertRegex(warning, "users: .*verify --complete --records")
            self.assertNotIn("events", warning)
        self.assertNotIn("aborted values", self.mirror().stderr)

        verify = ("verify", "--complete", "--records", "--source", self.source.address, "--target", self.target.address, "--topic", "users")
        self.assertIn("another last value for 1 key ('a')", self.check(EXIT_DIVERGENCE, *verify).stderr)
        self.target.delete("users")
        self.mirror()
        self.check(EXIT_DONE, *verify)

    def test_an_abort_explains_no_other_records(self):
        cases = {"other-record": ("a1 b2? abort - c4", "a1 x2"), "hole-is-too-small": ("a1 - abort c4", "a1 x2 y2"),
                 "written-later": ("a1 - abort c4", "a1 x9")}
        self.prepare(cases, policy="compact")
        self.assert_untouched(cases)

    def test_a_dry_run_accepts_copies_of_open_transactions(self):
        self.prepare({"open": ("a1 b2?", "a1 b2")})
        self.assertNotIn("copies", self.check(EXIT_DONE, *self.mirror_args("--dry-run")).stderr)

    def prepare_without_common_records(self, policy):
        """Returns the cases, and the flags that name them."""
        cases = {"named": ("a5 b6", "x1 y2", "a5 b6"), "gap": ("a3 a4 a5 b6", "x1 y2", "b6"), "ends-at-start": ("a3 a4 b6", "x1 y2", "b6")}
        self.prepare(cases, policy=policy)
        self.source.delete_records("gap", 0, 3)
        self.source.delete_records("ends-at-start", 0, 2)
        return cases, ("--start-at", "named=beginning", "--on-gap", "gap=continue")

    def test_only_a_named_topic_without_common_records_passes_a_gap(self):
        self.prepare_without_common_records("delete")
        for cluster in self.source, self.target:
            cluster.grow("gap", 2)
        self.source.produce("gap", 1, range(3))
        for policy in "stop", "continue":
            flags = ("--exclude", "named", "--on-gap", policy)
            self.assertIn("--on-gap 'gap=continue'", self.check(EXIT_DONE, *self.mirror_args(*flags, "--dry-run")).stderr)
            self.assert_untouched(["gap"], *flags, expected=EXIT_GAP)
            self.assertEqual(self.target.offset("gap", 1), 0)

    def test_nothing_is_appended_to_the_keys_of_others(self):
        cases, flags = self.prepare_without_common_records("compact,delete")
        plan = self.check(EXIT_RUNTIME, *self.mirror_args(*flags, "--dry-run"))
        self.assertIn("ends-at-start, gap, named: nothing will be written, because it is compacted", plan.stderr)
        self.assert_untouched(cases, *flags)

    def test_a_merged_topic_does_not_become_compacted(self):
        _, flags = self.prepare_without_common_records("delete")
        self.source.set("named", "cleanup.policy", "compact")
        self.start(*self.mirror_args(*flags, "--until", "caught-up")).wait()
        self.assertEqual((len(self.records("named")), self.target.settings("named")["cleanup.policy"]), (4, "delete"))

    def test_nothing_deletes_in_a_merged_topic_until_it_is_confirmed(self):
        cases, flags = self.prepare_without_common_records("delete")
        self.assert_appended(cases, *flags)
        for topic in cases:
            self.source.delete_records(topic, 0, self.source.offset(topic, 0))
        purge = ("--follow-deletes", ",".join(cases))
        self.assertIn("this mirror may not have written", self.mirror(*purge).stderr)
        self.assertEqual([self.records(topic)[0] for topic in cases], [("x", "x1")] * 3)

        self.mirror("--confirm-direction", ",".join(cases))
        self.mirror(*purge)
        self.assertEqual([self.records(topic) for topic in cases], [[]] * 3)

    def assert_resumes_after_duplicates(self, producers):
        """MirrorMaker 2 has copied 40 records, was killed, and has copied some of them again."""
        repeats = [range(39, 40), range(35, 40), range(35, 43), range(10, 40), range(5, 8), range(40)]
        cases = {f"from-{again.start}-to-{again.stop}": (run_of(range(50)), run_of(range(40), again), run_of(range(again.stop, 50)))
                 for again in repeats}
        self.prepare(cases, producers)
        for topic in cases:
            self.source.commit("readers", topic, 0, 30)
        self.assert_appended(cases, "--group", "readers")
        for topic in cases:
            unread = self.records(topic)[self.target.committed("readers")[topic, 0][0]:]
            self.assertLessEqual(set(run_of(range(30, 50)).split()), {value for _, value in unread}, topic)

    def test_a_copy_resumes_after_its_duplicates(self):
        self.assert_resumes_after_duplicates(producers=(7, -1))

    def test_duplicates_may_have_a_producer_id(self):
        self.assert_resumes_after_duplicates(producers=(7, 8))

    def test_duplicates_may_follow_batches_that_equal_the_originals(self):
        self.assert_resumes_after_duplicates(producers=(-1, -1))

    def test_duplicates_count_only_if_their_place_is_certain(self):
        cases = {"repeats-at-the-source": ("a1 b2 c3 b2 d4", "a1 b2 b2"),
                 "own-record-between": ("a1 b2 c4", "a1 b2 x3 b2"),
                 "skips-a-record": ("a1 b2 c3 d4", "a1 c3 c3"),
                 "other-order": ("a1 b2 c3 d4", "c3 b2"),
                 "deleted": ("a1 a1 b2", "a1 a1 a1")}
        self.prepare(cases)
        self.source.delete_records("deleted", 0, 1)
        self.assert_untouched(cases)

    def test_a_duplicate_overrules_no_checkpoint(self):
        self.source = self.lead_with_log(self.source, [log_of("a1 b2 c3", 7)])
        self.mirror()
        self.target = self.lead_with_log(self.target, [read_log(self.target.log_dir / "orders-0"), batch_of(3, ["b2"], -1)])
        self.assertIn("something else has written", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.offset("orders", 0), 4)
