"""Single traits of hosted services, in situations that the table does not reach."""

import threading
import time

from tests.support.api_keys import CREATE_TOPICS, DESCRIBE_CONFIGS, PRODUCE
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME
from tests.support.troubles import UNKNOWN_TOPIC
from tests.system.hosted.moves import MoveTestCase
from tests.system.hosted.services import CONFLUENT_CLOUD, Service
from tests.system.hosted.stand_ins import StandIn


class HiddenProducersTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        StandIn(self.target, Service(shows_producers=False))
        for number in range(3):
            self.source.put("orders", 0, [("key", str(number) * 50_000)])
        self.values = list(self.source.read("orders", 0).values())

    def kill_at_first_batch(self, *command):
        """The target has the batch, and no checkpoint knows of it."""
        rules, is_written, is_killed = self.target.proxy.rules, threading.Event(), threading.Event()

        def write(call):
            call.forward()
            is_written.set()
            is_killed.wait()
            raise ConnectionResetError

        self.target.proxy.rules = rules | {PRODUCE: write}
        run = self.start(*command)
        try:
            self.wait_while_running(run, is_written.is_set, "the first batch")
        finally:
            run.kill()
            is_killed.set()
        self.target.proxy.rules = rules

    def begin_restore(self, *extra):
        self.back_up()
        command = "restore", self.path("backup"), "--target", self.target.proxy.address, *extra
        self.kill_at_first_batch(*command, "--property", "max.request.size=70000")
        self.assertEqual(list(self.target.read("orders", 0).values())[-1:], self.values[:1])
        return command

    def test_a_killed_restore_resumes(self):
        self.check(EXIT_DONE, *self.begin_restore())
        self.assert_copied()

    def test_a_restore_stops_after_a_foreign_record(self):
        command = self.begin_restore()
        self.target.put("orders", 0, [("key", "foreign")])
        self.assertIn("other records than the restore wrote", self.check(EXIT_RUNTIME, *command).stderr)
        self.assertEqual(self.target.offset("orders", 0), 2)

    def test_a_killed_append_resumes_between_other_records(self):
        self.target.create("orders")
        self.target.put("orders", 0, [("key", "before")])
        command = self.begin_restore("--topic", "orders", "--append", "--from-offset", 0)
        self.target.put("orders", 0, [("key", "between")])
        self.check(EXIT_DONE, *command)
        self.assertEqual(list(self.target.read("orders", 0).values()), ["before", self.values[0], "between", *self.values[1:]])

    def verify(self, expected):
        return self.check(expected, "verify", "--complete", *(f"kafka://{each.proxy.address}/orders" for each in (self.source, self.target)))

    def test_records_after_the_checkpoint_are_proven(self):
        self.mirror()
        self.source.put("orders", 0, [("key", "new")])
        self.kill_at_first_batch(*self.mirror_args())
        self.verify(EXIT_DONE)

    def test_a_foreign_record_after_the_checkpoint_is_found(self):
        self.mirror()
        self.source.put("orders", 0, [("key", "new")])
        self.target.put("orders", 0, [("key", "foreign")])
        self.verify(EXIT_DIVERGENCE)


class LimitsTest(MoveTestCase):
    def write_large_record(self):
        self.source.set("orders", "max.message.bytes", 10 << 20)
        self.write(["v" * 2_000_000], "max.request.size=3000000")

    def test_the_run_that_raises_a_limit_copies_the_record(self):
        StandIn(self.target, CONFLUENT_CLOUD)
        self.write_large_record()
        self.assertIn("MESSAGE_TOO_LARGE", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.mirror("--topic-config", f"max.message.bytes={8 << 20}").complaints, [])
        self.assert_copied()

    def test_a_running_mirror_follows_a_raised_limit_at_once(self):
        run = self.run_mirror()
        self.write_large_record()
        self.wait_while_running(run, lambda: self.target.offset("orders", 0) == 1, "the record", 0.05)
        self.assertEqual(run.complaints, [])

    def test_a_refused_compacted_topic_is_not_created(self):
        StandIn(self.target, Service(compacted_partitions_max=0))
        self.source.set("orders", "cleanup.policy", "compact")
        self.source.produce("orders", 0, range(10))
        self.back_up()
        restore = self.check(EXIT_RUNTIME, "restore", self.path("backup"), "--target", self.target.proxy.address)
        for run in restore, self.mirror(expected=EXIT_RUNTIME):
            self.assertIn("INVALID_REQUEST: the quota of compacted partitions", run.stderr)
        self.assertEqual(self.target.topics(), {})

    def test_a_quiet_connection_is_replaced(self):
        connections = []
        self.target.proxy.rules = {PRODUCE: lambda call: connections.append(call.connection) or call.forward()}
        self.source.produce("orders", 0, range(10))
        run = self.run_mirror("--target-config", self.file("target.properties", "connections.max.idle.ms=1000"))
        time.sleep(1.1)  # any longer time has the same effect
        self.source.produce("orders", 0, range(10, 20))
        self.wait_while_running(run, lambda: self.target.offset("orders", 0) == 20, "the records", 0.05)
        self.assertIsNot(connections[0], connections[-1])
        self.assertEqual(run.complaints, [])


class LackingRequestsTest(MoveTestCase):
    def assert_only_existing_topics_are_copied(self):
        self.source.create("there")
        self.target.create("there")
        self.source.produce("there", 0, range(10))
        run = self.start(*self.mirror_args())
        self.addCleanup(run.kill)
        run.wait_for_output("topic orders is not created at the target")
        self.wait_while_running(run, lambda: self.target.offset("there", 0) == 10, "the records", 0.05)

    def test_a_source_without_describe_configs_fails_the_plan(self):
        self.source.proxy.lacks = {DESCRIBE_CONFIGS}
        self.assert_planned(self.plan(expected=EXIT_RUNTIME), "settings", "failed", "does not describe the settings of orders")
        self.assert_only_existing_topics_are_copied()

    def test_a_target_without_create_topics_fails_the_plan(self):
        self.target.proxy.lacks = {CREATE_TOPICS}
        self.assert_planned(self.plan(expected=EXIT_RUNTIME), "create", "failed", "CreateTopics")
        self.assert_only_existing_topics_are_copied()

    def test_a_source_that_describes_no_topic_fails_the_plan(self):
        def describe(call):
            response = call.forward()
            return response | {"topics": [topic | {"error": UNKNOWN_TOPIC, "settings": []} for topic in response["topics"]]}

        self.source.proxy.rules = {DESCRIBE_CONFIGS: describe}
        self.assert_planned(self.plan(expected=EXIT_RUNTIME), "settings", "failed", "does not describe the settings of orders")
