"""A link between real Kafka clusters: `promote --topic`, its audit, a failback, compacted copies, and the settings after a failover."""

import re
import shutil
import time
import urllib.request

from tests.support.api_keys import UNREGISTER_BROKER
from tests.support.client import Client
from tests.support.kafka_wire import WireClient, int32, request
from tests.support.log_files import read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, wait_until
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.kafka.links import DAY_MS, OURS, TopicsTestCase

NOTES = "slipstream-mirror-promoted"
NO_TAGS = b"\0"


class PromoteByTopicTest(TopicsTestCase):
    def test_applications_move_one_by_one(self):
        self.driver.create_topic("billing", [[1]] * 2, retention_ms=90 * DAY_MS)
        self.driver.produce("billing", 1000)
        self.driver.create_topic("shop", [[1]])
        self.driver.start_load("shop", 200, properties={"enable.idempotence": "true"})
        in_transaction = self.begin_transaction("stock")
        for topic in ("billing", "shop"):
            self.driver.commit_offset(topic, "both", 3)
        self.driver.start_reader("lingering", ["billing"], 1)
        wait_until(lambda: self.driver.committed_offsets("lingering"), "a commit of the member")
        config = self.config("one-by-one")
        link = self.link(config, "billing", "shop", "stock", extra=("--group", ".*", "--http", "127.0.0.1:0"))
        page = link.wait_for_output(r"status on http://(\S+)/")[1]
        self.assert_copied("billing")
        self.assert_copied("stock")

        self.assertIn("--topic", self.promote(config, "(", expected=EXIT_USAGE).stderr)
        self.promote(config, "billing", extra=("--without-source",), expected=EXIT_USAGE)
        self.assertIn("'biling' matches no topic", self.promote(config, "stock", "biling", expected=EXIT_RUNTIME).stderr)
        self.assertRegex(self.promote(config, "stock", expected=EXIT_RUNTIME).stderr, r"still open at the source: producer \d+ \(stock\) in stock")
        in_transaction.stdin.close()
        self.assertEqual(in_transaction.wait(60), EXIT_DONE)
        self.assertRegex(self.promote(config, "shop", expected=EXIT_RUNTIME).stderr, r"records still arrive at the source in shop, from producer \d+")
        self.assertIn("records still arrive at the source in shop", self.promote(config, expected=EXIT_RUNTIME).stderr)
        self.assertIn("to do: group lingering still has members", self.promote(config, extra=("--dry-run",)).stdout)
        self.assertIn("the link would continue with 2 topics", self.promote(config, "bill.*", extra=("--dry-run",)).stdout)

        first = self.promote(config, "bill.*").stdout
        self.assertIn("group lingering still has members at the source", first)
        self.assertIn("to do: group lingering still has members", first)
        self.assertIn("group both also reads shop", first)
        self.assertGreaterEqual(int(re.search(r"get ids above (\d+)", first)[1]), 10_000_000)
        self.driver.stop_reader("lingering")
        self.assert_promoted("billing")
        wait_until(lambda: self.target.driver.topic_settings("billing") == self.driver.topic_settings("billing"), "the source's settings")
        self.target.driver.produce("billing", 100, properties={"enable.idempotence": "true"})
        self.assertEqual(sum(self.target.driver.end_offsets("billing")), 1100)
        self.assertEqual(self.target.driver.describe("shop")[0]["isr"], [OURS])
        with self.assertRaisesRegex(RuntimeError, "copy of another cluster"):
            self.target.driver.produce("shop", 1)
        self.assertIn("promoted already: billing", self.promote(config, "billing").stdout)
        for topic in ("billing", "shop"):
            self.driver.commit_offset(topic, "both", 7)
        wait_until(lambda: self.target.driver.committed_offset("shop", "both") == 7, "the offset in the topic that is still copied")
        self.assertEqual(self.target.driver.committed_offset("billing", "both"), 3)

        def late_records():
            with urllib.request.urlopen(f"http://{page}/metrics", timeout=30) as response:
                return int(re.search(r"\nslipstream_records_after_promote (\d+)", response.read().decode())[1])

        self.assertEqual(late_records(), 0)
        self.driver.produce("billing", 5, partition=1)
        wait_until(lambda: late_records() == 5, "the records of a producer that has not moved")
        self.assertIn("written-after-promote", self.check(EXIT_RUNTIME, "status", "--http", page).stdout)
        self.driver.delete_topic("billing")

        self.assertNotIn("get ids above", self.promote(config, "stock").stdout, "the distance is not used up")
        self.assertEqual(self.target.driver.consume("stock", isolation="read_committed")[0]["records"], 10)
        wait_until(lambda: late_records() == 0, "no trouble about a topic that the source has deleted")
        self.assertEqual(set(self.target.driver.committed_offsets(NOTES)), {"billing-0", "billing-1", "stock-0"})
        written = self.driver.stop_load("shop")
        self.write_as(self.cluster.bootstrap, "shop", 10_500_000)
        self.assertIn("get ids above 10500000", self.promote(config, "shop").stdout)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        self.assertEqual(self.target.driver.consume("shop"), self.driver.consume("shop"))
        self.assertEqual(self.target.driver.consume("shop")[0]["records"], written + 1)
        self.assertEqual(self.target.driver.committed_offsets(NOTES), {})

    def test_no_start_takes_a_promoted_topic_back(self):
        self.produce_without_ids()
        for topic in ("moved", "staying"):
            self.driver.create_topic(topic, [[1]], retention_ms=90 * DAY_MS)
            self.driver.produce(topic, 100)
        config = self.config("interrupted")
        link = self.link(config, "moved", "staying")
        self.wait_until_caught_up(link, 2)
        promote = self.start(*self.promote_args(config, "moved"))
        promote.wait_for_output("the target's own brokers have them too")
        link.kill()
        promote.wait()
        link = self.link(config, "moved", "staying", extra=("--failback",))
        self.promote(config, "moved")
        self.assert_promoted("moved")
        wait_until(lambda: self.target.driver.topic_settings("moved") == self.driver.topic_settings("moved"), "the source's settings")
        # The topic still equals the source's, so only its note keeps a link from taking it over.
        link.kill()
        shutil.rmtree(self.work / "interrupted")
        self.promote(config, extra=("--without-source",))
        link = self.link(config, "moved", "staying", extra=("--failback",))
        self.driver.produce("staying", 100, first=100)
        self.assert_copied("staying")
        self.assertNotIn("topic moved", link.output)
        self.assert_promoted("moved")
        self.target.driver.delete_topic("moved")
        link.wait_for_output("created topic moved")
        self.wait_until_caught_up(link, 2)
        self.promote(config)
        self.assertEqual(self.target.driver.consume("moved"), self.driver.consume("moved"))
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_promote_requires_a_named_topic_in_each_spelling(self):
        self.driver.create_topic("spelled-1-log", [[1]])
        self.driver.produce("spelled-1-log", 10)
        missing = {"db.plain": "db.plain", "db.escaped": r"db\.escaped", "db.anchored": "^db.anchored$"}
        config = self.config("spelled")
        link = self.link(config, "spelled-.-log", *missing.values())
        self.assert_copied("spelled-1-log")
        for name in missing:
            others = [f"--excuse=topic:{other}" for other in missing if other != name]
            self.assertIn(f"accept it with --excuse topic:{name}", self.promote(config, extra=others, expected=EXIT_RUNTIME).stderr)
        self.promote(config, extra=[f"--excuse=topic:{name}" for name in missing])
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_promote_refuses_what_the_audit_does_not_prove(self):
        self.produce_without_ids()
        month_ago = int(time.time() * 1000) - 30 * DAY_MS
        for topic in ("audited-ledger", "audited-fresh", "audited-taken", "audited-deleted"):
            self.driver.create_topic(topic, [[1]], retention_ms=-1)
        self.driver.produce("audited-ledger", 100, first_timestamp=month_ago)
        self.driver.produce("audited-fresh", 100)
        self.driver.commit_offset("audited-fresh", "rehearsed", 40)
        self.target.driver.create_topic("audited-taken", [[1]])
        self.target.driver.produce("audited-taken", 1)
        config = self.config("audited")
        flags = ("--group", "rehearsed", "--http", "127.0.0.1:0")
        plan = self.check(EXIT_DONE, "mirror", "--mode", "link", "--source", self.cluster.bootstrap, "--target-config", config,
                          "--topic", "audited-.*", "--dry-run")
        self.assertEqual(re.findall(r"topic (\S+) would not be copied", plan.stderr), ["audited-taken"])
        link = self.link(config, "audited-.*", extra=flags)
        self.assert_copied("audited-ledger")
        wait_until(lambda: self.target.driver.committed_offset("audited-fresh", "rehearsed") == 40, "the group's offset")
        self.assertEqual(self.states_of(link)["audited-taken"], "failed")
        self.target.driver.alter_topic("audited-fresh", retention_ms=DAY_MS, min_insync_replicas=2)
        link.wait_for_output("protect the copy audited-fresh were changed, .* put back min.insync.replicas=1, retention.ms=-1")
        wait_until(lambda: self.target.driver.topic_settings("audited-fresh")["retention.ms"] == "-1", "the protecting setting")

        # Only the target's broker deletes the records. The link's own log keeps them, and leads until the promote.
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.target.driver.alter_topic("audited-ledger", retention_ms=DAY_MS)
        wait_until(lambda: not (self.target.data_dir(1) / "audited-ledger-0" / f"{0:020}.log").exists(), "the retention check")
        self.target.driver.commit_offset("audited-fresh", "rehearsed", 90)
        link = self.link(config, "audited-.*", extra=flags)
        link.wait_for_output("protect the copy audited-ledger were changed")
        wait_until(lambda: self.states_of(link).get("audited-deleted") == "leading" and "3/4 partitions caught up" in link.stdout, "the copies")
        self.driver.delete_topic("audited-deleted")
        self.assertTrue(read_log(self.work / "audited" / "audited-ledger-0"))
        wait_until(lambda: {trouble["cause"] for audit in self.status_of(link)["audits"] for trouble in audit["troubles"]}
                   == {"start-lost", "topic-missing"}, lambda: f"the troubles in {self.status_of(link)['audits']}")
        wait_until(lambda: self.states_of(link)["audited-deleted"] == "left_out", "the deleted topic", 90)

        lost = self.promote(config, extra=("--without-source", "--dry-run")).stdout
        self.assertIn("plus all records of 1 topic that the target lacks", lost)
        self.assertIn("partition audited-ledger-0: the copy lacks older records", lost)
        self.assertIn("names no item", self.promote(config, extra=("--excuse", "audited-ledger"), expected=EXIT_USAGE).stderr)
        items = ("partition:audited-ledger-0", "topic:audited-taken", "group:rehearsed")

        def excuses(*but):
            return [word for item in items if item not in but for word in ("--excuse", item)]

        for item in items:
            for dry_run in (), ("--dry-run",):
                refused = self.promote(config, extra=(*excuses(item), *dry_run), expected=EXIT_RUNTIME)
                self.assertIn(f"accept it with --excuse {item}", refused.stderr)
        self.driver.produce("audited-ledger", 10, first=100)
        accepted = self.promote(config, extra=excuses()).stdout
        self.assertIn("accepted: topic audited-deleted: the source has deleted the topic", accepted)
        self.assertNotIn("has all records", accepted)
        self.assertNotIn("after the cut-over", accepted)
        self.assertEqual(self.target.driver.end_offsets("audited-ledger"), [110])
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_one_wave_moves_back(self):
        """The second link has the first one's pattern. It must not stop the producers of the topics that have not moved."""
        self.produce_without_ids()
        for topic in ("wave-moved", "wave-straggling", "wave-live"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 100)
        config = self.config("forth")
        forth = self.link(config, "wave-.*")
        self.wait_until_caught_up(forth, 3)
        self.assertIn("the target has all records\n", self.promote(config, "wave-moved", "wave-straggling").stdout)
        self.driver.start_load("wave-straggling", 20)
        self.target.driver.produce("wave-moved", 20, first=100)
        self.driver.delete_records("wave-moved", 0, 50)  # as its retention does meanwhile
        self.target.driver.commit_offset("wave-moved", "slow-reader", 40)
        self.target.driver.create_topic("wave-apart", [[1]])
        self.assertEqual(forth.terminate(), EXIT_DONE, str(forth))
        self.driver.create_topic("wave-apart", [[1]])
        forth = self.link(config, "wave-moved", "wave-live", extra=("--exclude", "wave-straggling"))
        self.wait_until_caught_up(forth, 1)

        back_config = write_config(self.work, "back", f"127.0.0.1:{self.cluster.port}", OURS)
        back = self.link(back_config, "wave-.*", source=self.target.bootstrap, extra=("--failback", "--group", "slow-reader"))
        back.wait_for_output("leaves topic wave-live alone, because a link still copies it")
        back.wait_for_output("leaves topic wave-apart alone, because the source has no saved state")
        back.wait_for_output("leaves topic wave-straggling alone, because producers still write to it")
        back.wait_for_output("1/2 partitions caught up")
        self.driver.stop_load("wave-straggling")
        self.driver.produce("wave-live", 10, first=100)
        self.assertEqual(self.driver.end_offsets("wave-moved"), [120])
        unread = self.promote(back_config, extra=("--excuse", "topic:wave-straggling"), expected=EXIT_RUNTIME)
        self.assertIn("partition wave-moved-0: the copy lacks older records", unread.stderr)
        self.target.driver.commit_offset("wave-moved", "slow-reader", 50)
        self.assertRegex(self.promote(back_config, expected=EXIT_RUNTIME).stderr,
                         r"the topic has no copy \(.*still write to it.*\); fix the cause, or accept it with --excuse topic:wave-straggling")
        returned = self.promote(back_config, extra=("--excuse", "topic:wave-straggling")).stdout
        self.assertIn("accepted: partition wave-moved-0: older records were left out on purpose (the target had deleted them before --failback)",
                      returned)
        self.assertEqual(back.wait(60), EXIT_DONE, str(back))
        self.driver.produce("wave-moved", 5, first=120)
        self.assertRegex(self.promote(config).stdout, "moved back to the source: wave-moved\\.(?s:.*)all records of the topics that are promoted now")
        self.assertEqual(forth.wait(60), EXIT_DONE, str(forth))
        self.assertNotIn("since the topic was promoted", forth.output)


class PromoteStepsTest(TopicsTestCase):
    def join(self, config):
        broker = self.start("join", "--config", config, "--mode", "member")
        broker.wait_for_output("joined cluster")
        return broker

    def replicas(self, topic, field="replicas"):
        return [sorted(partition[field]) for partition in self.target.driver.describe(topic)]

    def test_each_kind_hands_over_while_a_broker_is_down(self):
        """The broker returns after the links have ended, and gets its replicas back."""
        controller = f"127.0.0.1:{self.target.port}"
        brokers = {number: write_config(self.work, f"broker-{number}", controller, number, broker_heartbeat_interval_ms=500) for number in (4, 5)}
        runs = {number: self.join(config) for number, config in brokers.items()}
        self.addCleanup(self.remove_brokers, runs)
        self.target.driver.create_topic("led-by-5", [[5]])  # Kafka notes a controlled shutdown only of a broker that leads
        kinds = {"down-all": (), "down-topic": ("--topic", "down-topic"), "down-failover": ("--without-source",), "down-lost": ("--without-source",)}
        for topic, flags in kinds.items():
            self.driver.create_topic(topic, [[1]] * 3)
            self.driver.produce(topic, 30)
            self.driver.alter_topic(topic, min_insync_replicas=2)
            config = self.config(topic, broker_heartbeat_interval_ms=500)
            link = self.link(config, topic)
            wait_until(lambda: self.target.driver.committed_offset(topic, "slipstream-mirror-settings") == 0, "the stored settings")
            self.assert_copied(topic)
            self.assertEqual(self.replicas(topic), [[1, OURS, 4, 5]] * 3)
            if topic == "down-failover":
                runs[5].kill()  # the controller takes it for alive when promote starts
            else:
                self.assertEqual(runs[5].terminate(), EXIT_DONE)
            if topic == "down-lost":
                self.assertEqual(link.terminate(), EXIT_DONE, str(link))
                shutil.rmtree(self.work / topic)
            self.assertIn("broker 5 of the target is absent: it gets its replicas back", self.promote(config, extra=flags).stdout)
            wait_until(lambda: self.target.driver.topic_settings(topic).get("min.insync.replicas") == "2", "the source's settings")
            self.target.driver.produce(topic, 30, properties={"enable.idempotence": "true"})
            if link.running:
                self.assertEqual(link.terminate(), EXIT_DONE, str(link))
            self.assertEqual(list((self.work / topic).glob(f"{topic}-*")), [], "the link's disk is free")
            self.assertEqual(self.replicas(topic), [[1, 4, 5]] * 3)
            runs[5] = self.join(brokers[5])
            wait_until(lambda: self.replicas(topic, "isr") == [[1, 4, 5]] * 3, lambda: f"all replicas in sync: {self.replicas(topic, 'isr')}")
            self.assertEqual(sum(p["records"] for p in self.target.driver.consume(topic)), 60)

        # With too few live replicas clients could not write, so a promote that has a choice changes nothing.
        self.driver.create_topic("down-needed", [[1]], min_insync_replicas=3)
        config = self.config("down-needed")
        link = self.link(config, "down-needed")
        wait_until(lambda: self.target.driver.committed_offset("down-needed", "slipstream-mirror-settings") == 0, "the stored settings")
        self.assertEqual(runs[5].terminate(), EXIT_DONE)
        for flags in (), ("--dry-run",), ("--topic", "down-needed"):
            self.assertIn("broker 5 of the target is down, so down-needed-0 has 2 live replicas there and needs 3",
                          self.promote(config, extra=flags, expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.driver.describe("down-needed")[0]["isr"], [OURS])

    def test_copies_that_have_a_leader_are_handed_over_without_the_link(self):
        """A follower leads if the link's log dir is lost during a cut-over. Here an election gives that state."""
        self.leave_transaction_open("led")
        config = self.config("led")
        link = self.link(config, "led")
        self.assert_copied("led")
        wait_until(lambda: self.target.driver.committed_offset("led", "slipstream-mirror-settings") == 0, "the stored settings")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        shutil.rmtree(self.work / "led")
        wait_until(lambda: self.target.driver.leaders("led") == [-1], "no leader")
        self.target.driver.elect_unclean("led", 0)
        self.assertRegex(self.promote(config, extra=("--without-source",), expected=EXIT_RUNTIME).stderr,
                         r"not complete.* open transaction of producer \d+ in led-0")
        self.assert_promoted("led")
        wait_until(lambda: "min.insync.replicas" not in self.target.driver.topic_settings("led"), "the source's settings")
        kafka_script("run", "org.apache.kafka.tools.TransactionsCommand", "--bootstrap-server", self.target.address(1),
                     "abort", "--topic", "led", "--partition", 0, "--start-offset", 0)
        self.assertIn("has left the cluster", self.promote(config, extra=("--without-source",)).stdout)

    def remove_brokers(self, runs):
        self.target.driver.delete_all_topics()
        for number, run in runs.items():
            if run.running:
                run.terminate()
            with WireClient(self.target.address(1)) as client:
                client.call(request(UNREGISTER_BROKER, 0, NO_TAGS + int32(number) + NO_TAGS))

    def test_only_a_repartition_topic_that_was_read_passes_a_gap(self):
        self.produce_without_ids()
        offsets = {"purged-read-repartition": [20, 22], "purged-slow-repartition": [20, 19], "purged-unread-repartition": [], "purged-plain": [20]}
        passing, *stopping = offsets
        for topic in offsets:
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 10)
        config = self.config("purged")
        link = self.link(config, *offsets)
        self.wait_until_caught_up(link, 4)
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        for topic, of_groups in offsets.items():
            self.driver.produce(topic, 15, first=10)
            for number, offset in enumerate(of_groups):
                self.driver.commit_offset(topic, f"purged-{number}", offset)
            self.driver.delete_records(topic, 0, 20)

        link = self.link(config, *offsets)
        link.wait_for_output(f"{passing}-0: skipping offsets 10 to 19")
        for topic in stopping:
            link.wait_for_output(f"{topic}-0 is not mirrored any more: offsets 10 to 19")
        self.promote(config, extra=[word for topic in stopping for word in ("--excuse", f"topic:{topic}")])
        self.assertEqual([self.target.driver.end_offsets(topic) for topic in offsets], [[25], [10], [10], [10]])

    def test_a_finished_promote_says_so(self):
        self.produce_without_ids()
        for topic in ("done-first", "done-second", "done-later"):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 100)
        config = self.config("done", log_segment_delete_delay_ms=0)
        topics = ("done-first", "done-second")
        link = self.link(config, *topics)
        self.wait_until_caught_up(link, 2)
        # A link that starts looks for its positions, and finds that the source has purged records meanwhile.
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.driver.produce("done-first", 10, first=100)
        self.driver.delete_records("done-first", 0, 110)
        link = self.link(config, *topics, extra=("--on-gap", "continue"))
        self.assertNotIn("after the cut-over", self.promote(config, "done-first").stdout)
        wait_until(lambda: not list((self.work / "done").glob("done-first-*")), "room on the link's disk")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.assertIn("promoted already: done-first", self.promote(config, "done-first").stdout)
        self.promote(config, expected=EXIT_CANNOT_START)

        def assert_complete():
            for flags in (), ("--dry-run",), ("--without-source",):
                self.assertRegex(self.promote(config, extra=flags).stdout, "the cut-over is complete: .* done-first, done-second")
            self.assertIn("promoted already: done-second", self.promote(config, "done-second").stdout)

        link = self.link(config, *topics, extra=("--on-gap", "continue"))
        self.promote(config)
        assert_complete()  # while the link ends
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        assert_complete()
        (self.work / "unconfirmed").mkdir()
        shutil.copy(self.work / "done" / "slipstream-linked-topics", self.work / "unconfirmed")
        without_controller = self.start(*self.promote_args(write_config(self.work, "unconfirmed", f"127.0.0.1:{free_port_range(1)}", OURS)))
        self.promote(config, "done-later", expected=EXIT_CANNOT_START)
        self.target.driver.produce("done-second", 10)
        for flags in (), ("--failback",):
            link = self.link(config, "done-second", extra=flags)
            link.wait_for_output("cut-over (of done-second )?is complete")
            assert_complete()
            self.assertEqual(link.terminate(), EXIT_DONE, str(link))
            self.assertNotIn("delete", link.output)
        self.driver.produce("done-second", 1, first=100)
        link = self.link(config, "done-second", extra=("--failback",))
        for flags in (), ("--topic", "done-second"), ("--without-source",):
            link.wait_for_output("is not a copy of the source's topic")
            self.assertIn("the source has records in done-second-0", self.promote(config, extra=flags, expected=EXIT_RUNTIME).stderr)
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.assertEqual(without_controller.wait(), EXIT_CANNOT_START, str(without_controller))
        self.assertIn("a later link may have copies", without_controller.stderr)
        link = self.link(config, "done-.*")  # the next wave
        self.assertIn("an earlier run has promoted it", self.promote(config).stdout)
        self.assertEqual([self.target.driver.end_offsets(topic) for topic in (*topics, "done-later")], [[110], [110], [100]])


class StandbyTest(TopicsTestCase):
    def test_a_restart_hides_nothing_from_promote(self):
        """One wave has moved. Then a tool turns compaction on for a copy, and the link starts without most of its topics."""
        topics = ("hid-moved", "hid-dropped", "hid-compacted", "hid-gap")
        for topic in topics:
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 10)
        self.driver.create_topic("hid-early", [[1]], cleanup_policy="compact", min_compaction_lag_ms=DAY_MS)
        self.driver.produce("hid-early", 10, keys=10)
        self.driver.create_topic("hid-empty", [[1]])
        self.driver.commit_offset("hid-dropped", "hid-group", 3)
        config = self.config("forgetful", log_retention_ms=1234)
        link = self.link(config, *topics, "hid-early", "hid-empty")
        self.wait_until_caught_up(link, 6)
        wait_until(lambda: self.target.driver.topic_settings("hid-early")["cleanup.policy"] == "compact", "a compacted copy")
        self.promote(config, "hid-moved")
        settings = Client(re.search(r"\blisteners=\w+://([^,\s]+)", config.read_text())[1]).settings("hid-moved")
        self.assertEqual(settings["retention.ms"], str(7 * DAY_MS), "the link reports the default of the target's brokers")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        for topic in "hid-compacted", "hid-empty":
            self.target.driver.alter_topic(topic, cleanup_policy="compact")
        self.driver.produce("hid-moved", 4)
        self.target.driver.alter_topic("hid-early", min_compaction_lag_ms=0)
        self.driver.produce("hid-gap", 12, first=10)
        self.driver.delete_records("hid-gap", 0, 15)
        link = self.link(config, "hid-compacted", "hid-early", "hid-empty", "hid-gap")
        link.wait_for_output("hid-moved-0: the source has received 4 records since the topic was promoted")
        link.wait_for_output("compacted earlier at the target than at the source: hid-compacted")
        link.wait_for_output("compacted earlier at the target than at the source: .*hid-early")
        link.wait_for_output("hid-gap-0 is not mirrored any more: .*--on-gap hid-gap=continue")
        self.assertIn("restart the link with --on-gap hid-gap=continue", self.promote(config, "hid-gap", expected=EXIT_RUNTIME).stderr)
        wait_until(lambda: self.target.driver.topic_settings("hid-compacted")["cleanup.policy"] == "delete", "the protecting setting")
        self.assertIn("no longer selects topic hid-dropped", self.promote(config, expected=EXIT_RUNTIME).stderr)
        self.assertRegex(self.promote(config, "hid-compacted").stdout, "at the source: hid-compacted(?s:.*)has found nothing else")
        self.assertIn(", and 7 of stopped partitions would be left out", self.promote(config, extra=("--excuse", "topic:*", "--dry-run")).stdout)
        self.assertRegex(self.promote(config, extra=("--excuse", "topic:*")).stdout,
                         "does not copy their offsets: hid-group(?s:.*)hid-gap-0.*still has 7 offsets after the copy's end")
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        self.assertNotRegex(link.stderr, "compacted earlier .*hid-empty|settings that protect")

    def test_the_failover_keeps_the_settings_and_the_keys(self):
        """A copy is compacted as its source is, and loses no key after a failover. This test kills the source, so its name sorts last."""
        month_ago = int(time.time() * 1000) - 30 * DAY_MS
        self.driver.create_topic("schemas", [[1]], cleanup_policy="compact", segment_ms=1000, min_cleanable_dirty_ratio="0.01")
        self.driver.create_topic("kept", [[1]], retention_ms=90 * DAY_MS, max_message_bytes=2_000_000)
        self.driver.create_topic("expiring", [[1]], retention_ms=90 * DAY_MS)
        for topic in ("kept", "expiring"):
            self.driver.produce(topic, 100, first_timestamp=month_ago)
        config = self.config("standby", log_cleaner_backoff_ms=200)
        topics = ("schemas", "kept", "expiring")
        link = self.link(config, *topics)
        wait_until(lambda: "schemas" in self.target.driver.topics(), "the copy")
        wait_until(lambda: self.target.driver.topic_settings("schemas").get("cleanup.policy") == "compact", "a compacted copy")

        def write(number):
            """A segment with a value of each key."""
            self.driver.produce("schemas", 100, keys=100, first=100 * number, first_timestamp=month_ago + 60_000 * number)

        def values(cluster):
            return {key: value for _, _, key, value, _ in cluster.driver.read("schemas", isolation="read_committed")}

        for number in range(6):
            write(number)
            wait_until(lambda: self.target.driver.end_offsets("schemas") == self.driver.end_offsets("schemas"), "the next segment")
        wait_until(lambda: self.target.driver.consume("schemas")[0]["records"] <= 200, "the link's log compacted")
        # The copy's last records are aborted ones. Their marker begins a new segment, so the link removes them, and the source still has them.
        self.driver.produce_transactions("schemas", [(10, False)], "undone", keys=100, first_timestamp=month_ago + 600_000)
        wait_until(lambda: self.target.driver.end_offsets("schemas") == [611] and self.target.driver.consume("schemas")[0]["records"] == 100,
                   "all but the marker compacted")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.driver.produce("schemas", 10, keys=100, first=1000, first_timestamp=month_ago + 700_000)
        self.driver.alter_topic("expiring", retention_ms=DAY_MS, cleanup_policy="compact")
        link = self.link(config, *topics)
        self.wait_until_caught_up(link, 3)
        self.assertNotIn("not mirrored any more", link.stderr)
        self.assertNotIn("accepted", self.promote(config, extra=("--dry-run",)).stdout, "compaction is no finding")

        expected, settings = values(self.cluster), {topic: self.driver.topic_settings(topic) for topic in topics}
        self.cluster.kill(1)
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        link = self.link(config, *topics)  # knows the settings from the target only
        self.assertIn("the topics have the source's settings", self.promote(config, extra=("--without-source",)).stdout)
        for topic in topics:
            # What the source's topic had from its brokers may become a setting of the copy.
            wanted = {"retention.ms": str(7 * DAY_MS)} | settings[topic]
            wait_until(lambda: {"retention.ms": str(7 * DAY_MS)} | self.target.driver.topic_settings(topic) == wanted,
                       lambda: f"{wanted} for {topic}, which has {self.target.driver.topic_settings(topic)}")
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        # A topic with the brokers' 7 days shows that the retention check has run, and fewer records that the cleaner has.
        self.target.driver.create_topic("witness", [[1]])
        self.target.driver.produce("witness", 10, first_timestamp=month_ago)
        wait_until(lambda: self.target.driver.start_offsets("witness") == [10], "the retention check")
        self.target.driver.produce("schemas", 1, keys=1, first=5000, first_timestamp=int(time.time() * 1000) + 60_000)
        wait_until(lambda: self.target.driver.consume("schemas")[0]["records"] <= 101, "the cleaner")
        newest = self.target.driver.read("schemas")[-1]
        self.assertEqual(len(expected), 100)
        self.assertEqual(values(self.target), expected | {newest[2]: newest[3]})
        self.assertEqual(self.target.driver.consume("kept")[0]["records"], 100)
