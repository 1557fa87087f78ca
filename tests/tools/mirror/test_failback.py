"""A failback after a link. The source is the promoted copy, and the target has the original."""

import itertools
import os
import re
import shlex
from typing import NamedTuple

from tests.support.api_keys import FETCH
from tests.support.kafka_wire import int16, int32
from tests.support.letter_logs import TIMESTAMP
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.record_batches import ABORT, COMMIT, CONTROL, TRANSACTIONAL, batch_at
from tests.support.two_leaders import TwoLeadersTestCase

# What becomes of a producer's transaction at the old source. The link has copied it, half of it, or nothing.
FATES = [None, ("whole", COMMIT), ("whole", ABORT), ("half", COMMIT), ("half", ABORT), ("nothing", COMMIT), ("half", "undecided")]
# What compaction has left of the transactions that promote has aborted.
LEFT = ["all", "later batches", "markers", "nothing"]
EACH_PARTITION = ("--log-level", "debug")  # otherwise many partitions with one cause share a line


class Batch(NamedTuple):
    key: bytes
    value: bytes
    producer: int = -1
    sequence: int = -1
    attributes: int = 0
    time_ms: int = TIMESTAMP

    def at(self, offset):
        producer = (self.producer, min(self.producer, 0), self.sequence)
        return batch_at(self.time_ms, [(self.key, self.value)], offset, producer=producer, attributes=self.attributes)


def plain(value):
    return Batch(value.encode(), value.encode())


def row(producer, sequence):
    value = b"row %d of %d" % (sequence, producer)
    return Batch(value, value, producer, sequence, TRANSACTIONAL)


def marker(producer, outcome, time_ms=TIMESTAMP):
    return Batch(outcome, int16(0) + int32(0), producer, -1, TRANSACTIONAL | CONTROL, time_ms)


def aborted_by_promote(producer):
    return marker(producer, ABORT, TIMESTAMP + 1)


def committed(log):
    """Returns the values that a consumer with read_committed gets. None in a log is an offset without a batch."""
    batches = [batch for batch in log if batch]

    def is_committed(at):
        ends = (later.key for later in batches[at:] if later.attributes & CONTROL and later.producer == batches[at].producer)
        return not batches[at].attributes or next(ends) == COMMIT

    return [batch.value.decode() for at, batch in enumerate(batches) if not batch.attributes & CONTROL and is_committed(at)]


def cluster_id(cluster):
    return re.search(r"cluster.id=(\S+)", (cluster.log_dir / "meta.properties").read_text())[1]


class Failover:
    """The two logs of a partition. Each producer has committed one transaction before, so its sequence does not begin at 0."""

    def __init__(self, fates, left, ends_with_plain):
        self.name = f"{fates}, {left} left, {ends_with_plain=}"
        fates = {producer: fate for producer, fate in enumerate(fates, 7) if fate}
        self.copied = [producer for producer, (part, _) in fates.items() if part != "nothing"]
        self.lost = [producer for producer in self.copied if fates[producer][1] != ABORT]
        before = [plain("first"), *(batch for producer in fates for batch in (row(producer, 0), marker(producer, COMMIT)))]
        first, second = ([row(producer, sequence) for producer in self.copied] for sequence in (1, 2))
        common = [*before, *first, plain("between"), *second, *[plain("last")] * ends_with_plain]
        rest = [row(producer, 3 if part == "half" else 1) for producer, (part, _) in fates.items() if part != "whole"]
        self.old = [*common, *rest, *(marker(producer, end) for producer, (_, end) in fates.items() if end != "undecided")]
        self.decisions = [marker(producer, COMMIT) for producer, (_, end) in fates.items() if end == "undecided"]
        aborts = [aborted_by_promote(producer) for producer in reversed(self.copied)]
        removed = {"all": [], "later batches": first, "markers": first + second, "nothing": first + second + aborts}[left]
        self.new = [None if batch in removed else batch for batch in (*common, *aborts, plain("after"))]
        self.uncopied = [value for value in committed(self.old + self.decisions) if value not in committed(self.new)]


class FailbackTest(TwoLeadersTestCase):
    work_parent = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None  # each saved partition takes several fsyncs

    def with_logs(self, cluster, topics, *flags):
        """Returns the cluster after a restart. `topics` has a list of logs for each name."""
        for topic in set(topics) - set(cluster.topics()):
            cluster.create(topic, len(topics[topic]))
        cluster.run.terminate()
        (cluster.log_dir / ".kafka_cleanshutdown").unlink()
        (cluster.log_dir / "recovery-point-offset-checkpoint").unlink(missing_ok=True)
        for topic, logs in topics.items():
            for number, log in enumerate(logs):
                directory = cluster.log_dir / f"{topic}-{number}"
                for snapshot in directory.glob("*.snapshot"):
                    snapshot.unlink()
                (directory / f"{0:020}.log").write_bytes(b"".join(batch.at(offset) for offset, batch in enumerate(log) if batch))
        return self.new_cluster(cluster.log_dir.name, *flags)

    def fail_over(self, old, new):
        self.target, self.source = self.with_logs(self.target, {"orders": [old]}), self.with_logs(self.source, {"orders": [new]})

    def mirror_args(self, *extra):
        return super().mirror_args("--uncopied-dir", self.work / self._testMethodName / "it's saved", *extra)

    def replay(self, run, *extra):
        """Runs the command that the mirror has printed."""
        (command,) = re.findall(r"to the source too.*: slipstream (.*)", run.stderr)
        return self.check(EXIT_DONE, *shlex.split(command), *extra)

    def test_each_committed_record_reaches_both_clusters(self):
        cases = {"kept": [], "compacted": []}
        for fates, left, ends_with_plain in itertools.product(itertools.combinations_with_replacement(FATES, 2), LEFT, (False, True)):
            cases["kept" if left == "all" else "compacted"].append(Failover(fates, left, ends_with_plain))
        partitions = [(topic, number, case) for topic in cases for number, case in enumerate(cases[topic])]

        def logs(of):
            return {topic: [of(case) for case in cases[topic]] for topic in cases}

        self.source = self.with_logs(self.source, logs(lambda case: case.new))
        self.target = self.with_logs(self.target, logs(lambda case: case.old))
        for cluster in self.source, self.target:
            cluster.set("compacted", "cleanup.policy", "compact")
        waiting = self.start(*self.mirror_args("--start-at", "common-end"))
        undecided = {f"{topic}-{number}" for topic, number, case in partitions if case.decisions}
        wait_until(lambda: set(re.findall(r"(\S+) waits: a transaction is still open", waiting.stderr)) == undecided
                   and "never copied" in waiting.stderr, lambda: f"a wait for each undecided transaction: {waiting}")
        waiting.kill()
        self.target = self.with_logs(self.target, logs(lambda case: case.old + case.decisions))
        run = self.mirror("--start-at", "common-end", *EACH_PARTITION)
        self.replay(run, "--replace-newer-values")
        said = dict(re.findall(r"(\S+): (\d+ records? of the target .*)", run.stderr))
        for topic, number, case in partitions:
            with self.subTest(case.name):
                self.assertEqual(list(self.source.read(topic, number).values())[sum(map(bool, case.new)):], case.uncopied)
                self.assertEqual(list(self.target.read(topic, number).values())[len(case.old + case.decisions):], ["after"])
                line = said.get(f"{topic}-{number}", "0")
                self.assertEqual(int(line.split()[0]), len(case.uncopied))
                self.assertEqual([int(producer) for producer in re.findall(r"producer (\d+) from offset", line)], case.lost)

    def gate(self, expected, source, target):
        return self.check(expected, "verify", "--complete", "--source", source.proxy.address, "--target", target.proxy.address,
                          "--topic", "orders").stdout

    def test_a_lost_commit_stops_the_mirror_and_is_never_proven(self):
        """The last records of both logs are the same, or an application has produced the transaction again."""
        common = [row(7, 0), *(plain(f"common {number}") for number in range(20))]
        self.fail_over([*common, marker(7, COMMIT)], [*common, aborted_by_promote(7), plain("after")])
        self.assertIn("orders-0 has records that were never copied: 1 transaction that only the target has committed "
                      "(producer 7 from offset 0). ", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.gate(EXIT_DIVERGENCE, self.source, self.target)
        run = self.mirror("--start-at", "common-end")
        self.assertIn("the records that the failback has saved", self.gate(EXIT_DIVERGENCE, self.source, self.target))
        self.replay(run)
        self.mirror()
        self.assertRegex(self.gate(EXIT_DONE, self.source, self.target), "accepted +partition orders-0")
        self.gate(EXIT_DIVERGENCE, self.target, self.source)

    def test_records_that_were_produced_again_pass_for_no_copies(self):
        rows = [row(7, sequence) for sequence in range(20)]
        again = [batch._replace(producer=8) for batch in (*rows, marker(7, COMMIT))]
        self.fail_over([*rows, marker(7, COMMIT)], [*rows[:2], aborted_by_promote(7), plain("after"), *again])
        self.assertIn("never copied: offsets 2 to 20, and 1 transaction", self.mirror(expected=EXIT_RUNTIME).stderr)

    def test_rows_that_repeat_pass_for_no_copies(self):
        """Each cluster's producer writes the same rows again and again. The link has copied 40, and the old source has 40 more."""
        def rows(period, producer, count):
            return [plain(f"row {at % period}")._replace(producer=producer, sequence=at, time_ms=TIMESTAMP + at % period)
                    for at in range(count)]

        cases = [(period, start, own) for period, start, own in itertools.product((1, 4, 40), (0, 39), (0, 2, 16, 40)) if start or own < 40]
        self.target = self.with_logs(self.target, {"rows": [rows(period, 7, 80) for period, _, _ in cases]})
        self.source = self.with_logs(self.source, {"rows": [rows(period, 7, 40) + rows(period, 8, own) for period, _, own in cases]})
        for number, (_, start, _) in enumerate(cases):
            self.source.delete_records("rows", number, start)
        run = self.mirror("--start-at", "common-end", *EACH_PARTITION)
        said = dict(re.findall(r"rows-(\d+): (\d+) records of the target were never", run.stderr))
        for number, case in enumerate(cases):
            with self.subTest(case):
                self.assertEqual((said.get(str(number)), len(self.target.read("rows", number))), ("40", 80 + case[2]))

    def test_an_abort_marker_alone_shows_the_copy(self):
        self.fail_over([row(7, 0), row(7, 1), marker(7, COMMIT)], [None, None, aborted_by_promote(7), plain("after")])
        self.assertIn("2 records written", self.replay(self.mirror("--start-at", "common-end", "--accept-keys", "orders")).stdout)

    def test_logs_without_a_common_batch_are_judged_by_the_links_note(self):
        """The copy was empty at the failover, or the clusters have removed the common records since. Records in doubt are kept apart."""
        common, late, after = ([plain(f"{word} {number}") for number in range(3)] for word in ("common", "late", "after"))
        rows, commit, abort = [row(7, 0), row(7, 1)], marker(7, COMMIT), aborted_by_promote(7)
        cases = [  # both logs, their log start offsets, the records that were never copied, and the unproven ones
            (late, [], 0, 0, late, []), (late, after, 0, 0, late, []), (common + late, common + after, 3, 3, late, []),
            (common + late, common + after, 0, 4, late[1:], common + late[:1]), (common + late, common + after + after, 0, 6, [], common + late),
            (common + late, common + after + after, 0, 7, [], common + late),
            ([*rows, commit], [*rows, abort, *after], 0, 3, [], [*rows, commit]),
            ([*rows, commit, *late], [*rows, abort, *after], 0, 2, late, [*rows, commit]),
            ([*rows, commit], [*rows[:1], abort, *after], 0, 1, [rows[1], commit], [rows[0], commit]),
            (common + late, [None] * 4 + after, 0, 0, late[1:], common + late[:1]), (common + late, [None] * 6 + after, 0, 0, [], common + late)]
        self.target = self.with_logs(self.target, {"orders": [case[0] for case in cases]})
        self.source = self.with_logs(self.source, {"parted": [case[1] for case in cases]})
        for number, (_, _, old_start, new_start, _, _) in enumerate(cases):
            self.target.delete_records("orders", number, old_start)
            self.source.delete_records("parted", number, new_start)
        flags = ("--exclude", "orders", "--rename", "parted=orders", "--on-gap", "continue", "--accept-keys", "parted", *EACH_PARTITION)
        self.assertNotIn("never copied", self.mirror(*flags, expected=EXIT_RUNTIME).stderr, "no link has noted an origin")
        self.source.commit("slipstream-mirror-settings", "parted", 0, 0, f"own retention.ms=-1\norigin {cluster_id(self.target)} orders 1\n")
        refused = self.mirror(*flags, expected=EXIT_RUNTIME).stderr
        run = self.mirror(*flags, "--start-at", "common-end")
        self.replay(run)
        replayed = [list(self.source.read("parted", number).values()) for number in range(len(cases))]
        (apart,) = set(re.findall(r"and so does (.*/unproven/.*)/orders-\d+", run.stderr))
        self.check(EXIT_DONE, "produce", "--bootstrap-server", self.source.proxy.address, "--from-log-dir", apart)
        counts = {int(number): int(count) for number, count in re.findall(r"parted-(\d+): (\d+) records? of the target may never", run.stderr)}
        for number, (old, new, old_start, new_start, saved, unproven) in enumerate(cases):
            with self.subTest(number):
                (question,) = set(re.findall(rf"parted-{number} is not mirrored any more: .*", refused))
                self.assertEqual(("were never copied" in question, "may never have been copied" in question), (bool(saved), bool(unproven)))
                self.assertEqual(counts.get(number, 0), len(committed(unproven)))
                self.assertEqual(replayed[number][sum(map(bool, new[new_start:])):], committed(saved))
                self.assertEqual(list(self.source.read("parted", number).values())[len(replayed[number]):], committed(unproven))
                self.assertEqual(list(self.target.read("orders", number).values())[len(old) - old_start:], committed(new[new_start:]))

    def test_a_failback_names_the_topics_that_only_the_target_has(self):
        self.fail_over([plain("common")], [plain("common"), plain("after")])
        for topic in "new", "unselected":
            self.target.create(topic)
        self.assertNotIn("only the target has", self.mirror().stderr, "it is no failback")
        for group, note in ("settings", "origin {} orders 1\n"), ("origins", "{0} 1,ended={0}"):
            with self.subTest(group):
                self.source.commit(f"slipstream-mirror-{group}", "orders", 0, 0, note.format(cluster_id(self.target)))
                self.assertEqual(re.findall("only the target has (.*?), and", self.mirror("--exclude", "unselected").stderr), ["topic new"])
                self.source.commit(f"slipstream-mirror-{group}", "orders", 0, 0, "")

    def test_older_records_are_not_read(self):
        """The producer's previous transaction lies before them."""
        common = [row(7, 0), marker(7, COMMIT), *(plain(f"{number:100}") for number in range(1000)), row(7, 1), plain("last")]
        self.fail_over([*common, marker(7, COMMIT)], [*common, aborted_by_promote(7), plain("after")])
        offsets = []

        def note(call):
            offsets.extend(partition["offset"] for topic in call.request["topics"] for partition in topic["partitions"])
            return call.forward()

        self.source.proxy.rules = self.target.proxy.rules = {FETCH: note}
        self.assertIn("(producer 7 from offset 1002)", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertGreater(min(offsets), 900)

    def test_saved_records_know_both_names(self):
        self.target = self.with_logs(self.target, {"sales": [[plain("common"), plain("lost")]]})
        self.source = self.with_logs(self.source, {"orders": [[plain("common"), plain("after")]], "sales": [[plain("unrelated")]]})
        run = self.mirror("--exclude", "sales", "--rename", "orders=sales", "--start-at", "common-end")
        self.assertIn("lost", self.check(EXIT_DONE, "dump", "--deep", re.search("and so does (.*)", run.stderr)[1]).stdout)
        for name in "sales", "orders":
            self.assertIn("sales-0 would be written to orders-0", self.replay(run, "--dry-run", "--topic", name).stdout)
        self.replay(run)
        self.assertEqual([list(self.source.read(topic, 0).values()) for topic in ("orders", "sales")], [["common", "after", "lost"], ["unrelated"]])
        log_dir = shlex.split(re.search("--from-log-dir (.*)", run.stderr)[1])[0]
        self.check(EXIT_DONE, "produce", "--bootstrap-server", self.target.proxy.address, "--from-log-dir", log_dir)
        self.assertEqual(list(self.target.read("sales", 0).values()), ["common", "lost", "after", "lost"], "its own cluster knows the old name")

    def test_each_run_names_a_replaced_timestamp_type(self):
        self.fail_over([plain("common")], [plain("common"), plain("after")])
        self.target.set("orders", "message.timestamp.type", "LogAppendTime")
        for _ in range(3):
            self.assertEqual(self.mirror().stderr.count("orders: the target had message.timestamp.type=LogAppendTime"), 1)
