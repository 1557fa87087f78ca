"""Objects are lost, cut off or changed: a restore rescues what is whole, and the next backup copies the rest again."""

import json
import shutil
import signal
import urllib.request

from tests.support.leader_backups import DAMAGES, RestoreTestCase, numbered
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, EXIT_USAGE, wait_until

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
                run = self.check(EXIT_DIVERGENCE, *self.backup_args("--until", "caught-up", *(["--recheck"] if name == "changed" else [])))
                self.assertIn("the store has lost records", run.stderr)
                self.assertEqual(self.in_backup(), ALL_DAYS)
        self.assertEqual(self.check(EXIT_DONE, *self.backup_args("--until", "caught-up", "--recheck")).stderr, "")

    def test_a_lost_entry_costs_only_its_own_records(self):
        self.back_up_three_days()
        shutil.rmtree(self.location / "state")
        self.objects("log")[4].unlink()  # each run stores three entries, and the second has the records
        self.assertIn("--accept-gaps", self.check(EXIT_DIVERGENCE, "restore", self.location, "--check").stderr)
        self.assertIn("offsets 100 to 199", self.into_cluster("--rename", "orders=rescued", "--accept-gaps").stderr)
        self.assertEqual(self.consume("rescued"), numbered("monday") + numbered("wednesday"))
        self.assertIn("the catalog has lost an entry", self.check(EXIT_DIVERGENCE, *self.backup_args("--until", "caught-up")).stderr)
        self.assertEqual(self.in_backup(), ALL_DAYS)
        listed = self.lines(self.check(EXIT_DONE, "backup", "list", self.location, "--format", "json"), "moment")
        self.assertEqual([line["partitions_lacking"] for line in listed], [0, 1, 0])
        for line, code in zip(listed, (EXIT_DONE, EXIT_GAP, EXIT_DONE)):
            self.check(code, "restore", self.location, "--check", "--at", line["moment"])

    def test_a_running_backup_fills_an_emptied_place_again(self):
        self.back_up_three_days()
        backup = self.start(*self.backup_args("--interval", "200ms", "--http", "127.0.0.1:0"))
        address = backup.wait_for_output(r"status on (http://\S+/)")[1]
        wait_until(lambda: len(self.objects("log")) > 12, lambda: f"moments of {backup}")
        backup.process.send_signal(signal.SIGSTOP)
        for path in self.objects(""):
            if path.parent.name != ".temporary":
                path.unlink()
        backup.process.send_signal(signal.SIGCONT)
        backup.wait_for_output("the store has lost records")
        with urllib.request.urlopen(f"{address}metrics", timeout=30) as response:
            self.assertRegex(response.read().decode(), r"\nslipstream_backup_lost_ranges\S* [1-9]")
        wait_until(lambda: self.start("restore", self.location, "--check").wait() == EXIT_DONE, lambda: f"a whole moment of {backup}")
        self.assertEqual(self.in_backup(), ALL_DAYS)
        self.assertEqual(backup.terminate(), EXIT_DONE)

    def test_an_old_backup_fails_max_age(self):
        self.produce("orders", "a")
        self.back_up()
        for command in (("restore", self.location, "--check"), ("verify", self.location, f"kafka://{self.address}/.*")):
            self.assertRegex(self.check(EXIT_DONE, *command, "--max-age", "1h").stdout, r"the newest restore point is \d+ s old")
            self.assert_one_line(EXIT_DIVERGENCE, ["--max-age is 1ms"], *command, "--max-age", "1ms")
            self.assert_one_line(EXIT_USAGE, ["--max-age", "unit"], *command, "--max-age", "7")
