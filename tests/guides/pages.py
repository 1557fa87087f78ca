"""Reads the commands and files out of a page of the manual."""

import re
from typing import NamedTuple

from tests.support.program_runs import ROOT

PARTS = re.compile(r"""^```(?s:.*?)^```
                     | ^\#\#[ ](?P<section>.*)
                     | (?<=\n\n)(?P<block>(?:[ ]{4,}.*\n(?:\n(?=[ ]{4}))?)+)
                     | (?<=\|[ ])`(?P<cell>slipstream[ ][^`]+)`(?=[ ]\|)
                     | `(?P<file>[\w/-]+\.properties)`""", re.MULTILINE | re.VERBOSE)


class Step(NamedTuple):
    section: str  # the last heading with ##, or "" before the first
    text: str  # a command, or the lines of a file
    shown: tuple[str, ...] = ()  # the output that the page shows
    file: str | None = None  # None for a command; "" for lines whose section names no file


def steps_in(markdown):
    """A step is a line of an indented block, a block of settings, or a table's cell with a command.

    In a block with `$`, the other lines are output."""
    section = file = ""
    for part in PARTS.finditer(markdown):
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
    if re.match(r"[a-z][\w.>-]* ?=", block):
        return [Step(section, block, file=file)]
    if not block.startswith("$ "):
        return [Step(section, line) for line in block.splitlines() if line]
    commands = (text.splitlines() for text in re.split(r"(?m)^\$ ", block)[1:])
    return [Step(section, command, tuple(filter(None, shown))) for command, *shown in commands]


def steps_of(page):
    """`page` is the name of a guide, or a path from the repository's root."""
    guide = ROOT / "docs" / "guides" / page
    return list(steps_in((guide if guide.exists() else ROOT / page).read_text()))


def lines_missing(shown, output):
    """Returns the shown lines that the output lacks. Words with a digit, paths, units and plurals may differ, and `...` stands for any text."""
    def pattern(word):
        if re.search(r"[\d/]|^([kMG]?B|s)\W?$", word):
            return r"\S+"
        return re.sub(r"(?<=\w{3})(e?s)?\b", "e?s?", re.escape(word)).replace(r"\.\.\.", ".*")

    return [line for line in shown if not re.search(r"(?<!\S)" + " +".join(map(pattern, line.split())), output)]
