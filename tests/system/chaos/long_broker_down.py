"""`promote` right after one of the target's three Kafka brokers is killed. The controller is a process of its own.

It prints the seconds until clients can write. Kafka and the link have their default sessions and heartbeats, since those decide the time."""


import contextlib
import itertools
import pathlib
import sys
import time
from collections.abc import Iterator

from tests.support.api_keys import INIT_PRODUCER_ID
from tests.support.kafka_wire import int16, int32
from tests.support.messages import Message
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, ProgramTestCase, Slipstream
from tests.support.record_batches import encode_batch
from tests.support.retrying_client import RetryingClient
from tests.system.chaos import judge
from tests.system.chaos.brokers import JAVA_OPTIONS, LINK_BROKER, REPLICAS
from tests.system.chaos.watch import Watch
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import KafkaCluster, kafka_script
from tests.system.kafka.ledger import Ledger
from tests.system.sabotage import reader
from tests.system.sabotage.reader import OFFSETS_TOPIC, Contents, Topic
from tests.system.situations.clusters import PATIENCE_SECONDS

BROKERS = (2, 3, 4)  # 1 is the controller
PARTITIONS = 3  # so each broker is the first replica of one
CONTROLLER_SETTINGS = ("process.roles=controller", "listeners=CONTROLLER://127.0.0.1:{controller}",
                       "advertised.listeners=CONTROLLER://127.0.0.1:{controller}", "broker.session.timeout.ms=9000")
BROKER_SETTINGS = ("broker.session.timeout.ms=9000", "broker.heartbeat.interval.ms=2000", f"offsets.topic.replication.factor={REPLICAS}",
                   "log.cleaner.dedupe.buffer.size=2000000")
SETTINGS_GROUP = "slipstream-mirror-settings"
PRODUCER_IDS = itertools.count(100_000, 100_000)  # of the source. Each is above all that the target has given out


def read(client: RetryingClient, topic: str) -> Contents:
    return Contents({topic: Topic({index: reader.read_partition(client, topic, index) for index in range(PARTITIONS)}, client.all_settings(topic))})


class Target:
    def __init__(self, directory: pathlib.Path) -> None:
        self.kafka = KafkaCluster(directory, 1, CONTROLLER_SETTINGS, JAVA_OPTIONS)
        self.client, self.ledger = RetryingClient(self.kafka.address(BROKERS[0])), Ledger(self.kafka.address(BROKERS[0]))

    def start(self) -> None:
        self.kafka.start()
        for _ in BROKERS:
            kafka_script("add", self.kafka.directory, *(word for setting in BROKER_SETTINGS for word in ("--property", setting)))

    def kill(self, broker: int) -> None:
        self.client.address = self.ledger.bootstrap = self.kafka.address(next(other for other in BROKERS if other != broker))
        self.kafka.kill(broker)

    def describe(self, topic: str) -> list[Message]:
        return self.ledger.describe(topic)

    def log_dir(self, broker: int) -> pathlib.Path:
        return self.kafka.data_dir(broker)

    def restore_coordinator(self) -> bool:
        """Returns True once the first replica coordinates. So one of the three brokers is killed as the coordinator."""
        self.client.await_coordinator(SETTINGS_GROUP)
        self.ledger.elect_preferred(OFFSETS_TOPIC)
        return any(one["leader"] == one["replicas"][0] and len(one["isr"]) == REPLICAS for one in self.describe(OFFSETS_TOPIC))

    def has_stored_settings(self, topic: str) -> bool:
        with contextlib.closing(RetryingClient(self.describe(OFFSETS_TOPIC)[0]["address"])) as coordinator:
            return (topic, 0) in coordinator.group_offsets(SETTINGS_GROUP)


class Case:
    """A source with one topic, and a link that copies it."""

    def __init__(self, test: BrokerDownTest, topic: str, absent: int, has_producer_id: bool) -> None:
        self._test, self._watch, self._target, self._topic, self._absent = test, test.watch, test.target, topic, absent
        self.lead = test.lead(f"{topic}-source", seconds=PATIENCE_SECONDS)
        self._source = RetryingClient(self.lead.address)
        self._source.create_topic(topic, PARTITIONS, {})
        self._source.change_setting(topic, "min.insync.replicas", 2)  # `lead` creates no topic with fewer replicas than that
        self._producer_id = next(PRODUCER_IDS) if has_producer_id else -1
        self._sequence = 0
        self._watch.until("replicas", "the coordinator is back", self._target.restore_coordinator, 1)
        self._config = write_config(test.work, f"{topic}-link", f"127.0.0.1:{self._target.kafka.port}", LINK_BROKER)
        self._link = test.start("mirror", "--mode", "link", "--source", self._source.address, "--target-config", self._config, "--topic", topic)
        self.copy_more()
        self.await_replicas(is_linked=True)
        self._watch.until("settings", "the link stores the source's settings", lambda: self._target.has_stored_settings(topic), 1)

    def copy_more(self) -> None:
        rows = [(b"key", b"%09d" % number) for number in range(self._sequence, self._sequence + 100)]
        producer = (self._producer_id, 0, self._sequence) if self._producer_id >= 0 else None
        for index in range(PARTITIONS):
            self._source.put_batch(self._topic, index, encode_batch(rows, producer=producer, is_transactional=False))
        self._sequence += len(rows)
        self._copied = read(self._source, self._topic)
        self._watch.until_clean("records", "the copy", lambda: judge.of_records(self._copied, self._read_target(), same_offsets=True), 1)

    def _read_target(self) -> Contents:
        return read(self._target.client, self._topic)

    def await_replicas(self, is_linked: bool) -> None:
        self._watch.until_clean("replicas", self._topic, lambda: judge.of_replicas(self._target, [self._topic], is_linked), 1)
        self._watch.until_clean("replicas", self._topic, lambda: judge.of_files(self._target, self._read_target()), 1)

    def start_promote(self, *flags: str) -> Slipstream:
        return self._test.start("mirror", "promote", "--target-config", self._config, *flags)

    def kill_and_promote(self, *flags: str) -> None:
        """A client tries to write once a second, from the start of `promote` on."""
        def has_written() -> bool:
            waiting.difference_update([index for index in waiting if target.ledger.write(self._topic, index)])
            return not waiting or promote.process.poll() not in (None, EXIT_DONE)

        test, target, waiting = self._test, self._target, set(range(PARTITIONS))
        role = "the coordinator" if target.describe(OFFSETS_TOPIC)[0]["leader"] == self._absent else "broker"
        target.kill(self._absent)
        began, promote = time.monotonic(), self.start_promote(*flags)
        self._watch.until("progress", "each partition takes a write", has_written, 1)
        seconds = time.monotonic() - began
        test.assertEqual(promote.wait(PATIENCE_SECONDS), EXIT_DONE, str(promote))
        name = f"{' '.join(('promote', *flags))} with {role} {self._absent} killed"
        print(f"\n{name}: clients write after {seconds:.1f} s", file=sys.stderr, flush=True)
        with test.subTest(name):
            test.assertIn(f"broker {self._absent} of the target is absent: it gets its replicas back", promote.output)
        self.judge_promoted()

    def judge_promoted(self) -> None:
        """A new idempotent producer writes under the source's settings. The target must have its records, the source's and the client's."""
        def of_records() -> Iterator[str]:
            now = self._read_target()
            for name, index, copied in judge.partitions(self._copied):
                found = judge.records_in(now, name, index)
                yield from judge.differences(f"{name}-{index}", copied, found[:len(copied)], same_offsets=True)
                confirmed = {*self._target.ledger.confirmed.get((name, index), ()), (offsets[index], b"idempotent")}
                if lost := confirmed - {(record.offset, record.value) for record in found}:
                    yield f"{name}-{index} lacks the confirmed records {lost}"

        watch, client = self._watch, self._target.client
        watch.until("settings", "min.insync.replicas is 2", lambda: client.all_settings(self._topic)["min.insync.replicas"] == "2", 1)
        producer = client.call(INIT_PRODUCER_ID, int16(-1) + int32(-1), seconds=PATIENCE_SECONDS)
        self._test.assertGreater(producer["producer"], self._producer_id)
        batch = encode_batch([(b"key", b"idempotent")], 0, producer=(producer["producer"], producer["epoch"], 0), is_transactional=False)
        offsets = [client.put_batch(self._topic, index, batch, seconds=PATIENCE_SECONDS) for index in range(PARTITIONS)]
        watch.until_clean("records", "the promoted topic", of_records, 1)

    def end_link(self) -> None:
        self._test.assertEqual(self._link.wait(PATIENCE_SECONDS), EXIT_DONE, str(self._link))
        self._target.client.unregister_broker(LINK_BROKER)
        self._source.close()
        self.lead.kill()

    def bring_back(self, is_linked: bool) -> None:
        self._target.kafka.start_broker(self._absent)
        self.await_replicas(is_linked)


class BrokerDownTest(ProgramTestCase):
    watch: Watch
    target: Target

    @classmethod
    def set_up_class(cls) -> None:
        cls.watch, cls.target = Watch(PATIENCE_SECONDS, is_verbose=True), Target(cls.work / "target")
        cls.addClassCleanup(cls.target.kafka.close)
        cls.addClassCleanup(cls.target.client.close)
        cls.target.start()

    def test_a_failover_lets_clients_write(self) -> None:
        for absent in BROKERS:
            case = Case(self, f"failover{absent}", absent, has_producer_id=True)
            case.lead.kill()
            case.kill_and_promote("--without-source")
            case.end_link()
            case.bring_back(is_linked=False)

    def test_promote_lets_clients_write(self) -> None:
        for absent in BROKERS:
            case = Case(self, f"planned{absent}", absent, has_producer_id=False)
            case.kill_and_promote()
            case.end_link()
            case.bring_back(is_linked=False)

    def test_promote_refuses_if_it_must_skip_producer_ids(self) -> None:
        """The link keeps copying, and `promote` succeeds once the broker is back."""
        absent, topic = BROKERS[0], "refused"
        case = Case(self, topic, absent, has_producer_id=True)
        settings = self.target.client.all_settings(topic)
        self.target.kill(absent)
        refusal = case.start_promote()
        self.assertEqual(refusal.wait(PATIENCE_SECONDS), EXIT_RUNTIME, str(refusal))
        self.assertIn(f"broker {absent} of the target is down", refusal.stderr)
        self.assertEqual(list(judge.of_replicas(self.target, [topic], is_linked=True)), [])
        self.assertEqual(self.target.client.all_settings(topic), settings)
        self.assertFalse(self.target.ledger.write(topic))
        case.copy_more()
        case.bring_back(is_linked=True)
        promote = case.start_promote()
        self.assertEqual(promote.wait(PATIENCE_SECONDS), EXIT_DONE, str(promote))
        case.judge_promoted()
        case.end_link()
        case.await_replicas(is_linked=False)
