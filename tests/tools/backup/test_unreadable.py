"""Some rows of damage_table.py, and disks that fail as a whole."""

from tests.support.client import Client
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DONE, EXIT_RUNTIME
from tests.tools.backup.damage_table import AWS, DamageTable


class UnreadableTest(DamageTable):
    def test_a_sample_of_the_table(self):
        rows = [("data", "bad sector"), ("data", "archived"), ("state without entries", "archived"), ("entry", "changed")]
        self.run_table(rows, is_encrypted=False)

    def test_a_range_needs_its_archived_restore_points(self):
        self.produce("orders", "monday")
        self.night()
        self.bucket.archived = {*self.objects("log"), *self.objects("state")}
        self.produce("orders", "tuesday")
        self.delete_records("orders", 1)
        self.night()
        self.place, self.environment = ("s3://bucket/backup", *self.bucket.flags), AWS
        Client(self.address).create("in-use")
        for name, *append in (("new",), ("in-use", "--append")):
            flags = ("--target", self.address, "--topic", "orders", "--rename", f"orders={name}", "--from-offset", 0, *append)
            self.bucket.is_retrieved = False
            self.assertIn("--accept-gaps", self.run_on_store(EXIT_AUTHENTICATION, "restore", *flags).stderr)
            self.bucket.is_retrieved = True
            self.run_on_store(EXIT_DONE, "restore", *flags)
            self.assertEqual(self.consume(name), ["monday", "tuesday"])

    def test_a_disk_that_reads_nothing_is_an_outage(self):
        self.produce("orders", "monday")
        self.night()
        self.bad_disk(f"BAD_PATH={self.location}")
        restore = self.start("restore", self.location, "--check", "--accept-gaps", prefix=("env", *self.environment))
        restore.wait_for_output("backup.json: Input/output error; trying again")
        restore.kill()

    def test_a_full_disk_loses_only_what_is_due(self):
        self.produce("orders", "monday")
        self.encrypt()
        self.produce("orders", "tuesday")
        self.delete_records("orders", 1)
        self.night()
        (monday, tuesday), before = self.objects("data"), self.objects("")
        self.bad_disk(f"FULL_WHILE={monday}")
        self.assertIn("--grace 0", self.prune_all_but_newest(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.objects(""), before)

        self.run_on_store(EXIT_DONE, "backup prune", "--keep", "1s", "--grace", 0)
        self.assertEqual(self.objects("data"), [tuesday])
        self.run_on_store(EXIT_DONE, "restore", "--check", "--scrub", "1d")
