"""examples/go-broker with its state in etcd: the broker that is the controller fails, while librdkafka writes and reads."""

import signal

from tests.support.api_keys import CREATE_TOPICS
from tests.support.exchange import errors_in
from tests.support.kafka_wire import array, int8, int16, int32, string
from tests.support.program_runs import wait_until
from tests.system.kafka.go_clients import TOPIC, ClientsTestCase
from tests.system.kafka.go_cluster import BROKERS
from tests.system.kafka.ledger import call


class EtcdTest(ClientsTestCase):
    def setUp(self):
        super().setUp()
        self.start_clients("librdkafka")

    def finish(self):
        self.write_rounds(2)
        [client] = self.clients
        committed = self.expected_records()[1]
        self.assert_records("the consumer", client.read(sum(map(len, committed.values()))), committed)

        late = self.start_client("late", "librdkafka")  # it reads what the logs have after all faults
        self.assert_records("a new consumer", late.read(sum(map(len, committed.values()))), committed)
        self.assert_replicas_are_equal()

    def test_nothing_is_lost_when_leaders_die_with_the_controller(self):
        for is_emptied in (False, True):
            self.ledger.wait_for_full_isr(TOPIC)
            victim = self.cluster.controller()
            self.cluster.ask_other_than(victim)
            self.begin_round()
            self.cluster.runs[victim].kill()
            self.end_round()

            self.wait()
            if is_emptied:
                self.cluster.empty_disk(victim)
            self.cluster.start_brokers(victim)
        self.finish()

    def test_a_frozen_controller_resigns_and_takes_over_again(self):
        frozen = self.cluster.controller()
        self.cluster.ask_other_than(frozen)
        self.begin_round()
        self.cluster.runs[frozen].process.send_signal(signal.SIGSTOP)
        self.end_round()
        wait_until(lambda: self.cluster.controller() != frozen, "the next controller")
        self.write_rounds(1)

        self.cluster.runs[frozen].process.send_signal(signal.SIGCONT)
        others = set(BROKERS) - {frozen}
        for broker in others:
            self.cluster.runs[broker].kill()
        wait_until(lambda: self.cluster.controller() == frozen, "the return of the first controller")
        self.cluster.start_brokers(*others)
        self.finish()

    def test_creating_3000_partitions_under_load_kills_no_broker(self):
        controller = self.cluster.runs[self.cluster.controller()]
        printed = len(controller.output)
        self.begin_round()
        topic = string("wide") + int32(3000) + int16(len(BROKERS)) + array([]) + array([])
        self.assertFalse(errors_in(call(self.ledger.bootstrap, CREATE_TOPICS, 4, array([topic]) + int32(30_000) + int8(0))))
        self.end_round()

        left = [(number, each["address"]) for number, each in enumerate(self.ledger.describe("wide"))]
        self.assertEqual(len(left), 3000)

        def all_have_confirmed():
            self.begin_round()
            self.end_round()
            for _ in range(min(len(left), 100)):
                if not self.ledger.write("wide", *left[-1]):
                    break
                left.pop()
            self.assertNotRegex(controller.output[printed:], "has sent no heartbeat|is alive|refuses connections|no longer the controller")
            return not left

        wait_until(all_have_confirmed, lambda: f"a record in {len(left)} more partitions", 600, 0)
        self.ledger.wait_for_full_isr("wide")
        self.finish()
