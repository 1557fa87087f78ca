"""Do readers get the same records from whichever replica leads? The same steps run on several kinds of cluster.

LeadTest needs no JVM, and is a plain test. `scripts/test --long replicas` runs the others. To see only what Kafka does:

    python3 -m unittest -v tests.system.kafka.test_equal_replicas.KafkaTest
"""

import time

from tests.support.api_keys import ALTER_PARTITION_REASSIGNMENTS, ELECT_LEADERS
from tests.support.client import EARLIEST
from tests.support.exchange import one_partition
from tests.support.kafka_wire import WireClient, int8, int32, request
from tests.support.messages import unsigned
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, EXPIRING_SESSIONS, ProgramTestCase, wait_until
from tests.support.record_batches import ABORT, records_in
from tests.support.retrying_client import RetryingClient, Transaction
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.joins import OURS, JoinTestCase

DELETE_RETENTION_SECONDS = 0.5
COMPACTED = {"cleanup.policy": "compact", "delete.retention.ms": int(DELETE_RETENTION_SECONDS * 1000), "segment.ms": 200,
             "min.cleanable.dirty.ratio": 0, "flush.messages": 1}  # our brokers compact only segments that are synced
EAGER_CLEANER = "log.cleaner.backoff.ms=100"
KAFKA_PROPERTIES = (EAGER_CLEANER, "auto.leader.rebalance.enable=false")
ABORT_MARKER = ABORT.decode()  # its key


class Steps:
    """Each test has one topic with one partition. Broker 1 is the controller, and always runs.

    A test case adds address(), data_dir(), start_broker(), stop_broker() and committed_records()."""

    has_transactions = True

    def create(self, topic, replicas, settings=None):
        self.topic, self.client = topic, RetryingClient(self.address(1))
        self.addCleanup(self.client.close)
        self.client.create_topic(topic, 1, settings or {}, replicas)
        self.wait_for_isr(replicas)

    def state(self):
        return self.client.topics()[self.topic][0]

    def wait_for_isr(self, brokers):
        wait_until(lambda: self.state().isr == sorted(brokers), lambda: f"the ISR {brokers}: {self.state()}")

    def ask_controller(self, api, version, body):
        with WireClient(self.address(1)) as connection:
            connection.call(request(api, version, body))

    def reassign(self, replicas):
        no_tags, list_of_one = b"\0", unsigned(2)
        partition = int32(0) + unsigned(len(replicas) + 1) + b"".join(map(int32, replicas)) + no_tags
        topic = unsigned(len(self.topic) + 1) + self.topic.encode() + list_of_one + partition + no_tags
        self.ask_controller(ALTER_PARTITION_REASSIGNMENTS, 0, no_tags + int32(30_000) + list_of_one + topic + no_tags)
        wait_until(lambda: self.state().replicas == replicas, lambda: f"the replicas {replicas}: {self.state()}", step=0.01)

    def elect(self, broker):
        def leads():
            self.ask_controller(ELECT_LEADERS, 1, int8(0) + one_partition(self.topic, 0) + int32(30_000))
            return self.state().leader == broker

        self.reassign([broker, *(other for other in self.state().replicas if other != broker)])
        wait_until(leads, f"broker {broker} leads")

    def put(self, key, value):
        self.client.put(self.topic, 0, [(key, value)])

    def stored(self, broker, key):
        """Returns the values of the key in the broker's files."""
        def read():
            try:
                logs = [path.read_bytes() for path in sorted((self.data_dir(broker) / f"{self.topic}-0").glob("*.log"))]
                records = [record for log in logs for record in records_in(log).values()]
            except (FileNotFoundError, IndexError):  # the broker is replacing or writing a file
                return None
            return ("kept", "value") in records and records

        return [value for each, value in wait_until(read, f"the whole log of broker {broker}") if each == key]

    def write_until(self, condition, what):
        """A cleaner needs new segments to run again."""
        def write_and_check():
            self.put("filler", "value")
            return condition()

        wait_until(write_and_check, what, seconds=120)

    def wait_until_removed(self, brokers):
        self.write_until(lambda: not any(self.stored(broker, key) for broker in brokers for key in ("deleted", ABORT_MARKER)),
                         f"brokers {brokers} have removed the deleted key and the abort marker")

    def outlast_delete_retention(self):
        """Waits for two compactions of the leader, delete.retention.ms apart. The second one could remove the tombstone."""
        leader = self.state().leader
        self.write_until(lambda: "old" not in self.stored(leader, "deleted"), "the leader has compacted")
        time.sleep(DELETE_RETENTION_SECONDS)
        self.put("filler", "late")
        self.write_until(lambda: "late" not in self.stored(leader, "filler"), "the leader has compacted again")

    def delete_key_without(self, absent):
        """Stops a follower that has a key and an open transaction. Then deletes the key, aborts, and commits another transaction."""
        self.put("kept", "value")
        self.put("deleted", "old")
        if self.has_transactions:
            self.client.await_coordinator(self.topic, is_transaction=True)
            aborted = Transaction(self.client, self.topic)
            aborted.write(self.topic, 0, [(b"aborted", b"value")])

        self.stop_broker(absent)
        self.wait_for_isr({1, 2, 3} - {absent})

        self.put("deleted", None)
        if self.has_transactions:
            aborted.end(commits=False)
            committed = Transaction(self.client, self.topic)
            committed.write(self.topic, 0, [(b"committed", b"value")])
            committed.end(commits=True)

    def bring_back(self, broker):
        self.start_broker(broker)
        self.wait_for_isr({1, 2, 3})

    def keys_at(self, broker):
        """Makes the broker the leader, and returns the keys that have a value for a reader with read_committed."""
        self.elect(broker)
        self.put("filler", "value")
        return {key for key, value in dict(self.committed_records()).items() if value is not None} - {"filler"}

    def log_start_after_deleting_60(self, topic, replicas, act):
        self.create(topic, replicas)
        self.client.produce(topic, 0, range(100))
        self.client.delete_records(topic, 0, 60)
        act()
        return self.client.offset(topic, 0, EARLIEST)

    def move_past_dead_replica(self):
        """REQUIRES: broker 4 runs."""
        self.create("moved", (1, 2, 3))
        self.client.produce("moved", 0, range(100))
        self.stop_broker(3)
        self.wait_for_isr({1, 2})
        self.reassign([2, 3, 4])
        self.wait_for_isr({2, 4})


class LeadTestCase(Steps, ProgramTestCase):
    """Each test has its own cluster of `lead`. The steps wait for leaders and ISRs, so a missed heartbeat only delays them."""

    leaders_per_test = leaders_sync = True
    has_transactions = False

    def setUp(self):
        self.port, self.running = free_port_range(4), {}
        for broker in (1, 2, 3):
            self.start_broker(broker)

    def address(self, broker):
        return f"127.0.0.1:{self.port + broker - 1}"

    def data_dir(self, broker):
        return self.running[broker].log_dir

    def start_broker(self, broker):
        def registrations():
            return self.running[1].output.count(f"broker {broker} is alive") if self.running else 0

        before = registrations()
        role = ("--controller",) if broker == 1 else ("--join", self.address(1), "--broker-id", broker)
        self.running[broker] = self.lead(str(broker), *role, "--property", EAGER_CLEANER, *EXPIRING_SESSIONS,
                                         listen=self.address(broker))
        wait_until(lambda: registrations() > before, f"broker {broker} has registered", step=0.02)

    def stop_broker(self, broker):
        """Returns once the controller considers the broker dead."""
        def is_dead():
            notices = self.running[1].output
            return notices.rfind(f"broker {broker} has s") > notices.rfind(f"broker {broker} is alive")  # "stopped", or "sent no heartbeat"

        self.assertEqual(self.running[broker].terminate(), EXIT_DONE, str(self.running[broker]))
        wait_until(is_dead, f"the session of broker {broker} has expired")

    def committed_records(self):
        return self.client.read_records(self.topic, 0).values()


class LeadTest(LeadTestCase):
    def test_a_deleted_key_stays_deleted_on_a_returning_replica(self):
        self.create("keys", (1, 2, 3), COMPACTED)
        self.delete_key_without(3)
        self.outlast_delete_retention()
        self.bring_back(3)
        self.assertEqual(self.keys_at(3), {"kept"})
        self.wait_until_removed((1, 2, 3))

    def test_deleted_records_stay_deleted_with_the_next_leader(self):
        self.assertEqual(self.log_start_after_deleting_60("elected", (1, 2, 3), lambda: self.elect(2)), 60)

    def test_deleted_records_stay_deleted_after_a_kill(self):
        def crash():
            self.running[3].kill()
            self.start_broker(3)

        self.assertEqual(self.log_start_after_deleting_60("single", (3,), crash), 60)

    def test_a_dead_replica_does_not_block_a_move(self):
        self.start_broker(4)
        self.move_past_dead_replica()





class KafkaSteps(Steps):
    @classmethod
    def set_up_topics(cls):
        cls.driver.create_topic("__transaction_state", [[1]], cleanup_policy="compact")  # so that broker 1 is the coordinator

    def setUp(self):
        self.cluster.start_those_down()

    def address(self, broker):
        return self.cluster.address(broker)

    def data_dir(self, broker):
        return self.cluster.data_dir(broker)

    def start_broker(self, broker):
        self.cluster.start_broker(broker)

    def stop_broker(self, broker):
        self.cluster.stop_broker(broker)

    def committed_records(self):
        return [(key, value) for _, _, key, value, _ in self.driver.read(self.topic, "read_committed")]


class KafkaTest(KafkaSteps, KafkaTestCase):
    """What Kafka 4.4 does, without any broker of ours."""

    brokers = 3
    # Kafka stores log start offsets once a minute. The delay keeps that from happening just before the kill.
    properties = (*KAFKA_PROPERTIES, "log.initial.task.delay.ms=3600000")

    def test_a_returning_replica_serves_deleted_and_aborted_records(self):
        self.create("keys", (1, 2, 3), COMPACTED)
        self.delete_key_without(3)
        self.wait_until_removed((1,))
        self.bring_back(3)
        self.assertEqual(self.keys_at(1), {"kept", "committed"})
        self.assertEqual(self.keys_at(3), {"kept", "committed", "deleted", "aborted"})

    def test_deleted_records_stay_deleted_with_the_next_leader(self):
        self.assertEqual(self.log_start_after_deleting_60("elected", (1, 2, 3), lambda: self.elect(2)), 60)

    def test_deleted_records_return_after_a_kill(self):
        def crash():
            self.cluster.kill(3)
            self.start_broker(3)

        self.assertEqual(self.log_start_after_deleting_60("single", (3,), crash), 0)
        self.assertEqual(len(self.committed_records()), 100)

    def test_moves_do_not_wait_for_a_dead_replica(self):
        self.cluster.add_broker()
        self.move_past_dead_replica()


class JoinTest(KafkaSteps, JoinTestCase):
    """Brokers 1 and 2 are Kafka's."""

    properties = KAFKA_PROPERTIES

    def setUp(self):
        super().setUp()
        self.start_broker(OURS)

    def data_dir(self, broker):
        return self.work / "ours" if broker == OURS else super().data_dir(broker)

    def start_broker(self, broker):
        if broker == OURS:
            self.member = self.join(self.config("ours", log_cleaner_backoff_ms=100), "--mode", "member")
        else:
            super().start_broker(broker)

    def stop_broker(self, broker):
        if broker == OURS:
            self.assertEqual(self.member.terminate(), EXIT_DONE, str(self.member))
        else:
            super().stop_broker(broker)

    def test_as_leader_it_keeps_tombstones_for_an_absent_follower(self):
        self.create("led", (OURS, 1, 2), COMPACTED)
        self.elect(OURS)
        self.delete_key_without(2)
        self.outlast_delete_retention()
        self.assertEqual(self.stored(OURS, "deleted"), [None])
        self.bring_back(2)
        self.wait_until_removed((OURS,))
        self.assertEqual(self.keys_at(2), {"kept", "committed"})

    def test_as_returning_follower_it_reports_missed_tombstones(self):
        self.create("followed", (1, 2, OURS), COMPACTED)
        self.delete_key_without(OURS)
        self.wait_until_removed((1,))
        self.bring_back(OURS)
        self.member.wait_for_output("followed-0.*may have missed tombstones|may have missed tombstones.*followed-0")
