"""Follows a page of the manual as a user would. See README.md."""

import contextlib
import os
import pathlib
import re
import shlex
import sys
import tempfile

from tests.support.notify_socket import NotifySocket
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ROOT, program, wait_until
from tests.system.guides.pages import lines_missing, steps_of

# HOST:PORT unless it is a time such as 15:57, a URL's host, or a path.
PLACES = r"""(?P<address>\b(?!\d\d:\d\d\b)[\w.-]+:\d{2,5}\b|(?:(?<=http://)|(?<=https://))[\w.-]+)|(?<=[ ='">])(?P<path>/[\w/.-]+)"""
SYSTEM_PROGRAMS = {"install", "mv", "printf", "rm", "sh", "umask"}
UNIT = (ROOT / "packaging" / "slipstream.service.in").read_text()
TIMEOUT_SECONDS = 180  # only ends a hang


class Machine:
    """The user's machine: a directory as its root, a shell, and services. Everything ends with the test.

    `names` maps texts of the pages, such as addresses, to the test's values. Ports of 127.0.0.1 and paths need no entry.
    Any other address without one is an error, so that no command reaches a server that the test has not started."""

    def __init__(self, test, names):
        self.test, self.names = test, dict(names)
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="machine-", dir=test.work))
        self.jobs, self.services = [], {}
        for folder in "bin", "data", "etc/slipstream", "home/me":
            (self.root / folder).mkdir(parents=True)
        self.install("slipstream", [program()])

    def install(self, name, command):
        (self.root / "bin" / name).write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
        (self.root / "bin" / name).chmod(0o755)

    def path(self, name):
        return self.root / os.path.join("/home/me", name).lstrip("/")

    def localize(self, text):
        def replace(found):
            if found["path"]:
                return f"{self.root}{found[0]}"
            if found[0] not in self.names:
                assert found[0].startswith(("127.0.0.1:", "link1:")), f"the test has no server for {found[0]}"
                self.names[found[0]] = f"127.0.0.1:{free_port_range(1)}"
            return str(self.names[found[0]])

        return re.sub("|".join([*map(re.escape, sorted(self.names, key=len, reverse=True)), PLACES]), replace, text)

    def append(self, file, text):
        with self.path(file).open("a") as opened:
            opened.write(self.localize(text))

    def start(self, command, prefix=()):
        name = command.lstrip("(").split()[0]
        assert name in SYSTEM_PROGRAMS or (self.root / "bin" / name).exists(), f"install {name} in the test, or skip: {command}"
        if command.startswith("slipstream lead ") and "--listen" not in command:
            command += " --listen 127.0.0.1:9092"  # the default, which must be replaced too
        if name == "install":
            command = re.sub(r" -[og] \w+", "", command)  # the test has only one user

        is_alone = name not in SYSTEM_PROGRAMS and not re.search(r"&&|\|\||; ", command)
        line = ("exec " if is_alone else "") + self.localize(command)  # so that the program gets the signals
        run = self.test.start("-ec", line, command="sh", prefix=("env", "-C", self.path(""), *self._environment(), *prefix))
        self.test.addCleanup(run.kill)
        return run

    def run(self, command, expected=EXIT_DONE):
        run = self.start(command)
        self.test.assertEqual(run.wait(TIMEOUT_SECONDS), expected, str(run))
        return run

    def stop(self, *runs):
        for run in runs:
            self.test.assertEqual(run.terminate(TIMEOUT_SECONDS), EXIT_DONE, str(run))

    def systemctl(self, command):
        """Runs the command line of the packaged unit, and waits until the service reports its start."""
        action, kind, name = re.match(r"systemctl (enable --now|start|restart|stop) slipstream-(\w+)@(\S+)", command).groups()
        if action in ("restart", "stop"):
            self.stop(self.services.pop(name))
        if action == "stop":
            return

        self.path("/notify").unlink(missing_ok=True)
        with contextlib.closing(NotifySocket(self.path("/notify"))) as systemd:
            line = re.search("ExecStart=(.*)", UNIT)[1].replace("@COMMAND@", kind).replace("%i", name)
            service = self.services[name] = self.start(line, systemd.prefix)
            self.test.wait_while_running(service, lambda: not systemd.is_empty() and "READY=1" in systemd.read(), "its start")

    def _environment(self):
        """Hides the developer's own settings for AWS. The store is always the test's, or a port on which nothing listens."""
        return [*(f"--unset={name}" for name in os.environ if name.startswith("AWS_")), f"HOME={self.path('')}",
                f"PATH={self.root}/bin:{os.environ['PATH']}", "no_proxy=127.0.0.1", "AWS_EC2_METADATA_DISABLED=true",
                "AWS_ACCESS_KEY_ID=guide", "AWS_SECRET_ACCESS_KEY=guide", self.localize("AWS_ENDPOINT_URL=http://127.0.0.1:9000")]

    @contextlib.contextmanager
    def follow(self, page, *sections):
        """Yields a Reader of the page, or of these sections. Afterwards it takes the steps that are left."""
        steps = [step for step in steps_of(page) if not sections or step.section in sections]
        assert steps and {step.section for step in steps} >= set(sections), f"{page} lacks one of {sections}"
        reader = Reader(self, page, steps)
        yield reader
        reader.finish()


class Reader:
    """Takes steps in their order. `words` mean the next step that contains them; each method first takes all steps before that one."""

    def __init__(self, machine, page, steps):
        self._machine, self._page, self._steps = machine, page, steps
        self._started = []  # each run in the background, and the exit code with which it may end

    def up_to(self, words):
        """Takes the earlier steps, and returns this one's text."""
        assert any(words in step.text for step in self._steps), f"{self._page} has no further step with '{words}'"
        while words not in self._steps[0].text:
            self._take(self._steps.pop(0))
        return self._steps[0].text

    def run(self, words, expected=EXIT_DONE, **changes):
        """Takes the step, with `changes` to its fields."""
        return self._take(self._next(words)._replace(**changes), expected)

    def start(self, words, expected=EXIT_DONE):
        """Starts a command that keeps running, and waits for the output that the page shows."""
        return self._start(self._next(words), expected)

    def skip(self, words, reason):
        self._report_skip(self._next(words), reason)

    def skip_section(self, section, reason):
        skipped = [step for step in self._steps if step.section == section]
        assert skipped, f"{self._page} has no further step in '{section}'"
        for step in skipped:
            self._steps.remove(step)
            self._report_skip(step, reason)

    def finish(self):
        while self._steps:
            self._take(self._steps.pop(0))

        for run, expected in self._started:
            assert run.running or run.wait() == expected, f"a command of {self._page} has failed in the background: {run}"
        for service in self._machine.services.values():
            assert service.running, f"a service has ended: {service}"

    def _next(self, words):
        self.up_to(words)
        return self._steps.pop(0)

    def _report_skip(self, step, reason):
        print(f"\n  {self._page} skips `{step.file or step.text.partition('   ')[0]}`: {reason}", end=" ", file=sys.stderr)

    def _take(self, step, expected=EXIT_DONE):
        machine = self._machine
        if step.file is not None:
            assert step.file, f"{self._page} names no file for {step.text}"
            machine.append(step.file, step.text)
        elif step.text.startswith("systemctl "):
            machine.systemctl(step.text)
        elif step.text.startswith("kill %"):
            machine.stop(*(machine.jobs[int(number) - 1] for number in re.findall(r"%(\d)", step.text)))
        elif step.text.endswith(" &"):
            machine.jobs.append(self._start(step, expected))
        elif step.text.startswith("slipstream status "):
            self._watch(step, expected)
        else:
            run = machine.run(step.text, expected)
            assert not lines_missing(step.shown, run.output), self._difference(step, run)
            return run
        return None

    def _start(self, step, expected):
        run = self._machine.start(step.text.removesuffix(" &"))
        self._started.append((run, expected))
        if step.text.startswith("slipstream lead "):
            run.wait_for_output("listening on", TIMEOUT_SECONDS)
        wait_until(lambda: not run.running or not lines_missing(step.shown, run.output), lambda: self._difference(step, run), TIMEOUT_SECONDS)
        assert not lines_missing(step.shown, run.output), self._difference(step, run)
        return run

    def _watch(self, step, expected):
        """Repeats `status` until the process has got as far as the page shows."""
        runs = []

        def is_as_shown():
            runs.append(self._machine.start(step.text))
            return runs[-1].wait(TIMEOUT_SECONDS) == expected and not lines_missing(step.shown, runs[-1].output)

        wait_until(is_as_shown, lambda: self._difference(step, runs[-1]), TIMEOUT_SECONDS, step=0.5)

    def _difference(self, step, run):
        return f"{self._page} shows {lines_missing(step.shown, run.output)} for {run}"
