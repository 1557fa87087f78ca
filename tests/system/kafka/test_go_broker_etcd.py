"""examples/go-broker with its state in etcd: one of two controllers stands by, while librdkafka writes and reads."""

import signal

from tests.support.api_keys import CREATE_TOPICS
from tests.support.exchange import errors_in
from tests.support.kafka_wire import array, int8, int16, int32, string
from tests.support.program_runs import wait_until
from tests.system.kafka.go_clients import TOPIC, ClientsTestCase
from tests.system.kafka.go_cluster import BROKERS, EtcdCluster
from tests.system.kafka.ledger import call


class EtcdTest(ClientsTestCase):
    cluster_class = EtcdCluster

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
            victim = max(self.cluster.leaders(TOPIC))
            self.begin_round()
            self.cluster.runs[victim].kill()
            self.cluster.runs[0].kill()
            self.end_round()

            self.cluster.wait_for_takeover()
            self.cluster.start_controller()
            self.wait()
            if is_emptied:
                self.cluster.empty_disk(victim)
            self.cluster.start_broker(victim)
        self.finish()

    def test_a_frozen_controller_resigns_and_takes_over_again(self):
        self.begin_round()
        frozen = self.cluster.runs[0]
        frozen.process.send_signal(signal.SIGSTOP)
        self.end_round()
        self.cluster.wait_for_takeover()
        self.write_rounds(1)

        frozen.process.send_signal(signal.SIGCONT)
        frozen.wait_for_output(r"(?s)resigning.*standing by")
        self.cluster.runs[0].kill()
        self.cluster.wait_for_takeover()
        self.assertIs(self.cluster.runs[0], frozen)
        self.finish()

    def test_creating_3000_partitions_under_load_kills_no_broker(self):
        controller = self.cluster.runs[0]
        printed = len(controller.output)
        self.begin_round()
        topic = string("wide") + int32(3000) + int16(len(BROKERS)) + array([]) + array([])
        self.assertFalse(errors_in(call(self.cluster.address(0), CREATE_TOPICS, 4, array([topic]) + int32(30_000) + int8(0))))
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
            self.assertNotRegex(controller.output[printed:], "has sent no heartbeat|is alive|resigning")
            return not left

        wait_until(all_have_confirmed, lambda: f"a record in {len(left)} more partitions", 600, 0)
        self.ledger.wait_for_full_isr("wide")
        self.finish()
