"""What the tests of the subcommands share: an embedded leader, and a backup of it in a directory."""

import subprocess

from tests.support.client import EARLIEST, Client
from tests.support.kafka_wire import WireClient, array, int32, int64, request, string
from tests.support.program_runs import (
    EXIT_DONE,
    ProgramTestCase,
    program,
)

OFFSET_COMMIT, DELETE_RECORDS = 8, 21
OFFSET_FETCH = 9
DAMAGES = {"lost": lambda path: path.unlink(),
           "cut": lambda path: path.write_bytes(path.read_bytes()[:100]),
           "changed": lambda path: path.write_bytes(path.read_bytes()[:200] + b"#" + path.read_bytes()[201:])}


class LeaderBackupTestCase(ProgramTestCase):
    leaders_per_test = True

    def setUp(self):
        self.home = self.work / self._testMethodName
        self.location, self.restored = self.home / "backup", self.home / "restored"
        self.use_leader("source", "--auto-create")

    def use_leader(self, name, *flags, **options):
        """Starts the leader that the other methods talk to from now on."""
        self.leader = self.lead(name, *flags, **options)
        self.address = self.leader.address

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


def numbered(day, count=100):
    return [f"{day}-{number}" for number in range(count)]


class RestoreTestCase(LeaderBackupTestCase):
    def into_cluster(self, *extra, expected=EXIT_DONE):
        return self.check(expected, "restore", self.location, "--target", self.address, *extra)

    def consume(self, topic):
        """Returns all records of a topic with one partition."""
        cluster = Client(self.address)
        self.assertEqual(len(cluster.topics()[topic]), 1)
        count = cluster.offset(topic, 0) - cluster.offset(topic, 0, EARLIEST)
        run = self.check(EXIT_DONE, "consume", "--bootstrap-server", self.address, "--topic", topic, "--from-beginning", "--max-messages", count)
        return run.stdout.splitlines()

    def committed(self, group, topic):
        with WireClient(self.address) as client:
            response = client.call(request(OFFSET_FETCH, 1, string(group) + array([string(topic) + array([int32(0)])])))
        at = response.index(topic.encode()) + len(topic) + 8
        return int.from_bytes(response[at:at + 8], "big", signed=True)

    def back_up_three_days(self):
        """Returns the object of each day."""
        for day in ("monday", "tuesday", "wednesday"):
            self.produce("orders", *numbered(day))
            self.back_up()
        return self.objects("data")
