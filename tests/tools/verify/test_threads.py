"""`verify --records` reports the same with any number of threads."""

import json

from tests.support.program_runs import EXIT_DIVERGENCE
from tests.support.two_leaders import TwoLeadersTestCase

PARTITIONS = 6


class VerifyThreadsTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        for topic in ("events", "users"):
            self.source.create(topic, PARTITIONS)
            for partition in range(PARTITIONS):
                self.source.put(topic, partition, [(f"key{number}", "old") for number in range(partition + 2)])
        self.source.set("users", "cleanup.policy", "compact")
        self.mirror()
        for topic in ("events", "users"):
            for partition in (0, 3):
                self.target.put(topic, partition, [("further", "new")])
                self.source.put(topic, partition + 1, [("later", "new")])
                self.source.delete_records("events", partition + 2, 1)

    def report(self, *flags):
        run = self.check(EXIT_DIVERGENCE, "verify", "--records", f"kafka://{self.source.address}/.*", f"kafka://{self.target.address}/.*",
                         "--format", "json", "--max-lag", 1_000_000, *flags)
        lines = [{key: value for key, value in json.loads(line).items() if key not in ("time", "seconds")} for line in run.stdout.splitlines()]
        return lines, run.stderr

    def test_findings_come_in_the_order_of_the_partitions(self):
        alone = self.report("--threads", 1)
        self.assertEqual([line["type"] for line in alone[0]], ["difference", "behind", "older"] * 2 + ["difference", "behind"] * 2 + ["end"])
        (config := self.work / "threads.properties").write_text("copy.threads=5\n")
        for flags in ((), ("--threads", 2), ("--threads", 64), ("--config", config)):
            with self.subTest(flags=flags):
                self.assertEqual(self.report(*flags), alone)
