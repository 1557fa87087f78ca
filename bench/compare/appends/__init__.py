"""Measures the library's Append beside dragonboat, a Raft library in Go: three processes on loopback, with the writers in the leader's.

Each write is one call, and its acknowledgement starts the next one. The library waits for all three in-sync replicas, and Raft for two.
"durable" has the logs in --dir, and a replica syncs a write before it counts. "memory" has them in /dev/shm, and takes up to 5 GB there.
The library has flush.messages=1 for "durable", and flush.messages=none for "memory".

Each round starts with empty logs. CPU time is that of all three processes, unless the leader is named. The fsyncs of all three are
counted after the timed window, which needs ext4 and a perf that may use tracepoints. Otherwise, and in memory, their column has a dash.
"""

import argparse
import contextlib
import dataclasses
import functools
import pathlib

from bench.compare.appends.programs import dragonboat_replica, replica_of, this_replica
from bench.compare.appends.replicas import COLUMNS, Load, measure_round
from bench.compare.comparison import OTHER
from bench.compare.replication import run_and_report
from bench.compare.replication.cluster import Cluster, NoCluster
from bench.compare.replication.testbed import Job, add_testbed_arguments
from bench.compare.replication.trial import LIBRARY, Case, Trial

DRAGONBOAT, OTHER_LIBRARY = "dragonboat", f"{LIBRARY}, {OTHER}"
# Bytes, writes in flight and partitions, by the end of a row's name.
WORK = {"1": (128, 1, 1), "64": (128, 64, 1), "1024": (128, 1024, 1), "64x16": (128, 64, 16), "1024x16": (128, 1024, 16), "16k": (16384, 64, 1)}
LOADS = {f"{mode}-{name}": Load(mode == "durable", *work) for mode in ("durable", "memory") for name, work in WORK.items()}


def shape_of(load: Load) -> str:
    size = f"{load.payload_bytes} B" if load.payload_bytes < 1024 else f"{load.payload_bytes // 1024} KB"
    partitions = f", {load.partitions} partitions" if load.partitions > 1 else ""
    return f"{'durable' if load.is_durable else 'memory'}, {size}, {load.in_flight:,} in flight{partitions}"


def run(trial: Trial, cluster: Cluster, beside: pathlib.Path | None = None) -> None:
    builders = {LIBRARY: this_replica, DRAGONBOAT: dragonboat_replica} | ({OTHER_LIBRARY: functools.partial(replica_of, beside)} if beside else {})
    programs = {who: builders[who](trial.directory / f"replica-{number}") for number, who in enumerate(trial.who)}

    for load in LOADS.values():
        rounds = {who: functools.partial(measure_round, trial, program, load) for who, program in programs.items()}
        trial.measure_in_turns(cluster, shape_of(load), rounds)


CASE = Case("appends", "three replicas, one call for each write", run, [shape_of(load) for load in LOADS.values()], COLUMNS,
            contenders=(LIBRARY, OTHER_LIBRARY, DRAGONBOAT), own_cluster=lambda *_: contextlib.nullcontext(NoCluster()))


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.epilog = "rows:\n" + "\n".join(f"  {name:17}{shape_of(load)}" for name, load in LOADS.items())
    parser.add_argument("--only", action="append", choices=LOADS, metavar="ROW", help="measure only this row; can be repeated")
    parser.add_argument("--who", action="append", choices=(LIBRARY, DRAGONBOAT), help="measure only this one; can be repeated")
    parser.add_argument("--beside", type=pathlib.Path, metavar="PROGRAM",
                        help="measure the library of another slipstream too: PREFIX/bin/slipstream, or one with append_replica beside it")
    add_testbed_arguments(parser)


def main(options: argparse.Namespace) -> None:
    wanted = [*(options.who or (LIBRARY, DRAGONBOAT)), *([OTHER_LIBRARY] if options.beside else [])]
    shapes = [shape_of(load) for name, load in LOADS.items() if name in (options.only or LOADS)]
    case = dataclasses.replace(CASE, run=functools.partial(run, beside=options.beside and options.beside.resolve()))
    run_and_report([Job(case, shapes, [who for who in CASE.contenders if who in wanted])], options, options.beside)
