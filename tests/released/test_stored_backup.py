"""A backup, as a release stored it, restores each of its restore points, takes more, and can be pruned."""

import json

from tests.released.program import ProgramTest
from tests.support.client import numbered
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, wait_until

# What the source had at each restore point: see write_backup in write_log_dirs.py.
LATER_GROUPS = {"readers": {("orders", 0): (15, "second")}, "auditors": {("orders", 1): (2, "")}}
RESTORE_POINTS = [
    {"records": {"orders": [range(10), range(10)], "deleted": [range(10)]},
     "groups": {"readers": {("orders", 0): (4, "first")}}, "max.message.bytes": "2000"},
    {"records": {"orders": [range(20), range(10)], "deleted": [range(10)], "truncated": [range(20)]},
     "groups": LATER_GROUPS, "max.message.bytes": "3000"},
    {"records": {"orders": [range(10, 20), range(20)], "truncated": [range(13)]},
     "groups": LATER_GROUPS, "max.message.bytes": "3000"},
]
ADDED_POINT = {"records": {"orders": [range(10, 25), range(20)], "truncated": [range(13)]},
               "groups": LATER_GROUPS | {"readers": {("orders", 0): (22, "added")}}, "max.message.bytes": "4000",
               "defaults": {"cleanup.policy": "delete", "delete.retention.ms": "86400000", "min.compaction.lag.ms": "0", "retention.bytes": "-1"}}


class BackupTest(ProgramTest):
    archive = "log_dirs_3.tar.xz"
    all_points_file = "restore-points"
    stored_defaults = {}

    def setUp(self):
        super().setUp()
        self.backup = self.dir / "backup"
        self.times = (self.dir / "restore-points").read_text().split()
        self.all_times = (self.dir / self.all_points_file).read_text().split()

    def listed_times(self, marked=False):
        listed = self.lines(self.check(EXIT_DONE, "backup", "list", self.backup, "--format", "json"), "moment")
        return [line["moment"] for line in listed if line["marked"] == marked]

    def data_objects(self):
        return {path: path.read_bytes() for path in (self.backup / "data").rglob("*") if path.is_file()}

    def assert_restores(self, time, expected):
        name = f"restored-{len(list(self.dir.glob('restored-*')))}"
        self.check(EXIT_DONE, "restore", self.backup, "--at", time, "--log-dir", self.dir / name)
        settings = json.loads((self.dir / name / "slipstream-source.json").read_text())["topics"]["orders"]["settings"]
        own = {"retention.ms": "3153600000000", "max.message.bytes": expected["max.message.bytes"]}
        self.assertEqual(settings, expected.get("defaults", self.stored_defaults) | own)
        leader, client = self.serve(name)
        self.assertEqual(
            {topic: [client.read(topic, index) for index in range(len(partitions))] for topic, partitions in client.topics().items()},
            {topic: [numbered(topic, index, numbers) for index, numbers in enumerate(ranges)] for topic, ranges in expected["records"].items()})
        self.assertEqual({group: client.committed(group) for group in client.groups()}, expected["groups"])
        self.stop(leader)

    def test_every_restore_point_restores(self):
        self.assertEqual(self.listed_times(), self.all_times)
        for time, expected in zip(self.times, RESTORE_POINTS, strict=True):
            with self.subTest(time=time):
                self.assert_restores(time, expected)
        self.check(EXIT_DONE, "verify", self.backup, self.dir / "backed-up", "--records")

    def test_a_restore_point_restores_into_a_cluster(self):
        leader, client = self.serve("running")
        address = leader.address
        self.check(EXIT_DONE, "restore", self.backup, "--target", address)
        self.assertEqual(list(client.read("orders", 0).values()), list(numbered("orders", 0, range(10, 20)).values()))
        self.assertEqual(client.committed("readers"), {("orders", 0): (5, "second")})
        self.assertIn(": identical", self.check(EXIT_DONE, "verify", self.backup, f"kafka://{address}/.*", "--records").stdout)

    def test_a_restore_point_that_was_only_marked_restores(self):
        marked = self.listed_times(marked=True)[0]
        self.check(EXIT_DONE, "restore", self.backup, "--at", marked, "--log-dir", self.dir / "marked")
        self.assertIn(b" of pruned-0", read_log(self.dir / "marked" / "pruned-0"))

    def test_lost_records_are_appended_to_topics_in_use(self):
        _, client = self.serve("backed-up")
        client.create("deleted")
        client.set("deleted", "retention.ms", -1)
        client.put("deleted", 0, [("key", "new")])
        for _ in range(2):
            self.check(EXIT_DONE, "restore", self.backup, "--target", client.address, "--topic", "orders,deleted", "--append")
            self.assertEqual(list(client.read("deleted", 0).values()), ["new", *numbered("deleted", 0, range(10)).values()])
            self.assertEqual(list(client.read("orders", 0).values()), list(numbered("orders", 0, [*range(10, 20), *range(10)]).values()))
            self.assertEqual(client.read("orders", 1), numbered("orders", 1, range(20)))

    def test_the_backup_resumes_and_is_pruned(self):
        stored = self.data_objects()
        _, client = self.serve("backed-up")
        client.produce("orders", 0, range(20, 25))
        client.commit("readers", "orders", 0, 22, "added")
        client.set("orders", "max.message.bytes", 4000)
        run = self.check(EXIT_DONE, "backup", "--bootstrap-server", client.address, "--to", self.backup, "--until", "caught-up", "--format", "json")
        (end,) = self.lines(run, "end")
        self.assertEqual(end["records"], 5, "it copies only the new records")
        self.assertLess(stored.items(), self.data_objects().items())
        times = [*self.times, end["newest_moment"]]
        self.assertEqual(self.listed_times(), [*self.all_times, times[-1]])
        for time, expected in zip(times, [*RESTORE_POINTS, ADDED_POINT], strict=True):
            self.assert_restores(time, expected)

        def prune():
            self.check(EXIT_DONE, "backup", "prune", self.backup, "--keep", "1s", "--grace", 0)
            return self.listed_times()

        wait_until(lambda: prune() == times[-1:], "the added restore point is a second old, and the only one")
        self.assertNotIn(b" of pruned-0", b"".join(self.data_objects().values()))
        self.assertIn(b" of pruned-0", b"".join(stored.values()))
        self.assert_one_line(EXIT_CANNOT_START, ["at or before"], "restore", self.backup, "--check", "--at", self.times[-1])
        self.assert_restores(times[-1], ADDED_POINT)

    def test_a_backup_of_kafka_restores_transactions_and_groups(self):
        run = self.check(EXIT_DONE, "restore", self.dir / "backup-of-kafka", "--log-dir", self.dir / "restored", "--format", "json")
        (end,) = self.lines(run, "end")
        self.assertEqual((end["commit_markers"], end["abort_markers"]), (0, 0), "all transactions had ended")
        self.assertEqual(read_log(self.dir / "restored" / "ledger-0"), read_log(self.dir / "target" / "ledger-0"))
        _, client = self.serve("restored")
        self.assertEqual(client.offset("ledger", 0), 15)
        self.assertEqual(client.committed("readers"), {("ledger", 0): (6, "")})


class FourthBackupTest(BackupTest):
    archive = "log_dirs_4.tar.xz"
    all_points_file = "all-restore-points"
    stored_defaults = ADDED_POINT["defaults"]
