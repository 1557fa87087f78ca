"""The log dirs of lead and follow, as a release stored them, open whole and take more. write_log_dirs.py says what they hold."""

import shutil

from tests.released.program import ProgramTest
from tests.support.client import BROKER, KafkaError, numbered
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE, wait_until

CENTURY_MS = "3153600000000"


class SingleTest(ProgramTest):
    archive = "log_dirs_3.tar.xz"

    def assert_groups(self, client, audited=(12, "a note")):
        self.assertEqual(client.groups(), ["auditors", "patient", "readers"])
        self.assertEqual(client.committed("readers"), {("orders", 0): (20, ""), ("orders", 1): (20, "")})
        self.assertEqual(client.committed("auditors"), {("orders", 0): audited})
        self.assertEqual(client.committed("patient"), {("orders", 1): (3, "")})

    def test_all_files_are_intact(self):
        for name in ("single", "followed"):
            self.check(EXIT_DONE, "dump", self.dir / name, "--deep")

    def test_records_are_served_and_more_are_taken(self):
        idempotent = read_log(self.dir / "single" / "idempotent-0")
        for end in (30, 40):
            leader, client = self.serve("single")
            self.assertEqual({topic: len(partitions) for topic, partitions in client.topics().items()}, {"orders": 2, "latest": 1, "idempotent": 1})
            self.assertEqual(client.read("orders", 0), numbered("orders", 0, range(5, end)))
            self.assertEqual(client.read("orders", 1), numbered("orders", 1, range(20)))
            self.assertEqual(client.offset("idempotent", 0), end)
            client.produce("orders", 0, range(end, end + 10))
            client.produce("idempotent", 0, range(end, end + 10))
            self.stop(leader)
        self.assertTrue(read_log(self.dir / "single" / "idempotent-0").startswith(idempotent))
        self.check(EXIT_DONE, "dump", self.dir / "single", "--deep")

    def test_compaction_resumes(self):
        _, client = self.serve("single")
        self.assertLessEqual(numbered("latest", 0, range(20, 30)).items(), client.read("latest", 0).items())
        client.produce("latest", 0, range(30, 35))  # in a new segment, which lets the cleaner have the one before
        wait_until(lambda: client.read("latest", 0) == numbered("latest", 0, range(20, 35)), "the older values are compacted away")

    def test_groups_keep_their_offsets_and_commit_more(self):
        leader, client = self.serve("single")
        self.assert_groups(client)
        client.commit("auditors", "orders", 0, 25, "later")
        self.stop(leader)
        _, client = self.serve("single")
        self.assert_groups(client, audited=(25, "later"))

    def test_settings_hold_and_can_be_changed(self):
        orders = {"retention.ms": CENTURY_MS, "max.message.bytes": "2000"}
        latest = {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0.01"}
        broker = {"log.cleaner.backoff.ms": "100", "leader.replication.throttled.rate": "50000000"}
        leader, client = self.serve("single")
        self.assertEqual([client.settings("orders"), client.settings("latest"), client.settings("1", BROKER)], [orders, latest, broker])
        with self.assertRaisesRegex(KafkaError, "error code 10$"):  # MESSAGE_TOO_LARGE
            client.produce("orders", 1, range(20, 120))
        client.set("orders", "max.message.bytes", 9000)
        client.set("1", "log.cleaner.backoff.ms", 200, BROKER)
        self.stop(leader)
        _, client = self.serve("single")
        orders["max.message.bytes"], broker["log.cleaner.backoff.ms"] = "9000", "200"
        self.assertEqual([client.settings("orders"), client.settings("latest"), client.settings("1", BROKER)], [orders, latest, broker])
        client.produce("orders", 1, range(20, 120))

    def test_follow_resumes_its_copy(self):
        before = read_log(self.dir / "followed" / "orders-0")
        _, client = self.serve("single")
        client.produce("orders", 0, range(30, 40))
        run = self.check(EXIT_DONE, "follow", "--bootstrap-server", client.address, "--topic", "orders", "--log-dir", self.dir / "followed",
                         "--until", "caught-up", "--format", "json")
        (end,) = self.lines(run, "end")
        self.assertEqual((end["records"], end["truncations"]), (10, 0))
        self.assertTrue(read_log(self.dir / "followed" / "orders-0").startswith(before))
        self.assertIn(": identical\n", self.check(EXIT_DONE, "verify", f"kafka://{client.address}/orders", self.dir / "followed").stdout)

    def test_a_copy_is_handed_over_with_groups_and_settings(self):
        followed = self.dir / "followed"
        for name in ("meta.properties", "bootstrap.checkpoint"):  # what kafka-storage format writes
            shutil.copy(self.dir / "target" / name, followed)
        self.check(EXIT_DONE, "hand-over", followed)
        offsets = b"".join(map(read_log, followed.glob("__consumer_offsets-*")))
        for text in (b"readers", b"auditors", b"patient", b"a note"):
            self.assertIn(text, offsets)
        self.assertIn(f"retention.ms={CENTURY_MS}", (followed / "slipstream-apply-retention.sh").read_text())


class ClusterTest(ProgramTest):
    archive = "log_dirs_3.tar.xz"

    def start_cluster(self):
        """Returns the processes, and their clients by broker id. The ports differ from those of the release's run."""
        controller, client = self.serve("broker1", "--controller")
        processes, clients = [controller], {1: client}
        for broker in (2, 3):
            process, clients[broker] = self.serve(f"broker{broker}", "--join", client.address, "--broker-id", broker)
            processes.insert(0, process)  # the controller stops last

        def is_settled():
            try:
                views = [each.topics() for each in clients.values()]
            except ConnectionResetError:  # the broker has not heard from the controller yet
                return False
            replicas = {topic: [partition.replicas for partition in partitions] for topic, partitions in views[0].items()}
            return (all(view == views[0] for view in views)
                    and replicas == {"shared": [[1, 2, 3], [2, 3, 1], [3, 1, 2]], "reassigned": [[1, 3]]}
                    and all(each.leader in each.isr == sorted(each.replicas) for partitions in views[0].values() for each in partitions))

        wait_until(is_settled, lambda: f"all replicas are in sync and reassigned: {client.topics()}")
        return processes, clients

    def test_the_cluster_catches_up_and_replicates_more(self):
        unwanted = [self.dir / "broker3" / "deleted-0", self.dir / "broker2" / "reassigned-0"]
        self.assertTrue(all(path.exists() for path in unwanted))
        for end, audited in ((30, (17, "a note")), (40, (30, ""))):
            processes, clients = self.start_cluster()
            wait_until(lambda: not any(path.exists() for path in unwanted), "the deletion and the reassignment have finished")
            for client in clients.values():
                self.assertEqual(client.settings("shared"), {"min.insync.replicas": "2", "retention.ms": CENTURY_MS})
            self.assertEqual(clients[1].committed("auditors"), {("shared", 2): audited})
            clients[1].commit("auditors", "shared", 2, end)
            for topic, first in (("shared", end), ("reassigned", end - 10)):
                for index, partition in enumerate(clients[1].topics()[topic]):
                    clients[partition.leader].produce(topic, index, range(first, first + 10))
                    self.assertEqual(clients[partition.leader].read(topic, index), numbered(topic, index, range(first + 10)))
            self.stop(*processes)
        for partition, followers in (("shared-0", (2, 3)), ("shared-1", (2, 3)), ("shared-2", (2, 3)), ("reassigned-0", (3,))):
            for broker in followers:
                self.assertEqual(read_log(self.dir / f"broker{broker}" / partition), read_log(self.dir / "broker1" / partition))


class FourthSingleTest(SingleTest):
    archive = "log_dirs_4.tar.xz"


class FourthClusterTest(ClusterTest):
    archive = "log_dirs_4.tar.xz"
