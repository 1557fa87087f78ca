"""The project's Markdown: links lead somewhere, examples use flags that exist, and tables stay narrow."""

import functools
import os
import re
import subprocess
import unittest
from pathlib import Path

from tests.support.program_runs import program

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
FENCE = re.compile(r"^```.*?^```", re.MULTILINE | re.DOTALL)
SPAN = re.compile(r"`([^`]+)`")
FLAG = re.compile(r"(?<![\w-])--[a-z][\w.-]*\w")


@functools.cache
def project_files():
    found = []
    for folder, folders, names in os.walk(ROOT):
        folders[:] = [name for name in folders
                      if name in (".github", ".ci") or not re.fullmatch(r"\..*|build(-.*)?|__pycache__|node_modules", name)]
        found += [Path(folder, name) for name in names]
    return sorted(found)


@functools.cache
def pages():
    return {path: path.read_text() for path in project_files() if path.suffix == ".md"}


def named(path):
    return str(path.relative_to(ROOT))


def anchors(text):
    """The anchors that GitHub gives the headings. A heading that is repeated gets -1, -2 and so on."""
    found = set()
    for heading in re.findall(r"^#+ (.*)", FENCE.sub("", text), re.MULTILINE):
        slug = re.sub(r"[^\w -]", "", re.sub(r"\]\([^)]*\)", "", heading).strip().lower()).replace(" ", "-")
        found.add(next(name for name in (slug, *(f"{slug}-{n + 1}" for n in range(len(found)))) if name not in found))
    return found


def links(text):
    """The targets of links and pictures within the project."""
    prose = SPAN.sub("code", FENCE.sub("", text))
    return [target for target in re.findall(r"\]\(([^)\s]+)\)", prose) if not re.match(r"[a-z]+:", target)]


def broken_links(path, text):
    for target in links(text):
        name, _, anchor = target.partition("#")
        linked = (path.parent / name).resolve() if name else path
        if not linked.exists() or (anchor and anchor not in anchors(pages().get(linked, ""))):
            yield target


@functools.cache
def help_of(*command):
    """Returns the flags and the subcommands that --help-all lists."""
    text = subprocess.run([program(), *command, "--help-all"], capture_output=True, text=True, check=True).stdout
    flags = FLAG.findall(" ".join(re.findall(r"^  (-\S+)", text, re.MULTILINE)))
    subcommands = text.partition("\nSubcommands:\n")[2].partition("\n\n")[0]
    return set(flags), set(re.findall(r"^  ([a-z-]+) ", subcommands, re.MULTILINE))


def examples(text):
    """What follows `slipstream` in a code block or span, and spans such as `mirror --acls`."""
    text = re.sub(r"\\\n\s*", " ", text)
    blocks = re.findall(r"^ {4,}(.*)", text, re.MULTILINE) + "\n".join(FENCE.findall(text)).splitlines()
    spans = [" ".join(span.split()) for span in SPAN.findall(FENCE.sub("", text))]
    for code in blocks + spans:
        yield from re.findall(r"(?:^|\$ |\| |: |-- |release/)slipstream +([a-z-].*)", code)
    yield from (span for span in spans if re.match(r"[a-z-]+( [a-z]+)? --", span) and span.split()[0] in help_of()[1])


def unknown_words(example):
    """Returns the subcommand or the flags of a command line that the program does not have."""
    words = re.split(r" [#|<>&]|;", re.sub(r"'[^']*'", "VALUE", example))[0].split()
    command = ()
    while words and words[0] in help_of(*command)[1]:
        command += (words.pop(0),)
    if not command and not words[0].startswith("-"):
        return words[:1]
    return [flag for flag in FLAG.findall(" ".join(words)) if flag not in help_of(*command)[0]]


def quoted_messages():
    """Yields each table of the troubleshooting page as the list of the messages in its first column."""
    for section in pages()[DOCS / "operate" / "troubleshooting.md"].split("\n#"):
        yield re.findall(r"^\| `([^`]+)`", section, re.MULTILINE)


class ManualTest(unittest.TestCase):
    maxDiff = None

    def test_links_and_anchors_lead_somewhere(self):
        self.assertEqual([f"{named(path)}: {target}" for path, text in pages().items() for target in broken_links(path, text)], [])

    def test_the_index_links_every_page(self):
        linked = {(DOCS / target.partition("#")[0]).resolve() for target in links(pages()[DOCS / "README.md"])}
        self.assertEqual([named(path) for path in pages() if DOCS in path.parents and path not in linked], ["docs/README.md"])

    def test_pages_that_other_files_name_exist(self):
        missing = []
        for path in project_files():
            if path.suffix in ("", ".h", ".cc", ".py", ".md", ".yml", ".in", ".cmake", ".txt") and "testdata" not in path.parts:
                names = re.findall(r"(?:\bdocs|/doc/slipstream)/([\w/-]+\.md)", path.read_text(errors="replace"))
                missing += [f"{named(path)}: {name}" for name in names if not (DOCS / name).exists()]
        self.assertEqual(missing, [])

    def test_examples_use_flags_that_the_program_has(self):
        found = [(path, example) for path, text in pages().items() for example in examples(text)]
        self.assertGreater(len(found), 100)
        self.assertEqual([f"{named(path)}: {word} in: {example}" for path, example in found for word in unknown_words(example)], [])

    def test_figures_of_the_readme_are_on_the_performance_page(self):
        section = pages()[ROOT / "README.md"].partition("\n## Measure it\n")[2].partition("\n## ")[0]
        results = " ".join(line.split("|", 3)[3] for line in section.splitlines() if line.startswith("|"))
        figures = re.findall(r"\d(?:[\d.,]*\d)?", results)
        self.assertEqual(len(figures), 8)

        # Only the tables that `scripts/compare page` writes. The README may round to one decimal.
        tables = re.findall(r"<!-- [\w-]+ -->(.*?)<!-- end of", pages()[DOCS / "develop" / "performance.md"], re.DOTALL)
        measured = set(re.findall(r"\| ([\d.,]+) ", "".join(tables)))
        measured |= {f"{float(figure):.1f}" for figure in measured if "," not in figure}
        self.assertEqual([figure for figure in figures if figure not in measured], [])

    def test_troubleshooting_quotes_messages_that_the_sources_have(self):
        sources = "".join(path.read_text() for path in project_files()
                          if path.suffix in (".h", ".cc") and path.relative_to(ROOT).parts[0] not in ("tests", "bench"))
        sources = re.sub(r'"\s*,?\s*"', "", sources)  # joins the pieces of a text
        sources += "No space left on device"  # the system words this one
        messages = [message for table in quoted_messages() for message in table]
        self.assertGreater(len(messages), 50)
        self.assertEqual([part for message in messages for part in message.split("...") if part.strip() not in sources], [])

    def test_troubleshooting_lists_the_name_of_every_trouble(self):
        names = re.findall(r': return "([a-z-]+)"', (ROOT / "log/base/trouble.cc").read_text())
        self.assertIn("gap", names)
        self.assertIn(sorted(names), [sorted(table) for table in quoted_messages()])

    def test_the_table_of_troubles_has_the_programs_texts(self):
        checked = subprocess.run([ROOT / "scripts" / "generate-troubles", "--check"], capture_output=True, text=True, check=False)
        self.assertEqual(checked.returncode, 0, checked.stdout + checked.stderr)


class ChecksTest(unittest.TestCase):
    """The checks above find what is wrong."""

    def test_a_missing_page_or_anchor_is_found(self):
        text = "[a](guarantees.md) [b](gone.md) [c](guarantees.md#terms) [d](guarantees.md#gone) [e](https://example.org) `[f](code)`"
        self.assertEqual(list(broken_links(DOCS / "page.md", text)), ["gone.md", "guarantees.md#gone"])

    def test_anchors_are_those_of_github(self):
        self.assertEqual(anchors("# `join`: be a broker\n## With `--mode link`\n## A\n## A\n```\n# no heading\n```\n"),
                         {"join-be-a-broker", "with---mode-link", "a", "a-1"})

    def test_a_wrong_flag_or_subcommand_is_found(self):
        text = ("    $ slipstream mirror --source a:1 \\\n        --sauce b\n\n"
                "`slipstream mirror promote --acls`, `follow --until caught-up --gone`, `slipstream fellow`, `kafka-topics --list`")
        self.assertEqual([word for example in examples(text) for word in unknown_words(example)],
                         ["--sauce", "--acls", "fellow", "--gone"])
