"""A fault of the target that passes by itself neither ends a mirror nor raises an alarm."""

from two_leaders import TwoLeadersTestCase

# isort: split
from messages import ADD_PARTITIONS

INIT_PRODUCER_ID = 22
INVALID_PARTITIONS = 37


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
        self.target.proxy.rules = {ADD_PARTITIONS: has_them_already}
        self.assertNotIn("INVALID_PARTITIONS", self.mirror().stderr)
        self.assertEqual(len(self.target.topics()["parcels"]), 3)
