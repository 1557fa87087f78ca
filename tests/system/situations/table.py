"""What a row and a cell of the table are, and how a cell is checked."""

import re
import threading
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from tests.support.letter_logs import letters_of, log
from tests.support.program_runs import Slipstream
from tests.support.proxy import Rules
from tests.support.troubles import for_requests
from tests.system.situations.clusters import Cluster, Workspace
from tests.system.situations.commands import Command, Verify

COLUMNS = ("follow", "mirror", "link", "backup", "verify", "consume")


@dataclass(frozen=True)
class Cell:
    does: str
    says: str = ""  # a regular expression for the output, while the situation lasts
    status: Mapping[str, object] = field(default_factory=dict)  # fields of /status at that time; a text is a regular expression
    has: str | None = None  # the records of the copy in the end; None: there is no copy
    exit: int = 0
    ends: bool = False  # by itself; otherwise the test sends SIGTERM
    never: str = ""  # a regular expression that the output must not have
    flags: Sequence[str] = ()


@dataclass(frozen=True)
class NotApplicable:
    why: str


Entry = Cell | NotApplicable
Story = Callable[["Scene"], None]


@dataclass(frozen=True)
class Row:
    number: int
    story: Story
    cells: Mapping[str, Entry]
    is_slow: bool = False

    @property
    def name(self) -> str:
        return f"{self.number:02}_{self.story.__name__}"


def row(number: int, common: Mapping[str, Entry] | None = None, **own: Entry) -> Callable[[Story], Row]:
    """Makes a row of a story. Its own cells win over the common ones."""
    return lambda story: Row(number, story, {**(common or {}), **own})


def slow(waiting: Row) -> Row:
    """Marks a row that waits for a timer of the program, so that it starts first."""
    return replace(waiting, is_slow=True)


# Cells that many rows have.
FALSE_ALARM = r"created again|deleted|lost records|: truncated|\bgap\b|corrupt|damaged|tombstones"
HEALTHY = {"failed": 0, "lag": 0, "lag_unknown": 0}
IDENTICAL = Cell("compares all records", says=r" 5 records.*identical", ends=True)


def all_continue(has: str) -> dict[str, Cell]:
    copies = Cell("continues", status=HEALTHY, has=has, never=FALSE_ALARM)
    return {"follow": copies, "mirror": copies, "link": copies, "backup": copies, "verify": IDENTICAL,
            "consume": Cell("continues", has=has, never=FALSE_ALARM)}


def only(why: str, **cells: Entry) -> dict[str, Entry]:
    return dict.fromkeys(COLUMNS, NotApplicable(why)) | cells


class Scene:
    """One command and its own source, which a story takes through a situation.

    `verify` ends at once, so it runs only in the situation. It compares the source with what the source had at first."""

    def __init__(self, workspace: Workspace, source: Cluster, command: Command, cell: Cell) -> None:
        self.workspace, self.source, self.command, self.cell = workspace, source, command, cell
        self._is_checked = False

    @property
    def run(self) -> Slipstream:
        """Returns the last run of the command. Starts the first one if the story has not."""
        return self.command.runs[-1] if self.command.runs else self.command.start(*self.cell.flags)

    def serve(self, batches: bytes = log("abcde"), release: str | None = None) -> None:
        self.source.proxy.release = release
        self.source.serve(batches)
        if isinstance(self.command, Verify):
            self.command.batches = batches

    def copy(self, batches: bytes = log("abcde"), release: str | None = None) -> None:
        """Starts the source and the command, and waits until the command has all records."""
        self.serve(batches, release)
        self.wait_for_copy(letters_of(batches))

    def start(self, *flags: str) -> None:
        self.command.start(*self.cell.flags, *flags)

    def start_until_caught_up(self) -> None:
        self.start(*self.command.until)

    def stop(self) -> None:
        if self.command.runs:
            self.wait_for(self.command.has_stored_position, "a stored position")  # at SIGTERM it has only 2 seconds for that
            self.run.process.terminate()
            code = self.workspace.wait_for_end(self.run)
            assert code == 0, f"exit code {code} at SIGTERM"

    def apply(self, rules: Rules) -> None:
        self.source.proxy.rules = rules

    def apply_briefly(self, requests: int, rules: Rules) -> None:
        """Applies the rules as after the restart of a broker, and returns when the command has sent more than `requests` of that kind."""
        is_over = threading.Event()
        self.apply(for_requests(requests, rules, is_over.set))
        self.source.reconnect()
        self.wait_for(lambda: is_over.is_set() or not self.run.running, f"{requests} requests")

    def append(self, letters: str) -> None:
        if not isinstance(self.command, Verify):
            self.source.append(letters)

    def wait_for(self, condition: Callable[[], object], what: str) -> None:
        self.workspace.wait_for(self.run, condition, what, step=0.4)

    def wait_for_copy(self, letters: str) -> None:
        """Waits until the copy has these records, and the command knows it."""
        if not isinstance(self.command, Verify):
            self.wait_for(lambda: self.command.copied() == letters, f"a copy of '{letters}'")
        if self.command.has_status:
            self.wait_for_status(HEALTHY)

    def wait_for_status(self, expected: Mapping[str, object]) -> None:
        def matches() -> bool:
            status = self.command.status()
            return bool(status) and all(re.search(value, status.get(name, "")) if isinstance(value, str) else status.get(name, 0) == value
                                        for name, value in expected.items())

        self.wait_for(matches, f"the status {expected}")

    def check(self) -> None:
        """Waits for the cell's output and status. A story calls it before it ends the situation."""
        self._is_checked = True
        self.wait_for(lambda: re.search(self.cell.says, self.run.output), f"the output '{self.cell.says}'")
        if self.cell.status:
            self.wait_for_status(self.cell.status)
        if self.cell.ends and self.cell.exit != 0:
            self.workspace.wait_for_end(self.run)

    def resume(self) -> None:
        """Appends "fg" after the situation has ended, and waits until the command has recovered."""
        if not self.cell.ends:
            self.append("fg")
            self.wait_for_copy("abcdefg")

    def finish(self) -> None:
        """Checks the rest of the cell, after the story."""
        cell = self.cell
        if cell.has is not None and not cell.ends:
            self.wait_for(lambda: self.command.copied() == cell.has, f"a copy of '{cell.has}'")
        if not self._is_checked:
            self.check()
        if not cell.ends:
            assert self.run.running, "it has ended by itself"
            self.run.process.terminate()
        code = self.workspace.wait_for_end(self.run)
        assert code == cell.exit, f"exit code {code} instead of {cell.exit}"
        assert cell.has is None or self.command.copied() == cell.has, f"the copy is not '{cell.has}'"
        output = self.run.output.replace(str(self.workspace.directory), "")
        assert not (cell.never and re.search(cell.never, output)), f"the output has '{cell.never}'"

    def describe(self) -> str:
        if not self.command.runs:
            return "the command has not started"
        return f"{self.run}\nstatus: {self.command.status()}\ncopy: {self.command.copied()}"
