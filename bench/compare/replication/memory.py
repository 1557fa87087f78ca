"""How much a leader's memory grows from one batch in each partition to eight times its budget for recent batches."""

import dataclasses
import math
import pathlib

from bench.compare.comparison import memory_mib
from bench.compare.replication.batches import batch_of
from bench.compare.replication.cluster import Cluster
from bench.compare.replication.producers import write_to_each
from bench.compare.replication.results import Figures
from bench.compare.replication.trial import KAFKA, Case, Trial

SHAPE = "10,000 partitions"
MIB = 1 << 20
BUDGET_BYTES = 32 * MIB
COLUMNS = ("RSS after one batch each, MiB", "written, MiB", "RSS afterwards, MiB", "peak RSS, MiB", "growth to the peak, MiB")
RESET_PEAK = "5"  # see clear_refs in proc(5)


def run(trial: Trial, cluster: Cluster) -> None:
    pid, batch, partitions = cluster.nodes[1].pid, batch_of(4), trial.partitions(10_000)
    passes = math.ceil(8 * BUDGET_BYTES * trial.scale / (partitions * len(batch)))

    def one_round() -> Figures:
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text(RESET_PEAK)  # creating the topic has a peak of its own
        before = memory_mib(pid, "VmRSS")
        for _ in range(passes):
            write_to_each(topic, batch)
        after, peak = memory_mib(pid, "VmRSS"), memory_mib(pid, "VmHWM")
        return dict(zip(COLUMNS, (before, passes * partitions * len(batch) / MIB, after, peak, peak - before)))

    with cluster.topic([[1, 2, 3]] * partitions) as topic:
        dataclasses.replace(trial, rounds=1).measure(cluster, SHAPE, one_round)  # a second round would begin with a full budget


CASE = Case("memory", "the leader's memory with three replicas; broker 1 leads all, always one round", run, [SHAPE], COLUMNS,
            left_out={KAFKA: "its heap has a fixed size, and its recent batches are in the page cache"})
