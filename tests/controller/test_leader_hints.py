"""A Produce request that waits for a follower while its partition gets another leader is told that leader (KIP-951)."""

import os
import signal

from tests.controller.flexible_requests import NO_TAGS, NULL, for_the_partition, reassignment
from tests.support.api_keys import CREATE_TOPICS, ELECT_LEADERS, PRODUCE
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.messages import unsigned
from tests.support.program_runs import LONG_SESSIONS, ProgramTestCase, wait_until
from tests.support.record_batches import encode_batch

OLD, NEW, FROZEN = REPLICAS = 2, 3, 4


class LeaderHintsTest(ProgramTestCase):
    leaders_per_test = leaders_sync = True

    def setUp(self):
        controller = self.lead("1", "--controller", *LONG_SESSIONS)
        self.brokers = {broker: self.lead(str(broker), "--join", controller.address, "--broker-id", broker, *LONG_SESSIONS) for broker in REPLICAS}
        for broker in REPLICAS:
            controller.wait_for_output(f"broker {broker} is alive")

        self.admin = self.enterContext(WireClient(controller.address))
        assignment = array([int32(0) + array([int32(broker) for broker in REPLICAS])])
        self.admin.call(request(CREATE_TOPICS, 2, array([string("t") + int32(-1) + int16(-1) + assignment + array([])]) + int32(30_000) + int8(0)))
        wait_until(lambda: "t" in self.brokers[OLD].client.topics(), "the leader knows the topic")

        frozen = self.brokers[FROZEN]
        self.addCleanup(frozen.kill)
        frozen.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, frozen.process.pid, os.WSTOPPED)

        batch = encode_batch([(b"key", b"value")])
        self.producer = self.enterContext(WireClient(self.brokers[OLD].address))
        self.producer.send(request(PRODUCE, 10, NO_TAGS + NULL + int16(-1) + int32(60_000) + for_the_partition(unsigned(len(batch) + 1) + batch)))
        wait_until(lambda: any(file.stat().st_size for file in self.brokers[OLD].log_dir.glob("t-0/*.log")), "the leader has the batch")

    def reassign(self, *replicas):
        self.admin.call(reassignment(replicas))

    def assert_new_leader_is_named(self):
        host, port = self.brokers[NEW].address.split(":")
        self.assertIn(int32(NEW) + unsigned(len(host) + 1) + host.encode() + int32(int(port)), self.producer.receive())

    def test_after_a_preferred_election(self):
        self.reassign(NEW, OLD, FROZEN)
        self.admin.send(request(ELECT_LEADERS, 1, int8(0) + array([string("t") + array([int32(0)])]) + int32(30_000)))
        self.assert_new_leader_is_named()

    def test_after_the_leader_has_lost_its_replica(self):
        self.reassign(NEW, FROZEN)
        self.assert_new_leader_is_named()

    def test_after_a_controlled_shutdown(self):
        self.brokers[OLD].process.terminate()
        self.assert_new_leader_is_named()
