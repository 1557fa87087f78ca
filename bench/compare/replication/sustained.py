"""Three brokers under load for a minute or more, so that the kernel writes to the disk while they roll segments and delete old ones.

`lead` and Kafka take turns. The disk's limit is the rate of `dd oflag=direct`, and the three replicas share that disk.
"""

import contextlib
import dataclasses
import functools
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator

from bench.compare.comparison import settle
from bench.compare.copies import GB, MB
from bench.compare.replication.batches import batch_of
from bench.compare.replication.cluster import Cluster, spread
from bench.compare.replication.fetchers import FETCHERS, measure_tuned
from bench.compare.replication.loads import Topic
from bench.compare.replication.measuring import DELAYS, measure_delays, measure_rate
from bench.compare.replication.producers import flood, steady
from bench.compare.replication.results import P99, P99_RANGE, Figures, Row
from bench.compare.replication.rolling import check_unlinked, rolling_settings, stored_bytes
from bench.compare.replication.starters import lead_cluster
from bench.compare.replication.trial import KAFKA, LEAD, Case, Trial

HIGHEST, HALF = SHAPES = ("highest rate", "half of Kafka's highest rate")
DISK_SHARE = "% of the disk"
DELETED = "% deleted"  # of the written bytes, when the load ends
SECONDS = 60
HIGHEST_SECONDS = 80  # on a saturated disk, a broker may need a minute to unlink its first segment
PARTITIONS, REPLICAS, BATCH_RECORDS = 24, 3, 16
# For both loads. A request has one batch for each of a broker's 8 partitions, so a single producer could fall behind the fixed rate.
PRODUCERS = 4
WARM_UP_SECONDS = 10
TRY_SECONDS = 20  # for each number of Kafka's fetchers; that includes a roll
SUSTAINED_SHARE = 0.6  # of the rate of a warm-up round, whose writes may reach only the page cache
DISK_TEST_BYTES = 4 * GB


def dd_command(file: pathlib.Path, size: int) -> list[str]:
    """Returns a command that writes `size` bytes past the page cache, and ends when they are on the disk."""
    return ["dd", "if=/dev/zero", f"of={file}", "bs=4M", f"count={size}", "iflag=count_bytes", "oflag=direct", "conv=fsync"]


def disk_mb_per_second(directory: pathlib.Path, size: int) -> float:
    file = directory / "zeros"
    os.sync()
    began = time.monotonic()
    subprocess.run(dd_command(file, size), check=True, capture_output=True)
    seconds = time.monotonic() - began

    file.unlink()
    return size / MB / seconds


class Contender:
    """Each public method measures one round, in a new topic."""

    def __init__(self, trial: Trial, cluster: Cluster) -> None:
        self._trial, self._cluster = trial, cluster

    def highest_rate(self, seconds: float, disk_rate: float, expected_rate: float) -> Figures:
        with self._new_topic(seconds, expected_rate) as topic:
            figures = measure_rate(self._cluster, flood(topic, batch_of(BATCH_RECORDS), 8, PRODUCERS), self._trial.seconds(seconds))
            figures[DELETED] = self._deleted_percent(topic, figures["MB/s"], seconds)
        return figures | {DISK_SHARE: 100 * REPLICAS * figures["MB/s"] / disk_rate}

    def fixed_rate(self, seconds: float, mb_per_second: float) -> Figures:
        batches_per_second = mb_per_second * MB / len(batch_of(BATCH_RECORDS))
        with self._new_topic(seconds, mb_per_second) as topic:
            figures = measure_delays(self._cluster, topic, steady(topic, batches_per_second, BATCH_RECORDS, PRODUCERS), self._trial.pause(seconds))
            return figures | {DELETED: self._deleted_percent(topic, figures["MB/s"], seconds)}

    def _deleted_percent(self, topic: Topic, mb_per_second: float, seconds: float) -> float:
        written = REPLICAS * mb_per_second * MB * self._trial.seconds(seconds)
        return max(0, 100 * (1 - stored_bytes(self._cluster, topic) / written))

    @contextlib.contextmanager
    def _new_topic(self, seconds: float, mb_per_second: float) -> Iterator[Topic]:
        settings = rolling_settings(mb_per_second * self._trial.scale, PARTITIONS)
        with self._cluster.topic(spread(PARTITIONS), **settings) as topic:
            settle(PARTITIONS * REPLICAS * 3 * settings["segment_bytes"])
            yield topic
            self._cluster.check_in_sync()
            check_unlinked(self._cluster, topic, self._trial.seconds(seconds))
        self._cluster.wait_for_deletions()  # or they would slow the other contender


def run(trial: Trial, kafka: Cluster) -> None:
    disk_rate = disk_mb_per_second(trial.directory, int(DISK_TEST_BYTES * trial.scale))
    with lead_cluster(trial.directory, REPLICAS) as lead:
        contenders = {LEAD: Contender(trial, lead), KAFKA: Contender(trial, kafka)}
        warm_up = functools.partial(contenders[KAFKA].highest_rate, WARM_UP_SECONDS, disk_rate, disk_rate / REPLICAS)
        trial.warm_up(warm_up, 60)
        expected = SUSTAINED_SHARE * min(warm_up()["MB/s"], disk_rate / REPLICAS)

        # The second shape needs Kafka's highest rate.
        rounds = {who: functools.partial(each.highest_rate, HIGHEST_SECONDS, disk_rate, expected) for who, each in contenders.items()}
        measure_tuned(dataclasses.replace(trial, shapes=SHAPES), kafka, HIGHEST, rounds, "MB/s",
                      functools.partial(contenders[KAFKA].highest_rate, TRY_SECONDS, disk_rate, expected))

        half = trial.results.medians[Row(CASE.name, HIGHEST, KAFKA)]["MB/s"] / 2
        rounds = {who: functools.partial(each.fixed_rate, SECONDS, half) for who, each in contenders.items()}
        measure_tuned(trial, kafka, HALF, rounds, P99, functools.partial(contenders[KAFKA].fixed_rate, TRY_SECONDS, half))


CASE = Case("sustained", "three replicas, acks=all, 24 partitions, batches of 16 KB, with retention", run, SHAPES,
            ("MB/s", DISK_SHARE, DELETED, *DELAYS, *P99_RANGE, "CPU %", "JIT %", FETCHERS), contenders=(LEAD, KAFKA), kinds=(LEAD, KAFKA))
