"""What the tests of the subcommands share: an embedded leader, and a backup of it in a directory."""

import subprocess

from tests.support.api_keys import DELETE_RECORDS
from tests.support.client import EARLIEST, Client
from tests.support.exchange import one_partition
from tests.support.kafka_wire import int32, int64
from tests.support.program_runs import (
    EXIT_DONE,
    ProgramTestCase,
    program,
)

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

    def delete_records(self, topic, before):
        Client(self.address).call_once(DELETE_RECORDS, one_partition(topic, 0, int64(before)) + int32(5000))

    def commit(self, group, topic, offset):
        Client(self.address).commit(group, topic, 0, offset, "note")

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
        return Client(self.address).group_offsets(group).get((topic, 0), -1)

    def back_up_three_days(self):
        """Returns the object of each day."""
        for day in ("monday", "tuesday", "wednesday"):
            self.produce("orders", *numbered(day))
            self.back_up()
        return self.objects("data")
