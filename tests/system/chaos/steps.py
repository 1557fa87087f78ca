"""Commands that end, such as `promote` and `restore`, as an operator runs them: again, until they succeed."""

import contextlib
import functools
import random
import signal
from collections.abc import Callable, Sequence

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, Slipstream
from tests.system.chaos.faults import Fault, deal, draw_seconds
from tests.system.chaos.watch import Broken, Watch
from tests.system.sabotage.jobs import has_gate
from tests.system.situations.clusters import Workspace

FAILURES = (EXIT_RUNTIME, EXIT_CANNOT_START, EXIT_DIVERGENCE)  # which a fault may cause


class Operator:
    def __init__(self, workspace: Workspace, watch: Watch, seed: int, strikes: int) -> None:
        """`strikes`: how many runs of a command get faults, unless one succeeds before; and how many each gets."""
        self._workspace, self._watch, self._seed, self._strikes = workspace, watch, seed, strikes

    def _start(self, name: str, arguments: Sequence[object]) -> Slipstream:
        self._watch.note(f"{name} begins")
        return self._workspace.start(*arguments)

    def _await_end(self, name: str, run: Slipstream, signals: Sequence[int] = ()) -> bool:
        """Returns True after a success."""
        try:
            self._watch.until("progress", f"{name} ends", lambda: not run.running)
        finally:
            said = [line for line in run.output.splitlines() if not line.startswith("{")][-8:]
            self._watch.note(f"\n{' ' * 22}".join([f"{name} ends with {run.process.poll()}", *said]))
        if run.wait() not in (EXIT_DONE, *FAILURES, *(-number for number in signals)):
            raise Broken("exit codes", f"{name}: {run}")
        return run.wait() == EXIT_DONE

    def disturb(self, name: str, arguments: Sequence[object], families: Sequence[Sequence[Fault]], lines_max: int,
                lines_min: int = 0) -> Slipstream | None:
        """Runs the command under faults. Returns the run that has succeeded, if one has.

        The commands print a line for each step. So a fault waits for `lines_min` to `lines_max` lines, and then for a moment."""
        def interrupt(how: signal.Signals) -> Fault:
            def send() -> contextlib.AbstractContextManager[None]:
                sent.append(how)
                run.process.send_signal(how)
                return contextlib.nullcontext()

            return Fault(f"{name} gets {how.name}, and rests", [], send)

        def strike(fault: Fault, seconds: float, lines: int, delay: float) -> None:
            self._watch.until("progress", f"{name} prints {lines} lines", lambda: run.output.count("\n") >= lines or not run.running, 0.005)
            self._watch.sleep(delay)
            if run.running:
                fault.strike(self._watch, seconds)

        chance, sent = random.Random(f"{self._seed} {name}"), list[int]()
        faults = deal(chance, [*[[interrupt(signal.SIGKILL), interrupt(signal.SIGINT)]] * (1 + len(families) // 4), *families])
        for _ in range(self._strikes):
            run = self._start(name, arguments)
            drawn = [(next(faults), draw_seconds(chance), chance.randint(lines_min, lines_max), chance.random() ** 4 / 2)
                     for _ in range(self._strikes)]
            self._watch.join([self._watch.spawn(functools.partial(strike, *one)) for one in drawn])
            if self._await_end(name, run, sent):
                return run
        return None

    def insist(self, name: str, arguments: Sequence[object], after_failure: Callable[[Slipstream], None] = lambda _: None,
               or_says: str = "") -> Slipstream:
        """Without faults a command must succeed in the end. It may fail at first, while brokers and links recover."""
        def attempt() -> list[str]:
            runs.append(self._start(name, arguments))
            if self._await_end(name, runs[-1]) or or_says and or_says in runs[-1].stderr:
                return []
            after_failure(runs[-1])
            return [runs[-1].output[-1000:]]

        runs: list[Slipstream] = []
        self._watch.until_clean("progress", f"{name} still fails without faults", attempt, 1)
        return runs[-1]

    def run(self, name: str, arguments: Sequence[object], families: Sequence[Sequence[Fault]]) -> Slipstream:
        return self.disturb(name, arguments, families, lines_max=1) or self.insist(name, arguments)

    def pass_gate(self, name: str, *arguments: object) -> None:
        """REQUIRES: the reader has found the copy complete. Earlier releases have no gate."""
        if has_gate():
            self.insist(f"verify of {name}", ["verify", "--complete", *arguments])
