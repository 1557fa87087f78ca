"""`slipstream mirror` between embedded leaders."""

import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import time

from tests.support.api_keys import FETCH, JOIN_GROUP, PRODUCE, SYNC_GROUP
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, EXIT_RUNTIME, ProgramTestCase, Slipstream, program, wait_until
from tests.support.record_batches import ABORT, COMMIT, TRANSACTIONAL, batch_of_one, end_of_transaction
from tests.tools.mirror.request_gate import Gate


def busy_seconds(run: Slipstream) -> float:
    """Returns how long the main thread has run, or waited for a core. Returns 0 if the kernel does not count that."""
    with contextlib.suppress(FileNotFoundError):
        return sum(map(int, pathlib.Path(f"/proc/{run.process.pid}/schedstat").read_text().split()[:2])) / 1e9
    return 0


class MirrorRunsTest(ProgramTestCase):
    @classmethod
    def new_broker(cls, name, *flags, proxy=None):
        """Returns its address. The port stays reserved, since some brokers restart."""
        return cls.lead(name, *flags, listen=f"127.0.0.1:{free_port_range(1)}", proxy=proxy).address

    @classmethod
    def set_up_class(cls):
        cls.source = cls.new_broker("source", "--generate", "orders:40:1MB")

    def test_a_start_reads_no_record_where_nothing_has_moved(self):
        gate = Gate(0, FETCH)
        self.addCleanup(gate.close)
        self.new_broker("noted", proxy=gate)
        flags = ("mirror", "--source", self.source, "--target", gate.address, "--topic", "orders")
        self.assertIn("records of 40 partitions", self.check(EXIT_DONE, *flags, "--until", "caught-up", seconds=60).stdout)
        run = self.start(*flags)
        run.wait_for_output("40/40 partitions caught up")
        self.assertEqual(run.terminate(), EXIT_DONE)
        self.assertIn("0 B, 0 records of 40 partitions", run.stdout)
        self.assertEqual(gate.seen, 0)

    def test_a_run_without_news_waits_for_nothing(self):
        """The notes are stored already, so the run has no reason to wait for them at its end."""
        source, target = self.lead("without-news", "--generate", "orders:40:1MB"), self.lead("at-rest")
        flags = ("mirror", "--source", source.address, "--target", target.address, "--topic", "orders", "--until", "caught-up")
        self.check(EXIT_DONE, *flags)

        def idle_seconds():
            """Returns the time of a run, less the time in which the mirror or a broker was busy. A slow machine adds only to the latter."""
            began, busy_before = time.monotonic(), busy_seconds(source) + busy_seconds(target)
            run = self.start(*flags)
            os.waitid(os.P_PID, run.process.pid, os.WEXITED | os.WNOWAIT)  # leaves its figures in /proc
            idle = time.monotonic() - began - (sum(map(busy_seconds, (run, source, target))) - busy_before)
            self.assertEqual(run.wait(), EXIT_DONE, str(run))
            return idle

        wait_until(lambda: idle_seconds() < 1.5, "a run that does not wait")  # a busy disk may need several

    def test_new_copies_begin_where_the_user_says(self):
        source, target = self.new_broker("history", "--auto-create", "--generate", "history:2:100KB"), self.new_broker("from-now", "--auto-create")
        flags = ("mirror", "--source", source, "--target", target, "--topic", "history.*", "--start-at", "end", "--until", "caught-up")
        self.assertIn("0 B, 0 records of 2 partitions", self.check(EXIT_DONE, *flags).stdout)
        for topic in ("history", "history-of-later"):
            subprocess.run([program(), "produce", "--bootstrap-server", source, "--topic", topic], input="new\n", text=True, check=True)
        self.assertIn(", 2 records of 3 partitions", self.check(EXIT_DONE, *flags).stdout)
        lacking = self.check(EXIT_DIVERGENCE, "verify", "--records", f"kafka://{source}/history", f"kafka://{target}/history")
        self.assertRegex(lacking.stderr, "beginning: .*more records.*begins later")

    def test_a_group_gets_its_place_in_a_copy_that_begins_later(self):
        """The group gets its offset before the first record is copied, and the mirror does not warn about it."""
        source, target = self.new_broker("read", "--auto-create"), self.new_broker("unread")
        self.produce(source, "novel", *"abcdef")
        reader = self.start("-b", source, "-G", "readers", "-X", "auto.offset.reset=earliest", "-c", "3", "novel", command="kcat")
        self.assertEqual(reader.wait(), EXIT_DONE)
        run = self.check(EXIT_DONE, "mirror", "--source", source, "--target", target, "--topic", "novel", "--group", "readers",
                         "--start-at", "end", "--until", "caught-up")
        self.assertNotIn("offsets of group", run.stderr)
        self.produce(source, "novel", "g")
        self.check(EXIT_DONE, "mirror", "--source", source, "--target", target, "--topic", "novel", "--until", "caught-up")
        moved = self.start("-b", target, "-G", "readers", "-X", "auto.offset.reset=latest", "-c", "1", "novel", command="kcat")
        self.assertEqual((moved.wait(), moved.stdout), (EXIT_DONE, "g\n"))

    def produce(self, address, topic, *lines, keyed=False):
        flags = ("--property", "parse.key=true", "--property", "parse.headers=true", "--property", "headers.delimiter=|") if keyed else ()
        subprocess.run([program(), "produce", "--bootstrap-server", address, "--topic", topic, *flags], input="\n".join(lines) + "\n",
                       text=True, check=True)

    def copy_back(self, source, target, topic, expected, *flags, uncopied="uncopied"):
        return self.check(expected, "mirror", "--source", source, "--target", target, "--topic", topic, "--until", "caught-up",
                          "--uncopied-dir", self.work / uncopied, *flags)

    def records(self, address, topic):
        """Reads up to the log end offset. `slipstream consume` could only wait for a pause, which a busy machine causes too."""
        run = self.check(EXIT_DONE, "-C", "-e", "-q", "-b", address, "-t", topic, "-f", r"%T\t%h\t%k\t%s\n", "-X", "fetch.wait.max.ms=10",
                         "-X", "isolation.level=read_uncommitted", "-X", "check.crcs=true", command="kcat")
        return run.stdout.splitlines()

    def test_a_failback_after_an_unplanned_failover(self):
        """The old source has records that were never copied. They stay, are kept in files, and the others arrive behind them."""
        east, west = self.new_broker("east", "--auto-create"), self.new_broker("west")
        self.produce(east, "ledger", "copied-1", "copied-2")
        self.copy_back(east, west, "ledger", EXIT_DONE)
        self.produce(east, "ledger", "a:1|key\tonly-in-the-east", keyed=True)
        only_in_the_east = self.records(east, "ledger")[2]
        self.produce(west, "ledger", "after-the-failover")
        refused = self.copy_back(west, east, "ledger", EXIT_RUNTIME)
        self.assertRegex(refused.stderr, "ledger-0 has records from offset 2 to 2 that were never copied.*--start-at common-end")
        kept = self.copy_back(west, east, "ledger", EXIT_DONE, "--start-at", "common-end")
        command = re.search(r"slipstream (produce --bootstrap-server \S+ --from-log-dir (\S+))", kept.output)
        self.assertIsNotNone(command, str(kept))
        self.copy_back(west, east, "ledger", EXIT_DONE)
        log = b"".join(path.read_bytes() for path in sorted((self.work / "east" / "ledger-0").glob("*.log")))
        order = [b"copied-1", b"copied-2", b"only-in-the-east", b"after-the-failover"]
        self.assertEqual([log.count(text) for text in order], [1] * 4)
        self.assertEqual(sorted(order, key=log.index), order)

        file = pathlib.Path(command[2], "ledger-0", "00000000000000000002.log")
        self.assertIn(file.read_bytes(), log)
        self.assertIn("only-in-the-east", self.check(EXIT_DONE, "dump", "--deep", file.parent).stdout)
        self.assertIn("1 record written", self.check(EXIT_DONE, *command[1].split()).stdout)
        self.assertIn("nothing to write", self.check(EXIT_DONE, *command[1].split()).stdout)
        self.assertEqual(self.records(west, "ledger")[3:], [only_in_the_east])

    def change(self, name, address, change, *flags):
        """Changes the log dir of a leader while it is down. `flags`: more of them from now on."""
        run = next(run for run in self.runs if run.running and str(self.work / name) in run.args)
        self.assertEqual(run.terminate(), EXIT_DONE)
        change(self.work / name)
        self.lead(name, *flags, listen=address)

    def delete_records(self, name, address, topic, before):
        """As retention does."""
        self.change(name, address, lambda log_dir: (log_dir / "log-start-offset-checkpoint").write_text(f"0\n1\n{topic} 0 {before}\n"))

    def append(self, name, address, topic, *batches):
        """As clients do that write in transactions, which `lead` does not coordinate."""
        def write(log_dir):
            (log_dir / ".kafka_cleanshutdown").unlink()  # so that it looks at what is there
            with (log_dir / f"{topic}-0" / f"{0:020}.log").open("ab") as log:
                log.write(b"".join(batches))

        self.change(name, address, write)

    def fail_over(self, name):
        """The old and the new source, which have two records in common. The old one has two more, which were never copied."""
        old, new = self.new_broker(f"{name}-old", "--auto-create"), self.new_broker(f"{name}-new")
        self.produce(old, name, "copied-1", "copied-2")
        self.copy_back(old, new, name, EXIT_DONE)
        self.produce(old, name, "lost-1", "lost-2")
        return old, new

    def values(self, address, topic):
        return [line.split("\t")[-1] for line in self.records(address, topic)]

    def test_a_failback_after_the_old_source_has_deleted_records(self):
        """The failback must end even if the last records that both clusters have in common have expired."""
        old, new = self.fail_over("expired")
        self.produce(new, "expired", "new")
        self.delete_records("expired-old", old, "expired", 3)
        self.assertIn("has records from offset 3 to 3 that were never copied", self.copy_back(new, old, "expired", EXIT_RUNTIME).stderr)
        self.delete_records("expired-old", old, "expired", 4)
        self.assertIn("has deleted offsets 2 to 3, which were never copied", self.copy_back(new, old, "expired", EXIT_RUNTIME).stderr)
        self.copy_back(new, old, "expired", EXIT_DONE, "--start-at", "common-end")
        self.assertEqual(self.values(old, "expired"), ["new"])

    def test_a_failback_after_the_new_source_has_deleted_records(self):
        """The mirror still reports the records that only the old source has."""
        old, new = self.fail_over("short")
        self.produce(new, "short", "deleted", "new")
        self.delete_records("short-new", new, "short", 3)
        self.assertIn("has records from offset 2 to 3 that were never copied", self.copy_back(new, old, "short", EXIT_RUNTIME).stderr)
        gap = self.copy_back(new, old, "short", EXIT_GAP, "--start-at", "common-end")
        self.assertRegex(gap.stderr, "2 records of the target were never copied(?s:.*)deleted everything below offset 3")
        self.copy_back(new, old, "short", EXIT_DONE, "--start-at", "common-end", "--on-gap", "continue")
        self.assertEqual(self.values(old, "short"), ["copied-1", "copied-2", "lost-1", "lost-2", "new"])

    def test_a_failback_copies_a_transaction_that_was_still_open(self):
        """The open transaction does not count as copied, and does not hide the uncopied records of the old source."""
        old, new = self.fail_over("open-end")
        self.append("open-end-new", new, "open-end", batch_of_one(2, b"in a transaction", attributes=TRANSACTIONAL))
        self.assertIn("has records from offset 2 to 3 that were never copied", self.copy_back(new, old, "open-end", EXIT_RUNTIME).stderr)
        self.append("open-end-new", new, "open-end", end_of_transaction(3, COMMIT))
        self.copy_back(new, old, "open-end", EXIT_DONE, "--start-at", "common-end")
        self.assertEqual(self.values(old, "open-end")[2:], ["lost-1", "lost-2", "in a transaction"])

    def test_a_failback_notices_who_writes_before_its_first_record(self):
        """The mirror must not take a client's record for one that an earlier mirror still has in flight."""
        old, new = self.fail_over("busy")
        self.produce(new, "busy", "new")
        gate = Gate(100, PRODUCE)
        self.addCleanup(gate.close)
        self.change("busy-old", old, lambda log_dir: None, "--advertise", gate.address)
        gate.connect_to(int(old.rpartition(":")[2]))
        run = self.start("mirror", "--source", new, "--target", gate.address, "--topic", "busy", "--start-at", "busy-0=2",
                         "--uncopied-dir", self.work / "uncopied")
        wait_until(lambda: gate.seen, lambda: f"the first batch of {run}")
        gate.passes_new = True
        self.produce(gate.address, "busy", "a client's")
        gate.let_all_pass()
        run.wait_for_output("busy-0 is not mirrored any more: something else has written to the target's busy-0")
        run.terminate()

    def test_an_aborted_transaction_at_the_target_doubles_nothing(self):
        """Aborted records are no reason to warn that the target has duplicates."""
        source, target = self.new_broker("plain", "--auto-create"), self.new_broker("aborted")
        self.produce(source, "calm", "first")
        self.copy_back(source, target, "calm", EXIT_DONE)
        self.append("aborted", target, "calm", batch_of_one(1, b"aborted", attributes=TRANSACTIONAL), end_of_transaction(2, ABORT))
        self.produce(source, "calm", "second")
        self.assertNotIn("twice", self.copy_back(source, target, "calm", EXIT_DONE).stderr)
        self.assertEqual(self.values(target, "calm"), ["first", "aborted", "second"])  # as a consumer gets them by default

    def test_records_count_as_copied_though_the_response_was_lost(self):
        """Old records are not sent again, since a leader may have forgotten their producer. The mirror looks what the target has."""
        source = self.new_broker("aged", "--auto-create")
        gate = Gate(0, PRODUCE)
        self.addCleanup(gate.close)
        self.new_broker("forgetful", proxy=gate)
        self.produce(source, "aged", "creates the topic")
        self.copy_back(source, gate.address, "aged", EXIT_DONE)
        log = self.work / "aged-records" / "aged-0" / f"{0:020}.log"
        log.parent.mkdir(parents=True)
        log.write_bytes(b"".join(batch_of_one(offset, b"old") for offset in range(5)))
        self.check(EXIT_DONE, "produce", "--bootstrap-server", source, "--from-log-dir", log.parent.parent)
        gate.loses = 1
        self.assertIn(", 5 records of 1 partitions", self.copy_back(source, gate.address, "aged", EXIT_DONE).stdout)
        self.assertEqual(gate.loses, 0)

    def test_a_mirror_that_runs_on_after_a_failover_stops(self):
        """If it copied on after the records that clients write to the target, a failback would leave those records out."""
        east, west = self.new_broker("east-again", "--auto-create"), self.new_broker("west-again")
        self.produce(east, "journal", "copied")
        self.copy_back(east, west, "journal", EXIT_DONE)
        running = self.start("mirror", "--source", east, "--target", west, "--topic", "journal")
        running.wait_for_output("1/1 partitions caught up")
        self.produce(west, "journal", "after-the-failover")
        self.produce(east, "journal", "too-late")
        running.wait_for_output("journal-0 is not mirrored any more: something else has written to the target's journal-0")
        running.terminate()
        self.copy_back(west, east, "journal", EXIT_DONE)
        dump = self.check(EXIT_DONE, "dump", "--deep", self.work / "east-again" / "journal-0").stdout
        self.assertEqual((dump.count("after-the-failover"), dump.count("too-late")), (1, 1))

    def test_each_failover_keeps_its_own_records(self):
        """Those of one cluster lie in one log dir, and a record is written to the new source once."""
        clusters = [self.new_broker("north", "--auto-create"), self.new_broker("south")]
        self.produce(clusters[0], "diary", "begin")
        self.copy_back(*clusters, "diary", EXIT_DONE)
        log_dirs = []
        (self.work / "file").touch()
        for number in range(3):
            old, new = clusters
            self.produce(old, "diary", f"lost-{number}")
            self.produce(new, "diary", f"new-{number}")
            not_kept = self.copy_back(new, old, "diary", EXIT_RUNTIME, "--start-at", "common-end", uncopied="file")
            self.assertRegex(not_kept.stderr, "cannot be kept in a file.*--uncopied-dir")
            kept = self.copy_back(new, old, "diary", EXIT_DONE, "--start-at", "common-end")
            command = re.search(r"slipstream (produce \S+ \S+ --from-log-dir (\S+))", kept.output)
            log_dirs.append(command[2])
            self.assertIn("1 record written", self.check(EXIT_DONE, *command[1].split()).stdout)
            self.copy_back(new, old, "diary", EXIT_DONE)
            self.assertEqual(sum(line.endswith(f"lost-{number}") for line in self.records(new, "diary")), 1)
            clusters = [new, old]
        self.assertEqual(log_dirs[0], log_dirs[2])
        self.assertNotEqual(log_dirs[0], log_dirs[1])

    def test_the_records_of_a_log_dir_wait_for_the_end_of_a_transaction(self):
        """A run stops at an open transaction. A later run writes the remaining records after the commit."""
        target = self.new_broker("waiting", "--auto-create")
        self.produce(target, "open", "there")
        log = self.work / "growing" / "open-0" / f"{0:020}.log"
        log.parent.mkdir(parents=True)
        log.write_bytes(batch_of_one(0, b"before") + batch_of_one(1, b"within", attributes=TRANSACTIONAL) + batch_of_one(2, b"behind"))
        command = ("produce", "--bootstrap-server", target, "--from-log-dir", self.work / "growing")
        for written in (1, 0):
            self.assertRegex(self.check(EXIT_RUNTIME, *command).stderr, f"{written} records were written.*transaction.*open-0, offset 1")
        with log.open("ab") as file:
            file.write(end_of_transaction(3, COMMIT))
        self.assertIn("2 records written", self.check(EXIT_DONE, *command).stdout)
        self.assertEqual([line.split("\t")[-1] for line in self.records(target, "open")], ["there", "before", "within", "behind"])

    def test_a_transaction_without_an_end_can_be_left_out(self):
        target = self.new_broker("ending", "--auto-create")
        self.produce(target, "cut", "there")
        log = self.work / "final" / "cut-0" / f"{0:020}.log"
        log.parent.mkdir(parents=True)
        log.write_bytes(batch_of_one(0, b"before") + batch_of_one(1, b"within", attributes=TRANSACTIONAL) + batch_of_one(2, b"behind"))
        command = ("produce", "--bootstrap-server", target, "--from-log-dir", self.work / "final")
        self.assertIn("add --skip-open-transactions", self.check(EXIT_RUNTIME, *command).stderr)
        self.assertIn("1 record written", self.check(EXIT_DONE, *command, "--skip-open-transactions").stdout)
        self.assertEqual(self.values(target, "cut"), ["there", "before", "behind"])

    def test_a_failback_after_a_link(self):
        """An exact copy has no notes of a mirror: the offsets tell where it ended."""
        old = self.new_broker("linked", "--generate", "exact:1:100KB")
        copy = shutil.copytree(self.work / "linked", self.work / "promoted", ignore=shutil.ignore_patterns(".lock"))
        properties = (copy / "meta.properties").read_text()
        (copy / "meta.properties").write_text(re.sub("(cluster.id=).{4}", r"\1west", properties))
        new = self.new_broker("promoted")
        self.produce(old, "exact", "only-in-the-old")
        self.produce(new, "exact", "after-the-failover", "and-another")
        self.assertRegex(self.copy_back(new, old, "exact", EXIT_RUNTIME).stderr, "exact-0 has records from offset .* that were never copied")
        kept = self.copy_back(new, old, "exact", EXIT_DONE, "--start-at", "common-end")
        self.assertRegex(kept.output, "exact-0: 1 record of the target was never copied")
        self.copy_back(new, old, "exact", EXIT_DONE)
        values = [line.split("\t")[-1] for line in self.records(old, "exact")[-3:]]
        self.assertEqual(values, ["only-in-the-old", "after-the-failover", "and-another"])

    def test_waiting_batches_share_produce_requests(self):
        """Batches that pile up while requests are on their way share the next requests."""
        source = self.new_broker("live", "--generate", "live:1:1000")
        gate = Gate(0, PRODUCE)
        self.addCleanup(gate.close)
        target = self.new_broker("distant", proxy=gate)
        run = self.start("mirror", "--source", source, "--target", gate.address, "--topic", "live")
        run.wait_for_output("1/1 partitions caught up")
        gate.requests = 10_000
        produce = [program(), "produce", "--bootstrap-server", source, "--topic", "live", "--producer-property", "linger.ms=0"]
        with subprocess.Popen(produce, stdin=subprocess.PIPE, text=True, bufsize=1) as producer:
            for number in range(3000):  # each becomes a batch of its own
                producer.stdin.write(f"{number}\n")
                time.sleep(0.001)
        self.assertEqual(producer.returncode, EXIT_DONE)
        gate.let_all_pass()
        clusters = (f"kafka://{source}/live", f"kafka://{target}/live")
        wait_until(lambda: self.start("verify", "--records", "--max-lag", "0", *clusters).wait() == EXIT_DONE,
                   lambda: f"all records at the target of {run}")
        self.assertLess(gate.seen, 100, "produce requests")

    def test_a_first_batch_on_its_way_is_not_written_again_by_the_next_mirror(self):
        source = self.new_broker("shared", "--generate", "shared:2:100KB")
        gate = Gate(100, PRODUCE)
        self.addCleanup(gate.close)
        target = self.new_broker("slow", proxy=gate)
        flags = ("mirror", "--source", source, "--target", gate.address, "--topic", "shared", "--group-id", "copiers")
        runs = [self.start(*flags)]
        wait_until(lambda: gate.seen, lambda: f"the first batches of {runs[0]}")
        syncs_before = gate.arrived[SYNC_GROUP]
        runs.append(self.start(*flags))
        wait_until(lambda: gate.arrived[SYNC_GROUP] >= syncs_before + 2, lambda: f"a rebalance of {runs[0]} and {runs[1]}")
        time.sleep(1)  # the first mirror must not hand over meanwhile
        gate.let_all_pass()
        for run in runs:
            run.wait_for_output("1/1 partitions caught up")
            self.assertNotIn("not mirrored any more", run.output)
        for run in runs:
            run.terminate()
            run.wait()
        self.check(EXIT_DONE, "verify", "--records", "--max-lag", "0", f"kafka://{source}/shared", f"kafka://{target}/shared")

    def test_a_refused_group_is_named_once(self):
        gate = Gate(0, JOIN_GROUP)
        self.addCleanup(gate.close)
        target = self.new_broker("group-in-use", "--generate", "other:1:1000", proxy=gate)
        consumer = self.start("-b", target, "-G", "copiers", "other", command="kcat")  # consumers and mirrors cannot share a group
        consumer.wait_for_output("Group copiers rebalanced")
        run = self.start("mirror", "--source", self.source, "--target", target, "--topic", "orders", "--group-id", "copiers")
        run.wait_for_output("cannot join group copiers: .*trying again")
        tries_before = gate.seen
        wait_until(lambda: gate.seen >= tries_before + 4, lambda: f"four more tries of {run}")
        self.assertEqual(run.output.count("cannot join group"), 1, str(run))

    def test_a_topic_that_the_target_refuses_ends_the_run(self):
        run = self.check(EXIT_RUNTIME, "mirror", "--source", self.source, "--target", self.new_broker("refusing"), "--topic", "orders",
                         "--replication-factor", "3", "--until", "caught-up", seconds=60)
        self.assertRegex(run.stderr, "the target refuses to create topic orders: INVALID_REPLICATION_FACTOR")

    def test_a_batch_above_segment_bytes_names_that_setting(self):
        """Advice to raise max.message.bytes would not help here."""
        source, target = self.new_broker("large", "--auto-create"), self.new_broker("segments")
        self.produce(source, "bulk", "x" * 5000)
        run = self.check(EXIT_RUNTIME, "mirror", "--source", source, "--target", target, "--topic", "bulk", "--until", "caught-up",
                         "--topic-config", "segment.bytes=2000")
        self.assertRegex(run.stderr, "RECORD_LIST_TOO_LARGE: .*; raise segment.bytes of topic bulk there")

    def test_a_lost_source_and_its_return_are_reported_once(self):
        flags = ("lead", "--log-dir", self.work / "lost", "--listen")
        source = self.start(*flags, f"127.0.0.1:{free_port_range(1)}", "--generate", "few:1:1MB")
        address = source.wait_for_output(r"listening on (\S+)")[1]
        run = self.start("mirror", "--source", address, "--target", self.new_broker("lonely"), "--topic", "few")
        run.wait_for_output("1/1 partitions caught up")
        source.kill()
        run.wait_for_output("source: .*; trying again")
        run.wait_for_output("0/1 partitions caught up, lag unknown")
        self.start(*flags, address)
        run.wait_for_output("source and target respond again")
        run.wait_for_output(r"lag unknown\n(?s:.*)1/1 partitions caught up")
        self.assertLess(run.output.count("; trying again"), 4, str(run))

    def test_a_flow_that_fails_is_named_while_the_others_go_on(self):
        target = self.new_broker("one-of-two")
        config = self.work / "flows.properties"
        config.write_text(f"""clusters = a, b, c
a.bootstrap.servers = {self.source}
b.bootstrap.servers = {target}
c.bootstrap.servers = {self.source}
a->b.enabled = true
a->c.enabled = true
""")
        run = self.start("mirror", "--config", config)
        run.wait_for_output("a->c has failed: .*same cluster.*; the other flows continue")
        run.wait_for_output("40/40 partitions caught up")
        run.terminate()
