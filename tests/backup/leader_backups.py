"""What the tests of the subcommands share: an embedded leader, and a backup of it in a directory."""

import pathlib
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))

from kafka_wire import WireClient, array, int32, int64, request, string
from program_runs import EXIT_DONE, ProgramTestCase, program

OFFSET_COMMIT, DELETE_RECORDS = 8, 21


class LeaderBackupTestCase(ProgramTestCase):
    def setUp(self):
        self.home = self.work / self._testMethodName
        self.location, self.restored = self.home / "backup", self.home / "restored"
        self.lead("source", "--auto-create")

    def lead(self, name, *flags, listen="127.0.0.1:0"):
        self.leader = self.start("lead", "--log-dir", self.home / name, "--listen", listen, *flags)
        self.addCleanup(self.leader.kill)
        self.address = self.leader.wait_for_output(r"listening on (\S+)")[1]

    def produce(self, topic, *lines):
        subprocess.run([program(), "produce", "--bootstrap-server", self.address, "--topic", topic], input="\n".join(lines) + "\n", text=True,
                       check=True, capture_output=True)

    def call(self, api, version, body):
        with WireClient(self.address) as client:
            client.call(request(api, version, body))

    def delete_records(self, topic, before):
        self.call(DELETE_RECORDS, 1, array([string(topic) + array([int32(0) + int64(before)])]) + int32(5000))

    def commit(self, group, topic, offset):
        partitions = array([int32(0) + int64(offset) + string("note")])
        self.call(OFFSET_COMMIT, 2, string(group) + int32(-1) + string("") + int64(-1) + array([string(topic) + partitions]))

    def backup_args(self, *extra):
        return ["backup", "--bootstrap-server", self.address, "--to", self.location, "--format", "json", *extra]

    def back_up(self, *extra, expected=EXIT_DONE):
        return self.lines(self.check(expected, *self.backup_args("--until", "caught-up", *extra)), "end")[0]["newest_moment"]

    def restore(self, *extra):
        self.restored = self.restored.with_name(self.restored.name + "+")
        return self.check(EXIT_DONE, "restore", self.location, "--log-dir", self.restored, *extra)

    def objects(self, folder):
        return sorted(path for path in (self.location / folder).rglob("*") if path.is_file())
