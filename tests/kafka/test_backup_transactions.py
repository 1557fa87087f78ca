"""Transactions over two partitions on two brokers, written as fast as they can be: at every moment each is whole or not there."""

import json
import random

from backups import BackupTestCase, committed_values
from harness import EXIT_DONE
from kafka_cluster import wait_until

MOMENTS = 100
WRITERS = ("first", "second", "third")


class BackupTransactionsTest(BackupTestCase):
    brokers = 2

    def test_a_transaction_is_whole_or_not_there(self):
        location, log_dir = self.work / "backup", self.work / "restored"
        self.driver.create_topic("pairs", [[1], [2]])
        for writer in WRITERS:
            self.driver.start_transactions("pairs", writer)
        self.wait_until_written()
        backup = self.start(*self.backup_args(location, "--interval", "100ms"))
        wait_until(lambda: (location / "state").exists() and len(self.moments(location)) > 1.2 * MOMENTS,
                   lambda: f"enough moments of {backup}", 240, 2)
        self.assertEqual(backup.terminate(), EXIT_DONE, str(backup))
        for writer in WRITERS:
            self.driver.stop_transactions(writer)

        markers = {"commit_markers": 0, "abort_markers": 0}
        counts = []
        for moment in sorted(random.Random(50).sample([each["moment"] for each in self.moments(location)], MOMENTS)):
            run = self.restore(location, log_dir, "--at", moment, "--format", "json")
            for kind in markers:
                markers[kind] += self.lines(run, "end")[0][kind]
            first, second = (committed_values(log_dir / f"pairs-{partition}") for partition in (0, 1))
            groups = json.loads((log_dir / "slipstream-source.json").read_text())["groups"]
            self.assertEqual(sorted(first), sorted(second), moment)
            for writer in WRITERS:
                numbers = [int(value.split()[1]) for value in first if value.startswith(writer)]
                self.assertEqual(numbers, [number for number in range(numbers[-1] + 1) if number % 5 != 4], moment)
                self.assertEqual(groups[writer]["pairs-0"]["metadata"], str(numbers[-1]), moment)
            counts.append(len(first))
            if len(counts) % 10 == 0:
                self.check(EXIT_DONE, "verify", location, log_dir, "--at", moment, "--records")
                self.check(EXIT_DONE, "verify", location, log_dir, "--at", moment)
                self.check(EXIT_DONE, "verify", location, f"kafka://{self.cluster.bootstrap}/pairs", "--at", moment, "--records")
        self.assertEqual(counts, sorted(counts))
        self.assertGreater(counts[-1], counts[0])
        self.assertGreater(min(markers.values()), 0, f"no moment fell into the end of a transaction: {markers}")
        print(f"{counts[-1]} transactions, {markers}")

    def wait_until_written(self):
        wait_until(lambda: all(self.driver.committed_offsets(writer) for writer in WRITERS), "a transaction of each writer")
