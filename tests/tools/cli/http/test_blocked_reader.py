"""Runs whose output nobody reads: a pager that waits for a key, a container's log driver that stalls."""

import os
import signal
import subprocess
import time

from tests.support.log_files import copied_end_offset
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, program, wait_until


class FullPipe:
    """A pipe that takes nothing more until somebody reads."""

    def __init__(self):
        self.read_end, self.write_end = os.pipe()
        os.set_blocking(self.write_end, False)
        self.filling = 0
        for size in (4096, 1):
            try:
                while True:
                    self.filling += os.write(self.write_end, b"." * size)
            except BlockingIOError:
                pass
        os.set_blocking(self.write_end, True)

    def close(self):
        os.close(self.read_end)

    def read_all(self):
        """What the program wrote. REQUIRES: it has ended, or ends once this is read."""
        text = b""
        while chunk := os.read(self.read_end, 1 << 16):
            text += chunk
        return text[self.filling:].decode()


class BlockedReaderTest(ProgramTestCase):
    def start_unread(self, *arguments):
        pipe = FullPipe()
        self.addCleanup(pipe.close)
        run = subprocess.Popen([program(), *map(str, arguments)], stdin=subprocess.DEVNULL, stdout=pipe.write_end, stderr=pipe.write_end)
        os.close(pipe.write_end)
        self.addCleanup(run.kill)
        return run, pipe

    def test_follow_copies_and_ends_though_nobody_reads(self):
        source = self.lead("followed", "--generate", "t:1:100KB").address
        run, _ = self.start_unread("follow", "--bootstrap-server", source, "--topic", "t", "--log-dir", self.work / "copy",
                                   "--property", "progress.interval.ms=10ms")
        wait_until(lambda: (self.work / "copy" / "t-0").exists() and copied_end_offset(self.work / "copy" / "t-0") > 0, "it copies", 30)
        run.send_signal(signal.SIGTERM)
        self.assertEqual(run.wait(20), EXIT_DONE)
        self.assertTrue((self.work / "copy" / ".kafka_cleanshutdown").exists())

    def test_mirror_copies_and_ends_though_nobody_reads(self):
        source, target = self.lead("mirrored", "--generate", "t:1:100KB").address, self.lead("target").address
        run, _ = self.start_unread("mirror", "--source", source, "--target", target, "--topic", "t")
        wait_until(lambda: (self.work / "target" / "t-0").exists() and copied_end_offset(self.work / "target" / "t-0") > 0, "it copies", 30)
        run.send_signal(signal.SIGTERM)
        self.assertEqual(run.wait(20), EXIT_DONE)

    def test_lead_serves_and_ends_though_nobody_reads(self):
        run, _ = self.start_unread("lead", "--log-dir", self.work / "led", "--listen", "127.0.0.1:0", "--generate", "t:1:10KB", "--http",
                                   "127.0.0.1:0")
        # It prints its address before it serves: it has to come that far.
        checkpoint = self.work / "led" / "replication-offset-checkpoint"
        wait_until(lambda: checkpoint.exists() and "t 0" in checkpoint.read_text(), "its first checkpoint, after five seconds", 30)
        run.send_signal(signal.SIGTERM)
        self.assertEqual(run.wait(20), EXIT_DONE)

    def test_a_late_reader_gets_every_line_and_the_totals(self):
        source = self.lead("late", "--generate", "t:1:100KB").address
        run, pipe = self.start_unread("follow", "--bootstrap-server", source, "--topic", "t", "--log-dir", self.work / "late-copy", "--format",
                                      "json", "--until", "caught-up", "--property", "progress.interval.ms=10ms")
        wait_until(lambda: (self.work / "late-copy" / ".kafka_cleanshutdown").exists(), "the copy is complete", 30)
        time.sleep(0.1)
        self.assertIsNone(run.poll(), "it waits for its reader")
        lines = pipe.read_all().splitlines()
        self.assertEqual(run.wait(20), EXIT_DONE)
        self.assertIn('"outcome":"caught up"', lines[-1])
        self.assertFalse([line for line in lines if "not printed" in line])
