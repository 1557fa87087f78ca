"""Mirrors, links and restores that commit fc9cbe7a began are resumed: scripts/test --long notes.

SLIPSTREAM_OLDER names the program of that commit.
"""

import os
from unittest import mock

from tests.support.client import Client
from tests.support.leader_backups import DAMAGES, RestoreTestCase, numbered
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from tests.support.two_leaders import TwoLeadersTestCase
from tests.system.kafka.links import TopicsTestCase
from tests.tools.restore.appends import AppendTestCase, old

OLDER = os.environ["SLIPSTREAM_OLDER"]
PARTITIONS = [(topic, partition) for topic in ("parcels", "users") for partition in range(2)]


class OlderMirrorTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.source.delete("orders")
        self.source.create("parcels", 2)
        self.source.create("users", 2)
        self.source.set("users", "cleanup.policy", "compact,delete")
        self.end = 0
        self.write_ten()
        self.delete_before(3)  # so that the copy has other offsets

    def write_ten(self):
        for topic, partition in PARTITIONS:
            self.source.put(topic, partition, [(f"key{number}", str(number)) for number in range(self.end, self.end + 10)])
        self.end += 10

    def delete_before(self, offset):
        for topic, partition in PARTITIONS:
            self.source.delete_records(topic, partition, offset)

    def assert_copied_once(self):
        for each in PARTITIONS:
            self.assertEqual(list(self.target.read(*each).values()), [str(number) for number in range(3, self.end)], each)

    def join_group(self, command=None):
        run = self.start(*self.mirror_args("--group-id", "copiers"), command=command)
        self.addCleanup(run.kill)
        return run

    def copy_ten_with(self, *runs):
        """Waits until each mirror has its share of the partitions, and then until they have copied new records."""
        share = len(PARTITIONS) // len(runs)
        for run, seen in [(run, len(run.stdout)) for run in runs]:
            self.wait_while_running(run, lambda run=run, seen=seen: f"{share}/{share} partitions caught up" in run.stdout[seen:], "its share", 0.1)

        self.write_ten()
        wait_until(lambda: all(self.target.offset(*each) >= self.end - 3 for each in PARTITIONS), lambda: "\n".join(map(str, runs)))
        self.assert_copied_once()

    def test_a_mirror_resumes_with_no_record_left_to_compare(self):
        self.check(EXIT_DONE, *self.mirror_args("--until", "caught-up"), command=OLDER)
        self.write_ten()
        self.delete_before(10)
        self.source.commit("billing", "parcels", 0, 15)

        self.mirror("--group", "billing")
        self.assert_copied_once()
        self.assertEqual(self.target.group_offsets("billing"), {("parcels", 0): 12})

    def test_partitions_move_both_ways_in_a_mixed_group(self):
        running = self.join_group(OLDER)
        self.copy_ten_with(running)
        for command in None, OLDER:
            joining = self.join_group(command)
            self.copy_ten_with(running, joining)
            self.assertEqual(running.terminate(), EXIT_DONE, str(running))
            self.copy_ten_with(joining)
            running = joining


class OlderRestoreTest(RestoreTestCase):
    DAYS = (*numbered("monday"), *numbered("tuesday"), *numbered("wednesday"))

    def setUp(self):
        super().setUp()
        self.last_object = self.back_up_three_days()[2]
        self.use_leader("target")

    def back_up(self):
        self.check(EXIT_DONE, *self.backup_args("--until", "caught-up"), command=OLDER)

    def begin_restore(self, *flags):
        """The older program stops at a damaged object, which is then repaired."""
        whole = self.last_object.read_bytes()
        DAMAGES["changed"](self.last_object)
        self.check(EXIT_DIVERGENCE, "restore", self.location, *flags, command=OLDER)
        self.last_object.write_bytes(whole)

    def test_a_restore_into_a_cluster_resumes(self):
        self.begin_restore("--target", self.address)
        self.assertEqual(self.consume("orders"), [*self.DAYS[:200]])
        self.into_cluster()
        self.assertEqual(self.consume("orders"), [*self.DAYS])

    def test_a_restore_into_a_log_dir_resumes(self):
        self.begin_restore("--log-dir", self.restored)
        self.assertIn("resuming an earlier run", self.check(EXIT_DONE, "restore", self.location, "--log-dir", self.restored).stdout)
        self.assertIn(": identical", self.check(EXIT_DONE, "verify", self.home / "source", self.restored).stdout)


class OlderAppendTest(AppendTestCase):
    def test_a_killed_append_resumes(self):
        self.lose_topic(count=100)
        with mock.patch.dict(os.environ, SLIPSTREAM=OLDER):
            self.kill_after_write(2, "--append")
        self.assertIn(len(self.values()), range(2, 101))

        self.append()
        self.assertEqual(self.values(), ["new", *old(range(100))])


class OlderLinkTest(TopicsTestCase):
    def test_a_link_resumes_its_copies_and_leaves_promoted_topics(self):
        source, target = self.lead("source").client, Client(self.target.bootstrap)
        copies, promoted = ("created", "was-empty"), "promoted"
        for topic in *copies, promoted:
            source.create(topic)
            source.set(topic, "retention.ms", 123_456_789)
            source.produce(topic, 0, range(10))
        self.addCleanup(self.target.driver.delete_all_topics)  # once the link has ended
        self.target.driver.create_topic("was-empty", [[1]])
        config = self.config("older")

        older = self.start("mirror", "--mode", "link", "--source", source.address, "--target-config", config, "--topic", ".*", command=OLDER)
        self.wait_until_caught_up(older, 3)
        self.check(EXIT_DONE, *self.promote_args(config, promoted), command=OLDER)
        older.kill()
        for topic in copies:
            source.produce(topic, 0, range(10, 20))
        target.put(promoted, 0, [("written", "at the target")])

        link = self.link(config, ".*", source=source.address)
        self.wait_until_caught_up(link, len(copies))
        self.promote(config)
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        for topic in copies:
            self.assert_promoted(topic)
            self.assertEqual(target.read(topic, 0), source.read(topic, 0))
        self.assertEqual(target.settings("created")["retention.ms"], "123456789")
        self.assertEqual(target.read(promoted, 0), source.read(promoted, 0) | {10: "at the target"})
