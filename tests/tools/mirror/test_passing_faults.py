"""A fault of a cluster that passes by itself neither ends a mirror nor raises an alarm."""

from tests.support.api_keys import CREATE_PARTITIONS, CREATE_TOPICS, DESCRIBE_CONFIGS, INCREMENTAL_ALTER_CONFIGS, INIT_PRODUCER_ID, METADATA
from tests.support.program_runs import wait_until
from tests.support.two_leaders import TwoLeadersTestCase

UNKNOWN_TOPIC, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR = 3, 37, 38
NINETY_DAYS, WEEK = "7776000000", "604800000"


class PassingFaultsTest(TwoLeadersTestCase):
    def test_a_connection_breaks_during_the_start(self):
        def lose_connection(_call):
            self.target.proxy.rules = {}
            raise ConnectionError

        self.target.proxy.rules = {INIT_PRODUCER_ID: lose_connection}
        self.mirror()
        self.assertEqual(self.target.proxy.rules, {})

    def test_the_target_shows_new_partitions_late(self):
        def has_them_already(call):
            calls.append(call)
            refusal = {"throttle_ms": 0, "topics": [{"name": "parcels", "error": INVALID_PARTITIONS, "reason": "it has 3"}]}
            return refusal if len(calls) <= 3 else call.forward()

        calls = []
        self.source.create("parcels", 3)
        self.target.create("parcels", 2)
        self.target.proxy.rules = {CREATE_PARTITIONS: has_them_already}
        self.assertNotIn("INVALID_PARTITIONS", self.mirror().stderr)
        self.assertEqual(len(self.target.topics()["parcels"]), 3)

    def test_a_broker_of_the_target_shuts_down(self):
        def list_second_broker(call):
            response = call.forward()
            return response | {"brokers": [*response["brokers"], response["brokers"][0] | {"id": 2}]}

        def lacks_broker(call):
            if call.request["only_checks"]:
                return call.forward()
            del self.target.proxy.rules[CREATE_TOPICS]
            return {"throttle_ms": 0, "topics": [{"name": "orders", "error": INVALID_REPLICATION_FACTOR, "reason": "too few brokers"}]}

        self.target.proxy.rules = {METADATA: list_second_broker, CREATE_TOPICS: lacks_broker}
        self.assertRegex(self.mirror().stderr, "INVALID_REPLICATION_FACTOR.*; trying again")
        self.assertIn("orders", self.target.topics())

    def test_a_broker_of_the_source_learns_of_a_topic_late(self):
        def does_not_know_it(call):
            self.source.proxy.rules = {}
            response = call.forward()
            return response | {"topics": [topic | {"error": UNKNOWN_TOPIC, "settings": []} for topic in response["topics"]]}

        self.source.proxy.rules = {DESCRIBE_CONFIGS: does_not_know_it}
        self.assertRegex(self.mirror().stderr, "UNKNOWN_TOPIC_OR_PARTITION; trying again")
        self.assertIn("orders", self.target.topics())

    def test_the_audit_waits_while_the_mirror_fixes_a_setting(self):
        def lose_connection(call):
            calls.append(call)
            if len(calls) <= 2:
                raise ConnectionError
            return call.forward()

        calls = []
        self.source.set("orders", "retention.ms", WEEK)
        file = self.work / "quick.properties"
        file.write_text(f"clusters=a,b\na.bootstrap.servers={self.source.proxy.address}\nb.bootstrap.servers={self.target.proxy.address}\n"
                        "a->b.enabled=true\nrefresh.topics.interval.seconds=1\n")
        run = self.start("mirror", "--config", file)
        self.addCleanup(run.kill)
        run.wait_for_output("1/1 partitions caught up")
        self.target.proxy.rules = {INCREMENTAL_ALTER_CONFIGS: lose_connection}
        self.source.set("orders", "retention.ms", NINETY_DAYS)
        wait_until(lambda: self.target.settings("a.orders").get("retention.ms") == NINETY_DAYS, "the copy gets the retention")
        self.assertNotIn("audit:", run.output)
