"""A restore that a release left unfinished resumes. write_unfinished_restores in write_log_dirs.py says what there is."""

from tests.released.program import ProgramTest, change_byte, object_with
from tests.support.client import numbered
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE
from tests.support.record_batches import values_in

RESTORED = numbered("orders", 0, range(30))  # a restore that began again would take the newer restore point, with 40 records


class UnfinishedRestoreTest(ProgramTest):
    archive = "log_dirs_4.tar.xz"

    def restore(self, *words):
        self.assertIn("resuming an earlier run", self.check(EXIT_DONE, "restore", self.dir / "thirds", *words).stdout)

    def assert_serves_the_restore_point(self, client):
        self.assertEqual(client.read("orders", 0), RESTORED)
        self.assertEqual(client.committed("readers"), {("orders", 0): (25, "")})

    def test_a_log_dir_keeps_its_records_and_restore_point(self):
        self.assertEqual(values_in(read_log(self.dir / "unfinished" / "orders-0")), numbered("orders", 0, range(20)))
        change_byte(object_with(self.dir / "thirds", "record 0 of"))  # a second download would fail
        self.restore("--topic", "orders", "--log-dir", self.dir / "unfinished")
        self.assert_serves_the_restore_point(self.serve("unfinished")[1])

    def test_a_hole_in_a_log_dir_is_filled(self):
        log_dir = self.dir / "unfinished-with-hole"
        self.assertEqual(list(values_in(read_log(log_dir / "orders-0"))), [*range(10), *range(20, 30)])
        self.restore("--log-dir", log_dir)
        _, client = self.serve(log_dir.name)
        self.assert_serves_the_restore_point(client)
        self.assertEqual(client.read("wide", 0), {0: "x" * 200_000})

    def test_a_cluster_gets_each_record_once(self):
        _, client = self.serve("unfinished-cluster")
        self.assertEqual((client.read("orders", 0), client.committed("readers")), (numbered("orders", 0, range(10)), {}))
        self.restore("--topic", "orders", "--target", client.address)
        self.assert_serves_the_restore_point(client)
