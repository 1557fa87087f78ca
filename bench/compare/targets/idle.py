"""One busy partition of a Kafka leader beside idle ones. A delay lasts from the leader's append to the follower's."""

import pathlib

from bench.compare.append_delays import append_delays, newest_log
from bench.compare.followed import Followed
from bench.compare.replication.cluster import Cluster
from bench.compare.replication.loads import PATIENCE_SECONDS, Topic, in_background
from bench.compare.replication.measuring import CpuMeter, percentiles
from bench.compare.replication.producers import steady
from bench.compare.replication.results import Figures
from bench.compare.replication.trial import KAFKA, Case, Trial
from tests.support.program_runs import wait_until

SHAPE = "2,000 idle partitions"
FOLLOW = "follow"


def measure(trial: Trial, cluster: Cluster, busy: Topic, log_dir: pathlib.Path) -> None:
    def one_round() -> Figures:
        with in_background(steady(busy, 1000, acks=1)) as finish:
            meter = CpuMeter(cluster)
            delays = append_delays([newest_log(log_dir / f"{busy.name}-0")], max(trial.seconds(3), 1))
            figures = meter.figures() | percentiles("append", delays)
            finish()
        return figures

    trial.warm_up(one_round, 9)
    trial.measure(cluster, SHAPE, one_round)


def run(trial: Trial, cluster: Cluster) -> None:
    with cluster.topic([[1]], message_timestamp_type="LogAppendTime") as busy, cluster.topic([[1]] * trial.partitions(2000)) as idle:
        with Followed(cluster.nodes[1].address, trial.directory, [busy.name, idle.name], interval_ms=1000) as follow:
            wait_until(lambda: len(list(follow.log_dir.glob("*-*/*.log"))) > len(idle.leaders), "a log of each partition", PATIENCE_SECONDS)
            measure(trial.only(FOLLOW), cluster, busy, follow.log_dir)

        for topic in (busy, idle):
            cluster.reassign(topic, [1, 2])
        measure(trial.only(KAFKA), cluster, busy, cluster.nodes[2].log_dir)


CASE = Case("idle", "1,000 records/s to one partition", run, [SHAPE], ("append median, ms", "append p99, ms", "leader CPU %", "JIT %"),
            contenders=(FOLLOW, KAFKA))
