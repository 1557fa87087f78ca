"""`lead` creates a topic with the replicas that were asked for, or three, and never with fewer."""

from tests.support.api_keys import CREATE_TOPICS
from tests.support.exchange import exchange
from tests.support.kafka_wire import WireClient
from tests.support.messages import REQUESTS, Codec
from tests.support.program_runs import LONG_SESSIONS, ProgramTestCase, wait_until

INVALID_REPLICATION_FACTOR = 38
NO_FACTOR = -1
VERSION = 4  # the first in which a client may leave the factor out
MIN_ISR = "min.insync.replicas"


class FactorTest(ProgramTestCase):
    leaders_per_test = leaders_sync = True

    def start_controller(self, *flags):
        self.first = self.lead("1", "--controller", *LONG_SESSIONS, *flags)
        self.first.wait_for_output("broker 1 is alive")

    def add_broker(self, broker, *flags):
        self.lead(str(broker), "--join", self.first.address, "--broker-id", broker, *LONG_SESSIONS, *flags)
        self.first.wait_for_output(f"broker {broker} is alive")

    def create(self, topic, factor=NO_FACTOR, settings=None, brokers=None):
        """Returns the topic's part of the response."""
        wanted = {"name": topic, "partitions": -1 if brokers else 1, "replicas": factor,
                  "assigned": [{"index": 0, "brokers": brokers}] if brokers else [],
                  "settings": [{"name": name, "value": str(value)} for name, value in (settings or {}).items()]}
        body = Codec(CREATE_TOPICS, VERSION).encode(REQUESTS[CREATE_TOPICS], {"topics": [wanted], "timeout_ms": 30_000, "only_checks": False})
        with WireClient(self.first.address, seconds=60) as connection:
            return exchange(connection, CREATE_TOPICS, body, VERSION)["topics"][0]

    def assert_created(self, replicas, topic, **request):
        response = self.create(topic, **request)
        self.assertEqual(response["error"], 0, response)
        [partition] = wait_until(lambda: self.first.client.topics().get(topic), f"topic {topic}")
        self.assertEqual(len(partition.replicas), replicas)

    def assert_refused(self, words, topic, **request):
        response = self.create(topic, **request)
        self.assertEqual(response["error"], INVALID_REPLICATION_FACTOR, response)
        self.assertIn(words, response["reason"])
        self.assertNotIn(topic, self.first.client.topics())

    def test_a_topic_without_a_factor_waits_for_three_brokers(self):
        self.start_controller()
        self.assert_refused("replication factor 3, but only 1 of the brokers is alive", "plain")
        self.assert_created(1, "single", factor=1)

        self.add_broker(2)
        self.assert_refused("replication factor 3, but only 2 of the brokers are alive", "plain")

        self.add_broker(3)
        self.assert_created(3, "plain")
        settings = self.first.client.all_settings("plain")
        self.assertEqual((settings[MIN_ISR], settings["flush.messages"]), ("2", "1"))

    def test_the_controllers_default_factor_replaces_the_three(self):
        self.start_controller("--property", "default.replication.factor=2")
        self.assert_refused("replication factor 2, but only 1", "plain")

        self.add_broker(2)
        self.assert_created(2, "plain")

    def test_a_factor_below_the_topics_minimum_is_refused(self):
        self.start_controller()
        self.add_broker(2)

        below = f"replication factor 1 is below {MIN_ISR}=2"
        self.assert_refused(below, "t", factor=1, settings={MIN_ISR: 2})
        self.assert_refused(below, "t", brokers=[2], settings={MIN_ISR: 2})
        self.assert_created(2, "t", factor=2, settings={MIN_ISR: 2})

    def test_a_factor_below_the_brokers_minimum_is_refused(self):
        self.start_controller("--property", f"{MIN_ISR}=2")
        self.assert_refused(f"set {MIN_ISR}=1 for this topic", "t", factor=1)
        self.assert_created(1, "t", factor=1, settings={MIN_ISR: 1})

    def test_a_lone_broker_has_one_replica_and_refuses_a_higher_minimum(self):
        self.first = self.lead("alone")
        self.assert_created(1, "plain")
        self.assertEqual(self.first.client.all_settings("plain")[MIN_ISR], "1")
        self.assert_refused(f"replication factor 1 is below {MIN_ISR}=2", "t", settings={MIN_ISR: 2})
