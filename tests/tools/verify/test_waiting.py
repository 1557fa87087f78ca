"""`verify` ends with 0 only once the copy has the records that the source had."""

import itertools
import threading

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from tests.support.record_batches import encode_batch
from tests.support.two_leaders import TwoLeadersTestCase
from tests.tools.verify.gates import url


class WaitingTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.source.create("users", 3)
        self.source.set("users", "cleanup.policy", "compact")
        self.numbers = itertools.count()
        self.write()
        self.copy = self.work / f"{self._testMethodName}-copy"
        self.follow = "follow", "--bootstrap-server", self.source.proxy.address, "--topic", ".*", "--log-dir", self.copy

    def write(self):
        for topic, partition in ("orders", 0), ("users", 0), ("users", 2):
            number = next(self.numbers)
            self.source.put(topic, partition, [(f"key {number % 7}", f"value {number}")])

    def compare_topics(self):
        """Starts a comparison in order, and one by keys."""
        return [self.start("verify", "--records", f"kafka://{self.source.proxy.address}/{topic}", url(self.target)) for topic in ("orders", "users")]

    def test_a_copy_that_nobody_writes_differs_at_once(self):
        self.check(EXIT_DONE, *self.follow, "--until", "caught-up")
        self.write()
        self.assertIn("A ends at 2, B ends at 1", self.check(EXIT_DIVERGENCE, "verify", url(self.source), self.copy).stderr)
        self.check(EXIT_DIVERGENCE, "verify", self.copy, url(self.source))
        self.assertIn(": behind", self.check(EXIT_DONE, "verify", url(self.source), self.copy, "--max-lag", 1).stdout)

    def test_a_stalled_copy_differs_and_one_that_resumes_is_compared(self):
        self.mirror()
        self.write()
        for run in self.compare_topics():
            self.assertEqual(run.wait(90), EXIT_DIVERGENCE, str(run))
            self.assertIn("has got no record for 30 s", run.stderr)

        runs = self.compare_topics()
        for run in runs:
            wait_until(lambda run=run: "waiting until" in run.stderr, "the wait")
        self.mirror()
        for run, records in zip(runs, (2, 4), strict=True):
            self.assertEqual(run.wait(), EXIT_DONE, str(run))
            self.assertRegex(run.stdout, rf"\b{records} records.*: identical")

    def test_batches_that_arrive_during_the_wait_are_compared(self):
        self.target.create("orders")
        self.source.delete("orders")
        self.source.create("orders")
        batch = encode_batch([(None, b"same")])
        for value, expected in (b"same", EXIT_DONE), (b"other", EXIT_DIVERGENCE):
            self.source.put_batch("orders", 0, batch)
            run = self.start("verify", f"kafka://{self.source.proxy.address}/orders", url(self.target))
            wait_until(lambda run=run: "waiting until" in run.stderr or not run.running, "the wait")
            self.target.put_batch("orders", 0, batch if value == b"same" else encode_batch([(None, value)]))
            self.assertEqual(run.wait(), expected, str(run))

    def test_healthy_copies_pass_under_load(self):
        backup = self.work / "load-backup"
        jobs = [self.start(*self.mirror_args()), self.start(*self.follow),
                self.start("backup", "--bootstrap-server", self.source.proxy.address, "--to", backup, "--interval", "1s")]
        for job in jobs:
            self.addCleanup(job.kill)
            job.wait_for_output("4/4 partitions caught up|newest restore point 2")
        is_over = threading.Event()

        def load():
            while not is_over.wait(0.002):
                self.write()

        writer = threading.Thread(target=load)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(is_over.set)
        for _ in range(5):
            self.assertIn(": identical", self.check(EXIT_DONE, "verify", "--records", url(self.source), url(self.target)).stdout)
            self.assertIn(": identical", self.check(EXIT_DONE, "verify", url(self.source), self.copy).stdout)
            self.check(EXIT_DONE, "verify", backup, url(self.source))
