"""Collects the figures of several rounds for one table."""

import statistics
from collections.abc import Sequence

from bench.compare.comparison import note, report


def in_turn[Item](items: Sequence[Item], round_number: int) -> Sequence[Item]:
    """Reverses the order in every second round, so that a machine that gets faster with time favours none."""
    return items[::-1] if round_number % 2 else items


class Figures:
    """A table whose rows have some names and then medians. `columns` has the format of each figure. `has_range`: of the first figure."""

    def __init__(self, names: Sequence[str], columns: dict[str, str], has_range: bool = True) -> None:
        self._names, self._columns, self._has_range = names, columns, has_range
        self._rows: dict[tuple[str, ...], list[Sequence[float | None]]] = {}

    def add(self, names: Sequence[str], *figures: float | None) -> None:
        """Keeps the figures of one run, and shows them at once. None is a figure that does not apply."""
        self._rows.setdefault(tuple(names), []).append(figures)
        shown = (f"{figure:{form}} {column}" for figure, (column, form) in zip(figures, self._columns.items()) if figure is not None)
        note(f"{': '.join(names)}: {', '.join(shown)}")

    def report(self, what: str) -> None:
        """Prints the table, unless it has no rows."""
        first, *others = self._columns
        if self._rows:
            head = [*self._names, first, *(["range"] if self._has_range else []), *others]
            report(what, head, [[*names, *self._cells(runs)] for names, runs in self._rows.items()])

    def _cells(self, runs: Sequence[Sequence[float | None]]) -> list[str]:
        columns = [[figure for figure in column if figure is not None] for column in zip(*runs)]
        forms = list(self._columns.values())
        medians = [f"{statistics.median(column):{form}}" if column else "-" for column, form in zip(columns, forms)]
        spread = f"{min(columns[0]):{forms[0]}}-{max(columns[0]):{forms[0]}}" if columns[0] else "-"
        return [medians[0], spread, *medians[1:]] if self._has_range else medians
