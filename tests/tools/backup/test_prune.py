"""What a prune deletes, when, and what it says. Time passes by making all times in the backup earlier."""

import gzip
import json
import shutil
import urllib.request

from tests.support.leader_backups import LeaderBackupTestCase
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_USAGE, wait_until


def earlier(value, ms):
    if isinstance(value, list):
        return [earlier(each, ms) for each in value]
    if isinstance(value, dict):
        return {name: each - ms if name == "time" else earlier(each, ms) for name, each in value.items()}
    return value


class PruneTest(LeaderBackupTestCase):
    def pass_days(self, days):
        ms = int(days * 86_400_000)
        for path in self.objects("log") + self.objects("state"):
            path.write_bytes(gzip.compress(json.dumps(earlier(json.loads(gzip.decompress(path.read_bytes())), ms)).encode()))
        for path in self.objects("horizon"):
            path.write_text(json.dumps(earlier(json.loads(path.read_text()), ms)))

    def nights(self, count):
        """Each night has an object that only its moment needs. The last night was a day ago."""
        for night in range(count):
            self.produce("orders", f"night {night}")
            self.delete_records("orders", night)
            self.back_up()
            self.pass_days(1)

    def prune(self, *flags):
        return self.lines(self.check(EXIT_DONE, "backup", "prune", self.location, "--format", "json", *flags), "end")[0]

    def listed(self, field="moment"):
        return [line[field] for line in self.lines(self.check(EXIT_DONE, "backup", "list", self.location, "--format", "json"), "moment")]

    def assert_all_restore(self):
        for moment in self.listed():
            self.check(EXIT_DONE, "restore", self.location, "--check", "--at", moment)

    def assert_nothing_is_deleted(self, *words):
        before = self.objects("")
        self.assert_one_line(EXIT_DIVERGENCE, ["nothing is deleted", *words], "backup", "prune", self.location, "--keep", "3d", "--grace", 0)
        self.assertEqual(set(self.objects("")), {*before, *self.objects("damaged")})

    def test_marked_moments_stay_usable_until_they_are_deleted(self):
        self.produce("forever", "old but needed")
        self.back_up()
        self.nights(5)
        times, stored = self.listed(), self.objects("")
        self.assertEqual(self.prune("--keep", "4d", "--dry-run", "--grace", 0)["deleted_moments"], 2)
        self.assertEqual(self.objects(""), stored)

        marked = self.prune("--keep", "4d")
        self.assertEqual([marked[name] for name in ("noted", "noted_moments", "noted_from", "noted_to", "oldest_moment", "deleted", "held")],
                         [1, 2, times[0], times[1], times[2], 0, False])
        self.assertEqual(self.listed("marked"), [True] * 2 + [False] * 4)
        self.assertIn("marked for deletion", self.check(EXIT_DONE, "restore", self.location, "--check", "--at", times[1]).stderr)
        self.assert_all_restore()

        self.pass_days(1)
        gone = self.listed()[1]
        said = self.check(EXIT_DONE, "backup", "prune", self.location, "--keep", "5d").stdout
        self.assertRegex(said, r"deleted 1 objects, .*, and 2 of 6 restore points: \d{4}-.* to \d{4}-")
        self.assertEqual((self.listed("marked"), len(self.objects("data"))), ([False] * 4, 5))
        self.assert_one_line(EXIT_CANNOT_START, ["no restore point at or before"], "restore", self.location, "--check", "--at", gone)
        self.assert_all_restore()
        self.assertIn(": identical", self.check(EXIT_DONE, "verify", self.location, f"kafka://{self.address}/.*", "--records").stdout)

        shutil.rmtree(self.location / "pruned")  # as after the prune of an earlier release
        self.assertEqual(len(self.listed()), 4)
        self.assertEqual(self.prune("--keep", "30d")["withdrawn"], 0)
        self.assert_all_restore()

    def test_a_file_that_asks_for_a_dry_run_changes_nothing(self):
        self.nights(3)
        config, stored = self.home / "backup.properties", self.objects("")
        config.write_text(f"to={self.location}\nkeep.ms=1s\ndry.run=true\n")
        for command in (("backup", "prune", "--grace", 0), ("restore", "--log-dir", self.home / "unwritten"), ("restore", "--target", self.address)):
            self.assert_one_line(EXIT_USAGE, ["dry.run=true", "--dry-run"], *command, "--config", config)
        self.check(EXIT_DONE, "backup", "prune", "--grace", 0, "--config", config, "--dry-run")
        self.assertEqual(self.objects(""), stored)
        self.assertFalse((self.home / "unwritten").exists())

    def test_an_interrupted_prune_lists_only_whole_moments_and_is_finished(self):
        self.nights(4)
        before = shutil.copytree(self.location, self.home / "before")
        self.prune("--keep", "2d", "--grace", 0)
        after = self.objects("")
        for folder in ("log", "state"):
            shutil.copytree(before / folder, self.location / folder, dirs_exist_ok=True)
        self.assertEqual(len(self.listed()), 2)
        self.assert_all_restore()
        self.prune("--keep", "30d")
        self.assertEqual(self.objects(""), after)

    def test_a_nightly_backup_says_what_it_marks_and_waits_a_week_for_most(self):
        self.nights(6)

        def night():
            return self.check(EXIT_DONE, *self.backup_args("--until", "caught-up", "--quiet", "--keep", "1h")).stderr

        self.assertRegex(night(), r"prune marked 5 objects, .*, and 5 of 7 restore points: .*\n"
                                  r".*--keep 1h deletes more than half.*postponed by a week")
        self.pass_days(6.9)
        self.assertIn("postponed by a week", night())
        self.assertEqual(len(self.listed()), 8)
        self.pass_days(0.1)
        self.assertIn("prune deleted 5 objects", night())

    def test_a_longer_keep_takes_the_marks_back(self):
        self.nights(4)
        for longer in ("30d", -1):
            self.back_up("--keep", "1h")
            self.pass_days(8)
            pruned = self.prune("--keep", longer)
            self.assertEqual((pruned["withdrawn"], pruned["deleted"], pruned["noted_moments"]), (1, 0, 0))
            self.assertNotIn(True, self.listed("marked"))
        self.assert_all_restore()

    def test_the_metric_shows_the_marks_of_any_prune(self):
        self.produce("orders", "a")
        backup = self.start(*self.backup_args("--interval", "100ms"))
        wait_until(lambda: (self.location / "log").exists() and len(self.objects("log")) > 80, lambda: f"80 moments of {backup}")
        backup.terminate()
        self.pass_days(2)
        for keep in (["--keep", "1d"], []):
            backup = self.start(*self.backup_args("--http", "127.0.0.1:0", "--interval", "300ms", *keep))
            address = backup.wait_for_output(r"status on (http://\S+/)")[1]

            def metrics(address=address):
                with urllib.request.urlopen(f"{address}metrics", timeout=30) as response:
                    return response.read().decode()

            wait_until(lambda: "\nslipstream_backup_moments_held 0\n" not in metrics(), lambda backup=backup: f"the metric of {backup}")
            backup.terminate()

    def test_a_wrong_clock_deletes_nothing_and_is_shown(self):
        self.nights(3)
        for days in (365, -365):  # by which the clock is ahead
            self.pass_days(days)
            self.back_up("--keep", "30d")
            self.pass_days(-days)
            self.back_up("--keep", "30d")
        self.assertEqual(self.prune("--grace", 0)["deleted_moments"], 0)
        self.assertEqual(self.listed("out_of_order"), [False, False, False, True, False, True, False])
        self.assertEqual(self.check(EXIT_DONE, "backup", "list", self.location).stdout.count("out of order"), 2)
        for moment in self.listed():
            run = self.check(EXIT_DONE, "restore", self.location, "--check", "--at", moment, "--format", "json")
            self.assertEqual(self.lines(run, "plan")[0]["moment"], moment)
            self.assertIn("out of order", run.stderr)

    # A prune took every file below data/ that began with a number for one of a killed run.
    def test_only_its_own_names_are_deleted(self):
        self.nights(3)
        writer = self.objects("data")[0].parent.name
        foreign = [self.location / name for name in ("data/1-raw/customers.csv", "data/2", f"data/{writer}/00000000.bak", "log/1", "state/notes")]
        unnamed = self.location / "data" / writer / "00000099"
        for path in [*foreign, unnamed]:
            path.parent.mkdir(exist_ok=True)
            path.write_text("precious")
        self.assertEqual(self.prune("--keep", "1s", "--grace", 0)["deleted"], 3)
        self.assertEqual([path.exists() for path in [*foreign, unnamed]], [True] * len(foreign) + [False])

    def test_nothing_is_deleted_while_a_kept_part_is_damaged(self):
        self.produce("forever", "old but needed")
        self.back_up()
        self.nights(5)
        states = [path for path in self.objects("state") if json.loads(gzip.decompress(path.read_bytes()))["moments"]]
        newest = self.objects("state")[-1]
        for path in (self.location / "backup.json", states[0], states[3], states[4], newest, self.objects("log")[-2]):
            content = path.read_bytes()
            with self.subTest(path=path):
                path.write_bytes(b"damaged")
                self.assert_nothing_is_deleted()
                path.unlink()
                if path != newest:  # a run that is killed writes no last state either
                    self.assert_nothing_is_deleted()
            path.write_bytes(content)
        states[1].write_bytes(b"damaged")  # of a moment that goes
        self.assertEqual(self.prune("--keep", "3d", "--grace", 0)["deleted_moments"], 3)
        self.assert_all_restore()

    def test_a_time_that_may_mean_a_longer_one_is_refused(self):
        self.nights(1)
        prune = ("backup", "prune", self.location)
        for keep, words in (("6M", "may mean minutes or months"), ("1.000d", "thousands"),
                            ("1y", "as in 365d"), ("3600.", "needs a unit"), ("3600 ", "needs a unit"), ("1ms", "at least 1s, such as 30d")):
            for command in (prune, self.backup_args("--until", "caught-up")):
                self.assert_one_line(EXIT_USAGE, ["--keep", words], *command, "--keep", keep)
        for grace in ("7", "1M"):
            self.assert_one_line(EXIT_USAGE, ["--grace"], *prune, "--keep", "1d", "--grace", grace)
        self.assert_one_line(EXIT_DONE, ["is read as minutes"], *prune, "--keep", "10m")
        config = self.home / "backup.properties"
        config.write_text(f"to={self.location}\nkeep.ms=6M\n")
        self.assert_one_line(EXIT_USAGE, ["line 2", "may mean"], "backup", "prune", "--config", config)
        self.check(EXIT_DONE, "restore", "--config", config, "--check")
