"""An encrypted backup of a release restores and resumes. write_encrypted_backup in write_later_stores.py says what it has."""

from tests.released.program import ProgramTest
from tests.support.client import numbered
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DONE


class EncryptedBackupTest(ProgramTest):
    archive = "log_dirs_5.tar.xz"

    def opened_with(self, key):
        return self.dir / "encrypted", "--key-file", self.dir / f"{key}.key"

    def restore(self, key, *flags):
        self.check(EXIT_DONE, "restore", *self.opened_with(key), "--log-dir", self.dir / key, *flags)
        return self.serve(key)[1]

    def test_each_restore_point_restores_with_a_later_key(self):
        first = self.lines(self.check(EXIT_DONE, "backup", "list", *self.opened_with("used"), "--format", "json"), "moment")[0]
        self.assertEqual(self.restore("used", "--at", first["moment"]).read("orders", 0), numbered("orders", 0, range(10)))
        newest = self.restore("spare")
        self.assertEqual(newest.read("orders", 0), numbered("orders", 0, range(20)))
        self.assertEqual(newest.read("wide", 0), {0: "x" * 20_000})
        self.assertEqual(newest.committed("readers"), {("orders", 0): (15, "")})

    def test_the_backup_resumes_without_its_removed_key(self):
        _, source = self.serve("encrypted-source")
        source.produce("orders", 0, range(20, 25))
        run = self.check(EXIT_DONE, "backup", "-b", source.address, "--to", *self.opened_with("used"), "--until", "caught-up", "--format", "json")
        self.assertEqual(self.lines(run, "end")[0]["records"], 5)
        self.assertEqual(self.restore("spare").read("orders", 0), numbered("orders", 0, range(25)))
        self.assert_one_line(EXIT_AUTHENTICATION, ["wrong key"], "backup", "list", *self.opened_with("removed"))
