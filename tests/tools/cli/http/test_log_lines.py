"""--log-format and --quiet of a whole run."""

import json
import socket

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, ProgramTestCase


class LogLinesTest(ProgramTestCase):
    def test_a_quiet_run_prints_only_on_stderr(self):
        address = self.lead("leader", "--generate", "t:1:10KB").address
        follow = ["follow", "--bootstrap-server", address, "--topic", "t", "--until", "caught-up"]
        self.assertIn("caught up", self.check(EXIT_DONE, *follow, "--log-dir", self.work / "told").stdout)
        self.assertEqual(self.check(EXIT_DONE, *follow, "--log-dir", self.work / "quiet", "--quiet").output, "")
        mirror = ["mirror", "--source", address, "--target", self.lead("target").address, "--topic", "t", "--dry-run"]
        self.assertIn("t (1 partitions)", self.check(EXIT_DONE, *mirror, "--quiet").stdout)  # it was asked for

    def test_the_error_that_ends_a_run_has_the_format(self):
        deaf = socket.socket()  # bound, but it does not listen
        self.addCleanup(deaf.close)
        deaf.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{deaf.getsockname()[1]}"
        follow = ["follow", "--bootstrap-server", address, "--topic", "t", "--log-dir", self.work / "never", "--property",
                  "bootstrap.timeout.ms=100"]
        run = self.check(EXIT_CANNOT_START, *follow, "--log-format", "json")
        line = json.loads(run.stderr)
        self.assertEqual(line["level"], "error")
        self.assertIn(address, line["text"])
        self.assertRegex(self.check(EXIT_CANNOT_START, *follow, "--log-format", "journald").stderr, f"^<3>broker {address}: ")
        self.assertRegex(self.check(EXIT_CANNOT_START, *follow).stderr, f"^slipstream: broker {address}: ")

    def test_a_restore_has_the_format(self):
        run = self.check(EXIT_CANNOT_START, "restore", self.work / "absent", "--check", "--log-format", "json")
        self.assertEqual(json.loads(run.stderr)["level"], "error")
