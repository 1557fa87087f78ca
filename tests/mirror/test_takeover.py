"""Without a checkpoint, the records decide whether the target's topic is a copy."""

import itertools

from tests.support.kafka_wire import crc32c, data, int8, int16, int32, int64, varint
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_RUNTIME
from tests.support.two_leaders import TwoLeadersTestCase

HOLE = "-"


def key_and_value(word):
    """The record "a3" has the key a and the time 3. "a3!" is a tombstone."""
    return word[0], None if word.endswith("!") else word


def time_of(word):
    return int(word[1:].rstrip("!"))


def batch_of(offset, words, producer):
    kept = {delta: word for delta, word in enumerate(words) if word != HOLE}
    records = b""
    for delta, word in kept.items():
        fields = (varint(-1) if text is None else varint(len(text)) + text.encode() for text in key_and_value(word))
        record = int8(0) + varint(time_of(word)) + varint(delta) + b"".join(fields) + varint(0)
        records += varint(len(record)) + record
    stamp = int64(producer) + int16(min(producer, 0)) + int32(offset if producer >= 0 else -1)
    content = int16(0) + int32(len(words) - 1) + int64(0) + int64(max(map(time_of, kept.values()))) + stamp + int32(len(kept)) + records
    return int64(offset) + data(int32(0) + int8(2) + crc32c(content).to_bytes(4, "big") + content)


def log_of(text, producer):
    """Spaces separate batches, and commas the records of a batch. A hyphen is an offset that compaction has removed."""
    log, offset = b"", 0
    for words in (batch.split(",") for batch in text.split()):
        if words != [HOLE]:
            log += batch_of(offset, words, producer)
        offset += len(words)
    return log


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

    def assert_untouched(self, cases, *flags):
        before = {topic: (self.records(topic), self.target.settings(topic)) for topic in cases}
        for topic in cases:
            self.source.set(topic, "max.message.bytes", 2_000_000)
        run = self.mirror(*flags, expected=EXIT_RUNTIME)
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
                 "match-is-far-back": (f"b0 {'- ' * 40} a41", f"b0 {run_of(range(1, 41))}", "a41")}
        self.prepare(cases, policy="compact")
        self.assert_appended(cases)

    def test_the_user_names_a_copy_without_any_match(self):
        cases = {"replaced": ("- - a3 b4", "a1 b2", "a3 b4")}
        self.prepare(cases, policy="compact")
        self.assert_untouched(cases)
        self.assert_appended(cases, "--start-at", "replaced=beginning")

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
