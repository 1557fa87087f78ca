"""A link whose target fetches from it over a long round trip."""

import json
import shlex
import subprocess
import unittest
import urllib.request

from tests.support.delay_line import delay_line, far_address, what_is_missing
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import KAFKA, kafka_script

LINK_HOST = 2


def log_bytes(log_dir):
    return sum(segment.stat().st_size for segment in log_dir.glob("orders-*/*.log"))


@unittest.skipIf(what_is_missing(), what_is_missing())
class FarLinkTest(KafkaTestCase):
    properties = ("replica.fetch.max.bytes=262144",)  # a response takes a second

    @classmethod
    def set_up_class(cls):
        cls.line = cls.enterClassContext(delay_line(cls.work))
        super().set_up_class()

    def configure_broker(self, *words):
        return kafka_script("configs", "--bootstrap-server", self.cluster.bootstrap, "--broker", 1, *words)

    def get(self, path):
        with urllib.request.urlopen(f"http://{self.page}/{path}", timeout=30) as response:
            return response.read().decode()

    def test_is_caught_up_only_when_the_target_is(self):
        self.line.set_round_trip(LINK_HOST, milliseconds=80)
        source = self.lead("source", "--generate", "orders:4:100MB")
        port = free_port_range(1)
        config = write_config(self.work, "link", f"127.0.0.1:{self.cluster.port}", 3, listeners=f"PLAINTEXT://127.0.0.1:{port}",
                              advertised_listeners=f"PLAINTEXT://{far_address(LINK_HOST)}:{port}")
        link = self.start("mirror", "--mode", "link", "--source", source.address, "--target-config", config, "--topic", "orders",
                          "--http", "127.0.0.1:0")
        self.page = link.wait_for_output(r"status on http://(\S+)/")[1]

        # A rate throttles nothing until a topic lists its replicas.
        self.configure_broker("--alter", "--add-config", "follower.replication.throttled.rate=1000000")
        commands = link.wait_for_output(r"broker 1 of the target is the link's bottleneck.*: (for n in 2 4; .*done)")[1]
        link.wait_for_output(r"0/4 partitions caught up, lag (\d+) \(\1 at the target's brokers\), ETA")
        status = json.loads(self.get("status"))
        self.assertEqual((status["caught_up"], status["failed"], status["lag"]), (0, 0, status["replica_lag"]))
        self.assertRegex(self.get("metrics"), r'slipstream_target_broker_lag_records\{broker="1"\} [1-9]')
        self.assertIn(commands, self.check(EXIT_DONE, "status", "--http", self.page).stdout)

        subprocess.run(["sh", "-ec", commands.replace("kafka-configs", f"{shlex.quote(str(KAFKA))} configs")], check=True, timeout=120)
        link.wait_for_output("is the link's bottleneck, although it has enough fetchers")
        self.driver.alter_topic("orders", follower_replication_throttled_replicas="*")
        link.wait_for_output("is the link's bottleneck, and is throttled")
        self.assertNotIn("4/4 partitions caught up", link.stdout)

        self.configure_broker("--alter", "--delete-config", "follower.replication.throttled.rate")
        self.line.set_round_trip(LINK_HOST, milliseconds=0)
        link.wait_for_output("4/4 partitions caught up, lag 0\n", seconds=120)
        self.assertEqual(log_bytes(self.cluster.data_dir(1)), log_bytes(self.work / "link"))
        wait_until(lambda: json.loads(self.get("status"))["target_brokers"] == [{"broker": 1, "alive": True, "lag": 0}], "the end of the advice")
