"""`lead` throttles replicas by Kafka's settings, which change while it runs and outlast a restart. `scripts/compare throttle` measures the rate."""

import contextlib
import itertools
import time

from tests.support.api_keys import ALTER_PARTITION_REASSIGNMENTS, FETCH
from tests.support.client import BROKER, KafkaError
from tests.support.exchange import one_partition
from tests.support.kafka_wire import WireClient, int8, int32, int64, request
from tests.support.log_files import read_log
from tests.support.messages import partitions_of
from tests.support.program_runs import EXIT_DONE, LONG_SESSIONS, ProgramTestCase, wait_until
from tests.support.record_batches import record_batch
from tests.support.retrying_client import RetryingClient

ALL_BROKERS, SLOW, FAST = "", 1, 10**12
NOT_ENOUGH_REPLICAS = 19
BATCHES = 30  # at the slow rate one passes in 11 seconds
BATCH = record_batch([("key", "v" * 70_000)])


def reassign(address, topic, replicas):
    """Of partition 0. The request has only flexible versions."""
    partition = int32(0) + int8(len(replicas) + 1) + b"".join(map(int32, replicas))
    body = b"\0" + int32(30_000) + int8(2) + int8(len(topic) + 1) + topic.encode() + int8(2) + partition + bytes(3)
    with WireClient(address) as connection:
        connection.call(request(ALTER_PARTITION_REASSIGNMENTS, 0, body))


class ThrottleTest(ProgramTestCase):
    leaders_per_test = True

    def test_a_lone_broker_keeps_its_rates_and_prefers_its_own(self):
        def batches_for_a_replica():
            body = int32(9) + int32(0) + int32(0) + int32(1 << 20) + int8(0) + one_partition("t", 0, int64(0) + int64(-1) + int32(1 << 20))
            return len(partitions_of(broker.client.call(FETCH, body))[0]["records"] or b"") // len(BATCH)

        broker = self.lead("alone")
        broker.client.create("t")
        broker.client.set("t", "leader.replication.throttled.replicas", "0:1")
        for _ in range(3):
            broker.client.put_batch("t", 0, BATCH)

        for whose, rate, batches in ((ALL_BROKERS, SLOW, 1), ("1", FAST, 3)):
            broker.client.set(whose, "leader.replication.throttled.rate", rate, BROKER)
            self.assertEqual(batches_for_a_replica(), batches)
            broker.terminate()
            broker = self.lead("alone")
            self.assertEqual(batches_for_a_replica(), batches, "after a restart")

    def test_each_rate_holds_back_only_replicas_that_are_out_of_sync(self):
        brokers = {1: self.lead("one", "--controller", *LONG_SESSIONS)}
        brokers[2] = self.lead("two", "--join", brokers[1].address, "--broker-id", 2, *LONG_SESSIONS)
        client = RetryingClient(brokers[1].address)
        self.addCleanup(client.close)

        for is_own, (side, broker) in itertools.product((False, True), (("leader", 1), ("follower", 2))):
            def set_rate(rate):
                brokers[broker].client.set(str(broker) if is_own else ALL_BROKERS, f"{side}.replication.throttled.rate", rate, BROKER)

            def write():
                for _ in range(BATCHES):
                    client.put_batch(topic, 0, BATCH)

            topic = f"{side}-{is_own}"
            client.create_topic(topic, 1, {f"{side}.replication.throttled.replicas": f"0:{broker},"})
            set_rate(SLOW)
            write()
            reassign(brokers[1].address, topic, [1, 2])
            wait_until((copy := brokers[2].log_dir / f"{topic}-0").exists, "the new replica")
            time.sleep(1)
            self.assertLess(len(read_log(copy)), BATCHES * len(BATCH), topic)

            set_rate(FAST)
            wait_until(lambda: client.topics()[topic][0].isr == [1, 2], f"the rest of {topic}")
            set_rate(SLOW)
            write()
            self.assertEqual(client.topics()[topic][0].isr, [1, 2], topic)
            set_rate(FAST)

    def test_a_partition_takes_writes_while_it_grows_to_three_replicas(self):
        leader = self.lead("one", "--controller", *LONG_SESSIONS, syncs=True)
        followers = [self.lead(str(broker), "--join", leader.address, "--broker-id", broker, *LONG_SESSIONS, syncs=True) for broker in (2, 3)]
        for broker in (1, 2, 3):
            leader.wait_for_output(f"broker {broker} is alive")

        admin, written = self.enterContext(contextlib.closing(RetryingClient(leader.address))), itertools.count(BATCHES)
        admin.create_topic("t", 1, {"leader.replication.throttled.replicas": "0:1"})
        leader.client.set(ALL_BROKERS, "leader.replication.throttled.rate", SLOW, BROKER)
        for _ in range(BATCHES):
            admin.put_batch("t", 0, BATCH)

        def write_and_describe():
            """leader.client repeats no request, so one refusal fails the test."""
            self.assertEqual(leader.client.put("t", 0, [("key", "value")]), next(written))
            return leader.client.topics()["t"][0]

        reassign(leader.address, "t", [1, 2, 3])
        wait_until(lambda: write_and_describe() and all((each.log_dir / "t-0").exists() for each in followers), "the new replicas", step=0.01)
        for _ in range(20):
            self.assertEqual(write_and_describe(), (1, [1, 2, 3], [1]))

        leader.client.set(ALL_BROKERS, "leader.replication.throttled.rate", FAST, BROKER)
        wait_until(lambda: write_and_describe().isr == [1, 2, 3], "three replicas in sync", step=0.01)

        self.assertEqual(followers[1].terminate(), EXIT_DONE)
        wait_until(lambda: leader.client.topics()["t"][0].isr == [1, 2], "broker 3 has left the ISR")
        admin.put("t", 0, [("key", "on two replicas")])

        self.assertEqual(followers[0].terminate(), EXIT_DONE)
        wait_until(lambda: leader.client.topics()["t"][0].isr == [1], "broker 2 has left the ISR")
        with self.assertRaisesRegex(KafkaError, f"error code {NOT_ENOUGH_REPLICAS}$"):
            leader.client.put("t", 0, [("key", "on one replica")])
