"""The program as process 1, as it runs in a container: that process gets only the signals it handles."""

import os
import pathlib
import signal
import socket
import subprocess
import unittest

from tests.support.program_runs import EXIT_DONE, ProgramTestCase, program

AS_PROCESS_1 = ["unshare", *([] if os.geteuid() == 0 else ["--user"]), "--pid", "--fork", "--kill-child"]


def press_ctrl_c(process):
    """The engine of a container sends the signal from outside. Returns the exit code."""
    children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
    os.kill(int(children.read_text()), signal.SIGINT)
    return process.wait(60)


@unittest.skipUnless(subprocess.run([*AS_PROCESS_1, "true"], capture_output=True).returncode == 0, "no right to make a PID namespace")
class ContainerTest(ProgramTestCase):
    def test_ctrl_c_ends_doctor(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            run = self.start("doctor", "--bootstrap-server", f"127.0.0.1:{silent.getsockname()[1]}", prefix=AS_PROCESS_1)
            silent.settimeout(30)
            connection, _ = silent.accept()
            with connection:
                self.assertEqual(press_ctrl_c(run.process), 128 + signal.SIGINT, str(run))

    def test_ctrl_c_ends_dump(self):
        """While nobody reads what it prints."""
        self.lead("dumped", "--generate", "orders:1:10MB")
        with subprocess.Popen([*AS_PROCESS_1, program(), "dump", "--deep", self.work / "dumped/orders-0"], stdout=subprocess.PIPE) as process:
            process.stdout.read(1)
            self.assertEqual(press_ctrl_c(process), 128 + signal.SIGINT)

    def test_ctrl_c_still_stops_lead_cleanly(self):
        run = self.lead("led", prefix=AS_PROCESS_1)
        self.assertEqual(press_ctrl_c(run.process), EXIT_DONE, str(run))
