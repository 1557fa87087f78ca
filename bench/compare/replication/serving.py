"""One broker at full load. The ceiling is the rate at which its busiest thread would fill a core."""

from bench.compare.comparison import settle
from bench.compare.copies import MB
from bench.compare.replication.batches import batch_of, with_zstd
from bench.compare.replication.cluster import Cluster
from bench.compare.replication.consumers import drain
from bench.compare.replication.loads import Load, Topic
from bench.compare.replication.measuring import measure_rate
from bench.compare.replication.producers import flood
from bench.compare.replication.results import Figures
from bench.compare.replication.trial import Case, Trial

PARTITIONS, CONNECTIONS = 96, 6
WRITE_SMALL, READ_SMALL, WRITE, WRITE_ZSTD, WRITE_TLS, READ_TLS = SHAPES = (
    "write 1 KB a request", "read 1 KB a partition", "write 16 KB batches", "write 16 KB, zstd", "write 16 KB, TLS", "read 16 KB, TLS")


def run(trial: Trial, cluster: Cluster) -> None:
    size = 400 * MB * trial.scale

    def measure(shape: str, load: Load, warm_up_seconds: float = 12) -> None:
        def one_round() -> Figures:
            settle(size)
            return measure_rate(cluster, load, trial.seconds(3))

        with trial.part(shape):
            trial.warm_up(one_round, warm_up_seconds)
            trial.measure(cluster, shape, one_round)

    assert cluster.tls
    with cluster.topic([[1]] * PARTITIONS) as small, cluster.topic([[1]] * PARTITIONS) as large:
        secure = Topic(large.name, dict.fromkeys(large.leaders, cluster.tls.address), cluster.tls.ca_file)
        measure(WRITE_SMALL, flood(small, batch_of(1), 1, CONNECTIONS, size), 60)
        measure(READ_SMALL, drain(small, CONNECTIONS, len(batch_of(1))))
        measure(WRITE, flood(large, batch_of(16), 16, CONNECTIONS, size))
        measure(WRITE_ZSTD, flood(small, with_zstd(batch_of(16)), 16, CONNECTIONS, size))
        measure(WRITE_TLS, flood(secure, batch_of(16), 16, CONNECTIONS, size))
        measure(READ_TLS, drain(secure, CONNECTIONS))


CASE = Case("serving", f"one broker at full load, {PARTITIONS} partitions, {CONNECTIONS} connections", run, SHAPES,
            ("MB/s", "batches/s", "CPU us/batch", "busiest thread %", "ceiling MB/s", "JIT %"), brokers=1)
