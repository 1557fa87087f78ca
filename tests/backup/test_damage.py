"""Objects are lost, cut off or changed: a restore rescues what is whole, and the next backup copies the rest again."""

import json
import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))

from program_runs import EXIT_DIVERGENCE, EXIT_DONE
from test_restore_to_cluster import RestoreTestCase, numbered

DAMAGES = {"lost": lambda path: path.unlink(),
           "cut": lambda path: path.write_bytes(path.read_bytes()[:100]),
           "changed": lambda path: path.write_bytes(path.read_bytes()[:200] + b"#" + path.read_bytes()[201:])}
ALL_DAYS = numbered("monday") + numbered("tuesday") + numbered("wednesday")


class DamageTest(RestoreTestCase):
    def in_backup(self):
        return self.check(EXIT_DONE, "consume", self.location, "--topic", "orders").stdout.splitlines()

    def test_the_whole_ranges_come_back(self):
        tuesday = self.back_up_three_days()[1]
        whole = tuesday.read_bytes()
        for name, damage in DAMAGES.items():
            with self.subTest(name):
                tuesday.write_bytes(whole)
                damage(tuesday)
                self.assertIn("orders-0 has lost offsets 100 to 199", self.check(EXIT_DIVERGENCE, "restore", self.location, "--check").stderr)
                self.assertIn("orders-0 has lost offsets 100 to 199", self.into_cluster("--rename", f"orders={name}", "--accept-gaps").stderr)
                self.assertEqual(self.consume(name), numbered("monday") + numbered("wednesday"))
                self.restore("--accept-gaps")
                log = b"".join(path.read_bytes() for path in (self.restored / "orders-0").glob("*.log"))
                self.assertEqual([day in log for day in (b"monday-99", b"tuesday", b"wednesday-99")], [True, False, True])

    def test_the_next_backup_copies_lost_records_again(self):
        self.back_up_three_days()
        for name, damage in DAMAGES.items():
            with self.subTest(name):
                plan = self.check(EXIT_DONE, "restore", self.location, "--dry-run", "--format", "json")
                damage(self.location / json.loads(plan.stdout)["objects"][1])
                run = self.check(EXIT_DONE, *self.backup_args("--until", "caught-up", *(["--recheck"] if name == "changed" else [])))
                self.assertIn("the store has lost records", run.stderr)
                self.assertEqual(self.in_backup(), ALL_DAYS)
        self.assertEqual(self.check(EXIT_DONE, *self.backup_args("--until", "caught-up", "--recheck")).stderr, "")
