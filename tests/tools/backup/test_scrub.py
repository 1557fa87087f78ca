"""Damage in old restore points, erased keys, and the way back to the records of a deleted or emptied topic."""

import contextlib
import gzip
import json
import os
import time
import unittest.mock
import urllib.request

from tests.support.client import Client
from tests.support.leader_backups import DAMAGES, RestoreTestCase, numbered
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP, EXIT_USAGE, wait_until
from tests.system.sabotage.object_store import ObjectRequest, ObjectStore


def make_incomplete(paths, partition):
    """Changes the restore points of these entries and states, as if the backup could not read the partition."""
    first = min(int(path.name) for path in paths)
    for path in paths:
        entry = json.loads(gzip.decompress(path.read_bytes()))
        for summary in (entry.get("moment"), *entry.get("moments", ())):
            if summary and summary["entry"] >= first:
                summary["partitions_lacking"] = 1
        if mark := (entry.get("marks") or {}).get(partition):
            mark["end_is_unknown"] = True
        path.write_bytes(gzip.compress(json.dumps(entry).encode()))


class ScrubTest(RestoreTestCase):
    def back_up(self, *extra, **options):
        """The end of a minute would add a second restore point."""
        return super().back_up("--interval", "1d", *extra, **options)

    def listed(self, kind):
        return self.lines(self.check(EXIT_DONE, "backup", "list", self.location, "--format", "json"), kind)

    def spoiled(self):
        return [line["damaged"] for line in self.listed("moment")]

    def stores(self, text):
        return any(text in path.read_bytes() for path in self.objects("data"))

    def in_backup(self, *flags):
        return self.check(EXIT_DONE, "consume", self.location, "--topic", "orders", *flags)

    def create_again(self, partitions=1):
        self.leader.client.delete("orders")
        Client(self.address).create("orders", partitions)

    def back_up_expired_records(self):
        """Returns an object that only the first of two restore points needs."""
        self.produce("orders", *numbered("monday"))
        self.back_up()
        self.produce("orders", *numbered("tuesday"))
        self.delete_records("orders", 100)
        self.back_up()
        return self.objects("data")[0]

    def test_old_damage_fails_one_run_and_shows_until_it_is_repaired(self):
        old = self.back_up_expired_records()
        whole = old.read_bytes()
        for name, damage in DAMAGES.items():
            with self.subTest(name):
                damage(old)
                self.assert_one_line(EXIT_DIVERGENCE, [old.name], "restore", self.location, "--check", "--scrub", "1d")
                self.back_up(*["--recheck"] * (name == "changed"), expected=EXIT_DIVERGENCE)
                self.back_up()
                self.assertEqual(self.spoiled(), [True] + [False] * (len(self.spoiled()) - 1))
                verify = self.check(EXIT_DIVERGENCE, "verify", self.location, f"kafka://{self.address}/.*", "--records")
                self.assertRegex(verify.output, rf"(?s)100 records.*identical.*{old.name}")
                old.write_bytes(whole)
                self.back_up()
                self.assertNotIn(True, self.spoiled())
        self.assertIn("in 2 objects", self.check(EXIT_DONE, "restore", self.location, "--check", "--scrub", "1d").stdout)
        self.assert_one_line(EXIT_USAGE, ["--scrub", "needs a unit"], *self.backup_args("--scrub", 30))

    def test_a_running_scrub_has_a_trouble_until_the_repair(self):
        old = self.back_up_expired_records()
        whole = old.read_bytes()
        backup = self.start(*self.backup_args("--scrub", "1s", "--http", "127.0.0.1:0"))
        address = backup.wait_for_output(r"status on (http://\S+/)")[1]

        def metrics():
            with urllib.request.urlopen(f"{address}metrics", timeout=30) as response:
                return response.read().decode()

        DAMAGES["changed"](old)
        backup.wait_for_output(f"{old.name} has changed")
        wait_until(lambda: "\nslipstream_backup_moments_damaged 1\n" in metrics(), metrics)
        for line in ('slipstream_trouble{trouble="store-damaged"} 1', "slipstream_backup_damaged_objects 1"):
            self.assertIn(line, metrics())
        self.assertRegex(metrics(), r"\nslipstream_backup_lost_ranges [1-9]")
        old.write_bytes(whole)
        wait_until(lambda: "store-damaged" not in metrics(), metrics)
        self.assertEqual(backup.terminate(), EXIT_DONE)

    def test_a_missing_newest_state_is_damage_until_the_next_state(self):
        self.back_up_expired_records()
        state = self.objects("state")[-1]
        backup = self.start(*self.backup_args("--scrub", "1s"))
        wait_until(lambda: self.last_progress(backup, "newest_moment") and self.objects("log")[-1].name > state.name, "a later entry")
        state.unlink()
        backup.wait_for_output(f"state/{state.name} is missing")
        backup.kill()
        scrub = ("restore", self.location, "--check", "--scrub", "1d")
        self.assert_one_line(EXIT_DIVERGENCE, [f"state/{state.name} is missing"], *scrub)
        self.back_up("--accept-gaps")
        self.check(EXIT_DONE, *scrub)

    def test_no_check_passes_an_incomplete_restore_point_silently(self):
        self.produce("orders", "a")
        self.produce("payments", "a")
        self.back_up()
        earlier = self.objects("")
        self.produce("payments", "b")
        self.back_up()
        make_incomplete([path for path in self.objects("log") + self.objects("state") if path not in earlier], "payments-0")
        warning = r"lacks records of 1 partition; the last complete one is \d+ s old"
        checks = [("restore", self.location, "--check", "--max-age", "1h", *scrub) for scrub in ((), ("--scrub", "1d"))]
        for check in checks:
            with self.subTest(check):
                self.assertRegex(self.check(EXIT_GAP, *check).stderr, "payments-0: the backup lost its leader or its permission")
                self.assertRegex(self.check(EXIT_DONE, *check, "--topic", "orders").stderr, warning)
                self.assertIn("matches 'refunds'", self.check(EXIT_CANNOT_START, *check, "--topic", "orders,refunds").stderr)
        for style in ("human", "json"):
            verify = self.check(EXIT_DONE, "verify", self.location, f"kafka://{self.address}/payments", "--max-age", "1h", "--format", style)
            self.assertRegex(verify.stderr, warning)
        self.produce("payments", "c")
        self.back_up()
        for check in checks:
            self.assertNotIn("lacks records", self.check(EXIT_DONE, *check).stderr)

    def test_a_failed_restore_names_the_last_whole_moment(self):
        self.back_up_three_days()[2].unlink()
        advised = self.check(EXIT_DIVERGENCE, "restore", self.location, "--log-dir", self.restored).stderr.split("--at '")[1].split("'")[0]
        self.assertEqual(self.in_backup("--at", advised).stdout.splitlines(), numbered("monday") + numbered("tuesday"))

    def test_a_range_that_reaches_old_damage_names_the_newest_moment(self):
        self.back_up_expired_records().unlink()
        flags = ("--rename", "orders=copy", "--from-offset", 0)
        advised = self.into_cluster(*flags, expected=EXIT_DIVERGENCE).stderr.split("--at '")[-1].split("'")[0]
        self.into_cluster(*flags, "--at", advised)
        self.assertEqual(self.consume("copy"), numbered("tuesday"))

    def test_consume_ends_after_a_lost_last_object(self):
        self.back_up_three_days()[2].unlink()
        self.assertEqual(self.in_backup("--accept-gaps").stdout.splitlines(), numbered("monday") + numbered("tuesday"))

    def test_an_erased_value_leaves_the_backup_only_if_asked(self):
        cluster = Client(self.address)
        cluster.create("orders")
        cluster.put("orders", 0, [("key", "secret")])
        cluster.set("orders", "cleanup.policy", "compact,delete")
        self.back_up()
        cluster.put("orders", 0, [("key", "public")])
        self.back_up()
        source = self.home / "source" / "orders-0" / f"{0:020}.log"
        self.leader.terminate()
        log = source.read_bytes()
        source.write_bytes(log[12 + int.from_bytes(log[8:12], "big"):])  # as compaction does: the log still starts at 0
        self.use_leader("source")
        for flags, stays in ((("--property", "recopy.compacted=false"), True), ((), False)):
            time.sleep(1)
            self.back_up("--keep", "1s", *flags)
            time.sleep(1)
            self.check(EXIT_DONE, "backup", "prune", self.location, "--grace", 0)
            self.assertEqual(self.stores(b"secret"), stays)
        self.assertEqual(self.in_backup().stdout.splitlines(), ["public"])
        self.assert_one_line(EXIT_USAGE, ["needs --keep"], *self.backup_args("--recopy-compacted"))

    def test_old_compacted_copies_take_turns_between_whole_restore_points(self):
        cluster = self.leader.client
        cluster.create("users", 3)
        cluster.set("users", "cleanup.policy", "compact")
        for partition in range(3):
            cluster.put("users", partition, [("key", "value")])
        self.back_up()
        time.sleep(1)
        self.back_up("--keep", "1s")
        listed = self.lines(self.check(EXIT_DONE, "backup", "list", self.location, "--format", "json"), "moment")
        self.assertEqual(len(listed), 4)

    def test_decreasing_leader_epochs_do_not_restart_the_copy(self):
        source = self.home / "source" / "orders-0" / f"{0:020}.log"
        self.produce("orders", "monday")
        self.leader.terminate()
        self.use_leader("source")  # with the next epoch
        self.produce("orders", "tuesday")
        self.produce("orders", "wednesday")
        self.leader.terminate()
        log, last = bytearray(source.read_bytes()), 0
        for _ in range(2):
            last += 12 + int.from_bytes(log[last + 8:last + 12], "big")
        self.assertGreater(log[last + 12:last + 16], log[12:16])
        log[last + 12:last + 16] = log[12:16]
        source.write_bytes(log)

        self.use_leader("source")
        backup = self.start(*self.backup_args("--interval", "1s"))
        backup.wait_for_output("orders-0.*leader epochs decrease")
        self.assertEqual(self.last_progress(backup, "records"), 3)
        backup.kill()

    def test_each_life_of_a_topic_is_listed(self):
        self.produce("orders", *numbered("first"))
        times = [self.back_up()]
        self.create_again(3)
        Client(self.address).produce("orders", 2, range(3))
        times.append(self.back_up())
        self.create_again()
        self.back_up()
        lives = [(line["last_moment"], line["partitions"], line["records"], line["bytes"]) for line in self.listed("deleted_topic")]
        sizes = [sum(each[5] for each in json.loads(path.read_bytes().splitlines()[-1])["ranges"]) for path in self.objects("data")]
        self.assertEqual(lives, [(times[0], 1, 100, sizes[0]), (times[1], 3, 3, sizes[1])])
        self.assertIn("was deleted and created again", self.in_backup().stderr)
        self.assertNotIn("deleted", self.in_backup("--at", times[0]).stderr)
        time.sleep(1)
        self.check(EXIT_DONE, "backup", "prune", self.location, "--keep", "1s", "--grace", 0)
        self.assertEqual(self.objects("data"), [])

    def test_records_after_the_last_moment_survive_an_accident(self):
        accidents = {"deleted": self.create_again, "emptied": lambda: self.delete_records("orders", 200)}
        for name, accident in accidents.items():
            with self.subTest(name):
                self.location = self.home / name
                self.produce("orders", *numbered("early"))
                backup = self.start(*self.backup_args("--interval", "1d"))
                wait_until(lambda backup=backup: self.last_progress(backup, "newest_moment"), "a moment")
                self.produce("orders", *numbered("late"))
                wait_until(lambda backup=backup: self.last_progress(backup, "records") == 200, "the late records")
                accident()
                if name == "deleted":
                    backup.wait_for_output("created again")
                self.assertEqual(backup.terminate(), EXIT_DONE)
                (line,) = [line for line in self.check(EXIT_DONE, "backup", "list", self.location).stdout.splitlines() if "--at" in line]
                self.assertIn("200 ", line)
                old = self.in_backup("--at", line.split("'")[1])
                self.assertEqual(old.stdout.splitlines(), numbered("early") + numbered("late"))
                self.assertNotIn("deleted", old.stderr)
                self.assertEqual(self.in_backup().stdout, "")

    def test_verify_needs_no_more_gets_than_a_restore(self):
        cluster = Client(self.address)
        cluster.create("wide", 12)
        for day in range(3):
            for partition in range(12):
                cluster.produce("wide", partition, range(day, day + 1))
            self.back_up()
        gets, get = [], ObjectRequest.do_GET

        def count(request):
            gets.extend([request.path] * ("?" not in request.path))  # without listings
            get(request)

        keys = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "secret", "AWS_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true"}
        with contextlib.closing(ObjectStore(self.home)) as store, unittest.mock.patch.object(ObjectRequest, "do_GET", count), \
                unittest.mock.patch.dict(os.environ, keys):
            bucket = ("s3://bucket/backup", *store.flags)
            self.check(EXIT_DONE, "restore", *bucket, "--target", self.address, "--topic-prefix", "copy.")
            of_restore = len(gets)
            for other in ([f"kafka://{self.address}/wide"], [f"kafka://{self.address}/.*", "--topic-prefix", "copy."]):
                gets.clear()
                self.assertRegex(self.check(EXIT_DONE, "verify", *bucket, *other, "--records").stdout, "36 records.*identical")
                self.assertLessEqual(len(gets), of_restore, gets)
