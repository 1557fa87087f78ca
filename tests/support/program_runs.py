"""What the tests of whole processes share: runs of the program under test, and a test case with a directory of its own.

Only the standard library is used. Every process is started by these modules and ended by its pid. All files of a test class
live under one directory, removed at the end or, after a failure, kept with its path printed.
Environment: SLIPSTREAM (the program; default build/release/slipstream), SLIPSTREAM_TEST_SECONDS (the run gives up then, so
that it still ends its processes before ctest's own timeout kills it), SLIPSTREAM_KEEP (keep the files in any case).
"""

import atexit
import functools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator

from tests.support import clean_end
from tests.support.clean_end import end_cleanly_on_signals
from tests.support.client import Client

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_GAP, EXIT_AUTHENTICATION = range(7)
BUSY_BROKER = re.compile(r"slipstream: (source: |target: )?broker \S+: no response (yet|within \d+ ms); trying again")
ON_OVERLAYFS = " is on overlayfs, "  # each broker says it if the tests run in a container
DEBUG_LINE = "slipstream: debug: "
LONG_SESSIONS = "--property", "broker.session.timeout.ms=120000"  # for clusters of `lead` in which no session is to expire
EXPIRING_SESSIONS = "--property", "broker.session.timeout.ms=6000"  # for tests that wait for a session to expire
WITHOUT_SYNC = "--property", "flush.messages=none"  # `lead` then acknowledges from the page cache, as Kafka does
os.environ["AWS_EC2_METADATA_DISABLED"] = "true"  # no program that a test starts asks for the machine's own keys


def wait_until(condition, what, seconds=60, step=0.1):
    """Polls until condition() is true and returns its value: processes have no other way to say that they are ready.
    `what` is text, or a function that makes it when the wait was in vain."""
    deadline = time.monotonic() + seconds
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} s: {what() if callable(what) else what}")
        time.sleep(step)
    return value


def growing_limits(first: float, what: str) -> Iterator[float]:
    """Yields time limits for a run that must do `what` before its limit passes. A busy machine may need more than the first.

    The caller leaves the loop once the run has done it. If no limit is enough, the test fails."""
    yield from (first, 4 * first, 16 * first)
    raise AssertionError(f"not within 16 times the usual limit: {what}")


def program():
    return pathlib.Path(os.environ.get("SLIPSTREAM", ROOT / "build" / "release" / "slipstream")).resolve()


def make_certificates(directory):
    """Makes the directory, fills it with the certificates and keys of tests/support/make_certificates, and returns it."""
    directory.mkdir()
    subprocess.run([ROOT / "tests" / "support" / "make_certificates", directory], check=True)
    return directory


class Slipstream:
    """One run of the program, output captured in files so that it can be read while it runs."""

    def __init__(self, directory, *args, prefix=(), command=None):
        if command == "kcat" and not shutil.which("kcat"):
            raise unittest.SkipTest("needs kcat")
        self.args = [*map(str, prefix), str(command or program()), *map(str, args)]
        handle, out = tempfile.mkstemp(prefix="run-", suffix=".out", dir=directory)
        os.close(handle)
        self._out, self._err = pathlib.Path(out), pathlib.Path(out).with_suffix(".err")
        with open(self._out, "wb") as stdout, open(self._err, "wb") as stderr:
            self.process = subprocess.Popen(self.args, stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr)

    @property
    def stdout(self):
        return self._out.read_text(errors="replace")

    @property
    def stderr(self):
        return self._err.read_text(errors="replace")

    @property
    def complaints(self):
        """The lines on stderr, without debug lines and those about the machine: a busy broker that has not responded yet, or overlayfs."""
        return [line for line in self.stderr.splitlines()
                if not BUSY_BROKER.fullmatch(line) and not line.startswith(DEBUG_LINE) and ON_OVERLAYFS not in line]

    @property
    def output(self):
        return self.stdout + self.stderr

    @property
    def running(self):
        return self.process.poll() is None

    def wait(self, seconds=120):
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"still running after {seconds} s: {self}") from None

    def terminate(self, seconds=60):
        self.process.send_signal(signal.SIGTERM)
        return self.wait(seconds)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def wait_for_output(self, pattern, seconds=60):
        def found():
            if match := re.search(pattern, self.output):
                return match
            if not self.running:
                raise AssertionError(f"ended before it said '{pattern}': {self}")
            return None

        return wait_until(found, lambda: f"'{pattern}' in the output of {self}", seconds, 0.02)

    def __str__(self):
        state = "running" if self.running else f"exit {self.process.returncode}"
        return f"{' '.join(self.args)}\n{state}\nstdout:\n{self.stdout[-4000:]}\nstderr:\n{self.stderr[-4000:]}"


class Lead(Slipstream):
    """A run of `slipstream lead` that listens. `address`, `port` and `client` belong to its first listener, and bypass the proxy.

    With `proxy`, a TcpProxy, the broker advertises the proxy's address, and the proxy leads to the broker.
    Most callers need only a stand-in for Kafka, so the broker gets WITHOUT_SYNC. With `syncs` it keeps its own default."""

    def __init__(self, directory, log_dir, *flags, listen="127.0.0.1:0", proxy=None, seconds=60, syncs=False, **options):
        advertised = ("--advertise", proxy.address) if proxy else ()
        unsynced = () if syncs else WITHOUT_SYNC
        super().__init__(directory, "lead", "--log-dir", log_dir, "--listen", listen, *advertised, *unsynced, *flags, **options)
        try:
            self.address = self.wait_for_output(r"listening on (\S+)\n", seconds)[1]
        except BaseException:
            self.kill()  # the caller cannot
            raise

        self.port = int(self.address.rpartition(":")[2])
        self.log_dir, self.proxy, self.client = log_dir, proxy, Client(self.address)
        if proxy:
            proxy.connect_to(self.port)


class ProgramTestCase(unittest.TestCase):
    """One directory a class, and the runs of the program in it. A subclass says in set_up_class() what all its tests need."""

    maxDiff = 2000
    work: pathlib.Path
    runs: list[Slipstream]
    work_parent = None  # where the directory is made; None: where temporary files go
    leaders_per_test = False  # True: the brokers that a test starts with lead() lie in work/TEST, and end with the test
    leaders_sync = False  # True: they keep the default of flush.messages; see Lead
    _running_test = None

    @classmethod
    def setUpClass(cls):
        cls.failed = True  # until the end of this method, and after any failing test
        end_cleanly_on_signals()
        give_up_in_time()
        if not program().exists():
            raise RuntimeError(f"{program()} does not exist: run scripts/build, or set SLIPSTREAM")
        cls.work = pathlib.Path(tempfile.mkdtemp(prefix=f"slipstream-{cls.__name__}-{os.getpid()}-", dir=cls.work_parent))
        os.chmod(cls.work, 0o755)
        cls.runs = []
        atexit.register(cls._clear_away)  # of a run that is interrupted unittest cleans up nothing
        cls.addClassCleanup(cls._remove_work)
        cls.addClassCleanup(cls._end_runs)
        cls.set_up_class()
        cls.failed = False

    @classmethod
    def set_up_class(cls):
        """Runs once, when the directory is there."""

    @classmethod
    def _end_runs(cls):
        for run in cls.runs:
            if run.running:
                run.kill()

    @classmethod
    def _clear_away(cls):
        cls._end_runs()
        if clean_end.told_by:
            cls.failed = clean_end.told_by == signal.SIGALRM  # what hung is to be looked at
        cls._remove_work()

    @classmethod
    def _remove_work(cls):
        atexit.unregister(cls._clear_away)
        if cls.failed or os.environ.get("SLIPSTREAM_KEEP"):
            print(f"files of {cls.__name__} are kept in {cls.work}", file=sys.stderr)
        else:
            shutil.rmtree(cls.work, ignore_errors=clean_end.told_by is not None)

    def run(self, result=None):
        before = len(result.failures) + len(result.errors) if result is not None else 0
        type(self)._running_test = self
        try:
            result = super().run(result)
        except KeyboardInterrupt:
            if isinstance(result, unittest.TextTestResult):
                result.printErrors()  # of the tests before: nobody else prints them now
            raise
        finally:
            type(self)._running_test = None
        if result is not None and len(result.failures) + len(result.errors) > before:
            type(self).failed = True
        return result

    @classmethod
    def start(cls, *args, **options):
        run = Slipstream(cls.work, *args, **options)
        cls.runs.append(run)
        return run

    @classmethod
    def lead(cls, log_dir, *flags, **options) -> Lead:
        """Starts a broker, and waits until it listens. `log_dir` is a name in `work`, or an absolute path. `options` are those of Lead."""
        test = cls._running_test if cls.leaders_per_test else None
        parent = cls.work / test._testMethodName if test else cls.work
        leader = Lead(cls.work, parent / log_dir, *flags, **{"syncs": cls.leaders_sync, **options})
        cls.runs.append(leader)
        if test:
            test.addCleanup(leader.kill)
        return leader

    def check(self, expected_exit, *args, seconds=120, **options):
        run = self.start(*args, **options)
        code = run.wait(seconds)
        self.assertEqual(code, expected_exit, str(run))
        return run

    def check_secrets_stay_hidden(self, expected_exit, *args, **options):
        """Runs with debug lines. Each secret of the tests has the word "canary", and tokens and signatures are long words."""
        run = self.check(expected_exit, *args, "--log-level", "debug", **options)
        self.assertNotRegex(run.output, r"canary|\beyJ\w{21}|[A-Za-z0-9+]{40}")
        if expected_exit == EXIT_DONE:
            self.assertIn(DEBUG_LINE, run.stderr)
        return run

    def assert_one_line(self, expected_exit, words, *args, **options):
        """The program ends with this code, and says why in one line that holds the words."""
        run = self.check(expected_exit, *args, seconds=90, **options)
        self.assert_line_of_error(run, words)
        return run

    def assert_line_of_error(self, run, words):
        """The run has one line of error, which holds the words. If it tried again first, one warning with the same words comes before."""
        lines = run.complaints
        has_warned = len(lines) == 2 and lines[0].endswith("; trying again")
        self.assertEqual(len(lines), 1 + has_warned, str(run))
        for line in lines:
            for word in words:
                self.assertIn(word, line)

    # What a run with --format json says.

    def lines(self, run, kind):
        """What the run printed so far of one type: progress, notice or end. The last line may not be whole yet."""
        text = run.stdout
        return [line for line in map(json.loads, text[:text.rfind("\n") + 1].splitlines()) if line["type"] == kind]

    def last_progress(self, run, what):
        """Parses the lines from the end, because tests poll it."""
        lines = map(json.loads, reversed(run.stdout.split("\n")[:-1]))
        return next((line[what] for line in lines if line["type"] == "progress"), 0)

    def wait_while_running(self, run, condition, what, step=0.005):
        def reached():
            if not run.running:
                raise AssertionError(f"ended before {what}: {run}")
            return condition()

        return wait_until(reached, lambda: f"{what} by {run}", 60, step)


@functools.cache
def give_up_in_time():
    """Once for all classes of the process: so ctest counts too."""
    signal.alarm(int(os.environ.get("SLIPSTREAM_TEST_SECONDS", 0)))
