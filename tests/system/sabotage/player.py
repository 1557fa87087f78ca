"""Runs cells at the same time."""

import collections
import os
import resource
import shutil
import time
import traceback
from concurrent.futures import ThreadPoolExecutor, as_completed
from typing import NamedTuple

from tests.system.sabotage.cells import Cell
from tests.system.sabotage.scene import Scene
from tests.system.sabotage.sites import Kafkas
from tests.system.situations.clusters import Workspace

AT_A_TIME = int(os.environ.get("SLIPSTREAM_CELLS_AT_A_TIME", 12))  # most of the time a cell waits
# Each link needs a Kafka of its own, whose start takes 10 CPU seconds. So a few cells share one, in turns.
LINKS_AT_A_TIME_MAX = int(os.environ.get("SLIPSTREAM_LINKS_AT_A_TIME", 6))
LINK_CELLS_PER_KAFKA = 4


class Result(NamedTuple):
    cell: Cell
    failure: str  # "": the rule holds
    details: str
    seconds: float


def play_cell(cell, number, directory, kafkas):
    began, scene = time.monotonic(), None
    try:
        with Workspace(directory / cell.name) as workspace:
            scene = Scene(cell, workspace, kafkas, f"cell{number}-")
            scene.play()
    except Exception as error:
        trace = "" if isinstance(error, AssertionError) else traceback.format_exc()
        return Result(cell, str(error) or repr(error), trace + (scene.describe() if scene else ""), time.monotonic() - began)
    result = Result(cell, "", scene.describe(), time.monotonic() - began)
    if not os.environ.get("SLIPSTREAM_KEEP"):
        shutil.rmtree(workspace.directory)
    return result


def play(cells, directory):
    """Yields the result of each cell, as it ends. The files of a cell that fails stay in the directory."""
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))  # each reserved port takes one
    link_count = min(LINKS_AT_A_TIME_MAX, 1 + sum(cell.job == "link" for cell in cells) // LINK_CELLS_PER_KAFKA)
    link_targets = [f"link-target{number}" for number in range(link_count)]
    with Kafkas(directory, link_targets) as kafkas, ThreadPoolExecutor(AT_A_TIME) as pool, ThreadPoolExecutor(link_count) as links:
        try:
            futures = [(links if cell.job == "link" else pool).submit(play_cell, cell, number, directory, kafkas)
                       for number, cell in enumerate(cells)]
            yield from (future.result() for future in as_completed(futures))
        except BaseException:
            Workspace.interrupted.set()
            for executor in (pool, links):
                executor.shutdown(cancel_futures=True)
            raise


def summary(results):
    cells = collections.Counter(result.cell.job for result in results)
    failed = collections.Counter(result.cell.job for result in results if result.failure)
    return f"{failed.total()} of {cells.total()} cells fail: " + ", ".join(f"{job} {failed[job]}/{count}" for job, count in cells.items())
