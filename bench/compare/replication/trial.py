"""What a case is, and what it measures with: rounds, warm-ups, and parts that fail alone."""

import contextlib
import dataclasses
import itertools
import pathlib
import statistics
import time
import traceback
from collections.abc import Callable, Iterator, Mapping, Sequence

from bench.compare.comparison import OTHER, note
from bench.compare.figures import in_turn
from bench.compare.replication.cluster import Cluster, LeftOut
from bench.compare.replication.results import LONGEST, P99, P99_RANGE, STALL_MS, STALLED, Figures, Results, Row, shown

LEAD, JOIN, LIBRARY, KAFKA = KINDS = ("lead", "join", "library", "kafka")
ONE_THREAD, EIGHT_THREADS = VARIANTS = ("lead-1", "lead-8")  # lead with this num.network.threads
BARE, LIBRARY_IN_C = "bare", "library-c"
OTHER_LEAD = f"{LEAD}, {OTHER}"
OTHER_PROGRAMS = {OTHER_LEAD: LEAD, f"{JOIN}, {OTHER}": JOIN}  # the kind of each row that --beside adds
WARM_JIT_PERCENT = 10  # of a core, for the compilers of all brokers
COLD_JIT_PERCENT = 20  # a round above it is repeated
REPEAT_SECONDS_MAX = 15  # for each shape
SECONDS_MIN, PARTITIONS_MIN = 0.2, 12  # at any scale

Round = Callable[[], Figures]


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    title: str
    run: Callable[[Trial, Cluster], None]
    shapes: Sequence[str]
    columns: Sequence[str]
    brokers: int = 3
    rounds: int = 3  # unless --rounds is given
    contenders: Sequence[str] = ()  # if set, the case runs once, in Kafka's cluster or its own, and measures these there
    left_out: Mapping[str, str] = dataclasses.field(default_factory=dict)  # the reason, by kind of broker
    brokers_by_shape: Mapping[str, int] = dataclasses.field(default_factory=dict)  # for shapes that need another number than `brokers`
    kinds: Sequence[str] = KINDS
    # If set, it starts the case's cluster. It takes the kind of broker, a directory and the slipstream program.
    own_cluster: Callable[[str, pathlib.Path, pathlib.Path], contextlib.AbstractContextManager[Cluster]] | None = None


@dataclasses.dataclass(frozen=True)
class Trial:
    """One case in one cluster. `shapes` and `who` are the wanted ones. `who` has several only if the case has contenders."""

    case: Case
    shapes: Sequence[str]
    who: Sequence[str]
    rounds: int
    scale: float
    directory: pathlib.Path
    results: Results

    def seconds(self, full: float) -> float:
        return max(full * self.scale, SECONDS_MIN)

    def partitions(self, full: int) -> int:
        return max(round(full * self.scale), PARTITIONS_MIN)

    def pause(self, seconds: float) -> Callable[[], None]:
        return lambda: time.sleep(self.seconds(seconds))

    def wants(self, *shapes: str) -> bool:
        return any(shape in self.shapes for shape in shapes)

    def only(self, who: str) -> Trial:
        return dataclasses.replace(self, who=[who])

    @contextlib.contextmanager
    def part(self, *shapes: str) -> Iterator[None]:
        """Catches an error of the block, and records it as the reason for each shape that has no figures yet."""
        name = f"{self.case.name} with {' and '.join(self.who)}"
        try:
            yield
            return
        except LeftOut as error:
            reason = f"left out: {error}"
        except (Exception, SystemExit) as error:  # the helpers of other comparisons raise SystemExit
            traceback.print_exc()
            reason = f"failed: {(str(error) or repr(error)).splitlines()[0]}"
            self.results.failures.append(name)

        note(f"{name}: {reason}")
        for shape, who in itertools.product(filter(self.wants, shapes), self.who):
            self.results.give_up(Row(self.case.name, shape, who), reason)

    def warm_up(self, one_round: Round, seconds_max: float) -> None:
        """Runs rounds until the brokers' compilers are quiet. That is one round for brokers without a JVM."""
        deadline = time.monotonic() + seconds_max * self.scale
        while one_round()["JIT %"] > WARM_JIT_PERCENT and time.monotonic() < deadline:
            pass

    def measure(self, cluster: Cluster, shape: str, one_round: Round) -> None:
        self.measure_in_turns(cluster, shape, {self.who[0]: one_round})

    def measure_in_turns(self, cluster: Cluster, shape: str, contenders: Mapping[str, Round]) -> None:
        """Shows each round at once, and keeps the medians. Skips a shape that is not wanted."""
        if not self.wants(shape):
            return
        with self.part(shape):
            rounds: dict[str, list[Figures]] = {who: [] for who in contenders}
            repeats_until = time.monotonic() + REPEAT_SECONDS_MAX * self.scale
            for number in range(self.rounds):
                for who in in_turn(list(contenders), number):
                    figures = contenders[who]()
                    while figures.get("JIT %", 0) > COLD_JIT_PERCENT and time.monotonic() < repeats_until:
                        figures = contenders[who]()
                    cluster.check_in_sync()
                    rounds[who].append(figures)
                    self.show_round(shape, who, figures)

            for who, runs in rounds.items():
                self.keep_medians(shape, who, runs)

    def show_round(self, shape: str, who: str, figures: Figures) -> None:
        cells = (f"{column} {shown(figures[column])}" for column in self.case.columns if column in figures)
        note(f"{self.case.name}: {shape}: {who}: {'; '.join(cells)}")

    def keep_medians(self, shape: str, who: str, runs: Sequence[Figures]) -> None:
        medians = {name: statistics.median(run[name] for run in runs) for name in runs[0]}
        if P99 in medians:
            medians |= {name: extreme(run[P99] for run in runs) for name, extreme in zip(P99_RANGE, (min, max), strict=True)}
        if LONGEST in medians:
            medians[STALLED] = 100 * sum(run[LONGEST] > STALL_MS for run in runs) / len(runs)
        self.results.add(Row(self.case.name, shape, who), medians)
