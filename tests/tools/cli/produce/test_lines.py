"""`produce` writes the lines of its input."""

import fcntl
import pathlib
import re
import signal
import subprocess
import termios

from tests.support.program_runs import (
    EXIT_DONE,
    EXIT_RUNTIME,
    ProgramTestCase,
    program,
    wait_until,
)


def catches(pid, number):
    """Whether the process has a handler for this signal."""
    caught = re.search(r"^SigCgt:\s*(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)[1]
    return int(caught, 16) >> (number - 1) & 1


class ProduceLinesTest(ProgramTestCase):
    def test_consume_prints_what_produce_wrote(self):
        topic = ("--bootstrap-server", self.lead("echo", "--auto-create").address, "--topic", "echo")
        subprocess.run([program(), "produce", *topic, "--property", "parse.key=true"], input="a\tone\nb\ttwo\n", text=True, check=True)
        run = self.check(EXIT_DONE, "consume", *topic, "--from-beginning", "--max-messages", 2, "--property", "print.key=true")
        self.assertEqual(run.stdout, "a\tone\nb\ttwo\n")

    def test_produce_ends_soon_after_a_signal(self):
        silent = self.lead("silent", "--auto-create")
        address = silent.address
        run = subprocess.Popen([program(), "produce", "--bootstrap-server", address, "--topic", "lines", "--sync"], stdin=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
        self.addCleanup(run.kill)
        wait_until(lambda: catches(run.pid, signal.SIGINT), "it knows the topic and reads lines")
        silent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(silent.kill)
        run.stdin.write("one\n")
        run.stdin.flush()
        wait_until(lambda: fcntl.ioctl(run.stdin, termios.FIONREAD, bytes(4)) == bytes(4), "the line is read")
        run.send_signal(signal.SIGINT)
        _, error = run.communicate(timeout=30)
        self.assertEqual(run.returncode, EXIT_RUNTIME, error)
        self.assertIn("1 of 1 line was not written: line 1: ", error)
