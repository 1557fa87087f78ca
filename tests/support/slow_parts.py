"""Makes one part of a copy slow, and waits until the program names it.

A slow part waits by the clock, and its backlog lasts for minutes. So a busy machine only delays the result."""

import json
import sys
import urllib.request

from tests.support.program_runs import EXIT_DONE, ROOT, ProgramTestCase, wait_until
from tests.support.tcp_proxy import TcpProxy

BACKLOG = "64MB"
SLOW_RATE = 200_000  # bytes per second
THROTTLE = ("--throttle", f"{SLOW_RATE}B/s")
SMALL_SPOOL = ("--spool", "8MiB")
HTTP = ("--http", "127.0.0.1:0")
CLEAR_SHARE = 0.75  # more than a wait that only comes first by chance


def slow_disk(log_dir, topic):
    """Returns the prefix for a command whose writes to the topic's partition 0 take 5 seconds each."""
    calls = "pwrite64,pwritev,pwritev2"
    return (sys.executable, ROOT / "tests/system/disk/without_io_uring.py", "/usr/bin/env",
            "strace", "--daemonize", "--follow-forks", "--seccomp-bpf",
            "--output=/dev/null", f"--trace-path={log_dir}/{topic}-0/{0:020}.log", f"--trace={calls}", f"--inject={calls}:delay_enter=5s")


class SlowPartTestCase(ProgramTestCase):
    def slow_proxy(self, server_port=None):
        proxy = TcpProxy(server_port=server_port)
        self.addCleanup(proxy.close)
        proxy.bytes_per_second = SLOW_RATE
        return proxy

    def assert_limited_by(self, run, cause, words, address=None):
        """/status, the metrics and `slipstream status` name this limit. `address`: of its broker."""
        page = run.wait_for_output(r"status on (http://\S+/)")[1]

        def read(path):
            with urllib.request.urlopen(page + path, timeout=60) as response:
                return response.read().decode()

        def find_limit():
            limit = json.loads(read("status")).get("limit")
            return limit and limit["by"] == cause and limit["share"] >= CLEAR_SHARE and limit

        limit = wait_until(find_limit, lambda: f"{cause} in {read('status')} of {run}", step=0.3)
        self.assertEqual((limit["text"], limit.get("address")), (words, address))
        labels = f'cause="{cause}"' + (f',broker="{limit["broker"]}",address="{address}"' if address else "")
        wait_until(lambda: f"\nslipstream_limit{{{labels}}} 1\n" in read("metrics"), lambda: read("metrics"))
        self.assertIn(f"\nslipstream_wait_seconds_total{{{labels}}} ", read("metrics"))
        wait_until(lambda: f"limited by {words}" in self.check(EXIT_DONE, "status", "--http", page).stdout, f"{words} in status")


class SlowCopyTestCase(SlowPartTestCase):
    """Runs the commands that need no Kafka side by side. A test may first replace the source, the target or a backup."""

    leaders_per_test = True

    @classmethod
    def set_up_class(cls):
        cls.source = cls.lead("source", "--generate", f"orders:2:{BACKLOG}").address
        cls.backup = cls.work / "backup"
        stored = cls.start("backup", "--bootstrap-server", cls.source, "--to", cls.backup, "--topic", "orders", *SMALL_SPOOL, "--until", "caught-up")
        assert stored.wait() == EXIT_DONE, str(stored)

    def setUp(self):
        self.files = self.work / self._testMethodName
        self.target = self.lead("target").address
        self.new_backup = self.files / "backup"

    def arguments(self, command):
        return {"follow": ("follow", "--bootstrap-server", self.source, "--log-dir", self.files / command, *HTTP),
                "mirror": ("mirror", "--source", self.source, "--target", self.target, "--topic-prefix", "east.", *HTTP),
                "backup": ("backup", "--bootstrap-server", self.source, "--to", self.new_backup, *SMALL_SPOOL, *HTTP),
                "restore-cluster": ("restore", self.backup, "--target", self.target),
                "restore-files": ("restore", self.backup, "--log-dir", self.files / command)}[command]

    def assert_all_name(self, commands, cause, words, address=None, flags=(), prefix=lambda _: ()):
        runs = {command: self.start(*self.arguments(command), "--topic", "orders", *flags, prefix=prefix(command)) for command in commands}
        for run in runs.values():
            self.addCleanup(run.kill)
        for command, run in runs.items():
            with self.subTest(command):
                run.wait_for_output(f", limited by {words}\n")
                if "--http" in run.args:
                    self.assert_limited_by(run, cause, words, address)
