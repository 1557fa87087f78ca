"""How a cell runs, and the rule that it must hold."""

import contextlib
import inspect
import os
import time

from tests.support.client import EARLIEST
from tests.support.retrying_client import Refused
from tests.system.sabotage import reader
from tests.system.sabotage.cells import COPYING, END, KILLED, RESTART, START
from tests.system.sabotage.jobs import JOBS, Has
from tests.system.sabotage.sites import LeadSite, Site
from tests.system.sabotage.workload import DAY_MS, FIRST_WAVE, HOUR_MS, LAST_WAVE, SECOND_WAVE, Workload
from tests.system.situations.clusters import PATIENCE_SECONDS

# After an act a job may wait for ever, and rightly. It is stopped after this time, which grows with the machine's load.
# A job that is stopped too early reports no success. So a slow machine can make a cell miss a fault, but not fail.
GIVE_UP_SECONDS = float(os.environ.get("SLIPSTREAM_GIVE_UP_SECONDS", 4))
LOAD_FACTOR_MAX = 3


class Scene:
    def __init__(self, cell, workspace, kafkas, prefix):
        self.cell, self.workspace, self.kafkas = cell, workspace, kafkas
        self.runs = []  # of jobs, in the order of their starts
        self.story = []  # what has happened, for the message of a failure
        self.is_sabotaged = False
        self._lasting = []  # (act, generator) of the acts that have not ended
        self._runs_before_erasure = None  # how many runs had begun when an act erased the copy
        job = JOBS[cell.job]
        self.target_name = workspace.enter_context(kafkas.link_target()) if job.needs_kafka_target else "target"
        self.source = self._site("source", cell.has_kafka_source)
        self.target = self._site(self.target_name, cell.has_kafka_target, not job.needs_kafka_target) if Has.TARGET_CLUSTER in job.has else None
        self.workload = Workload(self.source.client, prefix)
        workspace.callback(self._leave_kafka)
        self.job = job(self)

    def _site(self, name, is_kafka, has_proxy=True):
        return Site(self.workspace, self.kafkas.get(name).address(1), has_proxy) if is_kafka else LeadSite(self.workspace, name)

    def _leave_kafka(self):
        self._end_acts()
        for site in (self.source, self.target):
            for topic in self.workload.topics if type(site) is Site else ():
                with contextlib.suppress(Refused):
                    site.client.delete_topic(topic)

    def start(self, *arguments):
        self.runs.append(self.workspace.start(*arguments))
        return self.runs[-1]

    def describe(self):
        runs = [f"run {number}: {' '.join(run.args)}\n{run.output[-1500:]}exit code: {run.process.poll()}"
                for number, run in enumerate(self.runs, 1)]
        return "\n".join([*self.story, *runs]).replace(f"{self.workspace.directory}/", "")

    # Waiting.

    def give_up_seconds(self):
        return GIVE_UP_SECONDS * self.job.slowness * min(max(1, os.getloadavg()[0] / os.cpu_count() / 2), LOAD_FACTOR_MAX)

    def wait(self, condition, what, runs, is_certain=False, seconds=None):
        """Waits for the condition while one of the runs is alive, if there are any. Before the first act it must come true."""
        if not self.is_sabotaged:
            seconds = PATIENCE_SECONDS
        deadline = time.monotonic() + (seconds or (PATIENCE_SECONDS if is_certain else self.give_up_seconds()))
        step = 0.02
        while True:
            assert not self.workspace.interrupted.is_set(), "interrupted"
            is_over = time.monotonic() > deadline or runs and not any(run.running for run in runs)
            if condition():
                return
            if is_over:
                assert self.is_sabotaged, f"a false alarm: without an act the job did not get to {what}"
                return
            time.sleep(step := min(step * 1.2, 0.25))

    def await_end(self, runs):
        self.wait(lambda: not any(run.running for run in runs), "its end", runs)
        for run in [run for run in runs if run.running]:
            self.story.append(f"run {self.runs.index(run) + 1} is stopped")
            run.process.terminate()
            with contextlib.suppress(AssertionError):
                run.wait(self.give_up_seconds())
            run.kill()

    def linger(self, runs):
        """Gives processes time to do harm."""
        self.wait(lambda: False, "", runs, seconds=self.give_up_seconds() / 4)

    def _reach(self, offset):
        """Waits until the job has copied what it can before the offset, and asks for more."""
        def has_copied():
            with contextlib.suppress(Refused, FileNotFoundError):
                return self.job.has_copied(offset)

        self.wait(lambda: self.job.hold.is_reached and has_copied(), f"offset {offset}", self.job.runs)

    # Acts.

    def _act(self, moment):
        for act in [act for act, its_moment in self.cell.acts if its_moment == moment]:
            # Only a link guards its copies. Any other first act must work, or the cell would test nothing.
            may_fail, self.is_sabotaged = self.is_sabotaged or self.job.needs_kafka_target, True
            self.story.append(f"{act.name} after {len(self.runs)} runs")
            try:
                if inspect.isgenerator(lasting := act.do(self)):
                    next(lasting)
                    self._lasting.append((act, lasting))
                if act.erases_copy and moment != START and self._runs_before_erasure is None:
                    self._runs_before_erasure = len(self.runs)
            except Refused as refusal:
                assert may_fail, f"the act has failed: {refusal}"
                self.story.append(f"{act.name} is refused: {refusal}")

    def _end_acts(self, only_misleading=False):
        for act, lasting in [one for one in reversed(self._lasting) if one[0].misleads or not only_misleading]:
            self._lasting.remove((act, lasting))
            self.story.append(f"{act.name} ends after {len(self.runs)} runs")
            next(lasting, None)

    @property
    def _is_misled(self):
        return any(act.misleads for act, _ in self._lasting)

    # The rule.

    def findings(self, goal, with_group):
        try:
            copy = self.job.copy.read()
        except Refused as refusal:
            return [(reader.LOSS, f"the copy cannot be read: {refusal}")]
        return list(reader.compare(goal, self.workload.read(), copy, with_group, self.job.retention_ms, self.job.count_refills()))

    def _cannot_know_orders(self, runs, is_gate):
        """Returns True if the source hides `orders`, its copy was erased before these runs began, and each has warned of the pattern."""
        if self._runs_before_erasure is None or not any(act.name == "copied-topic-forbidden" for act, _ in self._lasting):
            return False
        copied = self.job.copy.read().topics.get(self.workload.orders)
        if copied and (is_gate or any(copied.partitions.values())):  # a gate asks for each topic of the copy, even an empty one
            return False
        warning = f"no topic of the cluster matches '{self.workload.pattern}'"
        return all(run in self.runs[self._runs_before_erasure:] and warning in run.output for run in runs)

    def _judge(self, who, succeeded, goal, with_group, is_gate):
        """If somebody has reported success, the reader finds the copy complete. Without an act everybody reports success."""
        self.story.append(f"{who} {'succeeds' if succeeded else 'does not succeed'} after {len(self.runs)} runs")
        assert succeeded or self.is_sabotaged, f"a false alarm of {who}"
        if not succeeded or self._is_misled:
            return
        if self._cannot_know_orders(succeeded, is_gate):
            goal = reader.Contents({name: topic for name, topic in goal.topics.items() if name != self.workload.orders})  # the group reads no other
        # Only a gate fails for a group that has moved to the copy. Others must name it.
        allowed = {reader.GROUP_MOVED: not is_gate and any(self.workload.group in run.output for run in succeeded),
                   reader.MORE_PARTITIONS: not is_gate and not self.job.keeps_partitions}
        findings = [text for kind, text in self.findings(goal, with_group) if not allowed.get(kind)]
        assert not findings, f"a false success of {who}: {'; '.join(findings)}"

    def judge_job(self, succeeded):
        if succeeded is not None:
            self._judge("the job", succeeded, self.job.goal, Has.GROUPS in self.job.has, self.job.is_gate)

    def judge_gate(self):
        if not self.job.is_verified:
            return
        goal, gate = self.job.original(), self.job.start_gate()
        self.await_end([gate])
        self._judge("verify", [gate] if gate.wait() == 0 else [], goal, self.job.gate_has_group, is_gate=True)

    # The two stories.

    def play(self):
        (self._play_with_acts if self.cell.acts else self._play_without_act)()
        mistakes = [mistake for proxy in self.workspace.proxies for mistake in proxy.mistakes]
        assert not mistakes, mistakes[0]

    def _write(self, *waves):
        for wave in waves:
            self.workload.write_wave(wave, self.job.last_record_bytes * (wave != LAST_WAVE))
            self.job.after_wave()

    def _play_with_acts(self):
        job, moments = self.job, {moment for _, moment in self.cell.acts}
        runs_before = RESTART in moments or job.stores_at_end and moments != {START}
        self._write(*([FIRST_WAVE] if runs_before else [FIRST_WAVE, SECOND_WAVE, LAST_WAVE]))
        original = self.workload.read()
        self._act(START)
        if runs_before:
            self.judge_job(job.run_in_between())
            self._act(RESTART)
            self._require_intact(original)
            self._write(SECOND_WAVE, LAST_WAVE)
            original = self.workload.read()
        self._run_through(moments)
        succeeded = job.finish()
        self._require_intact(original)
        self.judge_job(succeeded)
        self.judge_gate()
        if not succeeded:  # the operator removes the cause, and tries again
            self._end_acts()
            if job.ends_by_itself:
                self._kill()
            job.start()
            self.judge_job(job.finish())
            self.judge_gate()
            self._require_intact(original)

    def _run_through(self, moments):
        """Starts the job, and holds it at the moments. It gets its last records after all acts, so its last audit follows them."""
        job = self.job
        stops_at_end = END in moments or any(act.misleads for act, _ in self.cell.acts)
        last_hold = SECOND_WAVE if stops_at_end else None
        stops_midway = moments & {COPYING, KILLED}
        job.hold.move_to(FIRST_WAVE if stops_midway else last_hold)
        job.start()
        if stops_midway:
            self._reach(FIRST_WAVE)
            self._act(COPYING)
            if KILLED in moments:
                self._kill()
                self._act(KILLED)
                job.start()
            job.hold.move_to(last_hold)
        if stops_at_end:
            if self._is_misled:
                self.wait(lambda: job.hold.is_reached, "the last records", job.runs)
            else:
                self._reach(SECOND_WAVE)
            listings = self.source.proxy.listings
            self._act(END)
            if self._is_misled:
                self.wait(lambda: self.source.proxy.listings > listings, "", job.runs, seconds=self.give_up_seconds() / 4)
                self._end_acts(only_misleading=True)
            job.hold.move_to(None)

    def _kill(self):
        for run in self.job.runs:
            run.kill()
        if self.target:
            self.target.reconnect()
            self.target.expire_members()

    def _require_intact(self, original):
        deleted = list(reader.deleted_records(original, self.workload.read()))
        assert not deleted, f"the original is damaged: {'; '.join(deleted)}"

    def _play_without_act(self):
        """The job runs beside applications, while both sides compact and delete. Old records expire after they were copied."""
        job, workload, client = self.job, self.workload, self.source.client
        old = f"{workload.prefix}old"
        workload.add_topic(old, 1, {"retention.ms": 30 * DAY_MS, "segment.ms": HOUR_MS})
        for age_days in (3, 2, 0):
            workload.write(old, 0, age_seconds=age_days * DAY_MS / 1000)

        def copy_once():
            if job.hands_over:
                job.after_wave()
            else:
                self.judge_job(job.run_in_between())

        workload.write_wave(FIRST_WAVE)
        with workload.working(has_transactions=self.cell.has_kafka_source):
            copy_once()
            client.change_setting(old, "retention.ms", DAY_MS)
            self.wait(lambda: client.offset(old, 0, EARLIEST) > 0, "the source's retention", [])
            copy_once()
        job.after_wave()
        job.start()
        self.judge_job(job.finish())
        # An import gets no aborted records and no markers, so `verify` may rightly find other batches.
        self.is_sabotaged = Has.OWN_COPY not in job.has and self.cell.has_kafka_source
        self.judge_gate()
