"""Thousands of small writes and fsyncs, several at a time: the copy must hear of the end of each one."""

import shutil

from tests.support.program_runs import EXIT_DONE
from tests.system.disk.harness import DiskTestCase


class DurableCopyTest(DiskTestCase):
    # With io_uring's deferred task work, about one copy in fifteen stood still on a busy machine.
    def test_a_durable_copy_never_stands_still(self):
        copy = self.new_disk("durable", 96).path / "copy"
        for _ in range(15):
            run = self.follow(copy, until_caught_up=True, properties={"log.write.mode": "buffered", "log.flush.mode": "durable"})
            self.assertEqual(run.wait(60), EXIT_DONE, str(run))
            shutil.rmtree(copy)
