"""The parts of the guides that run a link, whose target must be Kafka. See tests/system/guides/README.md."""

import re
import shutil

from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.system.guides.pages import steps_of
from tests.system.guides.runner import Machine
from tests.system.kafka.links import OURS, TopicsTestCase


class LinkGuidesTest(TopicsTestCase):
    def setUp(self):
        super().setUp()
        self.east, self.west = self.driver, self.target.driver
        for cluster in self.east, self.west:
            self.addCleanup(wait_until, lambda cluster=cluster: not cluster.topics(), "a cluster without topics")
            self.addCleanup(cluster.delete_all_topics)
        self.machine = Machine(self, {"east1:9092": self.cluster.bootstrap, "node.id=100": f"node.id={OURS}"}
                               | dict.fromkeys(("west1:9092", "broker1:9092"), self.target.bootstrap)
                               | dict.fromkeys(("west1:9093", "controller1:9093"), f"127.0.0.1:{self.target.port}"))
        self.east.create_topic("orders", [[1]])
        self.east.produce("orders", 1000)
        self.east.commit_offset("orders", "shop", 400)

    def test_standby_failover_without_the_link_and_failback(self):
        machine = self.machine
        machine.append("server.properties", steps_of("migrate-with-a-link.md")[0].text)
        with machine.follow("standby-with-a-link.md", "Start the link") as guide:
            link = guide.start("--mode link")
        self.assert_copied("orders")
        self.assertIn("link: 1 partition", machine.run("slipstream status --http 127.0.0.1:8081").stdout)
        link.kill()
        shutil.rmtree(machine.path("/data/link"))
        self.east.produce("orders", 7, first=1000)

        with machine.follow("standby-with-a-link.md", "Fail over") as guide:
            guide.run("promote", shown=())  # the page shows the output with a link that runs
        self.west.produce("orders", 20, first=2000)

        with machine.follow("fail-back.md", "Reverse the mirror") as guide:
            back = guide.up_to("mirror") + " --until caught-up"
            self.assertIn("from offset 1000 to 1006 that were never copied", guide.run("mirror", EXIT_RUNTIME, text=back).stderr)
            saving = guide.start("common-end")
            self.wait_until_caught_up(saving, 1)
            self.assertIn("7 records of the target were never copied", saving.stderr)
            machine.names[guide.up_to("produce").split()[-1]] = next(machine.path("uncopied").iterdir())
            guide.skip("systemctl start", "this link has no service")
        machine.stop(saving)
        machine.run(back)
        self.assertEqual(self.west.consume("orders")[0]["records"], 1027)
        self.assertEqual(self.east.end_offsets("orders"), [1034])  # the 7 records are there twice

    def test_restore_with_the_same_offsets(self):
        self.east.delete_records("orders", 0, 77)
        backup = self.machine.run("slipstream backup --bootstrap-server east1:9092 --to /backups/east --group shop --until caught-up")
        self.machine.names["2026-12-26 15:56:48"] = re.search("newest restore point: (.*)", backup.stdout)[1]
        with self.machine.follow("restore-with-offsets.md") as guide:
            guide.skip_section("Start a new cluster", "see tests/system/kafka/test_hand_over.py")
            guide.up_to("promote")
            link = self.machine.jobs[-1]
            self.wait_until_caught_up(link, 1)
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        self.assertEqual((self.west.start_offsets("restored.orders"), self.west.end_offsets("restored.orders")), ([77], [1000]))
        self.assertEqual(self.west.committed_offset("restored.orders", "shop"), 400)
