"""`doctor` with a source and a target, and `mirror --dry-run`."""

import collections

from tests.support.api_keys import CREATE_PARTITIONS, CREATE_TOPICS, DESCRIBE_CONFIGS, DESCRIBE_LOG_DIRS, FETCH, LIST_GROUPS
from tests.support.letter_logs import batch, old_message
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE
from tests.support.troubles import POLICY_VIOLATION, TOPIC_AUTHORIZATION_FAILED, change_partitions
from tests.system.hosted.moves import MoveTestCase
from tests.system.hosted.services import CONFLUENT_CLOUD
from tests.system.hosted.stand_ins import DEFAULT, StandIn, refuse_settings

NINETY_DAYS, WEEK = "7776000000", "604800000"


class PlanTest(MoveTestCase):
    def add(self, topic, partitions=1, **settings):
        self.source.create(topic, partitions)
        for name, value in settings.items():
            self.source.set(topic, name.replace("_", "."), value)
        self.source.produce(topic, 0, range(10))

    def log_bytes(self, topic):
        return sum(segment.stat().st_size for segment in self.source.log_dir.glob(f"{topic}-*/*.log"))

    def test_a_plain_move_ends_with_size_and_time(self):
        self.source = self.new_cluster("large", "--generate", "orders:3:30MB")
        plan = self.plan("--throttle", "1MB/s")
        self.assertEqual({line["result"] for line in plan}, {"ok"})
        size, time = plan[-2:]
        self.assertEqual((size["check"], size["cluster"], size["bytes"]), ("size", "source", self.log_bytes("orders")))
        self.assertEqual((time["check"], time["seconds"]), ("time", -(-size["bytes"] // 1_000_000)))
        self.assertIn("throttle", time["text"])
        self.assertEqual((self.target.topics(), self.target.groups(), self.source.groups()), ({}, [], []))

        self.source.proxy.lacks = {DESCRIBE_LOG_DIRS}
        estimate = self.assert_planned(self.plan("--start-at", "orders-1=end"), "size", "ok", "Estimated from samples for 3 partitions")
        self.assertAlmostEqual(estimate["bytes"] / size["bytes"], 1, delta=0.05)
        self.assertAlmostEqual(estimate["bytes_left"] / size["bytes"], 2 / 3, delta=0.05)

    def test_offsets_purges_formats_and_groups(self):
        for topic in "expired", "paid", "ancient", "plain", "app-counts-repartition", "other-repartition":
            self.add(topic)
        self.add("users", cleanup_policy="compact")
        self.add("inbox", retention_ms=-1)
        self.source.set("expired", "retention.ms", WEEK)
        for topic in "expired", "inbox":
            self.source.delete_records(topic, 0, 4)
        served = {b"of paid": batch(0, "abcdefghij", in_transaction=True), b"of ancient": old_message(0, "a", 1, is_compressed=False)}
        groups = {"billing": "consumer", "app": "streams", "audit": "", "queue": "share", "workers": "connect", "slipstream-mirror-origins": ""}
        self.source.proxy.rules = change_partitions(FETCH, lambda partition: next(
            ({"records": records} for text, records in served.items() if text in (partition["records"] or b"")), {}))
        listed = [{"name": name, "type": kind} for name, kind in groups.items()]
        self.source.proxy.rules[LIST_GROUPS] = lambda call: call.forward() | {"groups": listed}
        plan = self.plan("--group", "billing,app", "--follow-deletes", "other-.*")
        for check, result, words, names in (
                ("formats", "ok", "message format 0 or 1", ["ancient"]),
                ("offsets", "warning", "(expired: partition 0 at 4, its copy at 0). Convert", ["expired", "inbox"]),
                ("offsets", "warning", "transactions", ["paid"]),
                ("offsets", "warning", "compaction", ["users"]),
                ("purges", "warning", "--follow-deletes '.*-repartition'", ["app-counts-repartition"]),
                ("purges", "warning", "despite unlimited retention", ["inbox"]),
                ("consumer groups", "ok", "are copied", ["app", "billing"]),
                ("other groups", "ok", "--group", ["audit"]),
                ("other groups", "ok", "commit no offsets", ["workers"]),
                ("share groups", "warning", "not copied", ["queue"])):
            line = self.assert_planned(plan, check, result, words)
            self.assertEqual(line.get("topics") or line["groups"], names)

    def test_topics_with_the_same_refusal_share_a_line_and_requests(self):
        topics = [f"t{number:02}" for number in range(20)]
        for topic in topics:
            self.add(topic, segment_ms=1000, flush_ms=5, segment_bytes=60_000_000)
        StandIn(self.target, CONFLUENT_CLOUD)
        requests, rule = collections.Counter(), self.target.proxy.rules[CREATE_TOPICS]
        self.target.proxy.rules[CREATE_TOPICS] = lambda call: requests.update([call.request["only_checks"]]) or rule(call)
        plan = self.plan("--topic-prefix", "east.")
        for setting in "segment.ms", "flush.ms":
            line = self.assert_planned(plan, "topic settings", "warning", f"and 15 more: the copy will not get {setting} (east.t00: ",
                                       "POLICY_VIOLATION")
            self.assertEqual(line["topics"], [f"east.{topic}" for topic in topics])
        self.assertEqual(sum(line["check"] == "topic settings" for line in plan), 2)
        self.assertEqual(requests, {True: 6})  # the defaults, three tries, and each refused setting alone

    def test_a_copy_that_would_keep_less_fails_unless_chosen(self):
        self.target = self.new_cluster("hosted", "--property", f"log.retention.ms={WEEK}")
        self.target.create("present")
        for topic in "missing", "present":
            self.add(topic, retention_ms=NINETY_DAYS, segment_ms=700_000)
        self.target.proxy.rules = refuse_settings(lambda _, setting: "too long" if setting["value"] == NINETY_DAYS else None)
        topics = "--topic", "missing,present"
        line = self.assert_planned(self.plan(*topics, expected=EXIT_RUNTIME), "topic settings", "failed", f"{WEEK} instead of {NINETY_DAYS}")
        self.assertEqual(line["topics"], ["missing", "present"])
        self.assert_planned(self.plan(*topics, "--topic-config", f"retention.ms={WEEK}"), "topic settings", "ok")
        self.assertEqual((list(self.target.topics()), self.target.settings("present")), (["present"], {}))

    def test_other_numbers_of_partitions(self):
        for topic, here, there in ("more", 1, 3), ("fewer", 3, 1), ("fixed", 3, 2):
            self.add(topic, here)
            self.target.create(topic, there)

        def refuse_one(call):
            response = call.forward()
            return response | {"topics": [topic | {"error": POLICY_VIOLATION * (topic["name"] == "fixed")} for topic in response["topics"]]}

        self.target.proxy.rules = {CREATE_PARTITIONS: refuse_one}
        plan = self.plan(expected=EXIT_RUNTIME)
        self.assert_planned(plan, "partitions", "warning", "more: the target has more partitions (1 at the source, 3 at the target)")
        self.assert_planned(plan, "partitions", "ok", "fewer: the mirror will add")
        self.assert_planned(plan, "partitions", "failed", "fixed: the target refuses", "POLICY_VIOLATION")
        self.assertEqual(len(self.target.topics()["fewer"]), 1)

    def test_a_dry_run_lists_topics_that_it_may_not_create(self):
        self.add("orders")
        self.target.proxy.rules[CREATE_TOPICS] = lambda call: call.forward() | {"topics": [
            {"name": topic["name"], "error": TOPIC_AUTHORIZATION_FAILED, "reason": None} for topic in call.request["topics"]]}
        self.assertIn("may not create orders", self.check(EXIT_DONE, *self.mirror_args("--dry-run")).stderr)

    def test_records_that_are_too_large_fail_a_dry_run_too(self):
        for topic in "small", "own", "orders":
            self.add(topic, max_message_bytes=5_000_000)

        def as_default_of_brokers(call):
            response = call.forward()
            for topic in response["topics"]:
                for setting in topic["settings"]:
                    if topic["name"] != "own" and setting["name"] == "max.message.bytes":
                        setting["source"] = DEFAULT
            return response

        self.source.proxy.rules[DESCRIBE_CONFIGS] = as_default_of_brokers
        self.target.create("unrelated")
        self.write(["a", "b" * 2_000_000, "c"], "max.request.size=5000000")
        run = self.check(EXIT_RUNTIME, *self.mirror_args("--dry-run"))
        self.assertIn("orders (1 partitions) -> orders (would be created)", run.stdout)
        self.assertRegex(run.stderr, r"target: record size: orders: .* too large.*a batch of 2000\d+ bytes; the target takes 1048588")
        self.assertIn("target: record size: small: the source allows larger records", run.stderr)
        self.assertEqual(len(run.complaints), 2)
        self.assertIn("MESSAGE_TOO_LARGE", self.mirror(expected=EXIT_RUNTIME).stderr)
        plan = self.plan("--topic-config", "max.message.bytes=5000000")
        self.assert_planned(plan, "record size", "ok")
        self.assert_planned(plan, "copies", "ok", "own, small: the target has records already")

    def test_flags_that_do_not_fit(self):
        address = self.source.proxy.address
        for flags, words in ((["--target", address], "--source is missing"), (["--group", "a"], "--source"),
                             (["--throttle", "1MB/s"], "needs --source"),
                             (["--source", address, "--target", address, "--bootstrap-server", address], "--bootstrap-server")):
            self.assertIn(words, self.check(EXIT_USAGE, "doctor", *flags).stderr)
        same = self.check(EXIT_RUNTIME, "doctor", "--source", address, "--target", address, "--topic", "none").stdout
        self.assertIn("failed   target: clusters: source and target are the same cluster", same)
