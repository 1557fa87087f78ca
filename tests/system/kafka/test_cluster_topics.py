"""What the brokers of a cluster of ours say about a topic right after it was created."""

import struct

from tests.support.api_keys import CREATE_TOPICS, METADATA
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_USAGE, ProgramTestCase, wait_until

NONE, UNKNOWN_TOPIC_OR_PARTITION, LEADER_NOT_AVAILABLE = 0, 3, 5


def error_of_topic(address, topic, may_create):
    with WireClient(address, seconds=60) as client:
        response = client.call(request(METADATA, 4, array([string(topic)]) + int8(may_create)))
    name_at = response.index(string(topic))
    return struct.unpack(">h", response[name_at - 2:name_at])[0]


# A busy machine can exceed the time for which brokers wait for each other. So each test needs one success among several topics.
class ClusterTopicsTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        port = free_port_range(2)
        cls.controller, cls.other = f"127.0.0.1:{port}", f"127.0.0.1:{port + 1}"
        controller = cls.start("lead", "--log-dir", cls.work / "1", "--listen", cls.controller, "--controller", "--auto-create",
                               "--property", "broker.session.timeout.ms=1m", "--property", "default.replication.factor=2")
        cls.start("lead", "--log-dir", cls.work / "0", "--listen", cls.other, "--join", cls.controller, "--broker-id", 0)
        controller.wait_for_output("broker 0 is alive")

    # KafkaJS gives up at UNKNOWN_TOPIC_OR_PARTITION.
    def test_a_topic_that_is_created_on_demand_is_not_unknown(self):
        self.assertEqual(error_of_topic(self.controller, "not-wanted", may_create=False), UNKNOWN_TOPIC_OR_PARTITION)
        self.assertIn(error_of_topic(self.controller, "wanted", may_create=True), (NONE, LEADER_NOT_AVAILABLE))
        names = (f"wanted-{number}" for number in range(1000))
        wait_until(lambda: error_of_topic(self.other, next(names), may_create=True) in (NONE, LEADER_NOT_AVAILABLE), "broker 0 says so too")

    def test_all_brokers_know_a_topic_once_it_is_created(self):
        names = (f"created-{number}" for number in range(1000))

        def is_known_at_once():
            topic = next(names)
            with WireClient(self.controller, seconds=60) as client:
                client.call(request(CREATE_TOPICS, 2, array([string(topic) + int32(8) + int16(2) + array([]) + array([])]) + int32(30_000) + int8(0)))
            return all(error_of_topic(broker, topic, may_create=False) == NONE for broker in (self.other, self.controller))

        wait_until(is_known_at_once, "a topic that both brokers know at once")

    def test_the_id_of_the_controller_is_refused(self):
        self.assert_one_line(EXIT_USAGE, ["--broker-id", "--controller"], "lead", "--log-dir", self.work / "none", "--join", self.controller,
                             "--broker-id", 1)
