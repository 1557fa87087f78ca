"""Reads the commands and files out of a page of the manual."""

import re
from itertools import starmap
from typing import NamedTuple

from tests.support.program_runs import ROOT

PARTS = re.compile(r"""^```(?P<language>\w*)(?s:.*?)^```
                     | ^\#\#[ ](?P<section>.*)
                     | (?<=\n\n)(?P<block>(?:[ ]{4,}.*\n(?:\n(?=[ ]{4}))?)+)
                     | (?<=\|[ ])`(?P<cell>slipstream[ ][^`]+)`(?=[ ]\|)
                     | `(?P<file>[\w/-]+\.properties)`""", re.MULTILINE | re.VERBOSE)
SETTING = re.compile(r"[a-z][\w.>-]* ?=")  # east->west.topics =
FIGURE = re.compile(r"[\d/]|^([kMG]?B|s)\W?$")  # 1.9, MB, /data/copy
PLURAL = re.compile(r"(?<=\w{3})(e?s)?\b")  # the end of batch or batches
ALL_OF_THEM = re.compile(r"(\d+)/\1")  # 2/2


class Step(NamedTuple):
    section: str  # the last heading with ##, or "" before the first
    text: str  # a command, or the lines of a file
    shown: tuple[str, ...] = ()  # the output that the page shows
    file: str | None = None  # None for a command; "" for lines whose section names no file


def steps_in(markdown):
    """Yields each line of an indented block, each block of settings, and each table's cell with a command.

    In a block with `$`, the other lines are output."""
    section = file = ""
    for part in PARTS.finditer(markdown):
        assert part["language"] in (None, "cpp"), f"indent this block, so that it is run:\n{part[0]}"
        if part["section"]:
            section, file = part["section"], ""
        elif part["file"]:
            file = part["file"]
        elif part["cell"]:
            yield Step(section, part["cell"])
        elif part["block"]:
            yield from _steps_of_block(part["block"], section, file)


def _steps_of_block(block, section, file):
    indent = len(block) - len(block.lstrip())
    block = re.sub(r"\\\n *", "", re.sub(rf"(?m)^ {{{indent}}}", "", block))
    if SETTING.match(block):
        return [Step(section, block, file=file)]
    if not block.startswith("$ "):
        return [Step(section, line) for line in block.splitlines() if line]
    commands = (text.splitlines() for text in re.split(r"(?m)^\$ ", block)[1:])
    return [Step(section, command, tuple(filter(None, shown))) for command, *shown in commands]


def steps_of(page):
    """Returns the steps of a guide, or of the page with this path from the repository's root."""
    guide = ROOT / "docs" / "guides" / page
    return list(steps_in((guide if guide.exists() else ROOT / page).read_text()))


def lines_missing(shown, output):
    """Returns the shown lines that the output lacks. Figures, paths, units and plurals may differ, and `...` stands for any text.

    But "lag 0" and "2/2" say that a copy has caught up, so 0 must be 0, and both halves must be equal."""
    def pattern(number, word):
        if word.rstrip(",") == "0":
            return rf"{word}(?!\S)"
        if ALL_OF_THEM.fullmatch(word):
            return rf"(?P<all{number}>[1-9]\d*)/(?P=all{number})"
        if FIGURE.search(word):
            return r"\S+"
        return PLURAL.sub("e?s?", re.escape(word)).replace(r"\.\.\.", ".*")

    return [line for line in shown if not re.search(r"(?<!\S)" + " +".join(starmap(pattern, enumerate(line.split()))), output)]
