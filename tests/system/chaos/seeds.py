"""Plays seeds, one after the other, on the same two clusters. After a failure the next seed gets new ones."""

import pathlib
import shutil
import time
import traceback
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from tests.system.chaos.brokers import Cluster
from tests.system.chaos.copying import Copying
from tests.system.chaos.links import Moves
from tests.system.chaos.steps import Operator
from tests.system.chaos.watch import Broken, Watch
from tests.system.chaos.writers import Applications
from tests.system.situations.clusters import Workspace

STORM_SHARE = 0.4  # of a seed's time. The rest is about what recovery, the moves and the restores take
SECONDS_PER_STRIKE = 90  # in a seed of three minutes, two runs of a command get two faults each


class Options(NamedTuple):
    seconds: float
    patience_seconds: float
    is_verbose: bool = False


class Result(NamedTuple):
    seed: int
    failure: str  # "RULE: text"; "": all rules hold
    story: list[str]
    directory: pathlib.Path  # stays after a failure, with the clusters' files beside it
    seconds: float

    def describe(self) -> str:
        return "\n".join([*self.story, f"seed {self.seed} breaks {self.failure}", f"its files are in {self.directory}, and the brokers' beside it"])


def play_seed(seed: int, seconds: float, workspace: Workspace, watch: Watch, east: Cluster, west: Cluster) -> None:
    applications = Applications(watch, seed)
    operator = Operator(workspace, watch, seed, max(1, int(seconds // SECONDS_PER_STRIKE)))
    copying, moves = Copying(workspace, watch, seed, east, west, applications), Moves(workspace, watch, seed, applications, operator)
    copying.begin()
    copying.storm(seconds * STORM_SHARE)
    copying.judge_copies()
    copying.pass_gates(operator)
    moves.migrate(copying.link)
    moves.fail_over_and_back(moves.link_back(copying.link, seconds / 20))
    copying.restore(operator)
    copying.append(operator)
    for cluster in (east, west):
        cluster.clear()


def play_until_failure(seeds: Sequence[int], options: Options, directory: pathlib.Path) -> Iterator[Result]:
    watch = Watch(options.patience_seconds, options.is_verbose)
    with Workspace(directory) as stage:
        east, west = Cluster(stage, watch, "east"), Cluster(stage, watch, "west")
        for seed in seeds:
            began, failure = time.monotonic(), ""
            with Workspace(directory / f"seed{seed}") as workspace:
                try:
                    if seed == seeds[0]:
                        watch.join([watch.spawn(cluster.start) for cluster in (east, west)])
                    watch.begin_story()
                    play_seed(seed, options.seconds, workspace, watch, east, west)
                except BaseException as error:
                    watch.end()
                    if not isinstance(error, Exception):
                        print(*watch.story, f"seed {seed} is interrupted", sep="\n")
                        raise
                    failure = str(error) if isinstance(error, Broken) else f"the test itself: {traceback.format_exc()}"
            result = Result(seed, failure, watch.story, workspace.directory, time.monotonic() - began)
            if failure:
                (workspace.directory / "story.txt").write_text(result.describe() + "\n")
                yield result
                return
            shutil.rmtree(workspace.directory)
            yield result
    shutil.rmtree(directory)


def play(seeds: Sequence[int], options: Options, directory: pathlib.Path) -> Iterator[Result]:
    played = 0
    while played < len(seeds):
        for result in play_until_failure(seeds[played:], options, directory / f"from{seeds[played]}"):
            played += 1
            yield result
