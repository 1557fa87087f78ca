"""The story of a seed, and all its waits. Each wait also looks whether something has gone wrong elsewhere."""

import struct
import threading
import time
import traceback
from collections.abc import Callable, Iterable
from typing import TypeVar

from tests.support.retrying_client import Refused

# A cluster cannot do it now, or a file went away while it was read. The helpers of other tests end their waits with AssertionError.
PASSING = (Refused, OSError, struct.error, AssertionError)
END_SECONDS_MAX = 10
LONG_WAIT_SECONDS = 15  # the story says what it is about
REST_PER_CPU_SECOND = 8  # after a look that has found something. Reading a copy is costly
Result = TypeVar("Result")


class Broken(Exception):
    """The program has broken a rule of README.md."""

    def __init__(self, rule: str, text: str) -> None:
        super().__init__(f"{rule}: {text}")


class Over(Exception):
    """Ends the other threads after a failure."""


class Watch:
    """For any thread."""

    def __init__(self, patience_seconds: float, is_verbose: bool) -> None:
        self.patience_seconds = patience_seconds
        self.checks: list[Callable[[], None]] = []  # they raise Broken. The main thread calls them while it waits
        self.story: list[str] = []
        self.is_over = threading.Event()
        self._is_verbose = is_verbose
        self._began = time.monotonic()
        self._threads: list[threading.Thread] = []
        self._failures: list[Exception] = []  # of other threads

    def begin_story(self) -> None:
        self.story, self._began = [], time.monotonic()

    def note(self, text: str) -> None:
        """The time of day is in UTC, as in the program's lines."""
        line = f"{time.strftime('%X', time.gmtime())} {time.monotonic() - self._began:5.1f} s  {text}"
        self.story.append(line)
        if self._is_verbose:
            print(f"{line}\n", end="", flush=True)  # in one piece

    def end(self) -> None:
        """Gives the other threads time to end. One that starts Kafka again would otherwise leave it running."""
        self.is_over.set()
        deadline = time.monotonic() + END_SECONDS_MAX
        for thread in self._threads:
            thread.join(max(deadline - time.monotonic(), 0))

    def spawn(self, work: Callable[[], None]) -> threading.Thread:
        """An exception of `work` ends the main thread's wait."""
        def run() -> None:
            try:
                work()
            except Over:
                pass
            except Exception as error:
                self._failures.append(error if isinstance(error, Broken) else RuntimeError(traceback.format_exc()))

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        self._threads.append(thread)
        return thread

    def join(self, threads: Iterable[threading.Thread]) -> None:
        """Has no limit, since the threads' own waits have one."""
        for thread in threads:
            while thread.is_alive():
                self.sleep(0)
                thread.join(0.25)
        self.sleep(0)

    def sleep(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while True:
            if threading.current_thread() is threading.main_thread():
                if self._failures:
                    raise self._failures[0]
                for check in self.checks:
                    check()
            if self.is_over.wait(min(max(end - time.monotonic(), 0), 0.5)):
                raise Over
            if time.monotonic() >= end:
                return

    def require(self, rule: str, what: str, findings: Iterable[str]) -> None:
        if found := list(findings):
            raise Broken(rule, f"{what}: {'; '.join(found[:8])}")

    def until(self, rule: str, what: str, condition: Callable[[], object], step: float = 0.05) -> None:
        self.until_clean(rule, what, lambda: [] if condition() else ["it has not happened"], step)

    def until_clean(self, rule: str, what: str, findings: Callable[[], Iterable[str]], step: float = 0.5) -> None:
        """Waits until there are no findings. The last look begins after the deadline, so a slow look is no failure."""
        deadline, note_at = time.monotonic() + self.patience_seconds, time.monotonic() + LONG_WAIT_SECONDS
        while True:
            began, cpu_before = time.monotonic(), time.thread_time()
            try:
                found = list(findings())
            except PASSING as error:
                found = [repr(error)]
            if not found:
                return
            if began > deadline:
                self.require(rule, f"{what}, after {self.patience_seconds:.0f} s", found)
            if began > note_at:
                self.note(f"still waiting: {what}: {found[0][:200]}")
                note_at = began + 2 * LONG_WAIT_SECONDS
            self.sleep(max(step, (time.thread_time() - cpu_before) * REST_PER_CPU_SECOND))

    def persist(self, what: str, action: Callable[[], Result]) -> Result:
        """Repeats the action until the cluster does it."""
        results: list[Result] = []

        def attempt() -> list[str]:
            results.append(action())
            return []

        self.until_clean("progress", what, attempt, 0.2)
        return results[0]
