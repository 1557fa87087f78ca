"""A standby that people tidy up, and topics and groups of Kafka Streams."""

import base64

from tests.support.api_keys import JOIN_GROUP, LIST_GROUPS
from tests.support.client import EARLIEST
from tests.support.kafka_wire import array, data, int32, string
from tests.support.program_runs import EXIT_DONE, EXIT_GAP, EXIT_USAGE, wait_until
from tests.support.two_leaders import TwoLeadersTestCase


class StandbyTest(TwoLeadersTestCase):
    def delete_groups(self, prefix=""):
        for group in self.target.groups():
            if group.startswith(prefix):
                self.target.delete_group(group)

    def test_deleted_positions_are_no_first_start(self):
        self.mirror("--start-at", "end")
        self.delete_groups("slipstream-mirror-positions")
        self.source.produce("orders", 0, range(5))
        self.source.create("quiet")
        self.assert_line_of_error(self.mirror("--start-at", "end"), ["is copied from its beginning", "TOPIC=end"])
        self.delete_groups()
        self.source.produce("quiet", 0, range(5))
        self.mirror("--start-at", "end")
        self.assertEqual([self.target.offset(topic, 0) for topic in ("orders", "quiet")], [5, 5])

    def test_deleted_groups_and_positions_are_written_again(self):
        self.source.produce("orders", 0, range(10))
        self.source.commit("billing", "orders", 0, 4)
        self.mirror("--group", "billing")
        run, groups = self.run_mirror("--group", "billing"), self.target.groups()
        self.source.commit("billing", "orders", 0, 5)
        wait_until(lambda: self.target.committed("billing") == {("orders", 0): (5, "")}, "the offset")
        self.delete_groups()
        wait_until(lambda: self.target.committed("billing") == {("orders", 0): (5, "")}, "the offset again")
        self.assertEqual(run.terminate(), EXIT_DONE)
        self.assertEqual(self.target.groups(), groups)

    def test_streams_groups_are_copied_and_share_groups_named(self):
        partition_time = base64.b64encode(b"\2" + (1_800_000_000_000).to_bytes(8, "big")).decode()
        self.source.produce("orders", 0, range(10))
        for group, metadata in (("streams", partition_time), ("share", ""), ("consumer", "distances")):
            self.source.commit(group, "orders", 0, 2, metadata)
        self.source.delete_records("orders", 0, 4)
        listed = [{"name": name, "type": name} for name in self.source.groups()]
        self.source.proxy.rules = {LIST_GROUPS: lambda call: call.forward() | {"groups": listed}}
        self.assert_line_of_error(self.mirror("--group", ".*"), ["share group share is not copied"])
        self.assertEqual([self.target.committed(group).get(("orders", 0)) for group in ("streams", "share", "consumer")],
                         [(0, partition_time), None, (0, "")])

    def test_only_the_chosen_topics_follow_deletes(self):
        self.source.create("app-repartition")
        for start in (10, 60):
            for topic in ("orders", "app-repartition"):
                self.source.produce(topic, 0, range(end := self.source.offset(topic, 0), end + 100))
                self.source.commit("app", topic, 0, start + 5)
                self.source.delete_records(topic, 0, start)
            self.mirror("--follow-deletes", ".*-repartition", "--group", "app")
        self.assertEqual([self.target.offset(topic, 0, EARLIEST) for topic in ("orders", "app-repartition")], [0, 50])
        self.assertEqual(self.target.committed("app")["app-repartition", 0], (55, ""))
        self.source.produce("app-repartition", 0, range(200, 210))
        self.source.delete_records("app-repartition", 0, 207)
        self.assert_line_of_error(self.mirror("--follow-deletes", ".*-repartition"), ["deleted offsets 200 to 206"])
        self.assertEqual(*(list(side.read("app-repartition", 0).values()) for side in (self.source, self.target)))

    def test_a_moved_group_holds_back_only_its_own_topics(self):
        starts = {"orders": 90, "joined": 0, "stopped": 0}
        for topic in starts:
            if topic != "orders":
                self.source.create(topic)
            self.source.produce(topic, 0, range(100))
            self.source.commit(f"of-{topic}", topic, 0, 20)
        flags = ("--follow-deletes", ".*", "--group", ".*")
        self.mirror(*flags)
        self.target.call_once(JOIN_GROUP, string("of-joined") + int32(300_000) + int32(300_000) + string("") + string("consumer")
                              + array([string("range") + data(b"")]))
        self.target.commit("of-stopped", "stopped", 0, 30)
        for topic in starts:
            self.source.delete_records(topic, 0, 90)
        said = self.mirror(*flags).stderr
        self.assertEqual({topic: self.target.offset(topic, 0, EARLIEST) for topic in starts}, starts)
        self.assertRegex(said, "joined: the target keeps records .* group of-joined has moved")
        self.assertRegex(said, "stopped: the target keeps records .* group of-stopped has moved")

    def test_only_the_chosen_topics_pass_gaps(self):
        self.source.create("clicks")
        for topic in ("orders", "clicks"):
            self.source.produce(topic, 0, range(5))
        self.mirror()
        for topic in ("orders", "clicks"):
            self.source.produce(topic, 0, range(5, 10))
            self.source.delete_records(topic, 0, 8)
        self.mirror("--on-gap", "clicks=continue", expected=EXIT_GAP)
        self.assertEqual([self.target.offset(topic, 0) for topic in ("orders", "clicks")], [5, 7])

    def test_two_flows_into_one_topic_are_refused(self):
        other, file = self.new_cluster("other"), self.work / "hub.properties"
        other.create("orders")
        file.write_text(f"clusters=a,b,hub\na.bootstrap.servers={self.source.address}\nb.bootstrap.servers={other.address}\n"
                        f"hub.bootstrap.servers={self.target.address}\na->hub.enabled=true\nb->hub.enabled=true\n"
                        "replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy\n")
        for command in (["doctor"], ["mirror", "--dry-run"], ["mirror"]):
            self.assertIn("a->hub and b->hub would both write topic orders", self.check(EXIT_USAGE, *command, "--config", file).output)
        self.assertEqual(self.target.topics(), {})
