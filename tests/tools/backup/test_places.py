"""Where a backup goes, which time `--at` means, and who owns the files."""

import datetime
import os
import shutil
import unittest

from tests.support.leader_backups import LeaderBackupTestCase
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_USAGE, program

NOBODY = 65534
ENDPOINT = ("--endpoint", "http://127.0.0.1:1")


class PlacesTest(LeaderBackupTestCase):
    def setUp(self):
        super().setUp()
        self.produce("orders", "a")

    def assert_backup(self, expected, words, location, *flags):
        """Runs in an empty working directory, and returns what that has afterwards."""
        working = self.home / "working"
        shutil.rmtree(working, ignore_errors=True)
        working.mkdir()
        self.assert_one_line(expected, words, "backup", "--bootstrap-server", self.address, "--until", "caught-up", "--to", location, *flags,
                             prefix=["env", "-C", working])
        return os.listdir(working)

    def test_a_bucket_without_s3_does_not_become_a_directory(self):
        for flags in (ENDPOINT, ("--region", "eu-west-1"), ("--storage-class", "GLACIER"), ("--property", "s3.profile=east")):
            self.assertEqual(self.assert_backup(EXIT_USAGE, ["is for a bucket", "s3://"], "bucket/east", *flags), [])
        self.assert_backup(EXIT_USAGE, ["--endpoint is for a bucket"], self.location, *ENDPOINT)
        for location in ("remote:bucket/east", "user@host:/backups", "gs:/bucket", "$HOME/east", "east # nightly", "a,/b"):
            self.assertEqual(self.assert_backup(EXIT_USAGE, ["does not exist", "create it first"], location), [])
        self.assertEqual(self.assert_backup(EXIT_DONE, ["a bucket is written s3://bucket/east"], "bucket/east"), ["bucket"])

    def test_a_backup_in_a_directory_goes_on_with_settings_for_a_bucket(self):
        config = self.home / "east.properties"
        config.write_text(f"to=s3://bucket/east\ns3.endpoint={ENDPOINT[1]}\n")
        self.assert_backup(EXIT_DONE, ["s3.endpoint", "line 2", "is for a bucket"], self.location, "--config", config)
        self.assert_backup(EXIT_DONE, ["is for a bucket"], self.location, *ENDPOINT)
        self.assert_one_line(EXIT_DONE, ["is for a bucket"], "restore", self.location, "--check", *ENDPOINT)
        self.assert_one_line(EXIT_USAGE, ["is for a bucket"], "backup", "prune", self.location, "--keep", "1d", *ENDPOINT)

    def test_a_first_backup_shares_its_folders_with_nobody(self):
        for name in ("data/1-raw/customers.csv", "data/1-5f3a9c21/00000000", "log/syslog", "state/a", "horizon/a", "pruned/a", "probe/a"):
            foreign = self.location / name
            foreign.parent.mkdir(parents=True)
            foreign.write_text("precious")
            self.assert_backup(EXIT_CANNOT_START, [f"already has {name}", "another --to"], self.location)
            self.assertEqual(self.objects(""), [foreign])
            shutil.rmtree(self.location)
        (self.location / "photos").mkdir(parents=True)
        (self.home / "backup.json").write_text('{"of": "another program"}')
        self.back_up()
        (self.home / "link").symlink_to(self.location / "photos")
        for inner in (self.location / "data" / "west", self.home / "link" / "west"):
            self.assert_backup(EXIT_CANNOT_START, ["lies within the backup"], inner)
            self.assertFalse(inner.exists())

    def test_a_time_zone_that_is_not_known_is_not_utc(self):
        time = datetime.datetime.fromisoformat(self.back_up()).strftime("%Y-%m-%d %H:%M:%S.%f")
        restore = ("restore", self.location, "--check", "--at")
        no_files = f"TZDIR={self.home / 'none'}"
        for variables in (["TZ=CET-1CEST"], ["TZ=Europe/Berln"], ["TZ=UTC+1"], ["TZ=Europe/Berlin", no_files]):
            self.assert_one_line(EXIT_USAGE, ["--at", "TZ is", "add the offset"], *restore, time, prefix=["env", *variables])
            self.check(EXIT_DONE, *restore, f"{time}Z", prefix=["env", *variables])
        for zone in ("", "UTC", ":Etc/UTC", "GMT0"):
            self.check(EXIT_DONE, *restore, time, prefix=["env", f"TZ={zone}", no_files])

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_log199_root_leaves_no_files_of_its_own_to_a_service(self):
        command = shutil.copy(program(), self.home)
        as_service = {"prefix": ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"], "command": command}
        self.home.chmod(0o755)
        own, volume = self.home / "own", self.home / "volume"  # a volume of Kubernetes belongs to root, and to the service's group
        for path, user in ((own, NOBODY), (volume, 0)):
            path.mkdir()
            os.chown(path, user, NOBODY)
            path.chmod(0o2770)
        self.location = own / "backup"
        source = ("--bootstrap-server", self.address)
        commands = [("follow", *source, "--topic", ".*", "--log-dir", log_dir, "--until", "caught-up") for log_dir in (own / "copy", volume)]
        commands += [self.backup_args("--until", "caught-up"), ("backup", "prune", self.location, "--keep", "1s", "--grace", 0),
                     ("produce", *source, "--from-log-dir", own / "copy")]
        for number, options in enumerate((as_service, {}, as_service)):
            self.produce(f"new-{number}", "a")
            for args in commands:
                self.check(EXIT_DONE, *args, **options)
            self.check(EXIT_DONE, "restore", self.location, "--log-dir", own / "restored" / str(number), **options)
            lead = self.lead(own / "led", "--generate", f"led-{number}:1:1KB", **options)
            lead.kill()
            self.assertEqual([path for path in [*own.rglob("*"), *volume.rglob("*")] if path.stat().st_uid != NOBODY], [])

        os.chown(own / "copy" / "meta.properties", 0, 0)
        self.assert_one_line(EXIT_CANNOT_START, ["meta.properties", "belongs to user root"], *commands[0], **as_service)
        self.check(EXIT_DONE, *commands[0])
        self.assertEqual((own / "copy" / "meta.properties").stat().st_uid, 0)
