"""What a replicated batch costs its leader alone, and the three brokers together.

The load is the highest rate. At a fixed rate a faster broker gets more and smaller requests, and batches grow at a slower one.
"""

import functools

from bench.compare.copies import MB
from bench.compare.replication.cluster import Cluster
from bench.compare.replication.rf3 import Highest
from bench.compare.replication.trial import Case, Trial

SHAPE = "1,000 partitions, 1 KB"


def run(trial: Trial, cluster: Cluster) -> None:
    with cluster.topic([[1, 2, 3]] * trial.partitions(1000)) as topic:
        one_round = functools.partial(Highest(1, 100, 100 * MB).measure, trial, cluster, topic)
        trial.warm_up(one_round, 6)
        trial.measure(cluster, SHAPE, one_round)


CASE = Case("cpu", "CPU time for a batch with three replicas; broker 1 leads all, 100 batches a request", run, [SHAPE],
            ("leader CPU us/batch", "CPU us/batch", "batches/s", "JIT %"))
