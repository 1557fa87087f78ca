"""The broker in examples/go-broker, on the C interface: Kafka's clients lose nothing while its leaders fail."""

import contextlib
import json
import os
import shutil
import signal
import time

from tests.support.api_keys import ADD_PARTITIONS_TO_TXN, END_TXN, FETCH, INIT_PRODUCER_ID, PRODUCE
from tests.support.exchange import errors_in
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, int64, request, string
from tests.support.messages import partitions_of
from tests.support.program_runs import wait_until
from tests.system.kafka.go_clients import PARTITIONS, SECONDS, TOPIC, ClientsTestCase
from tests.system.kafka.go_cluster import BROKERS, GoCluster
from tests.system.kafka.kafka_cluster import Driver
from tests.system.kafka.ledger import NO_RESPONSE, call, one_record
from tests.system.kafka.random_faults import fault_chance

WRITE_TXN_MARKERS = 27
INVALID_PRODUCER_EPOCH, INVALID_TXN_STATE, CONCURRENT_TRANSACTIONS, TRANSACTION_COORDINATOR_FENCED = 47, 48, 51, 52
TRANSACTIONS, NOT_COORDINATOR = "__transactions", 16
COORDINATOR_RETRIES = (14, 15, NOT_COORDINATOR, CONCURRENT_TRANSACTIONS)
PASSING_ERRORS = (3, 6, 7, 19, 20)  # on a busy machine a session may expire, and another broker leads


class Transaction:
    """A transactional producer that sends the requests that a test names, and returns their error codes."""

    def __init__(self, cluster, timeout_ms=600_000):
        self._cluster, self._sequence = cluster, 0
        response = self._ask(INIT_PRODUCER_ID, string("raw") + int32(timeout_ms))
        self.id, self.epoch = response["producer"], response["epoch"]

    def coordinator(self):
        """Returns its partition, as Ledger.describe does."""
        return wait_until(lambda: [each for each in self._cluster.ledger.describe(TRANSACTIONS) if each["address"]], "a coordinator")[0]

    def _ask(self, api, body):
        """Tries again while the coordinator changes, or writes the markers of the last transaction."""

        def attempt():
            with contextlib.suppress(*NO_RESPONSE):
                response = call(self.coordinator()["address"], api, 1, body)
                return not set(errors_in(response)) & set(COORDINATOR_RETRIES) and response

        return wait_until(attempt, "a response of the coordinator")

    def named(self, body):
        return string("raw") + int64(self.id) + int16(self.epoch) + body

    def _to_coordinator(self, api, body):
        return max(errors_in(self._ask(api, self.named(body))), default=0)

    def add(self):
        return self._to_coordinator(ADD_PARTITIONS_TO_TXN, array([string(TOPIC) + array([int32(0)])]))

    def commit(self):
        return self._to_coordinator(END_TXN, int8(1))

    def write(self, value):
        batch = one_record(value, producer=(self.id, self.epoch, self._sequence))
        body = string("raw") + int16(-1) + int32(30_000) + array([string(TOPIC) + array([int32(0) + data(batch)])])
        error, response = ask_leader(self._cluster, PRODUCE, 3, body)
        self.offset = response["offset"]
        self._sequence += error == 0
        return error

    def late_marker(self):
        """Sends the commit marker of the coordinator's first round."""
        topics = b"\2" + bytes([len(TOPIC) + 1]) + TOPIC.encode() + b"\2" + int32(0) + b"\0"
        marker = int64(self.id) + int16(self.epoch) + int8(1) + topics + int32(0) + b"\0"
        with WireClient(self._cluster.ledger.describe(TOPIC)[0]["address"], seconds=30) as connection:
            response = connection.call(request(WRITE_TXN_MARKERS, 1, b"\0\2" + marker + b"\0"))
        return int.from_bytes(response[-6:-4], "big")


def ask_leader(cluster, api, version, body):
    """Returns the error code of partition 0, and its part of the response."""

    def attempt():
        if not (address := cluster.ledger.describe(TOPIC)[0]["address"]):
            return None
        [response] = partitions_of(call(address, api, version, body))
        error = response["error"]
        return error not in PASSING_ERRORS and (error, response)

    return wait_until(attempt, "a response of the leader")


class GoBrokerTest(ClientsTestCase):
    def test_clients_lose_nothing_while_leaders_fail(self):
        self.chance = fault_chance(1)
        self.start_clients("java", "librdkafka")
        for variant in ("in a transaction", "at its end", "with a quick return"):
            for fault in ("killed", "frozen", "emptied"):
                self.let_a_leader_fail(fault, variant)
        self.assert_all_is_read_once_and_in_order()
        self.assert_replicas_are_equal()

    def let_a_leader_fail(self, fault, variant):
        """Takes eleven rounds. The fault comes in the first, while both clients have records or markers under way."""
        last = self.round + 11
        self.ledger.wait_for_full_isr(TOPIC)
        self.begin_round()
        victim = self.chance.choice(wait_until(lambda: [broker for broker in self.cluster.leaders(TOPIC) if broker > 0], "a leader"))
        run = self.cluster.runs[victim]
        self.cluster.ask_other_than(victim)
        if variant == "at its end":
            self.tell("flush")
            self.wait()
            self.end_round()
        time.sleep(self.chance.uniform(0, 0.005 if variant == "at its end" else 0.06))
        self.assertTrue(run.running, str(run))
        if fault == "frozen":
            run.process.send_signal(signal.SIGSTOP)
        else:
            run.kill()
        if fault == "emptied":
            self.cluster.empty_disk(victim)
        if variant == "at its end":
            self.begin_round()
        self.end_round()

        # A quick one is back before its session expires, or, if frozen, before the clients have given up on it.
        is_quick = variant == "with a quick return"
        if is_quick and fault != "frozen":
            self.cluster.start_brokers(victim)
        wait_until(lambda: victim not in self.cluster.leaders(TOPIC), f"another leader than broker {victim}, which was {fault} {variant}")
        if not is_quick:
            self.write_rounds(3)
        if fault == "frozen":
            run.process.send_signal(signal.SIGCONT)
        elif not is_quick:
            self.cluster.start_brokers(victim)
        self.write_rounds(last - self.round)

    def assert_all_is_read_once_and_in_order(self):
        written, committed = self.expected_records()
        self.assertEqual([sum(map(len, records.values())) for records in (written, committed)], [100_000, 90_000])
        for client in self.clients:  # they have read during the faults
            self.assert_records(f"{client.name}'s consumer", client.read(90_000), committed)
        driver = Driver(self.cluster.bootstrap, self.work / "driver.log")
        self.addCleanup(driver.close)
        for isolation, expected in (("read_committed", committed), ("read_uncommitted", written)):
            self.assert_records(isolation, [(partition, offset, value) for partition, offset, _, value, _ in driver.read(TOPIC, isolation)], expected)

    def write_some(self):
        for _ in range(10):
            self.assertEqual(self.ledger.writable(TOPIC, SECONDS), PARTITIONS)
        self.ledger.wait_for_full_isr(TOPIC)

    def test_a_new_controller_first_hears_from_an_empty_broker(self):
        self.write_some()
        for broker in (1, 2):
            self.cluster.runs[broker].process.send_signal(signal.SIGSTOP)
        self.cluster.runs[3].kill()
        self.cluster.empty_disk(3)
        self.cluster.start_brokers(3)
        for broker in (1, 2):
            self.cluster.runs[broker].process.send_signal(signal.SIGCONT)
        self.write_some()
        self.assertEqual(self.ledger.lost(), set())

    def test_all_are_killed_and_the_first_returns_empty(self):
        self.write_some()
        for broker in BROKERS:
            self.cluster.runs[broker].kill()
        self.cluster.empty_disk(3)
        for broker in (3, 1, 2):
            self.cluster.start_brokers(broker)
        self.write_some()
        self.assertEqual(self.ledger.lost(), set())

    def wait_for_stable(self, end, aborted):
        """Waits until partition 0 has no open transaction below `end`. `aborted`: the first offset of each aborted one."""
        body = int32(-1) + int32(0) + int32(0) + int32(1 << 20) + int8(1) + array([string(TOPIC) + array([int32(0) + int64(0) + int32(1 << 20)])])

        def stable():
            error, response = ask_leader(self.cluster, FETCH, 4, body)
            return error == 0 and response["last_stable"] >= end and [[each["offset"] for each in response["aborted"] or ()]]

        self.assertEqual(wait_until(stable, f"a last stable offset of {end}")[0], aborted)

    def test_a_batch_outside_its_transaction_is_refused(self):
        producer = Transaction(self.cluster)
        self.assertEqual(producer.write(b"early"), INVALID_TXN_STATE)
        self.assertEqual([producer.add(), producer.write(b"in time"), producer.commit()], [0, 0, 0])
        self.wait_for_stable(2, aborted=[])
        self.assertEqual(producer.write(b"late"), INVALID_TXN_STATE)

    def test_a_late_marker_does_not_end_the_next_transaction(self):
        producer = Transaction(self.cluster)
        self.assertEqual([producer.add(), producer.write(b"first"), producer.commit(), producer.add(), producer.write(b"second")], [0] * 5)
        self.assertEqual(producer.late_marker(), TRANSACTION_COORDINATOR_FENCED)

    def test_a_request_to_a_frozen_coordinator_does_not_end_the_next_transaction(self):
        producer = Transaction(self.cluster)
        self.assertEqual([producer.add(), producer.write(b"first")], [0, 0])
        self.ledger.wait_for_full_isr(TRANSACTIONS)
        frozen = producer.coordinator()["leader"]
        self.cluster.ask_other_than(frozen)
        with WireClient(self.cluster.address(frozen), seconds=60) as stale:
            self.cluster.runs[frozen].process.send_signal(signal.SIGSTOP)
            os.waitid(os.P_PID, self.cluster.runs[frozen].process.pid, os.WSTOPPED)
            stale.send(request(END_TXN, 1, producer.named(int8(1))))
            wait_until(lambda: frozen not in [producer.coordinator()["leader"], *self.cluster.leaders(TOPIC)], "other leaders")
            self.assertEqual([producer.commit(), producer.add(), producer.write(b"second")], [0, 0, 0])

            self.cluster.runs[frozen].process.send_signal(signal.SIGCONT)
            self.assertEqual(stale.receive()[-2:], int16(NOT_COORDINATOR))
        self.assertEqual(producer.write(b"still open"), 0)

    def test_a_successor_aborts_the_open_transaction_and_fences(self):
        old = Transaction(self.cluster)
        self.assertEqual([old.add(), old.write(b"old")], [0, 0])
        coordinator = old.coordinator()["leader"]
        self.cluster.runs[coordinator].kill()  # it has stored the transaction
        self.cluster.ask_other_than(coordinator)
        new = Transaction(self.cluster)
        self.assertEqual([old.write(b"late"), old.commit()], [INVALID_PRODUCER_EPOCH] * 2)
        self.assertEqual([new.add(), new.write(b"new"), new.commit()], [0, 0, 0])
        self.wait_for_stable(4, aborted=[0])

    def test_a_transaction_is_aborted_after_its_timeout(self):
        def begin():
            producer = Transaction(self.cluster, timeout_ms=2000)
            return producer.add() == producer.write(b"forgotten") == 0 and producer

        producer = wait_until(begin, "a record within the timeout")
        self.wait_for_stable(producer.offset + 2, aborted=[producer.offset])
        self.assertEqual(producer.commit(), INVALID_PRODUCER_EPOCH)

    def test_a_malformed_request_closes_only_its_connection(self):
        for frame in (request(PRODUCE, 3, b"\1"), request(PRODUCE, 99), request(999, 0), data(b""), int32(-1)):
            with self.subTest(frame=frame), WireClient(self.cluster.address(1)) as client:
                self.assertIsNone(client.call(frame))
        self.write_some()

    def test_clients_cannot_write_to_the_table_of_transactions(self):
        Transaction(self.cluster)
        self.ledger.wait_for_full_isr(TRANSACTIONS)
        self.assertEqual(self.ledger.writable(TRANSACTIONS, 0), 0)


class UpgradeTest(ClientsTestCase):
    """Earlier releases had a controller of their own, whose directory had transactions.json."""

    cluster_class = GoCluster

    def test_directories_with_a_cluster_json_are_upgraded(self):
        """Such a cluster had a random id, and its brokers no Member."""
        old_id = "Q7ZKXWN3B5TMJ2YHVD6CLRAE4F"
        self.assertEqual(self.ledger.writable(TOPIC, SECONDS), 3)
        producer = Transaction(self.cluster)
        self.assertEqual([producer.add(), producer.write(b"open")], [0, 0])
        for broker in reversed(BROKERS):
            self.assertEqual(self.cluster.runs[broker].terminate(), 0)

        store = self.cluster.dir(1) / "controller"
        for piece in store.glob("piece-*"):
            piece.unlink()
        brokers = {str(broker): {"Incarnation": "", "Epoch": broker, "Alive": True} for broker in BROKERS}
        (store / "cluster.json").write_text(json.dumps({"ClusterID": old_id, "Version": 9, "Brokers": brokers}))
        stored = {"ID": producer.id, "Epoch": producer.epoch, "LastEpoch": -1, "Timeout": 600 * 10**9, "Phase": "open",
                  "Partitions": [{"Topic": TOPIC, "Index": 0}], "Deadline": "2999-01-01T00:00:00Z", "Commit": False}
        (store / "transactions.json").write_text(json.dumps({"NextProducerID": 700, "MarkerRound": 5, "Producers": {"raw": stored}}))
        for broker in BROKERS:
            log_dir = self.cluster.log_dir(broker)
            shutil.rmtree(self.cluster.dir(broker) / "tables")
            shutil.rmtree(log_dir / f"{TRANSACTIONS}-0")
            for name in ("slipstream-cluster-seen", "slipstream-replica-epochs"):
                (log_dir / name).unlink()
            (log_dir / "meta.properties").write_text((log_dir / "meta.properties").read_text().replace("go-broker", old_id))

        self.cluster.start_brokers(*BROKERS, flags=("-upgrade", old_id))
        self.ledger.wait_for_full_isr(TOPIC)
        self.assertEqual([producer.commit(), producer.add(), producer.write(b"next")], [0, 0, 0])
        self.assertEqual(producer.late_marker(), TRANSACTION_COORDINATOR_FENCED)
        self.assertEqual([producer.commit(), producer.add()], [0, 0])
        self.assertEqual(call(self.ledger.bootstrap, INIT_PRODUCER_ID, 1, int16(-1) + int32(0))["producer"], 700)
        self.assertEqual(self.ledger.writable(TOPIC, SECONDS), 3)
        self.assertFalse(self.ledger.lost())
        self.assertFalse((store / "cluster.json").exists())
