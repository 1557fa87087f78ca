"""Measures the library's AppendRecord beside dragonboat, a Raft library in Go: three processes on loopback, with the writers in the leader's.

Each write is one call, and its acknowledgement starts the next one. The library waits for all three in-sync replicas, and Raft for two.
"durable" has the logs in --dir, and a replica syncs a write before it counts. "memory" has them in /dev/shm, and takes up to 5 GB there.
The library has flush.messages=1 for "durable", and flush.messages=none for "memory". Dragonboat runs on Pebble and on Tan,
and the faster one counts in each round. A store that had less than two thirds of the other's rate sits out the row's later rounds.
Tan reserves 64 MiB for each replica of a shard, so it runs only with up to 16 shards.

"library" is C++. --languages adds leaders in C, Rust and Go, and takes the rows with a star. "goroutines" have a goroutine for each write
in flight, which waits for its result. The others' calls return at once.

--node measures the same rows through a Node. In those with "follower", the writers are in a process that does not lead.

Each round starts with empty logs. CPU time is that of all three processes, unless the leader is named. The fsyncs of all three are
counted after the timed window, which needs ext4 and a perf that may use tracepoints. Otherwise, and in memory, their column has a dash.
"""

import argparse
import contextlib
import dataclasses
import functools
import pathlib
from collections.abc import Callable, Sequence

from bench.compare.appends.programs import c_leader, dragonboat_replica, go_leader, replica_of, rust_leader, this_replica
from bench.compare.appends.replicas import COLUMNS, RATE, Load, Programs, measure_round
from bench.compare.comparison import OTHER
from bench.compare.replication import run_and_report
from bench.compare.replication.cluster import Cluster, NoCluster
from bench.compare.replication.results import Figures
from bench.compare.replication.testbed import Job, add_testbed_arguments
from bench.compare.replication.trial import LIBRARY, Case, Trial

DRAGONBOAT, OTHER_LIBRARY = "dragonboat", f"{LIBRARY}, {OTHER}"
IN_C, IN_RUST, IN_GO, GO_GOROUTINES, DRAGONBOAT_GOROUTINES = "c", "rust", "go", "go-goroutines", "dragonboat-goroutines"
NODE, NODE_FOLLOWER, DRAGONBOAT_FOLLOWER = "node", "node-follower", "dragonboat-follower"
VARIABLES = {GO_GOROUTINES: {"WRITERS": "goroutines"}, DRAGONBOAT_GOROUTINES: {"WRITERS": "goroutines"},
             NODE: {"LEADER": "1"}, NODE_FOLLOWER: {"LEADER": "2"}, DRAGONBOAT_FOLLOWER: {"LEADER": "2"}}
# Bytes, writes in flight and partitions, by the end of a row's name.
WORK = {"1": (128, 1, 1), "64": (128, 64, 1), "1024": (128, 1024, 1),
        **{f"{in_flight}x{partitions}": (128, in_flight, partitions) for partitions in (16, 256, 1000) for in_flight in (64, 1024)},
        "16k": (16384, 64, 1)}
LOADS = {f"{mode}-{name}": Load(mode == "durable", *work) for mode in ("durable", "memory") for name, work in WORK.items()}
LOADS["durable-1024x16-far"] = Load(True, *WORK["1024x16"], round_trip_ms=1)
TAN_SHARDS_MAX = 16
CLOSE_TO_BEST = 2 / 3
IN_EACH_LANGUAGE = ("durable-64", "durable-1024x256", "memory-1024")


def shape_of(load: Load) -> str:
    size = f"{load.payload_bytes} B" if load.payload_bytes < 1024 else f"{load.payload_bytes // 1024} KB"
    partitions = f", {load.partitions:,} partitions" if load.partitions > 1 else ""
    distance = f", {load.round_trip_ms} ms apart" if load.round_trip_ms else ""
    return f"{'durable' if load.is_durable else 'memory'}, {size}, {load.in_flight:,} in flight{partitions}{distance}"


def variants_of(who: str, directory: pathlib.Path, beside: pathlib.Path | None) -> list[Programs]:
    output = directory / who.replace(" ", "")
    variables = VARIABLES.get(who, {})
    if who.startswith(DRAGONBOAT):
        replica = dragonboat_replica(output)
        return [Programs(replica, replica, variables | {"STORE": store}) for store in ("pebble", "tan")]

    replica = replica_of(beside, output) if beside and who == OTHER_LIBRARY else this_replica(directory / "replica")
    leaders: dict[str, Callable[[pathlib.Path], pathlib.Path]] = {IN_C: c_leader, IN_RUST: rust_leader, IN_GO: go_leader, GO_GOROUTINES: go_leader}
    return [Programs(leaders[who](output) if who in leaders else replica, replica, variables)]


class Contender:
    """The variants of one contender in one row."""

    def __init__(self, trial: Trial, variants: Sequence[Programs], load: Load) -> None:
        self._trial, self._load = trial, load
        self._variants = [each for each in variants if each.variables.get("STORE") != "tan" or load.partitions <= TAN_SHARDS_MAX]

    def best_round(self) -> Figures:
        rounds = [measure_round(self._trial, programs, self._load) for programs in self._variants]
        best = max(rounds, key=lambda figures: figures[RATE])
        self._variants = [each for each, figures in zip(self._variants, rounds, strict=True) if figures[RATE] >= CLOSE_TO_BEST * best[RATE]]
        return best


def run(trial: Trial, cluster: Cluster, beside: pathlib.Path | None = None) -> None:
    contenders = {who: variants_of(who, trial.directory, beside) for who in trial.who}
    for load in LOADS.values():
        rounds = {who: Contender(trial, variants, load).best_round for who, variants in contenders.items()}
        trial.measure_in_turns(cluster, shape_of(load), rounds)


CASE = Case("appends", "three replicas, one call for each write", run, [shape_of(load) for load in LOADS.values()], COLUMNS,
            rounds=5, contenders=(LIBRARY, OTHER_LIBRARY, DRAGONBOAT), own_cluster=lambda *_: contextlib.nullcontext(NoCluster()))
LANGUAGES = dataclasses.replace(CASE, name="languages", title="three replicas, with the leader in each language",
                                shapes=[shape_of(LOADS[name]) for name in IN_EACH_LANGUAGE],
                                contenders=(LIBRARY, IN_C, IN_RUST, IN_GO, DRAGONBOAT, GO_GOROUTINES, DRAGONBOAT_GOROUTINES))
NODES = dataclasses.replace(LANGUAGES, name="nodes", title="three nodes, with the writers on the leader or on a follower",
                            contenders=(LIBRARY, NODE, NODE_FOLLOWER, DRAGONBOAT_FOLLOWER))


def add_arguments(parser: argparse.ArgumentParser) -> None:
    rows = (f"  {name + '*' * (name in IN_EACH_LANGUAGE):22}{shape_of(load)}" for name, load in LOADS.items())
    parser.epilog = "rows:\n" + "\n".join(rows)
    parser.add_argument("--only", action="append", choices=LOADS, metavar="ROW", help="measure only this row; can be repeated")
    parser.add_argument("--languages", action="store_true", help="compare the languages")
    parser.add_argument("--node", action="store_true", help="compare the Append of a Node")
    parser.add_argument("--who", action="append", choices=LANGUAGES.contenders, help="measure only this one; can be repeated")
    parser.add_argument("--beside", type=pathlib.Path, metavar="PROGRAM",
                        help="measure the library of another slipstream too: PREFIX/bin/slipstream, or one with append_replica beside it")
    add_testbed_arguments(parser)


def main(options: argparse.Namespace) -> None:
    case = LANGUAGES if options.languages or not set(options.who or ()) <= set(CASE.contenders) else CASE
    case = NODES if options.node else case
    wanted = [*(options.who or (*LANGUAGES.contenders, *NODES.contenders)), *([OTHER_LIBRARY] if options.beside else [])]
    shapes = [shape_of(load) for name, load in LOADS.items() if name in options.only] if options.only else case.shapes
    if not set(shapes) <= set(case.shapes):
        raise SystemExit(f"scripts/compare appends: other languages and nodes are measured only in the rows {', '.join(IN_EACH_LANGUAGE)}")

    case = dataclasses.replace(case, run=functools.partial(run, beside=options.beside and options.beside.resolve()))
    run_and_report([Job(case, shapes, [who for who in case.contenders if who in wanted])], options, options.beside)
