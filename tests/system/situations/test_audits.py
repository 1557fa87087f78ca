"""`follow` and `backup` look at their copies before they say "caught up", and while they run."""

import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor

from tests.support.api_keys import FETCH, LIST_OFFSETS
from tests.support.letter_logs import log
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, ProgramTestCase
from tests.support.troubles import TOPIC_AUTHORIZATION_FAILED, UNKNOWN_SERVER_ERROR, compact_away, refuse, withhold_records
from tests.system.situations.clusters import Cluster, Workspace
from tests.system.situations.commands import UNTIL_CAUGHT_UP, Backup, Consume, Follow

ONE_BATCH_EACH = "segment.bytes=100"
FREQUENT_AUDITS = "metadata.max.age.ms=250"


class FrequentBackup(Backup):
    def arguments(self, flags):
        return ["250ms" if argument == "1s" else argument for argument in super().arguments(flags)]


def segment(command, offset):
    return command.directory / "orders-0" / f"{offset:020}.log"


def lose_objects(backup):
    for path in (backup.directory / "data").glob("*/*"):
        path.unlink()


LOSSES_OF_THE_END = {"last_segment": lambda follow: segment(follow, 3).unlink(),
                     "all_segments": lambda follow: [path.unlink() for path in (follow.directory / "orders-0").glob("*.log")]}
LOSSES = {"first_segment": lambda follow: segment(follow, 0).unlink(),
          "inner_segment": lambda follow: segment(follow, 1).unlink(),
          "half_a_segment": lambda follow: segment(follow, 1).write_bytes(segment(follow, 1).read_bytes()[:65]),
          **LOSSES_OF_THE_END}


class Job:
    def __init__(self, workspace, kind, batches, *settings):
        self.workspace, self.source = workspace, Cluster(workspace, "source")
        self.source.serve(batches)
        self.command = kind(workspace, self.source.address)
        self.command.configure(*settings)

    def wait_for(self, condition, what):
        self.workspace.wait_for(self.command.runs[-1], condition, what)

    def end(self, *allowed, says=""):
        run = self.command.runs[-1]
        code = self.workspace.wait_for_end(run)
        assert code in allowed and re.search(says, run.stderr), str(run)
        assert bool(re.search(r"^caught up", run.stdout, re.MULTILINE)) == (code == EXIT_DONE), str(run)
        return code

    def catch_up(self, *allowed, says="", flags=()):
        self.command.start(*UNTIL_CAUGHT_UP, *flags)
        return self.end(*allowed or [EXIT_DONE], says=says)

    def start_without_last_record(self):
        """Returns when a run with --until lacks only offset 4. It gets that once the proxy has other rules."""
        self.source.proxy.rules = compact_away(range(4, 5))
        self.command.start(*UNTIL_CAUGHT_UP)
        self.wait_for(lambda: self.command.status().get("lag") == 1, "a lag of 1")

    def audit(self):
        return self.command.status().get("audits", [{}])[0]

    def troubles(self):
        return [line["cause"] for line in self.audit().get("troubles", [])]


class AuditTest(ProgramTestCase):
    def job(self, kind, batches, *settings):
        workspace = Workspace(self.work / f"{self._testMethodName}-{kind.__name__}")
        self.addCleanup(workspace.close)
        return Job(workspace, kind, batches, *settings)

    def test_follow_succeeds_only_with_all_records(self):
        def check(loss, is_running):
            with Workspace(self.work / f"{loss}-{is_running}") as workspace:
                job = Job(workspace, Follow, log("abcd"), ONE_BATCH_EACH)
                job.catch_up()
                job.source.append("e")
                if is_running:
                    job.start_without_last_record()
                LOSSES[loss](job.command)
                job.source.proxy.rules = {}
                if not is_running:
                    job.command.start(*UNTIL_CAUGHT_UP)
                code = job.end(EXIT_DONE, EXIT_DIVERGENCE)
                assert (code == EXIT_DONE) == (job.command.copied() == "abcde"), str(job.command.runs[-1])

        # An append to a deleted segment fails by itself, but only after 30 seconds of retries.
        cases = [(loss, is_running) for loss in LOSSES for is_running in (False, True) if not (is_running and loss in LOSSES_OF_THE_END)]
        with ThreadPoolExecutor(4) as pool:
            results = {case: pool.submit(check, *case) for case in cases}
            for case, result in results.items():
                with self.subTest(case):
                    result.result()

    def test_holes_of_the_source_are_no_loss(self):
        self.job(Follow, log("a..d.f"), ONE_BATCH_EACH).catch_up()

    def test_retention_of_an_earlier_run_excuses_the_start(self):
        job = self.job(Follow, log("abcde"), ONE_BATCH_EACH, "retention.bytes=100", "log.retention.check.interval.ms=10")
        run = job.command.start()
        job.wait_for(lambda: job.command.copied() == "de", "deleted segments")
        self.assertEqual(run.terminate(), EXIT_DONE)
        job.command.configure()
        job.catch_up()

    def test_proof_of_an_older_log_dir_begins_at_its_start(self):
        job = self.job(Follow, log("abcde"), ONE_BATCH_EACH)
        job.catch_up()
        (job.command.directory / "slipstream-excuses.txt").unlink()
        segment(job.command, 0).unlink()
        job.catch_up()
        job.catch_up()
        segment(job.command, 1).unlink()
        job.catch_up(EXIT_DIVERGENCE, says="orders-0.*starts at offset 2 instead of 1")

    def test_follow_copies_a_topic_that_appears_meanwhile(self):
        job = self.job(Follow, log("abcde"))
        job.command.topics = "o.*"
        job.start_without_last_record()
        job.source.create_topic("other")
        job.source.proxy.rules = {}
        job.end(EXIT_DONE)
        self.assertTrue((job.command.directory / "other-0").is_dir())

    def test_source_that_refuses_the_audit_proves_nothing(self):
        job = self.job(Follow, log("abcde"))
        job.start_without_last_record()
        job.source.proxy.rules = refuse(TOPIC_AUTHORIZATION_FAILED, LIST_OFFSETS)
        job.end(EXIT_DIVERGENCE, says="TOPIC_AUTHORIZATION_FAILED")

    def test_running_follow_finds_each_loss(self):
        def check(loss, lose):
            with Workspace(self.work / f"running-{loss}") as workspace:
                job = Job(workspace, Follow, log("abcd"), ONE_BATCH_EACH, FREQUENT_AUDITS)
                job.command.start()
                job.wait_for(lambda: job.audit().get("proven") == 2, "a proven topic and partition")
                lose(job.command)
                cause = "start-lost" if loss == "first_segment" else "end-lost"
                job.wait_for(lambda: job.troubles() == [cause], f"the trouble {cause}")

        losses = LOSSES | {"directory": lambda follow: shutil.rmtree(follow.directory / "orders-0")}
        with ThreadPoolExecutor(len(losses)) as pool:
            list(pool.map(check, losses, losses.values()))

    def test_backup_heals_what_is_lost_while_it_catches_up(self):
        job = self.job(Backup, log("abc"))
        job.catch_up()
        job.source.append("de")
        job.start_without_last_record()
        lose_objects(job.command)
        job.source.proxy.rules = {}
        job.end(EXIT_DIVERGENCE, says="(?s)the store has lost records.*the newest restore point is intact")
        self.assertEqual(job.command.copied(), "abcde")

    def test_backup_fails_once_for_a_loss_that_it_cannot_heal(self):
        job = self.job(Backup, log("abcde"))
        job.catch_up()
        lose_objects(job.command)
        job.source.serve(log("...de"))
        job.catch_up(EXIT_DIVERGENCE, says="could not be copied again, such as orders-0 from offset 0")
        self.assertEqual(job.command.copied(), "de")
        job.catch_up()

    def test_running_backup_heals_a_lost_object(self):
        """The check before the first prune may find one loss. Only an audit can find the other."""
        job = self.job(FrequentBackup, log("abcde"))
        run = job.command.start()
        job.wait_for(lambda: job.audit().get("proven") == 2, "a proven topic and partition")
        for losses in (1, 2):
            lose_objects(job.command)
            job.wait_for(lambda losses=losses: run.stderr.count("the store has lost records") >= losses, "an error")
            job.wait_for(lambda: job.command.copied() == "abcde", "a whole moment")

    def test_running_backup_heals_a_store_that_keeps_only_its_newest_entries(self):
        """The writer finds its last entry, and the rest of the catalog names no object."""
        job = self.job(FrequentBackup, log("abcde"))
        job.catch_up()
        stored = [path for folder in ("log", "state", "data") for path in (job.command.directory / folder).rglob("*") if path.is_file()]
        run = job.command.start()
        job.wait_for(lambda: job.audit().get("proven") == 2 and len(list((job.command.directory / "log").iterdir())) > len(stored), "entries")
        for path in stored:
            path.unlink()
        job.wait_for(lambda: "the store has lost records" in run.stderr, "an error")
        job.wait_for(lambda: job.command.copied() == "abcde", "a whole moment")

    def test_consume_fails_if_its_time_passes_below_the_end(self):
        for name, rules, code in (("whole", {}, EXIT_DONE), ("withheld", withhold_records(), EXIT_RUNTIME),
                                  ("failing", refuse(UNKNOWN_SERVER_ERROR, FETCH), EXIT_RUNTIME)):
            with Workspace(self.work / f"consume-{name}") as workspace:
                job = Job(workspace, Consume, log("abcde"))
                job.source.proxy.rules = rules
                run = job.command.start("--timeout-ms", "3000")
                self.assertEqual(workspace.wait_for_end(run), code, str(run))

    def test_consume_awaits_the_first_response(self):
        def after(seconds):
            def rule(call):
                time.sleep(seconds)
                return call.forward()
            return {FETCH: rule}

        def consume(seconds):
            with Workspace(self.work / f"consume-after-{seconds}") as workspace:
                job = Job(workspace, Consume, log("abcde"))
                job.source.proxy.rules = after(seconds)
                run = job.command.start("--timeout-ms", "100")
                return workspace.wait_for_end(run), job.command.copied()

        with ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(consume, (0.5, 7))), [(EXIT_DONE, "abcde"), (EXIT_RUNTIME, "")])

    def test_one_failed_listing_of_the_store_is_no_trouble(self):
        job = self.job(FrequentBackup, log("abcde"))
        run = job.command.start()
        job.wait_for(lambda: job.audit().get("proven") == 2, "a proven topic and partition")
        link = job.command.directory / "data" / "link"

        def repair(call):
            """An audit asks the source after the store, so the next one finds the store whole."""
            if "the stored objects are not checked" in run.stderr:
                link.unlink(missing_ok=True)
            return call.forward()

        job.source.proxy.rules = {LIST_OFFSETS: repair}
        link.symlink_to("x" * 300)  # too long for a name, and no error that the store retries
        job.wait_for(lambda: not link.is_symlink(), "a failed listing")
        lose_objects(job.command)
        job.wait_for(lambda: "the store has lost records" in run.stderr, "a later listing")
        self.assertNotIn("audit: ", run.stderr)

    def test_a_selection_of_nothing_is_not_healthy(self):
        for kind in (Follow, FrequentBackup):
            with self.subTest(kind.__name__):
                job = self.job(kind, log("abcde"), FREQUENT_AUDITS)
                job.command.topics = "other"
                job.command.start()
                job.wait_for(lambda job=job: job.troubles() == ["nothing-selected"], "a trouble")
                self.assertFalse(job.command.is_ready())
                self.assertIsNone(job.command.status().get("newest_moment"))
                job.source.create_topic("other")
                job.wait_for(lambda job=job: job.audit().get("proven") == 2 and job.command.is_ready(), "readiness")
                self.assertEqual(job.troubles(), [])
