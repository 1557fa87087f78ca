"""`restore --target`, `consume` and `verify` with a backup in a directory, and `lead` as the running cluster."""

import json
import time

from tests.support.leader_backups import RestoreTestCase, numbered
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE


class RestoreToClusterTest(RestoreTestCase):
    def test_records_and_groups_arrive_once(self):
        self.produce("orders", *numbered("a"))
        self.delete_records("orders", 30)
        self.commit("billing", "orders", 50)
        self.back_up()
        self.use_leader("target")
        self.assertIn("1 group", self.into_cluster().stdout)
        self.assertEqual(self.consume("orders"), numbered("a")[30:])
        self.assertEqual(self.committed("billing", "orders"), 20)
        self.assertIn("identical", self.check(EXIT_DONE, "verify", self.location, f"kafka://{self.address}/.*", "--records").stdout)
        self.commit("billing", "orders", 60)
        self.produce("orders", "new")
        self.assertIn("70 records including earlier runs", self.into_cluster().stdout)
        self.assertEqual((self.committed("billing", "orders"), self.consume("orders")[-2:]), (60, ["a-99", "new"]))

    def test_a_topic_with_records_needs_another_name(self):
        self.produce("orders", "a", "b")
        self.commit("billing", "orders", 1)
        self.back_up()
        self.assertIn("--topic-prefix or --rename", self.into_cluster(expected=EXIT_CANNOT_START).stderr)
        self.into_cluster("--rename", "orders=old", "--dry-run")
        self.into_cluster("--rename", "orders=old")
        self.into_cluster("--topic-prefix", "copy.", "--group", "billing")
        self.assertEqual([self.consume(topic) for topic in ("orders", "old", "copy.orders")], [["a", "b"]] * 3)
        self.assertEqual([self.committed("billing", topic) for topic in ("old", "copy.orders")], [-1, 1])
        for flags in (("--rename", "orders"), ("--rename", "oders=x"), ("--topic-prefix", "a b"), ("--rename", "orders=__consumer_offsets")):
            self.into_cluster(*flags, expected=EXIT_USAGE)

    def test_a_second_run_keeps_the_moment_of_the_first(self):
        self.produce("orders", "a")
        self.back_up()
        self.into_cluster("--rename", "orders=old")
        self.produce("orders", "b")
        newest = self.back_up("--topic", "orders")
        again = self.into_cluster("--rename", "orders=old")
        self.assertIn("resuming an earlier run", again.stdout)
        self.assertIn("get no newer records", again.stderr)
        self.assertIn("another restore point", self.into_cluster("--rename", "orders=old", "--at", newest, expected=EXIT_CANNOT_START).stderr)
        self.assertEqual(self.consume("old"), ["a"])

    def test_a_restore_resumes_once_the_object_is_whole_again(self):
        tuesday = self.back_up_three_days()[1]
        self.produce("other", "x")
        self.commit("billing", "orders", 250)
        self.back_up()
        whole = tuesday.read_bytes()
        tuesday.write_bytes(whole[:200] + b"#" + whole[201:])
        self.use_leader("target")
        self.assertIn("orders-0 is not restored", self.into_cluster(expected=EXIT_DIVERGENCE).stderr)
        self.assertEqual((self.consume("orders"), self.consume("other")), (numbered("monday"), ["x"]))
        self.assertEqual(self.committed("billing", "orders"), -1)
        self.into_cluster("--apply-retention", expected=EXIT_CANNOT_START)
        tuesday.write_bytes(whole)
        self.into_cluster()
        self.assertEqual(self.consume("orders"), numbered("monday") + numbered("tuesday") + numbered("wednesday"))
        self.assertEqual(self.committed("billing", "orders"), 250)
        self.assertIn("applied to 2 topics", self.into_cluster("--apply-retention").stdout)

    def test_a_passed_hole_is_named_again_when_the_object_is_back(self):
        tuesday = self.back_up_three_days()[1]
        self.produce("other", "x")
        self.back_up()
        whole = tuesday.read_bytes()
        tuesday.unlink()
        self.use_leader("target")
        self.into_cluster(expected=EXIT_DIVERGENCE)
        self.assertEqual(self.consume("other"), ["x"])
        self.into_cluster("--accept-gaps")
        tuesday.write_bytes(whole)
        self.assertIn("orders-0 lacks records", self.into_cluster(expected=EXIT_DIVERGENCE).stderr)

    def test_an_emptied_topic_is_restored_again(self):
        self.produce("orders", "a", "b")
        self.back_up()
        self.use_leader("target")
        self.into_cluster()
        self.delete_records("orders", 1)
        self.assertIn("has deleted records since they were restored", self.into_cluster(expected=EXIT_DIVERGENCE).stderr)
        self.delete_records("orders", 2)
        self.into_cluster()
        self.assertEqual(self.consume("orders"), ["a", "b"])

    def test_a_finished_restore_does_not_choose_the_moment_of_further_topics(self):
        self.produce("orders", "a")
        self.produce("payments", "old")
        self.back_up()
        self.into_cluster("--topic", "orders", "--topic-prefix", "copy.")
        self.produce("payments", "new")
        self.back_up("--topic", "orders|payments")
        self.assertIn("topic payments is not", self.into_cluster("--topic-prefix", "copy.", expected=EXIT_CANNOT_START).stderr)
        self.into_cluster("--topic", "payments", "--topic-prefix", "copy.")
        self.assertEqual(self.consume("copy.payments"), ["old", "new"])

    def test_a_foreign_record_stops_the_partition_and_stays(self):
        tuesday = self.back_up_three_days()[1]
        whole = tuesday.read_bytes()
        tuesday.write_bytes(whole[:200] + b"#" + whole[201:])
        self.use_leader("target")
        self.into_cluster(expected=EXIT_DIVERGENCE)
        self.produce("orders", "foreign")
        tuesday.write_bytes(whole)
        stopped = self.into_cluster(expected=EXIT_RUNTIME)
        self.assertIn("other records than the restore wrote", stopped.stderr)
        self.assertNotIn("resumes", stopped.stderr)
        self.assertEqual(self.consume("orders"), [*numbered("monday"), "foreign"])

    def test_consume_prints_a_backup_from_an_offset_or_a_time(self):
        self.produce("orders", "early", "é")
        time.sleep(0.01)  # timestamps are in milliseconds
        between = f"@{time.time_ns() // 1_000_000}"
        self.produce("orders", "late", "last")
        self.back_up()
        for source in ([self.location], ["--bootstrap-server", self.address, "--max-messages", 2]):
            self.assertEqual(self.check(EXIT_DONE, "consume", *source, "--topic", "orders", "--offset", between).stdout, "late\nlast\n")
        run = self.check(EXIT_DONE, "consume", self.location, "--topic", "orders", "--partition", 0, "--offset", 1, "--max-messages", 1,
                         "--format", "json")
        self.assertEqual(json.loads(run.stdout) | {"timestamp": 0},
                         {"topic": "orders", "partition": 0, "offset": 1, "timestamp": 0, "key": None, "value": "é", "headers": []})
        self.assert_one_line(EXIT_CANNOT_START, ["no topic oders"], "consume", self.location, "--topic", "oders")
