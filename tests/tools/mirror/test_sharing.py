"""Two mirrors that share the partitions of an earlier copy."""

from tests.support.api_keys import CREATE_PARTITIONS
from tests.support.client import Client
from tests.support.kafka_wire import array, int8, int32, string
from tests.support.program_runs import wait_until
from tests.support.two_leaders import TwoLeadersTestCase

HOUR, MONTH = "3600000", "2592000000"


def grow(cluster: Client, topic: str, partitions: int) -> None:
    cluster.call_once(CREATE_PARTITIONS, array([string(topic) + int32(partitions) + int32(-1)]) + int32(10_000) + int8(0))


class SharingTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        # Each mirror gets its half at once, so neither has ever copied the other's partition.
        self.target = self.new_cluster("patient", "--property", "group.initial.rebalance.delay.ms=3000")
        self.source.create("parcels", 2)
        self.source.set("parcels", "retention.ms", HOUR)
        for partition in range(2):
            self.source.produce("parcels", partition, range(10))
        self.mirror("--exclude", "orders")
        self.source.set("parcels", "retention.ms", MONTH)

    def start_two(self):
        args = self.mirror_args("--exclude", "orders", "--group-id", "copiers", "--topic-config", "segment.ms=700000")
        runs = [self.start(*args) for _ in range(2)]
        for run in runs:
            self.addCleanup(run.kill)
        return runs

    def test_they_change_settings_and_add_partitions(self):
        runs = self.start_two()
        wait_until(lambda: self.target.settings("parcels").items() >= {"retention.ms": MONTH, "segment.ms": "700000"}.items(),
                   lambda: f"settings: {runs[0]}{runs[1]}")
        grow(self.source, "parcels", 4)
        for partition in 2, 3:
            self.source.produce("parcels", partition, range(10))
        wait_until(lambda: len(self.target.topics()["parcels"]) == 4 and [self.target.offset("parcels", each) for each in range(4)] == [10] * 4,
                   lambda: f"new partitions: {runs[0]}{runs[1]}")

    def test_neither_changes_a_topic_with_a_foreign_partition(self):
        self.target.put("parcels", 0, [("written", "at the target")])
        self.source.create("proof", 2)
        runs = self.start_two()
        wait_until(lambda: any("parcels-0" in run.stderr for run in runs), lambda: f"the foreign partition: {runs[0]}{runs[1]}")
        grow(self.source, "parcels", 3)
        grow(self.source, "proof", 3)
        wait_until(lambda: len(self.target.topics().get("proof", ())) == 3, lambda: f"the other topic: {runs[0]}{runs[1]}")
        self.assertEqual((len(self.target.topics()["parcels"]), self.target.settings("parcels")["retention.ms"]), (2, HOUR))
