"""Groups that are far behind in a compacted topic. Compaction has left one record in each 1,000 offsets."""

import json
import subprocess
import time

from tests.support.program_runs import EXIT_DONE, program, wait_until
from tests.support.record_batches import batch_of_one
from tests.support.two_leaders import TwoLeadersTestCase

STEP, RECORDS = 1000, 1500
NOW_MS = int(time.time() * 1000)


def record(offset, number):
    return batch_of_one(offset, b"value", b"key %d" % number, time_ms=NOW_MS)


class FarBehindTest(TwoLeadersTestCase):
    def copy(self, offsets, numbers=range(RECORDS)):
        self.source = self.lead_with_log(self.source, map(record, offsets, numbers, strict=False))
        self.mirror()

    def compact_target(self, removed, numbers=range(RECORDS)):
        self.target = self.lead_with_log(self.target, [record(at, number) for at, number in enumerate(numbers) if at not in removed])

    def translate(self, offset):
        command = program(), "mirror", "translate", "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--allow-repeats"
        run = subprocess.run(command, input=json.dumps({"orders": {"0": offset}}), capture_output=True, text=True)
        self.assertEqual(run.returncode, EXIT_DONE, run.stderr)
        return json.loads(run.stdout)["orders"]["0"]

    def test_each_commit_resumes_at_the_next_record(self):
        self.copy(range(0, RECORDS * STEP, STEP))
        mirror = self.run_mirror("--group", "indexer")
        for offset, place in (100 * STEP, 100), (700 * STEP + 1, 701):
            self.source.commit("indexer", "orders", 0, offset)
            wait_until(lambda place=place: self.target.group_offsets("indexer") == {("orders", 0): place}, lambda: f"the commit of {mirror}")

        mirror.terminate()
        self.assertNotIn(" again", self.check(EXIT_DONE, "verify", "--complete", *self.mirror_args()[1:]).stdout)

    def test_the_target_has_removed_the_next_records(self):
        self.copy(500 * STEP + at - 500 if 500 <= at < 600 else at * STEP for at in range(RECORDS))
        self.compact_target(range(400, 520))
        self.assertEqual(self.translate(500 * STEP), 500)

    def test_a_replay_of_the_next_records_makes_the_group_skip_nothing(self):
        numbers = [*range(1200), *range(100, 1100)]
        self.copy(range(0, len(numbers) * STEP, STEP), numbers)
        self.compact_target(range(100, 1100), numbers)
        self.assertLessEqual(self.translate(100 * STEP), 1100)
