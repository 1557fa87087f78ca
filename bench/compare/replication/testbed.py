"""Gives each case its cluster. One cluster runs at a time: Slipstream's are new for each case, and Kafka's is warmed up once and shared."""

import argparse
import contextlib
import dataclasses
import functools
import pathlib
import resource
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from bench.compare.comparison import note
from bench.compare.replication.bare import bare_cluster
from bench.compare.replication.batches import batch_of
from bench.compare.replication.cluster import Cluster, LeftOut, spread
from bench.compare.replication.library import library_cluster
from bench.compare.replication.measuring import measure_delays, measure_rate
from bench.compare.replication.producers import flood, steady
from bench.compare.replication.results import Results
from bench.compare.replication.starters import join_cluster, kafka_cluster, lead_cluster
from bench.compare.replication.trial import BARE, EIGHT_THREADS, JOIN, KAFKA, LEAD, LIBRARY, ONE_THREAD, OTHER_LEAD, OTHER_PROGRAMS, Case, Trial
from tests.support.program_runs import program

SHARED_BROKERS = 3


class Job(NamedTuple):
    case: Case
    shapes: Sequence[str]
    who: Sequence[str]

    def kind(self) -> str:
        return OTHER_PROGRAMS.get(self.who[0], self.who[0])

    def reason_to_leave_out(self) -> str | None:
        return self.case.left_out.get(self.kind())

    def shares_kafka(self) -> bool:
        needs_kafka = KAFKA in self.who or self.who[0] in self.case.contenders
        return needs_kafka and self.case.brokers == SHARED_BROKERS and not self.case.own_cluster

    def by_cluster(self) -> list[Job]:
        groups = [[who] for who in self.who if who not in self.case.contenders] + [[who for who in self.case.contenders if who in self.who]]
        shapes: dict[int, list[str]] = {}  # by the number of brokers
        for shape in self.shapes:
            shapes.setdefault(self.case.brokers_by_shape.get(shape, self.case.brokers), []).append(shape)
        return [Job(dataclasses.replace(self.case, brokers=brokers), shapes[brokers], group) for brokers in shapes for group in groups if group]


def positive(kind: Callable[[str], float]) -> Callable[[str], float]:
    def number(text: str) -> float:
        if not 0 < (value := kind(text)) < float("inf"):
            raise argparse.ArgumentTypeError(f"must be above 0, not {text}")
        return value

    return number


def add_testbed_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", type=positive(int), help="each figure is the median of this many (default: 3 or 5, by the case)")
    parser.add_argument("--scale", type=positive(float), default=1,
                        help="multiplies times, bytes, and numbers of partitions from 100 on; 0.01 only shows that it runs (default: 1)")
    parser.add_argument("--kafka-warm-up", type=positive(float), default=120, metavar="SECONDS",
                        help="the longest warm-up of the three Kafka brokers before their first case (default: %(default)s)")
    parser.add_argument("--dir", default="/var/tmp", help="where the data goes; must be on a disk, and takes up to 20 GB (default: %(default)s)")


@contextlib.contextmanager
def new_directory(parent: str | pathlib.Path) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=parent) as directory:
        yield pathlib.Path(directory).resolve()


class SharedKafka:
    """Three brokers that start at their first use, and again after one of them has ended."""

    def __init__(self, parent: pathlib.Path, warm_up_seconds: float) -> None:
        self._parent, self._warm_up_seconds = parent, warm_up_seconds
        self._stack = contextlib.ExitStack()
        self._cluster: Cluster | None = None

    def warm_cluster(self, trial: Trial) -> Cluster:
        if self._cluster and all(pathlib.Path(f"/proc/{node.pid}/exe").exists() for node in self._cluster.nodes.values()):
            return self._cluster

        self.close()
        note(f"starting Kafka, and warming it up for at most {self._warm_up_seconds * trial.scale:.0f} s")
        cluster = self._stack.enter_context(kafka_cluster(self._stack.enter_context(new_directory(self._parent)), SHARED_BROKERS))
        with cluster.topic(spread(12)) as topic:  # few partitions give the most requests
            measure_rate(cluster, flood(topic, batch_of(16), 4), trial.seconds(3))
            trial.warm_up(lambda: measure_delays(cluster, topic, steady(topic, 1000), trial.pause(10)), self._warm_up_seconds)
        self._cluster = cluster
        return cluster

    def close(self) -> None:
        self._cluster = None
        self._stack.close()


def run_jobs(jobs: Sequence[Job], options: argparse.Namespace, results: Results, beside: pathlib.Path | None = None) -> None:
    """Gives each row of the jobs figures or a reason. A failure does not end the other jobs."""
    starters: dict[str, Callable[[pathlib.Path, int], contextlib.AbstractContextManager[Cluster]]] = {
        LEAD: lead_cluster, OTHER_LEAD: functools.partial(lead_cluster, executable=beside),
        ONE_THREAD: functools.partial(lead_cluster, network_threads=1), EIGHT_THREADS: functools.partial(lead_cluster, network_threads=8),
        JOIN: join_cluster, LIBRARY: library_cluster, KAFKA: kafka_cluster, BARE: bare_cluster}
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))

    def run(job: Job, trial: Trial) -> None:
        if reason := job.reason_to_leave_out():
            raise LeftOut(reason)

        began = time.monotonic()
        if job.shares_kafka():
            job.case.run(trial, kafka.warm_cluster(trial))
        elif job.case.own_cluster:
            executable = beside if beside and job.who[0] in OTHER_PROGRAMS else program()
            with job.case.own_cluster(job.kind(), trial.directory, executable) as cluster:
                job.case.run(trial, cluster)
        else:
            with starters[job.who[0]](trial.directory, job.case.brokers) as cluster:
                job.case.run(trial, cluster)
        note(f"{job.case.name} with {' and '.join(job.who)} took {time.monotonic() - began:.0f} s")

    with new_directory(options.dir) as parent, contextlib.closing(SharedKafka(parent, options.kafka_warm_up)) as kafka:
        for job in sorted((part for whole in jobs for part in whole.by_cluster()), key=Job.shares_kafka):
            with new_directory(parent) as directory:
                trial = Trial(*job, options.rounds or job.case.rounds, options.scale, directory, results)
                with trial.part(*job.shapes):
                    run(job, trial)
