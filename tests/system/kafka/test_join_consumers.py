"""Consumers of a cluster in which `slipstream join` is a broker: from the nearest replica, and in share groups."""

import os
import subprocess

from tests.support.program_runs import EXIT_DONE, program, wait_until
from tests.system.kafka.joins import OURS, JoinTestCase
from tests.system.kafka.kafka_cluster import KAFKA, kafka_script

TOOLS = "org.apache.kafka.tools"
SECONDS = 120


class JoinConsumersTest(JoinTestCase):
    brokers = 1
    properties = (*JoinTestCase.properties, "broker.rack=one",
                  "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector",
                  "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
                  "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1")

    def read(self, topic, records, *arguments, rack="two"):
        """How many records Kafka's own consumer reads, of which it expects `records`."""
        result = subprocess.run(
            [KAFKA, "run", f"{TOOLS}.consumer.ConsoleConsumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic,
             "--from-beginning", "--max-messages", str(records), "--timeout-ms", "20000", "--consumer-property", f"client.rack={rack}",
             *map(str, arguments)], capture_output=True, check=True, timeout=SECONDS)
        return sum(line.startswith(topic.encode()) for line in result.stdout.splitlines())  # 4.4 prints a warning there too

    def test_consumers_of_its_rack_read_from_it(self):
        member = self.join(self.config("near", broker_rack="two"), "--mode", "member")
        self.driver.create_topic("near", [[1, 3]], min_insync_replicas=1)
        self.driver.wait_for_full_isr("near")
        self.driver.produce_transactions("near", [(100, True), (50, False), (100, True)], "writer")
        self.assertEqual(self.read("near", 250), 250)
        self.assertEqual(self.read("near", 200, "--isolation-level", "read_committed"), 200)
        # Ours reads the same, and goes on once there is more.
        reader = subprocess.Popen(
            [program(), "consume", "--bootstrap-server", self.cluster.bootstrap, "--topic", "near", "--from-beginning", "--max-messages", "260",
             "--isolation-level", "read_uncommitted", "--consumer-property", "client.rack=two"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.driver.produce("near", 10)
        output, _ = reader.communicate(timeout=SECONDS)
        self.assertEqual((reader.returncode, output.count(b"\n")), (EXIT_DONE, 260))
        # Its records come from the leader once this replica has gone.
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assertEqual(self.read("near", 260), 260)

    def test_share_groups_read_what_kafka_leads(self):
        if os.environ.get("SLIPSTREAM_KAFKA_VERSION", "4.4.0") != "4.4.0":
            self.skipTest("share groups need Kafka 4.2 or newer")
        member = self.join(self.config("shared", broker_rack="two"), "--mode", "member")
        self.driver.create_topic("shared", [[1], [OURS]], min_insync_replicas=1)
        self.driver.produce("shared", 20, partition=0)
        kafka_script("run", f"{TOOLS}.ConfigCommand", "--bootstrap-server", self.cluster.bootstrap, "--alter", "--entity-type", "groups",
                     "--entity-name", "sharers", "--add-config", "share.auto.offset.reset=earliest")
        result = subprocess.run(
            [KAFKA, "run", f"{TOOLS}.consumer.ConsoleShareConsumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", "shared",
             "--group", "sharers", "--max-messages", "20", "--timeout-ms", "30000"], capture_output=True, timeout=SECONDS)
        self.assertEqual(result.stdout.count(b"\n"), 20, result.stderr)
        wait_until(lambda: "a share group cannot read shared-1" in member.output, "a line about the partition that ours leads")
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
