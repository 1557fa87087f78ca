"""Kafka's own producer, with idempotence and keys, and Kafka's own consumer. PacedClients.java runs both."""

import json
import pathlib
import select
import subprocess

from bench.compare.replication.cluster import Cluster, spread
from bench.compare.replication.loads import PATIENCE_SECONDS
from bench.compare.replication.measuring import DELAYS, CpuMeter, percentiles
from bench.compare.replication.results import Figures
from bench.compare.replication.trial import Case, Trial
from tests.system.kafka.kafka_cluster import java_command, kafka_script

RATE = 2000
SHAPE = f"100 partitions, {RATE:,} records/s"
SOURCE = pathlib.Path(__file__).with_name("PacedClients.java")


def one_round(cluster: Cluster, clients: subprocess.Popen[str], seconds: float) -> Figures:
    assert clients.stdin and clients.stdout
    meter = CpuMeter(cluster)
    print(int(RATE * seconds), file=clients.stdin, flush=True)
    if not select.select([clients.stdout], [], [], seconds + PATIENCE_SECONDS)[0]:
        raise TimeoutError(f"Kafka's clients have not finished within {PATIENCE_SECONDS} s")
    if not (line := clients.stdout.readline()):
        raise RuntimeError(f"Kafka's clients ended with exit code {clients.wait()}")

    confirmed, consumed = json.loads(line)
    return meter.figures() | percentiles("ack", confirmed) | percentiles("consumer", consumed) | {"samples": len(confirmed)}


def run(trial: Trial, cluster: Cluster) -> None:
    with cluster.topic(spread(trial.partitions(100))) as topic:
        command = java_command(kafka_script("classpath").strip(), "-Dkafka.log.level=ERROR", "-Dkafka.log.target=SYSTEM_ERR",
                               SOURCE, cluster.nodes[1].address, topic.name, RATE)
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as clients:
            try:
                trial.warm_up(lambda: one_round(cluster, clients, trial.seconds(10)), 40)  # its first round warms the clients up
                trial.measure(cluster, SHAPE, lambda: one_round(cluster, clients, trial.seconds(5)))
            finally:
                clients.kill()


CASE = Case("java", "Kafka's Java producer with idempotence and keys, three replicas, records of 1 KB", run, [SHAPE],
            (*DELAYS, "samples", "CPU %", "JIT %"))
