"""`slipstream mirror --mode link`: exact copies of a cluster's topics inside another cluster of real Kafka brokers."""

import fcntl
import os
import shutil
import signal
import subprocess
import urllib.request

from tests.support.api_keys import CREATE_PARTITIONS
from tests.support.client import Client
from tests.support.kafka_wire import WireClient, array, int8, int32, request, string
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME, program, wait_until
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.kafka.links import OURS, AuthorizedLinkTestCase, LinkTestCase


class LinkTest(AuthorizedLinkTestCase):
    def test_copies_every_byte_and_offset(self):
        self.driver.create_topic("plain", [[1]] * 3)
        self.driver.produce("plain", 3000, size=200)
        config = self.config("first")
        link = self.link(config, "plain")
        self.assert_copied("plain")
        self.driver.produce("plain", 3000, size=200, first=3000)
        self.assert_copied("plain")
        self.assertEqual(self.target.driver.end_offsets("plain"), self.driver.end_offsets("plain"))
        self.assertEqual(sum(p["records"] for p in self.target.driver.consume("plain")), 6000)
        with self.assertRaisesRegex(RuntimeError, "copy of another cluster"):
            self.target.driver.produce("plain", 1)
        # New topics of others, which the controller may place on ours, are led by the target's brokers a moment later.
        for number in range(6):
            self.target.driver.create_topic(f"own-{number}", [])
        wait_until(lambda: all(OURS not in p["replicas"] for number in range(6) for p in self.target.driver.describe(f"own-{number}")),
                   "ours has given them away")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.driver.produce("plain", 3000, size=200, first=6000)
        self.link(config, "plain")
        self.assert_copied("plain")

    def test_new_partitions_get_as_many_replicas_as_the_others(self):
        """Kafka refuses any other number."""
        self.driver.create_topic("growing", [[1]])
        config = self.config("grower")
        link = self.link(config, "growing", extra=("--replication-factor", 1))
        link.wait_for_output("1/1 partitions caught up")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        grow = array([string("growing") + int32(2) + int32(-1)]) + int32(10000) + int8(0)
        with WireClient(self.cluster.bootstrap) as client:
            client.call(request(CREATE_PARTITIONS, 0, grow))
        self.link(config, "growing").wait_for_output("2/2 partitions caught up")
        self.assertEqual([len(partition["replicas"]) for partition in self.target.driver.describe("growing")], [2, 2])

    def test_an_empty_copy_follows_a_topic_that_is_created_again(self):
        self.driver.create_topic("reborn", [[1]])
        self.link(self.config("reborn"), "reborn").wait_for_output("1/1 partitions caught up")
        self.driver.delete_topic("reborn")
        wait_until(lambda: "reborn" not in Client(self.cluster.bootstrap).topics(), "the topic is gone")
        self.driver.create_topic("reborn", [[1]])
        self.driver.produce("reborn", 100)
        self.assert_copied("reborn")

    def test_a_cut_over_ends_after_a_restart(self):
        """The restarted link must not copy again, or tell the user to delete a topic that it has handed over."""
        self.driver.create_topic("half", [[1]] * 2)
        self.driver.produce("half", 1000)
        config = self.config("half-way")
        link = self.link(config, "half")
        self.assert_copied("half")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        with (self.work / "half-way" / "slipstream-linked-topics").open("a") as linked:
            linked.write("handing-over\n")  # as after a kill in the middle of a cut-over
        link = self.link(config, "half")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        self.assertNotIn("another topic", str(link))
        self.assertEqual([sorted(p["replicas"]) for p in self.target.driver.describe("half")], [[1, 2]] * 2)
        # A real cut-over skips the source's producer ids before it writes that line. This one has not, so the producer takes no id.
        self.target.driver.produce("half", 1000, properties={"enable.idempotence": "false"})
        self.assertEqual(sum(p["records"] for p in self.target.driver.consume("half")), 2000)

    def test_renamed_copies_have_one_source_and_one_name(self):
        self.driver.create_topic("team.bills", [[1]])
        self.driver.produce("team.bills", 100)
        self.driver.commit_offset("team.bills", "payers", 40)
        config, rule = self.config("renamer"), ("--rename", r"team\..*(bills)=$1")
        link = self.link(config, "team.*", extra=("--rename", "team.bills=first-bills"))
        self.assert_copied("team.bills", "first-bills")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        link = self.link(config, "team.*", extra=(*rule, "--group", "payers"))
        self.assert_copied("team.bills", "bills")
        self.assertIn("team.bills (was first-bills, is now bills)", link.stderr)
        self.driver.create_topic("team.all-bills", [[1]])
        link.wait_for_output("team.all-bills cannot be named bills")
        promote = ("mirror", "promote", "--target-config", config)
        self.assertIn("cannot be named bills", self.check(EXIT_RUNTIME, *promote).stderr)
        self.driver.delete_topic("team.all-bills")
        wait_until(lambda: "first-bills lacks the newer records" in self.check(EXIT_RUNTIME, *promote).stderr, "the next refusal")
        self.target.driver.delete_topic("first-bills")
        self.check(EXIT_DONE, "verify", f"kafka://{self.cluster.bootstrap}/team.bills", f"kafka://{self.target.bootstrap}/bills", *rule)
        self.check(EXIT_DONE, *promote)
        self.assertEqual(self.target.driver.committed_offset("bills", "payers"), 40)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_failback_leaves_records_alone_that_the_source_lacks(self):
        """The source has deleted all that the target's last batch could be compared with, or the beginning of that."""
        before = {}
        for topic, deleted in (("gone", 20), ("touching", 10), ("halved", 5)):
            self.driver.create_topic(topic, [[1]])
            self.driver.produce(topic, 10, properties={"linger.ms": "100"})  # one batch
            self.driver.produce(topic, 20, first=10)
            self.driver.delete_records(topic, 0, deleted)
            self.target.driver.create_topic(topic, [[1, 2]], min_insync_replicas=2, segment_bytes=1 << 20)
            self.target.driver.produce(topic, 10, first=1000, properties={"linger.ms": "100"})
            before[topic] = self.target.driver.consume(topic)
        link = self.link(self.config("careful"), *before, extra=("--failback", "--on-gap", "continue"))
        for topic, records in before.items():
            link.wait_for_output(f"topic {topic} stays as it is, on the target's own brokers, because it is not a copy of the source's topic")
            self.assertNotIn(OURS, self.target.driver.describe(topic)[0]["replicas"])
            self.assertEqual(self.target.driver.consume(topic), records)
            for setting in ("min.insync.replicas=2 ", "segment.bytes=1048576 "):
                self.assertIn(setting, self.settings_of(topic, self.target))

    def test_a_rewound_group_is_named_by_a_metric_and_by_promote(self):
        source = self.lead("rewound", "--generate", "rewound:1:100kB")
        Client(source.address).commit("replay", "rewound", 0, 9)
        config = self.config("rewinds")
        link = self.link(config, "rewound", source=source.address, extra=("--group", "replay", "--http", "127.0.0.1:0"))
        page = link.wait_for_output(r"status on (http://\S+/)")[1]
        wait_until(lambda: self.target.driver.committed_offset("rewound", "replay") == 9, "the group's offset")

        def is_ahead():
            with urllib.request.urlopen(page + "metrics", timeout=30) as response:
                return 'slipstream_group_state{group="replay",state="ahead"} 1' in response.read().decode()

        Client(source.address).commit("replay", "rewound", 0, 3)
        wait_until(is_ahead, "the metric")
        source.kill()
        plan = self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--without-source", "--dry-run")
        self.assertRegex(plan.stdout, r"promoted as it is: these groups are ahead .*: replay\n")

    def test_copies_survive_the_loss_of_the_source(self):
        source = self.lead("lost", "--generate", "lost:2:100kB")
        address = source.address
        config = self.config("survivor")
        link = self.link(config, "lost", source=address)
        wait_until(lambda: "2/2 partitions caught up, lag 0" in link.stdout, "all of it")
        wait_until(lambda: self.target.driver.committed_offset("lost", "slipstream-mirror-settings") == 0, "the stored settings")
        source.kill()
        dry_run = ("mirror", "promote", "--target-config", config, "--without-source", "--dry-run")
        self.assertRegex(self.check(EXIT_DONE, *dry_run).stdout, r"\nthe source last responded \d+ s ago: at least 0 records were still to be copied")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        other = self.start("lead", "--log-dir", self.work / "another", "--listen", address, "--generate", "lost:2:1kB")
        link = self.link(config, "lost", source=address)
        wait_until(lambda: "#trouble lost" in (self.work / "survivor" / "slipstream-linked-topics").read_text(), lambda: f"the note of {link}")
        self.assertRegex(self.check(EXIT_DONE, *dry_run).stdout, r"promoted as it is: .* or the source is another cluster\)")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        other.kill()
        link = self.link(config, "lost", source=address, extra=("--http", "127.0.0.1:0"))  # leads without its source
        wait_until(lambda: self.target.driver.leaders("lost") == [OURS] * 2, "the lead")
        link.wait_for_output("0/2 partitions caught up, lag unknown")
        status = self.start("status", "--http", link.wait_for_output(r"status on http://(\S+)/")[1])
        status.wait()  # its exit code depends on how long the source has been silent
        self.assertIn("link: 2 partitions, 0 caught up, lag unknown", status.stdout)
        self.assertRegex(self.check(EXIT_DONE, *dry_run).stdout,
                         r"\nthe source has not responded for 2 of 2 partitions since(?s:.*)had stopped copying lost \(lost-0: .* another cluster\)")
        # Not the admin client's end_offsets(): that would look for the old leader even when it has left.
        copied = sum(p["records"] for p in self.target.driver.consume("lost"))
        refused = self.check(EXIT_RUNTIME, "mirror", "promote", "--target-config", config)
        self.assertIn("--without-source", refused.stderr)
        self.assertIn("have the source's settings", self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--without-source").stdout)
        self.target.driver.produce("lost", 10)
        self.assertEqual(sum(p["records"] for p in self.target.driver.consume("lost")), copied + 10)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))


class PromoteTest(LinkTestCase):
    """What must not be lost when a cluster is in trouble."""

    def setUp(self):
        super().setUp()
        self.target.driver.committed_offsets("any")  # else the link could die while it has partitions of a new __consumer_offsets

    def kill_after_election(self, promote):
        """Its output has room only for the lines before the election, so it gets no further than that."""
        room = len(self.check(EXIT_DONE, *promote, "--dry-run").stdout) + len("new producers at the target get ids above 1000000000\n")
        reader, writer = os.pipe()
        os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 1) - room))
        with subprocess.Popen([program(), *promote], stdout=writer) as run, open(reader), open(writer, "w"):
            try:
                wait_until(lambda: all(OURS not in p["replicas"] for topic in ("orphan", "orphan-open") for p in self.target.driver.describe(topic)),
                           "the election")
            finally:
                run.kill()

    def test_the_targets_replicas_lead_once_the_links_log_dir_is_lost(self):
        """Only the link is in sync. Promote must still make its copies available for reads and writes."""
        self.driver.create_topic("orphan", [[1]] * 2, cleanup_policy="compact", min_compaction_lag_ms=3600000)
        self.driver.produce("orphan", 1000, keys=10)
        self.leave_transaction_open("orphan-open")
        config = self.config("gone")
        link = self.link(config, "orphan.*")
        self.assert_copied("orphan")
        self.assert_copied("orphan-open")
        wait_until(lambda: self.target.driver.committed_offset("orphan", "slipstream-mirror-settings") == 0, "the stored settings")
        link.kill()
        shutil.rmtree(self.work / "gone")
        promote = ("mirror", "promote", "--target-config", config, "--without-source")
        dry = self.check(EXIT_DONE, *promote, "--dry-run")
        self.assertIn("the only in-sync replica of 3 partitions in 2 topics", dry.stdout)
        self.assertRegex(dry.stdout, r"orphan-open-0: broker [12] leads, from offset 10 on")
        self.assertIn("a failback with a mirror then saves their records", dry.stdout)
        self.kill_after_election(promote)
        producer = self.start_transaction(self.target, "orphan-open", end=20)
        self.assertIn("an earlier run has begun to promote 3 partitions", self.check(EXIT_DONE, *promote).stdout)
        producer.stdin.close()
        self.assertEqual(producer.wait(60), EXIT_DONE)
        wait_until(lambda: self.driver.topic_settings("orphan").items() <= self.target.driver.topic_settings("orphan").items(), "the settings")
        self.target.driver.produce("orphan-open", 10, properties={"enable.idempotence": "true"})
        self.assertEqual(self.target.driver.consume("orphan-open", isolation="read_committed")[0]["records"], 20)
        self.assertEqual(self.target.driver.end_offsets("orphan"), self.driver.end_offsets("orphan"))
        self.assertIn("the cut-over is complete", self.check(EXIT_DONE, *promote).stdout)
        shutil.rmtree(self.work / "gone")
        self.assertIn("no topic of the target lost its leader", self.check(EXIT_CANNOT_START, *promote).stderr)
        # The source is well: a new link goes on.
        self.driver.produce("orphan", 1000, keys=10, first=1000)
        link = self.link(config, "orphan", extra=("--failback",))
        self.assert_copied("orphan")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual(sum(p["records"] for p in self.target.driver.consume("orphan")), 2000)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_an_empty_log_dir_takes_no_topic_back(self):
        """Its link would be elected, as the only replica that was in sync, and the others would delete their records."""
        self.produce_without_ids()
        self.driver.create_topic("kept", [[1]])
        self.driver.produce("kept", 1000)
        config = self.config("emptied")
        link = self.link(config, "kept")
        self.assert_copied("kept")
        link.kill()
        shutil.rmtree(self.work / "emptied")
        refused = self.check(EXIT_CANNOT_START, "mirror", "--mode", "link", "--source", self.cluster.bootstrap, "--target-config", config,
                             "--topic", "kept")
        self.assertIn("the log dir is empty, but only broker 3 was in sync in kept-0", refused.stderr)
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--without-source")
        self.assertEqual(self.target.driver.end_offsets("kept"), [1000])

    def test_a_missing_log_dir_is_named_at_once(self):
        """Promote says why a partition has no leader, and does not first wait 60 s for one."""
        self.driver.create_topic("halved", [[1]] * 4)
        self.driver.produce("halved", 1000)
        disks = [self.work / f"disk-{number}" for number in (1, 2)]
        config = self.config("two-disks", log_dirs=",".join(map(str, disks)))
        link = self.link(config, "halved")
        self.assert_copied("halved")
        ends = self.target.driver.end_offsets("halved")
        link.terminate()
        disks[1].rename(self.work / "unmounted")
        disks[1].mkdir()
        link = self.link(config, "halved")
        promote = ("mirror", "promote", "--target-config", config, "--without-source")
        refused = self.check(EXIT_RUNTIME, *promote, seconds=55)  # before that wait would end
        self.assertRegex(refused.stderr, r"no broker can lead halved-\d, .*log dir.* missing or offline.* --topic halved --partition \d")
        for partition, leader in enumerate(self.target.driver.leaders("halved")):
            if leader == -1:
                self.target.driver.elect_unclean("halved", partition)
        self.check(EXIT_DONE, *promote)
        self.assertEqual(self.target.driver.end_offsets("halved"), ends)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_waits_for_a_partition_and_a_topic_that_are_new(self):
        self.driver.create_topic("late-grown", [[1]])
        self.driver.produce("late-grown", 10)
        config = self.config("late")
        link = self.link(config, "late-.*")
        self.assert_copied("late-grown")
        kafka_script("topics", "--bootstrap-server", self.cluster.bootstrap, "--alter", "--topic", "late-grown", "--partitions", 2)
        self.driver.create_topic("late-new", [[1]])
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual([len(self.target.driver.describe(topic)) for topic in ("late-grown", "late-new")], [2, 1])
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_waits_for_the_end_of_a_committed_transaction(self):
        """The target must not abort a transaction whose commit the source has yet to write to the partition."""
        producer = self.begin_transaction("decided")
        second = self.cluster.add_broker()
        self.driver.reassign("decided", [[1, second]])
        self.driver.wait_for_full_isr("decided")
        self.driver.alter_topic("decided", min_insync_replicas=2)
        self.cluster.stop_broker(second)  # from now on the partition takes no end of a transaction
        wait_until(lambda: self.driver.describe("decided")[0]["isr"] == [1], "a single replica in the ISR")
        producer.stdin.close()
        self.assertEqual(producer.wait(60), EXIT_DONE, "it is committed")
        config = self.config("patient")
        link = self.link(config, "decided")
        self.assert_copied("decided")
        dry = self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--dry-run")
        self.assertIn("\n0 open transactions would be aborted", dry.stdout)
        stopped = self.start("mirror", "promote", "--target-config", config)
        stopped.wait_for_output("waiting: the source has not yet ended transaction decided")
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.assertEqual(stopped.wait(), EXIT_RUNTIME, str(stopped))
        self.assertIn("the link was stopped", stopped.stderr)
        link = self.link(config, "decided")
        link.wait_for_output("1/1 partitions caught up")
        promote = self.start("mirror", "promote", "--target-config", config)
        promote.wait_for_output("waiting: the source has not yet ended transaction decided")
        self.driver.alter_topic("decided", min_insync_replicas=1)
        self.assertEqual(promote.wait(), EXIT_DONE, str(promote))
        self.assertEqual(self.target.driver.consume("decided", isolation="read_committed")[0]["records"], 10)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))

    def test_ends_while_a_broker_is_cut_off(self):
        """It comes back with old producer ids, which the source's producers have too."""
        self.driver.create_topic("ids", [[1]])
        self.driver.produce("ids", 100)
        config = self.config("careful")
        link = self.link(config, "ids")
        self.assert_copied("ids")
        held = self.new_producer_id(self.target.address(2))
        self.write_as(self.cluster.bootstrap, "ids", held + 1)
        self.assert_copied("ids")
        self.addCleanup(self.target.start_broker, 2)
        self.addCleanup(self.target.kill, 2)
        os.kill(self.target.pid(2), signal.SIGSTOP)
        self.assertIn("broker 2 of the target is absent", self.check(EXIT_DONE, "mirror", "promote", "--target-config", config).stdout)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        os.kill(self.target.pid(2), signal.SIGCONT)
        self.assertEqual(self.new_producer_id(self.target.address(2)), held + 1)
        self.write_as(self.target.address(1), "ids", held + 1)
        self.assertEqual(self.target.driver.consume("ids")[0]["records"], 102)

    def test_ends_whatever_producer_ids_the_source_has(self):
        """`lead` gives out ids up to 2^62, and an old cluster has had millions of producers. Promote must end in time with both."""
        source = self.lead("aged", "--auto-create")
        address = source.address
        subprocess.run([program(), "produce", "--bootstrap-server", address, "--topic", "aged"], input=b"of a producer of lead\n" * 100, check=True)
        self.write_as(address, "aged", 3_000_000)
        config = self.config("unhurried")
        link = self.link(config, "aged", source=address)
        wait_until(lambda: "1/1 partitions caught up, lag 0" in link.stdout, "all of it")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertIn("new producers at the target get ids above 3000000\n", link.output)
        self.target.driver.produce("aged", 10, properties={"enable.idempotence": "true"})
        self.assertEqual(self.target.driver.end_offsets("aged"), [111])
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
