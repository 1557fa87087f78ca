"""The damage that a release has noted in a backup stays known. write_damage_notes in write_safeguards.py says what it is."""

from tests.released.archived_entry import FIRST_ENTRY, WITH_S3_LOGIN, serve_with_archived_entry
from tests.released.program import ProgramTest
from tests.support.client import numbered
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE


class DamageNotesTest(ProgramTest):
    archive = "log_dirs_6.tar.xz"

    def listed(self, backup):
        return self.check(EXIT_DONE, "backup", "list", self.dir / backup).stdout

    def test_the_finding_of_a_prune_is_listed(self):
        self.assertIn(f"{FIRST_ENTRY} has changed", self.listed("noted-by-prune"))

    def test_a_bad_sector_is_listed(self):
        self.assertRegex(self.listed("bad-sector"), r"(?m)^data/\S+ cannot be read$")  # a whole line: a stored warning has these words too

    def test_an_archived_entry_is_no_new_finding(self):
        with serve_with_archived_entry(self.dir / "archived") as location:
            run = self.check(EXIT_DIVERGENCE, "restore", *location, "--check", "--scrub", "1d", prefix=WITH_S3_LOGIN)
        self.assertIn(f"{FIRST_ENTRY} is archived", run.stderr)
        self.assertNotIn("--recheck", run.stderr)

    def test_all_records_can_be_read(self):
        for backup in "noted-by-prune", "bad-sector", "archived":
            with self.subTest(backup):
                run = self.check(EXIT_DONE, "consume", self.dir / backup, "--topic", "orders")
                self.assertEqual(run.stdout.splitlines(), list(numbered("orders", 0, range(20)).values()))
