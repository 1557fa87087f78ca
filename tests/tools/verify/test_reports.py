"""A report has one line for each cause, and healthy groups raise no alarm."""

from tests.support.api_keys import OFFSET_COMMIT
from tests.support.kafka_wire import WireClient, array, int32, int64, request, string
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.retrying_client import RetryingClient
from tests.support.two_leaders import TwoLeadersTestCase

HOUR_MS = 3_600_000
SCREEN_LINES, LINE_LENGTH_MAX = 24, 600


class ReportTestCase(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.write(self.source, "orders", 10)
        self.sides = "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", ".*"

    def write(self, cluster, topic, count):
        cluster.create(topic)
        cluster.put(topic, 0, [("key", "value")] * count, age_ms=HOUR_MS)

    def screen(self, expected, *words):
        text = self.check(expected, *words).stdout
        self.assertLessEqual(len(text.splitlines()), SCREEN_LINES, text)
        self.assertLessEqual(max(map(len, text.splitlines())), LINE_LENGTH_MAX, text)
        return text

    def report(self, expected, *flags):
        """Returns the causes of the items that fail, and the steps by their causes."""
        run = self.check(expected, "verify", "--complete", *flags, "--format", "json")
        failing = {item["item"]: item["cause"] for item in self.lines(run, "item") if item["fails"]}
        return failing, {step["cause"]: step for step in self.lines(run, "todo")}

    def mirror_file(self, *lines):
        path = self.work / "mirror.properties"
        path.write_text("\n".join(("clusters=east, west", f"east.bootstrap.servers={self.source.proxy.address}",
                                   f"west.bootstrap.servers={self.target.proxy.address}", "east->west.enabled=true",
                                   "sync.topic.acls.enabled=false", *lines)))
        return "--config", path


class OneLineTest(ReportTestCase):
    def test_people_get_five_names_and_json_gets_all(self):
        topics = [f"events-{number:02}" for number in range(30)]
        for topic in topics:
            self.write(self.source, topic, 1)
            self.source.set(topic, "message.timestamp.type", "LogAppendTime")
        five = ", ".join(topics[:5])
        self.assertIn(f"wrong    31 topics: the topic has no copy, such as {five} and 26 more;",
                      self.screen(EXIT_DIVERGENCE, "verify", "--complete", *self.sides))
        self.assertEqual(len(self.report(EXIT_DIVERGENCE, *self.sides)[0]), 31)

        self.mirror()
        for screen in self.screen(EXIT_DONE, "verify", "--complete", *self.sides), self.check(EXIT_DONE, "doctor", *self.sides).stdout:
            self.assertIn(f"to do    30 topics ({five} and 25 more): the copies have other settings", screen)
            self.assertNotIn("$ kafka-configs", screen)
            self.assertIn("; --format json has 30 commands\n", screen)
        step = self.report(EXIT_DONE, *self.sides)[1]["settings"]
        self.assertEqual((step["topics"], len(step["commands"])), (topics, 30))

    def test_only_a_default_of_the_file_makes_a_group_a_step(self):
        for group in "billing", "console-consumer-7":
            self.source.commit(group, "orders", 0, 4)
        for lines, groups in (((), ["billing", "console-consumer-7"]), (("groups=.*",), ["console-consumer-7"]),
                              (("sync.group.offsets.enabled=false",), None),
                              (("sync.group.offsets.enabled=true",), ["console-consumer-7"]),
                              (("sync.group.offsets.enabled=true", "groups.exclude=console-.*"), None)):
            with self.subTest(lines=lines):
                config = self.mirror_file("topics=orders", *lines)
                self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up")
                self.assertEqual(self.report(EXIT_DONE, *config)[1].get("groups-left-out", {}).get("groups"), groups)
                [line] = [line for line in self.screen(EXIT_DONE, "verify", "--complete", *config).splitlines() if "console-consumer-7" in line]
                self.assertRegex(line, "^to do" if groups else "^accepted")


class HealthyGroupsTest(ReportTestCase):
    def test_active_active_raises_no_alarm(self):
        self.write(self.target, "orders", 20)
        config = self.mirror_file("topics=orders", "west->east.enabled=true", "sync.group.offsets.enabled=true")
        self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up")
        self.source.commit("counter", "orders", 0, 10)
        self.source.commit("counter", "west.orders", 0, 20)
        self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up")

        failing, steps = self.report(EXIT_DONE, *config)
        self.assertEqual((failing, set(steps)), ({}, {"reads-again"}))  # in west's own topic, if the group moves there
        self.assertEqual(self.screen(EXIT_DONE, "verify", "--complete", *config).count("\ncomplete: "), 2)

        self.target.commit("counter", "east.orders", 0, 12)
        self.assertEqual(self.report(EXIT_DIVERGENCE, *config)[0], {"group:counter": "group-ahead"})

    def test_a_group_that_reads_only_the_copy_is_named(self):
        config = self.mirror_file("topics=orders", "west->east.enabled=true", "sync.group.offsets.enabled=true")
        for has_own_topic in False, True:
            with self.subTest(has_own_topic=has_own_topic):
                if has_own_topic:
                    self.write(self.target, "orders", 20)
                self.check(EXIT_DONE, "mirror", *config, "--until", "caught-up")
                self.target.commit("reader", "east.orders", 0, 7)
                step = self.report(EXIT_DONE, *config)[1]["reads-again"]
                self.assertEqual(step["groups"], ["reader"])
                self.assertRegex(step["commands"][0], "--group reader --topic orders:0 --to-offset 7$")

    def test_consumers_may_move_before_the_producers(self):
        def commit_with_epoch(offset):
            partitions = array([string("orders") + array([int32(0) + int64(offset) + int32(0) + string("")])])
            with WireClient(self.target.address) as connection:
                connection.call(request(OFFSET_COMMIT, 6, string("billing") + int32(-1) + string("") + partitions))

        def assert_moved(ahead):
            failing, steps = self.report(EXIT_DONE, *self.sides)
            self.assertEqual((failing, steps["moved"]["groups"]), ({}, ["billing"]))
            self.assertIn(f"{ahead} offsets ahead of the source", steps["moved"]["text"])

        def assert_wrong(cause):
            failing, steps = self.report(EXIT_DIVERGENCE, *self.sides)
            self.assertEqual((failing, "moved" in steps), ({"group:billing": cause}, False))

        source, target = RetryingClient(self.source.address), RetryingClient(self.target.address)
        for client in source, target:
            self.addCleanup(client.close)
        self.source.commit("billing", "orders", 0, 4)
        self.mirror("--group", ".*")
        member = target.join("billing", "orders")
        assert_wrong("group-runs")  # it has committed nothing yet
        target.remove_member("billing", member)

        self.target.commit("billing", "orders", 0, 7)
        assert_wrong("group-ahead")  # as after a reset at the source
        member = target.join("billing", "orders")
        assert_moved(3)
        target.remove_member("billing", member)

        commit_with_epoch(9)
        assert_wrong("group-ahead")  # as after a rehearsal
        target.join("billing", "orders")
        assert_moved(5)
        source.join("billing", "orders")
        assert_wrong("group-runs")  # it runs in both clusters

    def test_an_offset_in_a_recreated_topic_fails_only_if_it_skips_records(self):
        self.write(self.source, "other", 5)
        self.source.commit("billing", "other", 0, 5)
        self.source.commit("billing", "orders", 0, 10)
        self.mirror("--group", ".*")
        self.source.delete("orders")
        self.write(self.source, "orders", 3)
        self.mirror("--group", ".*", "--start-at", "orders=beginning")

        failing, steps = self.report(EXIT_DONE, *self.sides)
        self.assertEqual((failing, steps["unused-offsets"]["groups"], steps["unused-offsets"]["topics"]), ({}, ["billing"], ["orders"]))
        self.target.commit("billing", "orders", 0, 11)
        self.assertIn("(orders-0 at offset 11, and the source has none); 1 offset\n",
                      self.screen(EXIT_DIVERGENCE, "verify", "--complete", *self.sides))
