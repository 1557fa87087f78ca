"""The progress line of follow, mirror and backup, at a terminal and in a file."""

import contextlib
import os
import pty
import re
import subprocess
import termios

from tests.support.program_runs import ProgramTestCase, program, wait_until

ERASE = "\r\x1b[K"


class Terminal:
    """A run whose stdout and stderr are a terminal."""

    def __init__(self, arguments, columns):
        self._screen, device = pty.openpty()
        termios.tcsetwinsize(device, (24, columns))
        os.set_blocking(self._screen, False)
        self.process = subprocess.Popen([program(), *arguments], stdin=subprocess.DEVNULL, stdout=device, stderr=device)
        os.close(device)
        self.text = ""

    def wait_for(self, pattern):
        def found():
            with contextlib.suppress(OSError):  # there is nothing new, or the run has ended
                self.text += os.read(self._screen, 65536).decode()
            return re.search(pattern, self.text)

        wait_until(found, lambda: f"{pattern} in {self.text!r}")

    def close(self):
        self.process.kill()
        self.process.wait()
        os.close(self._screen)


class ProgressTest(ProgramTestCase):
    leaders_per_test = True

    def setUp(self):
        work = self.work / self._testMethodName
        source = self.lead("source", "--generate", "t:1:40MB").address
        slowly = ["--topic", "t", "--throttle", "1MB/s"]
        self.commands = [["follow", "--bootstrap-server", source, "--log-dir", work / "copy", *slowly],
                         ["mirror", "--source", source, "--target", self.lead("target").address, *slowly],
                         ["backup", "--bootstrap-server", source, "--to", work / "backup", *slowly]]

    def test_a_terminal_gets_one_line_that_fits(self):
        columns = 50
        terminals = [self.enterContext(contextlib.closing(Terminal(command, columns))) for command in self.commands]
        for terminal in terminals:
            terminal.wait_for(r"(?s)ETA \d.*ETA \d")
            terminal.process.terminate()
        for terminal in terminals:
            terminal.wait_for(r"stopped: .* records of 1 partition in ")
            updates = [part for part in terminal.text.split(ERASE) if ", lag " in part]
            self.assertGreaterEqual(len(updates), 2)
            self.assertEqual([update for update in updates if "\n" in update or len(update) >= columns], [])

    def test_a_file_gets_a_line_for_each_update(self):
        for run in [self.start(*command) for command in self.commands]:
            run.wait_for_output(r"B/s, \d+ records/s, (0/1 partitions caught up|1 partitions), lag \d+, ETA \d.*\n")
            run.kill()
            self.assertNotIn("\x1b", run.output)

    def test_json_has_the_same_counts_for_every_command(self):
        for run in [self.start(*command, "--format", "json") for command in self.commands]:
            run.wait_for_output(r'"eta_seconds":\d.*\n')
            run.kill()
            line = next(line for line in self.lines(run, "progress") if line["eta_seconds"])
            self.assertEqual([line[field] for field in ("partitions", "caught_up", "failed")], [1, 0, 0])
