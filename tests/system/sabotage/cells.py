"""The cells: each job with each act at each moment, without the combinations that make no sense."""

import itertools
import os
import random
import re
from typing import NamedTuple

from tests.system.sabotage.acts import ACTS, Act
from tests.system.sabotage.jobs import JOBS

# In their order in time.
MOMENTS = START, RESTART, COPYING, KILLED, END = "start", "restart", "copying", "killed", "end"

# Each says why a combination of job, act and moment is skipped.
SKIP_RULES = {
    "the job lacks what the act changes": lambda job, act, moment: act.needs not in job.has,
    "nothing is copied before the first start": lambda job, act, moment: act.needs_copy and moment == START,
    "no process runs": lambda job, act, moment: act.needs_process and moment not in (COPYING, END),
    "a process that runs keeps its flags": lambda job, act, moment: act.changes_flags and moment in (COPYING, END),
    "the job has read its copy already": lambda job, act, moment: act.needs_start and moment in (COPYING, END),
    "after a finished restore the copy belongs to its clients": lambda job, act, moment: job.hands_over and moment == RESTART,
}


class Cell(NamedTuple):
    job: str
    acts: tuple[tuple[Act, str], ...] = ()  # each with its moment
    all_on_kafka: bool = False  # also where `lead` could show the case

    @property
    def name(self):
        """Such as mirror.head-deleted.copying, or backup.no-act.kafka."""
        acts = "+".join(f"{act.name}.{moment}" for act, moment in self.acts) or "no-act"
        return f"{self.job}.{acts}{'.kafka' * self.all_on_kafka}"

    @property
    def has_kafka_source(self):
        return self.all_on_kafka or any(act.needs_kafka_source for act, _ in self.acts)

    @property
    def has_kafka_target(self):
        return JOBS[self.job].needs_kafka_target or self.all_on_kafka and not any(act.restarts_target for act, _ in self.acts)

    @property
    def needs_kafka(self):
        return self.has_kafka_source or self.has_kafka_target


def acts_of(job):
    return [(act, moment) for act in ACTS.values() for moment in MOMENTS if not any(skips(JOBS[job], act, moment) for skips in SKIP_RULES.values())]


def single_cells():
    """Each job also runs without an act: on `lead`, and on Kafka, where it meets transactions."""
    quiet = [Cell(job, all_on_kafka=on_kafka) for job in JOBS for on_kafka in (False, True)]
    return quiet + [Cell(job, (one,)) for job in JOBS for one in acts_of(job)]


def pairs():
    cells = [Cell(job, pair) for job in JOBS for pair in itertools.combinations(acts_of(job), 2) if pair[0][0] != pair[1][0]]
    return [cell for cell in cells if not cell.needs_kafka]


SETS = {
    "lead": lambda: [cell for cell in single_cells() if not cell.needs_kafka],
    "kafka": lambda: [cell for cell in single_cells() if cell.needs_kafka],
    "lead-on-kafka": lambda: [cell._replace(all_on_kafka=True) for cell in SETS["lead"]() if cell.acts],
    "pairs": pairs,
}


def shuffled(cells, seed):
    """Returns the cells in an order that takes from each job in turn."""
    cells = random.Random(seed).sample(cells, len(cells))
    turns = itertools.zip_longest(*([cell for cell in cells if cell.job == job] for job in JOBS))
    return [cell for turn in turns for cell in turn if cell]


def choose(name, count=None):
    """Returns a sample of a set, or all of it. With SLIPSTREAM_CELLS it returns all cells of the set that match."""
    cells = shuffled(SETS[name](), int(os.environ.get("SLIPSTREAM_SEED", 1)))
    if pattern := os.environ.get("SLIPSTREAM_CELLS"):
        return [cell for cell in cells if re.search(pattern, cell.name)]
    return cells[:count]
