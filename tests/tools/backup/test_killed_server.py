"""A backup loses and duplicates no record when its S3 server is killed, and returns with the objects that it had."""

import contextlib
import http.client
import os
import time
from datetime import datetime
from unittest import mock

from tests.support.leader_backups import LeaderBackupTestCase, numbered
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.tools.backup.s3_server import S3Server


class KilledServerTest(LeaderBackupTestCase):
    @classmethod
    def set_up_class(cls):
        cls.server = cls.enterClassContext(S3Server(cls.work / "s3"))
        cls.enterClassContext(mock.patch.dict(os.environ, cls.server.environment()))

    def start_backup(self):
        return self.start(*self.backup_args("--interval", "500ms"))

    def write(self, day):
        self.produce("orders", *numbered(day, 1000))

    def wait_for_restore_point(self, backup):
        """Returns the time of a restore point that began after this call, and the log that it must have."""
        called, later = time.time(), set()

        def has_two():  # the first one may have begun before the call
            if (newest := self.last_progress(backup, "newest_moment")) and datetime.fromisoformat(newest).timestamp() > called:
                later.add(newest)
            return len(later) >= 2

        self.wait_while_running(backup, has_two, "two further restore points", step=0.1)
        return max(later), self.leader.client.fetch("orders", 0, 0)

    def kill_server_while_writing(self, backup, day):
        self.write(f"{day}-morning")
        self.server.kill()
        self.write(f"{day}-evening")
        backup.wait_for_output(r"s3://.*trying again")

    def test_restore_points_before_and_after_kills_are_exact(self):
        self.server.create_bucket("backups")
        self.location = "s3://backups/east"
        self.write("monday")
        first = self.start_backup()
        points = [self.wait_for_restore_point(first)]

        # The backup is killed too, with records that it could not store.
        self.kill_server_while_writing(first, "tuesday")
        first.kill()
        self.server.start()
        second = self.start_backup()
        points.append(self.wait_for_restore_point(second))

        # The backup keeps running.
        self.kill_server_while_writing(second, "wednesday")
        self.server.start()
        points.append(self.wait_for_restore_point(second))
        self.assertEqual(second.terminate(60), EXIT_DONE, str(second))
        self.assertNotRegex(first.output + second.output, "lost records|other records|deleted records|another backup")

        self.check(EXIT_DONE, "backup", "prune", self.location, "--keep", "1d", "--grace", 0)
        for at, log in points:
            self.restore("--at", at)
            self.assertEqual(read_log(self.restored / "orders-0"), log, at)
        self.check(EXIT_DONE, "verify", self.location, f"kafka://{self.address}/orders", "--records", "--max-lag", 0)

    # S3 promises this, and the other test relies on it.
    def test_a_killed_server_keeps_no_half_object(self):
        def stored_bytes():
            return sum(path.stat().st_size for path in (self.server.data / "killed").rglob("*") if path.is_file())

        self.server.create_bucket("killed")
        self.assertEqual(self.server.request("PUT", "/killed/whole", b"abc")[0], 200)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=60)) as connection:
            headers = {**self.server.signed_headers("PUT", "/killed/half"), "Content-Length": str(8 << 20), "If-None-Match": "*"}
            connection.request("PUT", "/killed/half", bytes(4 << 20), headers)
            wait_until(lambda: stored_bytes() > 1 << 20, "the server to write a part of the object")
            self.server.kill()

        self.server.start()
        self.assertEqual(self.server.request("GET", "/killed/whole"), (200, b"abc"))
        self.assertEqual(self.server.request("GET", "/killed/half")[0], 404)
        self.assertNotIn(b"half", self.server.request("GET", "/killed")[1])
