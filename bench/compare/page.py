"""Runs the comparisons that docs/develop/performance.md shows, and writes their tables and charts there.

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
    command: str    # behind scripts/compare
    charted: str    # the column of the table that the chart shows; "": no chart
    names: int = 1  # how many columns name a bar
    takes_beside: bool = False  # the other program adds rows, and the peers stay


CODEC_CASES = ("gzip-kafka", "zstd-kafka", "snappy-kafka", "lz4-kafka", "gzip-lead", "zstd-lead", "steady")
SECTIONS = {
    "catch-up": Section("follow --gb 2 --rounds 15", "MB/s"),
    "catch-up-in-memory": Section("follow --gb 2 --dir /dev/shm --settings", "MB/s"),
    "catch-up-small": Section("follow --gb 2.5 --batches record --dir /dev/shm", "MB/s"),
    "idle": Section("idle", "p99, ms", names=2),
    "acks": Section("acks", "p99, ms"),
    "start": Section("start", "seconds"),
    "mirror": Section("mirror --gb 0.8 --single-gb 0 --link-dir /dev/shm", "MB/s"),
    "mirror-small": Section("mirror --gb 0 --single-gb 0.6 --link-dir /dev/shm", "MB/s"),
    "far": Section("far", "", takes_beside=True),
    "audit": Section("audit", ""),
    "large": Section("large", "", takes_beside=True),
    "codecs": Section("codecs " + " ".join(f"--only {case}" for case in CODEC_CASES), "", takes_beside=True),
    "tls": Section("tls --only sasl-ssl", "", takes_beside=True),
    "long-backups": Section("restore --only ranges --only week", "", takes_beside=True),
    "growth": Section("growth", ""),
}


def written(section: Section, report: Report) -> str:
    """Returns the table, and a bar chart of one column, as Mermaid draws it."""
    text = f"`scripts/compare {section.command}`: {report.what}.\n\n{table(report.head, report.rows)}"
    if not section.charted:
        return text
    column = report.head.index(section.charted)
    names = ", ".join(f'"{", ".join(row[:section.names])}"' for row in report.rows)
    return f"""{text}

```mermaid
xychart-beta horizontal
    x-axis [{names}]
    y-axis "{section.charted}"
    bar [{", ".join(row[column] for row in report.rows)}]
```"""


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
