"""A partition of `lead` grows from one replica to three, and refuses no write."""

import itertools
import signal

from tests.controller.flexible_requests import reassignment
from tests.support.api_keys import CREATE_TOPICS
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.program_runs import LONG_SESSIONS, ProgramTestCase, wait_until

LEADER, *ADDED = REPLICAS = 2, 3, 4


class GrowthTest(ProgramTestCase):
    leaders_per_test = leaders_sync = True

    def test_no_write_is_refused(self):
        controller = self.lead("1", "--controller", *LONG_SESSIONS)
        brokers = {broker: self.lead(str(broker), "--join", controller.address, "--broker-id", broker, *LONG_SESSIONS) for broker in REPLICAS}
        for broker in REPLICAS:
            controller.wait_for_output(f"broker {broker} is alive")
        admin = self.enterContext(WireClient(controller.address))
        assignment = array([int32(0) + array([int32(LEADER)])])
        admin.call(request(CREATE_TOPICS, 2, array([string("t") + int32(-1) + int16(-1) + assignment + array([])]) + int32(30_000) + int8(0)))
        client, numbers = brokers[LEADER].client, itertools.count()
        wait_until(lambda: "t" in client.topics(), "the leader knows the topic")

        def write_and_describe():
            number = next(numbers)
            client.produce("t", 0, range(number, number + 1))
            return client.topics()["t"][0]

        for broker in ADDED:
            self.addCleanup(brokers[broker].kill)
            brokers[broker].process.send_signal(signal.SIGSTOP)
        admin.send(reassignment(REPLICAS))
        wait_until(lambda: len(write_and_describe().replicas) == 3, "the leader knows the new replicas")
        for _ in range(20):
            self.assertEqual(write_and_describe().isr, [LEADER])

        for broker in ADDED:
            brokers[broker].process.send_signal(signal.SIGCONT)
        wait_until(lambda: len(write_and_describe().isr) == 3, "all are in sync")
