"""Measures brokers under production load: `lead`, `join` and the library, beside warm Kafka brokers.

The brokers of `join` have a Kafka controller. The library runs in examples/go-broker, which needs Go; library-c is a small broker on its
C interface. A measurement that fails does not end the others, and the exit code is then 1.

At a fixed rate, a delay lasts from when a record was due until its confirmation ("ack"), or until a consumer has it. So a stall counts for
each record that it holds up. CPU time is that of all brokers unless one is named, and 100 % is one core. It leaves out the compilers of
JVMs. "JIT %" shows them: above 20, Kafka was not warm.

Only in the case synced do brokers sync a batch before they acknowledge it. Elsewhere `lead` and the library have flush.messages=none, which
is Kafka's default. Otherwise `lead` has default settings.

The case serving also has lead-1 and lead-8, with num.network.threads=1 and 8. Its "ceiling" is a calculation, not a measured rate:
the MB for each CPU-second of the leader's busiest thread. "pwrite" is the same for a thread that only writes the batches.
"""

import argparse
import os
import pathlib
import sys
from collections.abc import Sequence

from bench.compare.comparison import build, build_program, describe_program, report
from bench.compare.replication import cpu, curve, disturbed, embedders, floor, follower, java, memory, rf3, serving, sustained, synced
from bench.compare.replication.results import Results, Row, shown
from bench.compare.replication.testbed import Job, add_testbed_arguments, positive, run_jobs
from bench.compare.replication.trial import BARE, KINDS, LEAD, LIBRARY, LIBRARY_IN_C, OTHER_LEAD, VARIANTS, Case
from tests.support.program_runs import program

CASES = {module.CASE.name: module.CASE for module in (serving, rf3, sustained, synced, floor, curve, cpu, disturbed, java, follower, memory)}
CASES |= {case.name: case for case in (embedders.IN_C, embedders.IN_GO)}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.epilog = "cases:\n" + "\n".join(f"  {name:11}{case.title}" for name, case in CASES.items())
    parser.add_argument("--only", action="append", choices=CASES, metavar="CASE", help="measure only this case; can be repeated")
    parser.add_argument("--who", action="append", choices=(*KINDS, *VARIANTS, BARE, LIBRARY_IN_C),
                        help="measure only this kind of broker; can be repeated")
    parser.add_argument("--shape", action="append", metavar="TEXT", help="measure only the rows whose shape contains this text; can be repeated")
    parser.add_argument("--beside", action="append", type=pathlib.Path, default=[], metavar="PROGRAM",
                        help="measure another slipstream program too, as a further lead; with --only floor it can be repeated")
    parser.add_argument("--busy-rate", type=positive(float), metavar="MB/S",
                        help=f"for floor (default: it looks for the rate at which lead uses {floor.BUSY_PERCENT} %% of a core)")
    add_testbed_arguments(parser)


def report_job(job: Job, results: Results, options: argparse.Namespace) -> None:
    """Prints the table of a case, and below it why rows are missing."""
    rows = [Row(job.case.name, shape, who) for shape in job.shapes for who in job.who]
    cells = [[row.shape, row.who, *(shown(results.medians[row].get(column)) for column in job.case.columns)]
             for row in rows if row in results.medians]
    rounds = options.rounds or job.case.rounds
    report(f"{job.case.name}: {job.case.title}. Scale {options.scale:g}, median of {rounds}, {os.cpu_count()} cores shared by all",
           ["shape", "broker", *job.case.columns], cells)

    missing: dict[tuple[str, str], list[str]] = {}
    for row in rows:
        if row in results.reasons:
            missing.setdefault((row.who, results.reasons[row]), []).append(row.shape)
    for (who, reason), shapes in missing.items():
        which = "" if len(shapes) == len(job.shapes) else f" ({'; '.join(shapes)})"
        print(f"{who}{which}: {reason}\n")


def run_and_report(jobs: Sequence[Job], options: argparse.Namespace, beside: pathlib.Path | None) -> None:
    results = Results()
    try:
        run_jobs(jobs, options, results, beside and beside.resolve())
    finally:
        for job in jobs:
            report_job(job, results, options)
    if results.failures:
        raise SystemExit(f"scripts/compare {sys.argv[1]}: failed: {'; '.join(dict.fromkeys(results.failures))}")


def build_other_brokers(jobs: Sequence[Job]) -> None:
    for kind, target in (LIBRARY, "slipstream_c"), (LIBRARY_IN_C, "c_broker"), (BARE, "bare_broker"):
        if any(kind in job.who for job in jobs if job.case.name in CASES) and "SLIPSTREAM" not in os.environ:
            build(target)


def chosen_jobs(options: argparse.Namespace) -> list[Job]:
    if len(options.beside) > 1 and options.only != [floor.CASE.name]:
        raise SystemExit(f"scripts/compare replication: more than one --beside needs --only {floor.CASE.name}")
    for path in options.beside:
        if not (path.is_file() and os.access(path, os.X_OK)):
            raise SystemExit(f"scripts/compare replication: {path} is not a program")

    def job_for(case: Case) -> Job:
        shapes = [shape for shape in case.shapes if any(text in shape for text in options.shape or [""])]
        kinds = [kind for kind in case.kinds if kind in (options.who or case.kinds)]
        if case is not floor.CASE:
            return Job(case, shapes, [OTHER_LEAD] * bool(options.beside) + kinds)
        programs = {f"{LEAD}, {path}": path.resolve() for path in options.beside}
        return Job(floor.case_with(programs, options.busy_rate), shapes, [*kinds, *programs])

    jobs = [job_for(case) for name, case in CASES.items() if name in (options.only or CASES)]
    if not any(job.shapes for job in jobs):
        shapes = "; ".join(shape for job in jobs for shape in job.case.shapes)
        raise SystemExit(f"scripts/compare replication: no shape contains '{options.shape[0]}'; there are: {shapes}")
    return [job for job in jobs if job.shapes]


def main(options: argparse.Namespace) -> None:
    jobs = chosen_jobs(options)
    build_program("build", "kafka")
    build_other_brokers(jobs)
    print(f"The program is {describe_program(program())}.\n")
    run_and_report(jobs, options, next(iter(options.beside), None))
