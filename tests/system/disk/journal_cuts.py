"""Brokers that acknowledge from their journals lose their power. Their logs roll into spares meanwhile."""

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.disk.replica_cuts import BROKERS, PARTITIONS, SETTINGS, ReplicaCutsTestCase

JOURNAL = "slipstream-journal"
CUTS_MAX = 8


class JournalCutsTestCase(ReplicaCutsTestCase):
    disk_megabytes, value_bytes, settings = 480, 2000, SETTINGS | {"segment.bytes": 1_100_000}

    def setUp(self):
        super().setUp()
        self.needing_replay = []  # folders of logs that lacked acknowledged records after the last cut

    def wait_for_moment(self):
        def has_journal(broker):
            return any(path.suffix != ".tmp" for path in self.log_dir(broker).glob(f"{JOURNAL}/*"))

        wait_until(lambda: all(map(has_journal, BROKERS)), "journals")
        goals = {producer: len(producer.acknowledged) + self.draw.randrange(50, 300) for producer in self.producers}
        wait_until(lambda: all(len(producer.acknowledged) >= goal for producer, goal in goals.items()), "acknowledgements", step=0.002)

    def check_files_after_cut(self):
        logs = [(self.log_dir(broker) / f"t-{partition}", partition) for broker in BROKERS for partition in PARTITIONS]
        self.needing_replay = [folder for folder, partition in logs if self.lacking_in_files(folder, partition)]

    def cut_until_a_replay_is_needed(self):
        for _ in range(CUTS_MAX):
            self.write_and_cut_power()
            if self.needing_replay:
                return
            self.start_brokers()
        self.fail("no cut has left a record only in a journal")

    def replay(self):
        """Each broker starts without the others, so it has only its own disk."""
        for broker in BROKERS:
            role = ("--controller",) if broker == 1 else ("--join", self.client(1).address, "--broker-id", broker)
            run = self.start("lead", "--log-dir", self.log_dir(broker), "--listen", self.client(broker).address, *role)
            run.wait_for_output("listening on|trying again", seconds=20)
            self.assertEqual(run.terminate(), EXIT_DONE, str(run))
            self.assertFalse((self.log_dir(broker) / JOURNAL).exists())
        self.assert_logs_have_acknowledged()

    def check_power_cuts(self):
        for _ in range(2):
            self.cut_until_a_replay_is_needed()
            dump = self.start("dump", self.needing_replay[0])
            self.assertNotEqual(dump.wait(), EXIT_DONE)
            self.assertIn("may be only in its journal", dump.output)
            doctor = self.start("doctor", "--log-dir", self.needing_replay[0].parent)
            doctor.wait()
            self.assertIn("may be only in its journal", doctor.output)

            self.replay()
            self.start_brokers()
        self.write_until(lambda: self.assert_serves_acknowledged(self.leader_of))
