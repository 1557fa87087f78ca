"""The changes of leaders. One round goes through all of them, so that each prepares the next."""

import contextlib
import itertools
import os
import pathlib
import time
from collections.abc import Callable, Iterator

from bench.compare.copies import MB
from bench.compare.failover.brokers import RestartableCluster, restartable_cluster
from bench.compare.failover.probe import Probe
from bench.compare.replication.batches import batch_of
from bench.compare.replication.cluster import Cluster, Placement
from bench.compare.replication.java import paced_clients
from bench.compare.replication.loads import PATIENCE_SECONDS, Topic, in_background
from bench.compare.replication.measuring import percentiles
from bench.compare.replication.producers import fill
from bench.compare.replication.results import LONGEST, P99_RANGE, Figures
from bench.compare.replication.trial import JOIN, KAFKA, LEAD, Case, Trial
from tests.support.kafka_wire import int64
from tests.support.log_files import batches
from tests.support.program_runs import wait_until

SIZES = (300, 3000)
STEADY, ELECTION, BUSY_ELECTION, JAVA_ELECTION, ROLLING, KILL, RETURN = TRANSITIONS = (
    "no change", "election", "election after 300 MB", "election, Kafka's producer", "rolling restart", "killed leader", "its return")
VICTIM = 3
BULK_BYTES = 300 * MB
SECONDS_BEFORE, SECONDS_AFTER = 0.2, 1  # the probe finds the leaders before a transition, and continues after it


def shape_of(transition: str, size: int) -> str:
    return f"{size:,} partitions, {transition}"


def figures_of(delays_ms: list[float]) -> Figures:
    return {LONGEST: max(delays_ms)} | percentiles("ack", delays_ms)


def repeat_last_batch(directory: pathlib.Path) -> None:
    """Gives a stopped replica a batch that no other has. REQUIRES: its last batch has one record."""
    segment = max(directory.glob("*.log"))
    content = segment.read_bytes()
    position, size = [(at, size) for at, _, size in batches(content) if at + size <= len(content)][-1]
    with segment.open("r+b") as file:
        file.seek(position + size)
        file.write(int64(int.from_bytes(content[position:position + 8]) + 1) + content[position + 8:position + size])


class Transitions:
    """Each public method begins and ends with the preferred leaders and full ISRs. `rounds` has the figures by transition."""

    def __init__(self, trial: Trial, cluster: RestartableCluster, topic: Topic, placement: Placement) -> None:
        self._trial, self._cluster, self._topic, self._placement = trial, cluster, topic, placement
        self._probe = Probe(topic.name, {number: node.address for number, node in cluster.nodes.items()}, placement)
        self.rounds: dict[str, list[Figures]] = {}

    def change_nothing(self) -> None:
        with self._measure(STEADY):
            pass

    def kill_and_elect(self) -> None:
        victim = self._cluster.nodes[VICTIM]
        with self._measure(KILL) as count_from_now:
            self._probe.avoid(VICTIM)
            has_decided = self._cluster.watch_decisions()
            self._cluster.processes.kill(victim.id)
            wait_until(has_decided, "the controller's decision", PATIENCE_SECONDS, 0.002)
            count_from_now()
        self._cluster.wait_until_gone(VICTIM, self._topic)

        for partition, replicas in enumerate(self._placement):
            if replicas[0] == VICTIM:
                repeat_last_batch(victim.log_dir / f"{self._topic.name}-{partition}")
        with self._measure(RETURN):
            self._bring_back(VICTIM)
        self._elect(ELECTION)

    def restart_all_and_elect(self) -> None:
        with self._measure(ROLLING):
            for number in self._cluster.nodes:
                self._restart(number)

        with self._cluster.topic([[1, 2, 3]] * 6) as bulk:
            fill(bulk, batch_of(250), 6, BULK_BYTES * self._trial.scale)
            self._elect(BUSY_ELECTION)
        self._cluster.wait_for_deletions()

    def elect_under_kafkas_producer(self) -> None:
        """Runs all rounds with one warm JVM. It must come last, because its batches have several records."""

        def elect_soon() -> None:
            time.sleep(self._trial.seconds(1))
            self._cluster.request_election(self._topic)

        with paced_clients(self._cluster, self._topic) as clients:
            clients.run(self._trial.seconds(10))
            for _ in range(self._trial.rounds):
                self._restart(VICTIM)
                clients.run(self._trial.seconds(2))  # they learn the leaders
                confirmed, _ = clients.run(self._trial.seconds(3), meanwhile=elect_soon)
                self._cluster.wait_for_preferred_leaders(self._topic)
                self._keep(JAVA_ELECTION, confirmed)

    def _elect(self, transition: str) -> None:
        with self._measure(transition):
            self._cluster.request_election(self._topic)
            time.sleep(self._trial.seconds(0.5))  # a poll would take a core from the election
            self._cluster.wait_for_preferred_leaders(self._topic)

    def _restart(self, number: int) -> None:
        self._probe.avoid(number)
        self._cluster.processes.stop_broker(self._cluster.nodes[number].id)
        self._cluster.wait_until_gone(number, self._topic)
        self._bring_back(number)

    def _bring_back(self, number: int) -> None:
        self._cluster.bring_back(number, self._topic)
        self._probe.avoid(None)

    @contextlib.contextmanager
    def _measure(self, transition: str) -> Iterator[Callable[[], None]]:
        """Runs the probe around the block. Delays count from the block's start, or from the call of the yielded function."""
        began = 0.0

        def count_from_now() -> None:
            nonlocal began
            began = time.monotonic()

        with in_background(self._probe) as finish:
            time.sleep(SECONDS_BEFORE)
            count_from_now()
            yield count_from_now
            time.sleep(self._trial.seconds(SECONDS_AFTER))
            outcome = finish()

        self._keep(transition, [1000 * (done - max(due, began))
                                for batch, done in outcome.done.items() if done > began for due in outcome.arrived[batch]])

    def _keep(self, transition: str, delays_ms: list[float]) -> None:
        self.rounds.setdefault(transition, []).append(figures := figures_of(delays_ms))
        self._trial.show_round(shape_of(transition, len(self._placement)), self._trial.who[0], figures)


def run_size(trial: Trial, cluster: RestartableCluster, size: int) -> None:
    def wants(*names: str) -> bool:
        return trial.wants(*(shape_of(name, size) for name in names))

    if not wants(*TRANSITIONS):
        return
    # With all six orders, both other brokers inherit a part of a broker's partitions.
    placement = list(itertools.islice(itertools.cycle(itertools.permutations(cluster.nodes)), trial.partitions(size)))
    with cluster.topic(placement) as topic:
        transitions = Transitions(trial, cluster, topic, placement)
        for _ in range(trial.rounds):
            os.sync()
            transitions.change_nothing()
            if wants(KILL, RETURN, ELECTION):
                transitions.kill_and_elect()
            if wants(ROLLING, BUSY_ELECTION):
                transitions.restart_all_and_elect()
        if wants(JAVA_ELECTION):
            transitions.elect_under_kafkas_producer()

        for name in filter(wants, TRANSITIONS):
            trial.keep_medians(shape_of(name, size), trial.who[0], transitions.rounds[name])


def run(trial: Trial, cluster: Cluster) -> None:
    assert isinstance(cluster, RestartableCluster)
    for size in SIZES:
        run_size(trial, cluster, size)


CASE = Case("failover", "acks=all while leaders change, three replicas", run, [shape_of(name, size) for size in SIZES for name in TRANSITIONS],
            (LONGEST, "ack p99, ms", *P99_RANGE, "ack median, ms"), kinds=(LEAD, JOIN, KAFKA), own_cluster=restartable_cluster)
