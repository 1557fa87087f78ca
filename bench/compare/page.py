"""Runs the comparisons that docs/develop/performance.md shows, and writes their tables there.

Run it while nothing else runs. All of them take about 100 minutes. Name some to measure only those; the others stay as they are.
"""

import argparse
import pathlib
import re
from collections.abc import Sequence
from dataclasses import dataclass

from comparison import ROOT, Report, module_of, reports, table

PAGE = ROOT / "docs" / "develop" / "performance.md"


@dataclass(frozen=True)
class Section:
    """The text between <!-- NAME --> and <!-- end of NAME --> on the page."""
    command: str  # after scripts/compare
    takes_beside: bool = False  # the other program adds rows, and the peers stay


CODEC_CASES = ("gzip-kafka", "zstd-kafka", "snappy-kafka", "lz4-kafka")
SECTIONS = {
    "catch-up": Section("follow --gb 2 --rounds 15"),
    "catch-up-in-memory": Section("follow --gb 2 --dir /dev/shm --settings"),
    "catch-up-small": Section("follow --gb 2.5 --batches record --dir /dev/shm"),
    "idle": Section("idle"),
    "acks": Section("acks"),
    "start": Section("start"),
    "mirror": Section("mirror --gb 0.8 --single-gb 0 --link-dir /dev/shm"),
    "mirror-small": Section("mirror --gb 0 --single-gb 0.6 --link-dir /dev/shm"),
    "far": Section("far", takes_beside=True),
    "audit": Section("audit"),
    "large": Section("large", takes_beside=True),
    "codecs": Section("codecs " + " ".join(f"--only {case}" for case in CODEC_CASES), takes_beside=True),
    "tls": Section("tls --only sasl-ssl", takes_beside=True),
    "long-backups": Section("restore --only ranges --only week", takes_beside=True),
    "growth": Section("growth"),
}


def written(section: Section, report: Report) -> str:
    return f"`scripts/compare {section.command}`: {report.what}.\n\n{table(report.head, report.rows)}"


def replace_section(page: str, name: str, text: str) -> str:
    """Returns the page with another text in one section. Raises if it has no such section."""
    begin, end = f"<!-- {name} -->\n", f"<!-- end of {name} -->"
    found = re.search(re.escape(begin) + ".*?" + re.escape(end), page, re.DOTALL)
    if not found:
        raise SystemExit(f"{PAGE} has no section {begin.strip()} ... {end.strip()}")
    return page[:found.start()] + begin + text + "\n" + end + page[found.end():]


def measure(section: Section, beside: pathlib.Path | None) -> list[Report]:
    """Runs the section's command, and returns all its tables."""
    kind, *flags = section.command.split()
    comparison = module_of(kind)
    parser = argparse.ArgumentParser()
    comparison.add_arguments(parser)
    earlier = len(reports)
    comparison.main(parser.parse_args([*flags, "--beside", str(beside)] if beside and section.takes_beside else flags))
    return reports[earlier:]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("sections", nargs="*", metavar="SECTION", help=f"{', '.join(SECTIONS)} (default: all)")
    parser.add_argument("--beside", type=pathlib.Path, metavar="PROGRAM", help="another slipstream program, for more rows in some tables")


def main(options: argparse.Namespace) -> None:
    wanted: Sequence[str] = options.sections or list(SECTIONS)
    if unknown := [name for name in wanted if name not in SECTIONS]:
        raise SystemExit(f"scripts/compare page: no section '{unknown[0]}'; there are {', '.join(SECTIONS)}")
    for name in wanted:
        replace_section(PAGE.read_text(), name, "")  # fails before the measurement if the page lacks the section
        text = "\n\n".join(written(SECTIONS[name], report) for report in measure(SECTIONS[name], options.beside))
        PAGE.write_text(replace_section(PAGE.read_text(), name, text))  # at once: the next one may fail
