"""Three brokers that can stop and start again. A fourth one is the controller, and has no partitions."""

import contextlib
import pathlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Protocol

from bench.compare.brokers import LOCAL, TIMEOUT_MS, as_lines
from bench.compare.replication.cluster import Cluster, Node
from bench.compare.replication.loads import PATIENCE_SECONDS, Topic
from bench.compare.replication.starters import JAVA_OPTIONS, KAFKA_SETTINGS, OWN_SESSION, as_flags, free_address
from bench.compare.replication.trial import KAFKA, LEAD
from tests.support.api_keys import ELECT_LEADERS
from tests.support.client import Partition
from tests.support.kafka_wire import WireClient, array, int8, int32, request, string
from tests.support.program_runs import WITHOUT_SYNC, Lead, Slipstream, wait_until
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster

IDS = (2, 3, 4)
SETTINGS = {"broker.session.timeout.ms": "3000", "log.segment.delete.delay.ms": "0"}
HEARTBEATS = {"broker.heartbeat.interval.ms": "500"}
DEFAULT_SESSIONS = {"broker.session.timeout.ms": "9000"}  # a JVM that starves would miss shorter ones
PREFERRED = 0
ELECTION_BYTES_MIN = 200  # Kafka's controller also writes a smaller batch twice a second
POLL_SECONDS = 0.3  # each poll decodes the metadata of all partitions, on the brokers' cores

# Returns a function that tells whether the controller has begun to store a decision since.
DecisionWatch = Callable[[], Callable[[], bool]]


class Processes(Protocol):
    def start_broker(self, broker: int) -> None: ...
    def stop_broker(self, broker: int) -> None: ...
    def kill(self, broker: int) -> None: ...
    def pid(self, broker: int) -> int: ...


class OwnProcesses:
    """Runs of `lead` or `join`. `arguments` has the command line of each broker id."""

    def __init__(self, directory: pathlib.Path, executable: pathlib.Path, arguments: Mapping[int, Sequence[object]]) -> None:
        self._directory, self._executable, self._arguments = directory, executable, arguments
        self._runs: dict[int, Slipstream] = {}

    def start_broker(self, broker: int) -> None:
        self._runs[broker] = Slipstream(self._directory, *self._arguments[broker], command=self._executable, prefix=OWN_SESSION)
        self._runs[broker].wait_for_output("listening on|joined cluster", PATIENCE_SECONDS)

    def stop_broker(self, broker: int) -> None:
        if self._runs[broker].terminate(PATIENCE_SECONDS):
            raise RuntimeError(f"broker {broker} did not stop cleanly: {self._runs[broker]}")

    def kill(self, broker: int) -> None:
        self._runs[broker].kill()

    def pid(self, broker: int) -> int:
        return self._runs[broker].process.pid

    def close(self) -> None:
        for run in self._runs.values():
            run.kill()


class RestartableCluster(Cluster):
    def __init__(self, admin: str, nodes: Sequence[Node], processes: Processes, watch_decisions: DecisionWatch) -> None:
        super().__init__(admin, nodes)
        self.processes, self.watch_decisions = processes, watch_decisions

    def bring_back(self, number: int, topic: Topic) -> None:
        """Starts a broker, and waits until it is in each ISR."""
        node = self.nodes[number]
        self.processes.start_broker(node.id)
        self.nodes[number] = node._replace(pid=self.processes.pid(node.id))
        self._wait_for_each(topic, lambda partition: len(partition.isr) == len(partition.replicas), "full ISRs")

    def wait_until_gone(self, number: int, topic: Topic) -> None:
        broker = self.nodes[number].id
        self._wait_for_each(topic, lambda partition: broker not in partition.isr, f"ISRs without broker {broker}")

    def request_election(self, topic: Topic) -> None:
        partitions = array([string(topic.name) + array([int32(partition) for partition in topic.leaders])])
        with WireClient(self._client.address, PATIENCE_SECONDS) as connection:
            connection.call(request(ELECT_LEADERS, 1, int8(PREFERRED) + partitions + int32(TIMEOUT_MS)))

    def wait_for_preferred_leaders(self, topic: Topic) -> None:
        self._wait_for_each(topic, lambda partition: partition.leader == partition.replicas[0], "the preferred leaders")

    def _wait_for_each(self, topic: Topic, holds: Callable[[Partition], bool], what: str) -> None:
        wait_until(lambda: all(map(holds, self._client.topics()[topic.name])), what, 3 * PATIENCE_SECONDS, POLL_SECONDS)


def watch_state_file(log_dir: pathlib.Path) -> Callable[[], bool]:
    """For the controller of `lead`."""
    state = log_dir / "slipstream-cluster"
    before = state.stat().st_mtime_ns
    return lambda: state.stat().st_mtime_ns != before


def watch_metadata_log(log_dir: pathlib.Path) -> Callable[[], bool]:
    """For Kafka's controller. The caller must poll several times a second."""
    segment = max(log_dir.glob("__cluster_metadata-0/*.log"))
    size = segment.stat().st_size

    def has_decided() -> bool:
        nonlocal size
        before, size = size, segment.stat().st_size
        return size - before >= ELECTION_BYTES_MIN

    return has_decided


@contextlib.contextmanager
def restartable_cluster(kind: str, directory: pathlib.Path, executable: pathlib.Path) -> Iterator[RestartableCluster]:
    addresses = {broker: free_address() for broker in IDS}
    log_dirs = {broker: directory / f"broker{broker}" for broker in IDS}

    def start_kafka(brokers: int, settings: Mapping[str, str], java_options: Sequence[str]) -> KafkaCluster:
        kafka = KafkaCluster(directory / "kafka", brokers, as_lines({**KAFKA_SETTINGS, **HEARTBEATS, **settings}), java_options)
        stack.callback(kafka.close)
        kafka.start()
        return kafka

    def start_own(arguments: Mapping[int, Sequence[object]]) -> tuple[list[Node], OwnProcesses]:
        processes = stack.enter_context(contextlib.closing(OwnProcesses(directory, executable, arguments)))
        for broker in IDS:
            processes.start_broker(broker)
        return [Node(broker, addresses[broker], processes.pid(broker), log_dirs[broker]) for broker in IDS], processes

    def lead_arguments(broker: int, controller: str) -> list[object]:
        return ["lead", "--log-dir", log_dirs[broker], "--listen", addresses[broker], "--join", controller, "--broker-id", broker,
                *WITHOUT_SYNC, *as_flags(SETTINGS)]

    def join_arguments(broker: int, controller: str) -> list[object]:
        settings = SETTINGS | HEARTBEATS | {"listeners": f"PLAINTEXT://{addresses[broker]}"}
        return ["join", "--config", write_config(directory, log_dirs[broker].name, controller, broker, **settings), "--mode", "member"]

    with contextlib.ExitStack() as stack:
        if kind == LEAD:
            lead = Lead(directory, directory / "controller", "--controller", *as_flags(SETTINGS), command=executable, prefix=OWN_SESSION)
            stack.callback(lead.kill)
            nodes, processes = start_own({broker: lead_arguments(broker, lead.address) for broker in IDS})
            yield RestartableCluster(lead.address, nodes, processes, lambda: watch_state_file(lead.log_dir))
        elif kind == KAFKA:
            kafka = start_kafka(max(IDS), DEFAULT_SESSIONS, JAVA_OPTIONS)
            nodes = [Node(broker, kafka.address(broker), kafka.pid(broker), kafka.data_dir(broker)) for broker in IDS]
            yield RestartableCluster(kafka.address(1), nodes, kafka, lambda: watch_metadata_log(kafka.data_dir(1)))
        else:
            kafka = start_kafka(1, SETTINGS, SHORT_LIVED_JVM)
            nodes, processes = start_own({broker: join_arguments(broker, f"{LOCAL}:{kafka.port}") for broker in IDS})
            yield RestartableCluster(kafka.address(1), nodes, processes, lambda: watch_metadata_log(kafka.data_dir(1)))
