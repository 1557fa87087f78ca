"""Each kind of object, with each kind of damage, through each command. One rule gives what every cell expects:

An object that cannot be read costs only the records that depend on it, and is a trouble until it is repaired."""

import dataclasses
import itertools
import pathlib
import re
import shutil
import subprocess
import time

from tests.support import sealed_backup
from tests.support.client import Client
from tests.support.leader_backups import RestoreTestCase
from tests.support.program_runs import EXIT_AUTHENTICATION, EXIT_DIVERGENCE, EXIT_DONE, EXIT_GAP
from tests.tools.backup.archive_store import ArchiveStore

DAYS = ["sunday", "monday", "tuesday"]  # the records of topic `orders`
AWS = ("AWS_ACCESS_KEY_ID=tester", "AWS_SECRET_ACCESS_KEY=secret", "AWS_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true")


@dataclasses.dataclass(frozen=True)
class Kind:
    folder: str
    index: int
    costs: str = ""  # the record that depends on it
    refusal: int = EXIT_DIVERGENCE  # the exit code of a restore that needs that record
    is_trouble: bool = True
    is_missed: bool = True  # False: without it the store looks as if it had never been written
    stops_prune: bool = True


KINDS = {"data": Kind("data", 1, "monday", stops_prune=False),
         "state without entries": Kind("state", 0, "sunday", EXIT_GAP),
         "state": Kind("state", -2),
         "newest state": Kind("state", -1, is_missed=False),
         "entry": Kind("log", -2),
         "entry without state": Kind("log", -2, "tuesday"),
         "backup.json": Kind("", 0),
         "horizon": Kind("horizon", -1, is_trouble=False, stops_prune=False),
         "pruned": Kind("pruned", 0, is_trouble=False, stops_prune=False),
         "spare key": Kind("keys", 0, is_missed=False, stops_prune=False)}
DAMAGES = ("missing", "cut", "changed", "bad sector", "archived")


class DamageTable(RestoreTestCase):
    def setUp(self):
        super().setUp()
        self.location = self.home.resolve() / "bucket" / "backup"
        self.bucket = ArchiveStore(self.location.parent)
        self.addCleanup(self.bucket.close)
        self.key, self.spare_key = (), None
        self.place, self.environment = (self.location,), ()
        self.names = (f"copy{number}" for number in itertools.count())

    def bad_disk(self, setting):
        if not (library := self.work / "bad_disk.so").exists():
            subprocess.run(["cc", "-shared", "-fPIC", "-o", library, pathlib.Path(__file__).with_name("bad_disk.c")], check=True)
        self.environment = (f"LD_PRELOAD={library}", setting)

    def run_on_store(self, expected, command, *flags):
        return self.check(expected, *command.split(), *self.place, *self.key, *flags, prefix=("env", *self.environment))

    def night(self, *flags, expected=EXIT_DONE):
        return self.run_on_store(expected, "backup --to", "--bootstrap-server", self.address, "--until", "caught-up", "--interval", "1d", *flags)

    def prune_all_but_newest(self, *flags, expected=EXIT_DONE):
        time.sleep(1.01)  # the shortest --keep
        return self.run_on_store(expected, "backup prune", "--keep", "1s", *flags)

    def encrypt(self):
        """Begins an encrypted backup with two keys."""
        for name in ("own", "spare"):
            (self.home / name).write_text(f"the {name} key of the backup")
        self.key = ("--key-file", self.home / "own")
        self.night()
        (master_key,), (costly,) = sealed_backup.master_keys(self.location, self.home / "own"), self.objects("keys")
        _, self.spare_key = (sealed_backup.store_cheap_key(costly, master_key, self.home / name) for name in ("own", "spare"))
        costly.unlink()

    def run_table(self, rows, is_encrypted):
        self.produce("orders", "sunday")
        (self.encrypt if is_encrypted else self.night)()
        self.night()
        self.prune_all_but_newest("--grace", 0)
        self.produce("orders", "monday")
        self.night()
        self.prune_all_but_newest()
        for topic, record in (("other", "friday"), ("orders", "tuesday")):
            self.produce(topic, record)
            self.night()

        intact = shutil.copytree(self.location, self.home / "intact")
        for name, damage in rows:
            shutil.rmtree(self.location)
            shutil.copytree(intact, self.location)
            row = Row(self, name, damage)
            for command in row.readers:
                with self.subTest(name, damage=damage, command=command.__name__):
                    before = self.objects("")
                    command()
                    self.assertEqual(self.objects(""), before)
            for command in row.writers:
                with self.subTest(name, damage=damage, command=command.__name__):
                    command()


class Row:
    """Damages one object. Each public method runs a command, and checks it against the rule."""

    def __init__(self, test, name, damage):
        self.test, self.run, self.kind, self.damage = test, test.run_on_store, KINDS[name], damage
        self.is_archived = damage == "archived"
        self.needs_retrieval = self.is_archived and name == "data"
        self.is_seen = self.kind.is_missed or damage != "missing"
        self.is_trouble = self.kind.is_trouble and self.is_seen and not self.needs_retrieval
        self.hides_newest = name == "entry without state"  # every topic's newest restore point depends on it
        self.refusal = EXIT_DONE if not self.kind.costs else EXIT_AUTHENTICATION if self.is_archived else self.kind.refusal
        self.readers = (self.check, self.dry_run, self.to_cluster, self.to_log_dir, self.append, self.other_topic, self.consume, self.scrub)
        self.writers = (self.prune, self.backup, self.list, self.verify, self.repair)

        if self.hides_newest:
            test.objects("state")[-1].unlink()  # as after a kill
        by_age = sorted(test.objects(self.kind.folder), key=lambda path: (len(path.parent.name), path) if name == "data" else path)
        self.path = test.spare_key if name == "spare key" else by_age[self.kind.index]
        self.content = self.path.read_bytes()
        self.name = str(self.path.relative_to(test.location))
        # Nothing has the number of such a state.
        self.reported = "state/" if name == "state without entries" and not self.is_archived else self.name
        self._damage()

    def _damage(self):
        test = self.test
        test.place, test.environment = (test.location,), ()
        if self.damage == "missing":
            self.path.unlink()
        elif self.damage == "cut":
            self.path.write_bytes(self.content[:20])
        elif self.damage == "changed":
            self.path.write_bytes(self.content[:20] + bytes([self.content[20] ^ 0xff]) + self.content[21:])
        elif self.damage == "bad sector":
            test.bad_disk(f"BAD_PATH={self.path}")
        else:
            test.bucket.archived, test.bucket.is_retrieved = {self.path}, False
            test.place, test.environment = ("s3://bucket/backup", *test.bucket.flags), AWS

    def _restore(self, flags_for, read):
        """A restore either has all records, or fails. --accept-gaps then gives all that do not depend on the object."""
        name = next(self.test.names)
        run = self.run(self.refusal, "restore", *flags_for(name))
        if self.kind.costs:
            self.test.assertIn(self.name if self.is_archived else "--accept-gaps", run.stderr)
            name = next(self.test.names)
            self.run(self.refusal if self.needs_retrieval else EXIT_DONE, "restore", *flags_for(name), "--accept-gaps")
        if not self.needs_retrieval:
            self.test.assertEqual(read(name), [day for day in DAYS if day != self.kind.costs])

    def _to_topic(self, name):
        return "--target", self.test.address, "--topic", "orders", "--rename", f"orders={name}"

    def _in_log_dir(self, name, topic="orders"):
        log = b"".join(path.read_bytes() for path in sorted((self.test.home / name / f"{topic}-0").glob("*.log")))
        return re.findall("(?:sun|mon|tues|fri)day", log.decode("latin-1"))

    def check(self):
        run = self.run(self.refusal, "restore", "--check")
        if self.kind.costs and not self.is_archived:
            self.test.assertIn("backup --recheck", run.stderr)

    def dry_run(self):
        run = self.run(EXIT_DONE, "restore", "--dry-run", "--accept-gaps", "--format", "json")
        self.test.assertEqual(self.test.lines(run, "plan")[0]["archived"], [self.name] * self.needs_retrieval)

    def to_cluster(self):
        self._restore(self._to_topic, self.test.consume)

    def to_log_dir(self):
        self._restore(lambda name: ("--log-dir", self.test.home / name), self._in_log_dir)

    def append(self):
        def flags_for(name):
            Client(self.test.address).create(name)
            return *self._to_topic(name), "--append", "--from-offset", 0

        self._restore(flags_for, self.test.consume)

    def other_topic(self):
        name = next(self.test.names)
        self.run(EXIT_DONE, "restore", "--topic", "other", "--log-dir", self.test.home / name, *["--accept-gaps"] * self.hides_newest)
        self.test.assertEqual(self._in_log_dir(name, "other"), ["friday"])

    def consume(self):
        """It warns of gaps that the catalog shows, and passes records that it cannot read only with --accept-gaps."""
        stops = self.kind.folder == "data"
        run = self.run(self.refusal if stops else EXIT_DONE, "consume", "--topic", "orders")
        if stops:
            self.test.assertIn(run.stdout.split(), ([], ["sunday"]))
            run = self.run(self.refusal if self.needs_retrieval else EXIT_DONE, "consume", "--topic", "orders", "--accept-gaps")
        if not self.needs_retrieval:
            self.test.assertEqual(run.stdout.split(), [day for day in DAYS if day != self.kind.costs])
        if self.kind.costs:
            self.test.assertRegex(run.stderr, f"{self.name}|lacks offsets")

    def scrub(self):
        run = self.run(EXIT_DIVERGENCE if self.is_trouble else EXIT_DONE, "restore", "--check", "--scrub", "1d")
        if self.is_trouble:
            self.test.assertRegex(run.stderr, f"{self.reported}.*backup --recheck")

    def prune(self):
        stops = self.kind.stops_prune and self.is_seen
        data = self.test.objects("data")
        self.run(EXIT_DONE if not stops else EXIT_AUTHENTICATION if self.is_archived else EXIT_DIVERGENCE, "backup prune", "--keep", "1d")
        self.test.assertEqual(self.test.objects("data"), data)
        if self.kind.folder == "log":
            self.list()  # nobody else has stored this finding yet

    def backup(self):
        if self.is_archived and self.hides_newest:  # it needs that entry to continue
            self.test.assertIn(self.name, self.test.night(expected=EXIT_AUTHENTICATION).stderr)
            return
        self.is_trouble &= (self.name, self.damage) != ("backup.json", "missing")  # its start writes that again
        self.test.night("--topic", "orders,other", "--recheck", expected=EXIT_DIVERGENCE if self.is_trouble else EXIT_DONE)
        if not self.needs_retrieval:
            self.test.assertEqual(self.run(EXIT_DONE, "consume", "--topic", "orders").stdout.split(), DAYS)

    def list(self):
        listed = self.test.lines(self.run(EXIT_DONE, "backup list", "--format", "json"), "damaged_object")
        self.test.assertEqual([line["object"] for line in listed], [self.reported] * self.is_trouble)

    def verify(self):
        expected = EXIT_AUTHENTICATION if self.needs_retrieval else EXIT_DIVERGENCE if self.is_trouble else EXIT_DONE
        run = self.run(expected, "verify", f"kafka://{self.test.address}/orders|other", "--records")
        if expected != EXIT_DONE:
            self.test.assertIn(self.reported, run.stderr)

    def repair(self):
        self.path.write_bytes(self.content)
        self.test.bucket.is_retrieved, self.test.environment = True, AWS
        self.run(EXIT_DONE, "restore", "--check", "--scrub", "1d")
        self.test.assertNotIn("archived", self.run(EXIT_DONE, "restore", "--check").stderr)
