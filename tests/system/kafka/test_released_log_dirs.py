"""What earlier releases stored opens whole and continues, with Kafka's clients and brokers.

tests/released/write_log_dirs.py wrote the archives, which never change. The tests that need no JVM are in that folder too."""

import shutil
import tarfile

from tests.support.log_files import read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ROOT, ProgramTestCase, wait_until
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import Driver, KafkaCluster, kafka_script


class ArchiveTestCase(ProgramTestCase):
    archive = None
    linked_topics = "orders"

    @classmethod
    def set_up_class(cls):
        with tarfile.open(ROOT / "tests" / "released" / cls.archive) as archive:
            archive.extractall(cls.work, filter="data")

    def driver(self, port):
        driver = Driver(f"127.0.0.1:{port}", self.work / f"driver-{port}.log")
        self.addCleanup(driver.close)
        return driver

    def start_stored_kafka(self):
        """Returns a cluster of one broker, which runs on the archive's log dir `target`."""
        kafka = KafkaCluster(self.work / "kafka", 1, java_options=KafkaTestCase.java_options)
        self.addCleanup(kafka.close)
        kafka.start()
        kafka.kill(1)
        shutil.rmtree(kafka.data_dir(1))
        (self.work / "target").rename(kafka.data_dir(1))
        kafka.start_broker(1)
        return kafka

    def assert_link_resumes(self, target):
        """The link copies more records after those in its log dir, and then lets the target take over."""
        port = free_port_range(1)
        self.lead("source", listen=f"127.0.0.1:{port}")
        source = self.driver(port)
        logs = [self.work / "link" / f"orders-{partition}" for partition in (0, 1)]
        before = [read_log(log) for log in logs]
        config = write_config(self.work, "link", f"127.0.0.1:{target.port}", 2)
        link = self.start("mirror", "--mode", "link", "--source", f"127.0.0.1:{port}", "--target-config", config,
                          "--topic", self.linked_topics)
        link.wait_for_output(r"joined cluster \S+ as broker 2")
        source.produce("orders", 20)
        wait_until(lambda: sum(target.driver.end_offsets("orders")) == 220, lambda: f"the new records are copied by {link}")
        for log, content in zip(logs, before):
            self.assertTrue(content)
            self.assertTrue(read_log(log).startswith(content), f"{log} does not continue where it ended")
        self.check_running_link(link, config, source, target.driver)
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        target.driver.wait_for_leaders("orders", [1, 1])
        self.assertEqual(target.driver.consume("orders"), source.consume("orders"))

    def check_running_link(self, link, config, source, target):
        """For what only later archives have. `source` and `target` are drivers."""


class SecondArchiveTest(ArchiveTestCase):
    archive = "log_dirs_2.tar.xz"

    def assert_settings(self, port, topic, *settings):
        described = kafka_script("configs", "--bootstrap-server", f"127.0.0.1:{port}", "--describe", "--topic", topic)
        for setting in settings:
            self.assertIn(f"{setting} ", described)

    def test_groups_and_topic_settings(self):
        port = free_port_range(1)
        self.lead("single", listen=f"127.0.0.1:{port}")
        driver = self.driver(port)
        self.assertEqual(driver.committed_offset("kept", "auditors"), 42)
        self.assertEqual(driver.committed_offset("short", "readers"), 50)
        self.assert_settings(port, "kept", "retention.ms=-1", "segment.bytes=1048576")
        self.assert_settings(port, "latest", "cleanup.policy=compact", "min.compaction.lag.ms=1000")
        self.assert_settings(port, "short", "retention.ms=86400000", "max.message.bytes=2000")
        driver.produce("kept", 10)
        self.assertEqual(driver.consume("kept")[0]["records"], 110)

    def test_a_cluster_of_three(self):
        port = free_port_range(3)
        for broker in (1, 2, 3):
            role = ("--controller",) if broker == 1 else ("--join", f"127.0.0.1:{port}", "--broker-id", broker)
            self.lead(f"broker{broker}", *role, listen=f"127.0.0.1:{port + broker - 1}")
        driver = self.driver(port)
        driver.wait_for_full_isr("shared")
        self.assertEqual([partition["replicas"] for partition in driver.describe("shared")], [[1, 2, 3], [2, 3, 1], [3, 1, 2]])
        self.assert_settings(port, "shared", "min.insync.replicas=2", "retention.ms=-1")
        self.assertEqual(driver.committed_offset("shared", "auditors"), 17)
        driver.produce("shared", 30)
        self.assertEqual(sum(partition["records"] for partition in driver.consume("shared")), 330)

    def test_a_link_goes_on_where_it_was(self):
        self.assert_link_resumes(self.start_stored_kafka())


class ThirdArchiveTest(ArchiveTestCase):
    archive = "log_dirs_3.tar.xz"

    def assert_backup_resumes(self, kafka):
        backup, restored = self.work / "backup-of-kafka", self.work / "restored"
        before = read_log(kafka.data_dir(1) / "ledger-0")
        kafka.driver.produce_transactions("ledger", [(2, False), (6, True)], "bookkeeper", size=20)
        wait_until(lambda: kafka.driver.end_offsets("ledger") == [25], "the last commit marker is written")
        kafka.driver.commit_offset("ledger", "readers", 20)
        self.check(EXIT_DONE, "backup", "--bootstrap-server", kafka.bootstrap, "--to", backup, "--topic", "ledger", "--until", "caught-up")
        self.check(EXIT_DONE, "restore", backup, "--log-dir", restored)
        self.assertTrue(read_log(restored / "ledger-0").startswith(before))
        self.assertEqual(read_log(restored / "ledger-0"), read_log(kafka.data_dir(1) / "ledger-0"))
        port = free_port_range(1)
        self.lead("restored", listen=f"127.0.0.1:{port}")
        self.assertEqual(self.driver(port).committed_offset("ledger", "readers"), 20)

    def test_a_link_and_a_backup_of_kafka_resume(self):
        kafka = self.start_stored_kafka()
        with self.subTest("link"):
            self.assert_link_resumes(kafka)
        with self.subTest("backup"):
            self.assert_backup_resumes(kafka)


class FourthArchiveTest(ThirdArchiveTest):
    archive = "log_dirs_4.tar.xz"
    linked_topics = "orders|moved"

    def check_running_link(self, link, config, source, target):
        """The promoted topic stays with the target, and the link knows where it ended."""
        self.assertIn("promoted already: moved", self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--topic", "moved").stdout)
        promoted = target.read("moved")
        self.assertEqual(promoted, source.read("moved"))
        source.produce("moved", 5, first=10)
        link.wait_for_output(r"moved-0: .* since the topic was promoted, .* from offset 10 on")
        target.produce("moved", 2, first=100)
        self.assertEqual(target.describe("moved")[0]["replicas"], [1])
        self.assertEqual(target.end_offsets("moved"), [12])
        self.assertEqual(target.read("moved")[:10], promoted)
