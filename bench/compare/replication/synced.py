"""The highest rate of three brokers that sync each batch before it counts. `lead` and Kafka take turns, both with flush.messages=1."""

import functools

from bench.compare.comparison import settle
from bench.compare.copies import MB
from bench.compare.replication.batches import batch_of
from bench.compare.replication.cluster import Cluster, spread
from bench.compare.replication.fetchers import FETCHERS, measure_tuned
from bench.compare.replication.loads import Topic
from bench.compare.replication.measuring import measure_rate
from bench.compare.replication.producers import flood
from bench.compare.replication.results import Figures
from bench.compare.replication.starters import lead_cluster
from bench.compare.replication.trial import KAFKA, LEAD, Case, Trial

PARTITIONS, REPLICAS, PRODUCERS, BATCHES_PER_REQUEST, SECONDS = 100, 3, 4, 32, 5
RECORDS = {"batches of 1 KB": 1, "batches of 16 KB": 16}  # in a batch, by shape
WRITTEN_BYTES_GUESS = 500 * MB


def one_round(trial: Trial, cluster: Cluster, topic: Topic, records: int) -> Figures:
    settle(WRITTEN_BYTES_GUESS * trial.scale)
    figures = measure_rate(cluster, flood(topic, batch_of(records), BATCHES_PER_REQUEST, PRODUCERS), trial.seconds(SECONDS))
    cluster.check_in_sync()
    return figures


def run(trial: Trial, kafka: Cluster) -> None:
    placement = spread(trial.partitions(PARTITIONS))
    with (lead_cluster(trial.directory, REPLICAS) as lead, lead.topic(placement, flush_messages=1) as ours,
          kafka.topic(placement, flush_messages=1) as theirs):
        for shape, records in RECORDS.items():
            rounds = {LEAD: functools.partial(one_round, trial, lead, ours, records),
                      KAFKA: functools.partial(one_round, trial, kafka, theirs, records)}
            for each in rounds.values():
                trial.warm_up(each, 30)
            measure_tuned(trial, kafka, shape, rounds, "MB/s")


CASE = Case("synced", f"three replicas, acks=all, flush.messages=1, {PARTITIONS} partitions, the highest rate", run, list(RECORDS),
            ("MB/s", "CPU %", "CPU us/batch", "JIT %", FETCHERS), rounds=5, contenders=(LEAD, KAFKA), kinds=(LEAD, KAFKA))
