"""Reads bench/targets.toml, and finds the measurements that its targets need."""

import tomllib
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from bench.compare import appends, replication
from bench.compare.comparison import ROOT
from bench.compare.failover import transitions
from bench.compare.replication.testbed import Job
from bench.compare.targets import catch_up, idle, mirror, mirror_lag

PATH = ROOT / "bench" / "targets.toml"
# In the order in which they run. idle is last, so that no case waits for the deletion of its partitions.
CASES = replication.CASES | {case.name: case for case in (
    appends.CASE, appends.LANGUAGES, transitions.CASE, catch_up.CASE, mirror.CASE, mirror_lag.CASE, idle.CASE)}


class Target(NamedTuple):
    """The file's first lines explain the fields."""

    name: str
    group: str
    case: str
    shapes: Sequence[str]
    figure: str
    who: str
    peer: str | None = None
    at_most: float | None = None
    at_least: float | None = None
    or_reaches: Mapping[str, float] = {}
    peer_at_most: Mapping[str, float] = {}
    cores_min: int = 1

    def sides(self) -> list[str]:
        return [self.who] if self.peer is None else [self.who, self.peer]


def check(target: Target) -> None:
    def require(what: str, values: Sequence[str], known: Sequence[str]) -> None:
        for value in values or [""]:
            if value not in known:
                raise ValueError(f"no {what} '{value}'; there are: {'; '.join(known)}")

    require("case", [target.case], list(CASES))
    case = CASES[target.case]
    require("shape", target.shapes, case.shapes)
    require("figure", [target.figure], case.columns)
    require("contender", target.sides(), case.contenders or case.kinds)
    for figure, bound in (*dict(target.or_reaches).items(), *dict(target.peer_at_most).items()):
        require("figure", [figure], case.columns)
        if not isinstance(bound, int | float):
            raise ValueError("or_reaches and peer_at_most take a number for each figure")
    if target.peer_at_most and target.peer is None:
        raise ValueError("peer_at_most needs a peer")

    if not isinstance(target.cores_min, int):
        raise ValueError("cores_min takes a whole number")

    bounds = [bound for bound in (target.at_most, target.at_least) if bound is not None]
    if len(bounds) != 1 or not isinstance(bounds[0], int | float) or bounds[0] <= 0:
        raise ValueError("give either at_most or at_least, as a number above 0")


def parse(text: str) -> list[Target]:
    """Raises ValueError for a mistake, so that it shows before the measurements."""
    targets = []
    for name, fields in tomllib.loads(text).items():
        try:
            targets.append(Target(name, **fields))
            check(targets[-1])
        except (TypeError, ValueError) as error:
            raise ValueError(f"target {name}: {error}") from None
    return targets


def jobs_for(targets: Sequence[Target]) -> list[Job]:
    """Returns jobs that measure each needed row once. The contenders of a case share a job, because they take turns."""
    jobs = []
    for name, case in CASES.items():
        rows = [(who, shape) for target in targets if target.case == name for who in target.sides() for shape in target.shapes]
        everyone = list(dict.fromkeys(who for who, _ in rows))
        for group in [everyone] if case.contenders else [[who] for who in everyone]:
            if shapes := [shape for shape in case.shapes if any((who, shape) in rows for who in group)]:
                jobs.append(Job(case, shapes, group))
    return jobs
