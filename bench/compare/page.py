"""Measures the tables of docs/develop/performance.md, and writes them there. Needs root, and a machine on which nothing else runs.

It first builds the program with the compiler flags of a release, in build/compare/program. The page names the last commit that changed
the program's sources, so it refuses uncommitted changes to them. Docs, tests, scripts and benchmarks may have some.
If the page then has tables of another commit, other flags or another machine, each of them says so.

Each run is a command of scripts/compare. Its whole output stays in build/compare/results, as RUN.md. If a run fails, its output is
RUN.part, the page gets the sections that this output completes, the other runs continue, and the exit code is 1.
Without the build, all runs take about two hours on two cores.
"""

import argparse
import os
import pathlib
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence

from bench.compare.comparison import ROOT, build, is_laid_out, note, table
from bench.compare.copies import franz_go
from bench.compare.page_chart import delay_chart
from bench.compare.page_sections import LIBRARY_RUNS, RUNS, SECTIONS, Results
from bench.compare.page_text import read_section, with_section
from bench.compare.replication.bare import path_of
from tests.system.kafka.mirror_maker import mirror_maker_classpath

PAGE = ROOT / "docs" / "develop" / "performance.md"
CHART = "delay-against-load.svg"  # beside the page
WORK = ROOT / "build" / "compare"
RELEASE_FLAGS = "-O2 -DNDEBUG"  # as in scripts/release
PROGRAM_SOURCES = (".", *(f":!{path}" for path in ("*.md", ".ci", ".github", "bench", "docs", "packaging", "scripts", "tests")))
FILES_BESIDE_PROGRAM = (("appends", "append_replica"), ("languages", "append_replica"), ("languages", "libslipstream.so"),
                        ("embedders", "c_broker"), ("embedders", "libslipstream.so"), ("clients", "libslipstream.so"),
                        ("floor", "bare_broker"))  # with the run that needs each
RUN_SECONDS_MAX, END_SECONDS_MAX = 3600, 120


def git(*words: str) -> str:
    done = subprocess.run(["git", "-C", ROOT, *words], capture_output=True, text=True)
    if done.returncode:
        raise SystemExit(f"scripts/compare page: git {words[0]} failed: {done.stderr.strip()}")
    return done.stdout.rstrip()


def program_commit(revision: str) -> str:
    """Returns the last commit up to `revision` that changed the program."""
    return git("log", "-1", "--format=%h", "--abbrev=8", revision, "--", *PROGRAM_SOURCES)


def clean_commit() -> str:
    if changes := git("status", "--porcelain", "--untracked-files=normal", "--", *PROGRAM_SOURCES):
        raise SystemExit(f"scripts/compare page: the program's sources have changes; commit them, or use --program:\n{changes}")
    return program_commit("HEAD")


def build_as_release() -> dict[str, str]:
    """Returns the variables that make the runs use this build."""
    folder = WORK / "program"
    subprocess.run(["cmake", "--preset", "release", "-B", folder, f"-DCMAKE_CXX_FLAGS_RELEASE={RELEASE_FLAGS}", "-DSLIPSTREAM_TESTS=ON",
                    "-DSLIPSTREAM_LEVELS=OFF"],
                   cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    targets = ("slipstream", "slipstream_c", "bare_copy", "bare_broker", "append_replica", "c_broker")
    subprocess.run(["cmake", "--build", folder, "--target", *targets], check=True, stdout=sys.stderr)
    return {"SLIPSTREAM": str(folder / "slipstream"), "COMPARE_BARE_COPY": str(folder / "bare_copy")}


def describe_file_system(directory: str = "/var/tmp") -> str:
    found = subprocess.run(["findmnt", "--noheadings", "--first-only", "--output", "FSTYPE,SOURCE", "--target", directory],
                           capture_output=True, text=True, check=True)
    kind, device = found.stdout.split(maxsplit=1)
    has_journal = any(pathlib.Path("/proc/fs/jbd2").glob(f"{pathlib.Path(device.strip()).resolve().name}-*"))
    return f"{kind} without a journal" if kind == "ext4" and not has_journal else kind


def describe_write_back(folder: pathlib.Path = pathlib.Path("/proc/sys/vm")) -> str:
    """Names the settings that decide when the kernel writes the page cache back. A limit is in bytes or a ratio, and the other is then 0."""
    values = {path.name: path.read_text().strip() for path in sorted(folder.glob("dirty_*"))}
    return ", ".join(f"`vm.{name}={value}`" for name, value in values.items() if value != "0" or name.endswith("centisecs"))


def machine() -> str:
    model = re.search(r"^model name\s*: (.*)", pathlib.Path("/proc/cpuinfo").read_text(), re.MULTILINE)
    processor = re.sub(r"\((R|TM)\)", "", model[1]) if model else os.uname().machine
    return (f"Linux {os.uname().release.split('-')[0]} with {os.cpu_count()} cores ({processor}) and {describe_file_system()}, "
            f"with {describe_write_back()}")


def prepare(options: argparse.Namespace, wanted: Sequence[str]) -> tuple[str, dict[str, str]]:
    """Returns what the page says about the measurement, and the variables of the runs."""
    for path in (options.program, os.environ.get("COMPARE_BARE_COPY")):
        if path is not None and not (os.path.isfile(path) and os.access(path, os.X_OK)):
            raise SystemExit(f"scripts/compare page: {path} is not a program")
    if not options.program and (options.commit or options.flags):
        raise SystemExit("scripts/compare page: --commit and --flags describe a --program")
    if options.program and not options.trial and not (options.commit and options.flags):
        raise SystemExit("scripts/compare page: --program needs --commit and --flags, which the page names")
    commit = program_commit(options.commit or "HEAD") if options.program else clean_commit()
    is_library_only = LIBRARY_RUNS.issuperset(wanted)
    packages = ("build", "kafka") if is_library_only else ("test", "compare")
    subprocess.run([ROOT / "scripts" / "setup", *packages], check=True)  # the runs have no terminal for sudo
    variables = {"SLIPSTREAM": str(options.program.resolve())} if options.program else build_as_release()
    if not options.program and clean_commit() != commit:
        raise SystemExit("scripts/compare page: the program's sources have changed during the build; run it again")

    # The runs would build and fetch these too, but a failure should come before the first measurement.
    if options.program and "catch-up" in wanted and "COMPARE_BARE_COPY" not in os.environ:
        build("bare_copy")
    for run, file in FILES_BESIDE_PROGRAM:
        if run in wanted and not path_of(file, pathlib.Path(variables["SLIPSTREAM"])).exists():
            raise SystemExit(f"scripts/compare page: the run {run} needs {file} beside the program")
    if not is_library_only:
        franz_go()
        mirror_maker_classpath()

    if options.trial:
        return "in a trial, whose figures mean nothing", variables | {"COMPARE_TRIAL": "1"}
    layout = " and laid out by a profile" if is_laid_out(pathlib.Path(variables["SLIPSTREAM"])) else ""
    return f"with the program of commit `{commit}`, built with `{options.flags or RELEASE_FLAGS}`{layout}, on {machine()}", variables


def end(process: subprocess.Popen[bytes]) -> None:
    """Lets the run stop its brokers and remove its files."""
    process.terminate()
    try:
        process.wait(END_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


class Runs:
    """Makes each run a process of its own, so that none inherits variables, limits or a namespace from the one before."""

    def __init__(self, folder: pathlib.Path, origin: str, variables: Mapping[str, str], is_trial: bool) -> None:
        self._folder, self._origin, self._is_trial = folder, origin, is_trial
        self._environment = {name: value for name, value in os.environ.items() if name not in ("SLIPSTREAM_KAFKA_VERSION", "COMPARE_TRIAL")}
        self._environment |= variables
        self._program = pathlib.Path(variables["SLIPSTREAM"])
        self._program_time = self._program.stat().st_mtime_ns
        folder.mkdir(parents=True, exist_ok=True)

    def saved(self, name: str) -> Results | None:
        """Returns the results of the same command with the same program and machine, if there are any."""
        path = self._folder / f"{name}.md"
        text = path.read_text() if path.exists() else ""
        return Results(text) if text.startswith(self._title(name)) else None

    def measure(self, name: str) -> tuple[Results, list[str]]:
        """Returns the results, and the reason if the run has failed. Its output then stays in NAME.part."""
        note(f"starting {self._command(name)}")
        part = self._folder / f"{name}.part"
        part.write_text(self._title(name))
        with open(part, "ab") as output:
            # A session of its own keeps Ctrl-C away, so that the run is told only once to end.
            process = subprocess.Popen([ROOT / "scripts" / "compare", *shlex.split(self._command(name))], env=self._environment,
                                       stdin=subprocess.DEVNULL, stdout=output, start_new_session=True)
        try:
            problems = [f"exit code {process.returncode}"] if process.wait(RUN_SECONDS_MAX) else []
        except subprocess.TimeoutExpired:
            problems = [f"no end within {RUN_SECONDS_MAX} s"]
        finally:
            end(process)
        if self._program.stat().st_mtime_ns != self._program_time:
            raise SystemExit(f"scripts/compare page: {self._program} has changed during the measurement")
        return Results((part if problems else part.rename(part.with_suffix(".md"))).read_text()), problems

    def _command(self, name: str) -> str:
        return f"{RUNS[name].command} {RUNS[name].trial_flags}" if self._is_trial else RUNS[name].command

    def _title(self, name: str) -> str:
        return f"`scripts/compare {self._command(name)}`, {self._origin}\n\n"


def write_sections(page: pathlib.Path, origin: str, run: str, results: Results) -> list[str]:
    """Writes the sections of a run, and its chart. Returns a reason for each section that it could not write."""
    problems = []
    for name, section in SECTIONS.items():
        if section.run != run:
            continue
        try:
            page.write_text(with_section(page.read_text(), name, section.text(results), origin))
            if name == "curve":
                page.with_name(CHART).write_text(delay_chart(results))
        except LookupError as error:
            problems.append(f"the section {name} lacks {error}")
        except (ValueError, ArithmeticError, subprocess.CalledProcessError) as error:
            problems.append(f"the section {name}: {error}")
    return problems


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.epilog = "runs:\n" + "\n".join(f"  {name:13}{run.command}" for name, run in RUNS.items())
    parser.add_argument("runs", nargs="*", metavar="RUN", help="measure only these (default: all)")
    parser.add_argument("--resume", action="store_true",
                        help="write the sections of a run from its saved output, if that has the same command, commit, flags and machine")
    parser.add_argument("--build-only", action="store_true", help="build and fetch what the runs need, and measure nothing")
    parser.add_argument("--program", type=pathlib.Path,
                        help="measure this program instead of building one; bare_copy is still built, unless COMPARE_BARE_COPY names it")
    parser.add_argument("--commit", help="from which --program was built")
    parser.add_argument("--flags", help="with which --program was built, as in --flags='-O2 -DNDEBUG' or --flags=scripts/release")
    parser.add_argument("--trial", action="store_true",
                        help="check that the runs work, with little data and cold JVMs; writes a copy of the page in build/compare/trial")


def main(options: argparse.Namespace) -> None:
    if unknown := [name for name in options.runs if name not in RUNS]:
        raise SystemExit(f"scripts/compare page: no run '{unknown[0]}'; there are {', '.join(RUNS)}")
    for name in ("origin", *SECTIONS):
        read_section(PAGE.read_text(), name)  # fails before the measurement if the page lacks one
    wanted = options.runs or list(RUNS)
    origin, variables = prepare(options, wanted)
    if options.build_only:
        return
    folder = WORK / ("trial" if options.trial else "results")
    runs, page = Runs(folder, origin, variables, options.trial), folder / PAGE.name if options.trial else PAGE
    if options.trial:
        page.write_text(PAGE.read_text())

    rows, failed, first = [], [], time.monotonic()
    for name in dict.fromkeys(wanted):
        began, saved = time.monotonic(), runs.saved(name) if options.resume else None
        results, problems = (saved, []) if saved else runs.measure(name)
        problems += write_sections(page, origin, name, results)
        if problems:
            failed.append(name)

        outcome = f"failed: {'; '.join(problems)}" if problems else "measured before" if saved else "measured"
        rows.append([name, f"{time.monotonic() - began:.0f}", outcome])
        note(f"{name}, {rows[-1][1]} s, {outcome}")
    print(table(["run", "seconds", "result"], [*rows, ["all", f"{time.monotonic() - first:.0f}", os.path.relpath(page)]]))
    if failed:
        raise SystemExit(f"scripts/compare page: failed: {', '.join(failed)}; --resume keeps the results of the others")
