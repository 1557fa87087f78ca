"""The commands read from and write to franz-go's kfake, another server of Kafka's protocol. Kafka's Java clients check the results."""

import pathlib
import subprocess

from tests.support.client import Client
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import HERE, Driver

PARTITIONS = 3
CODECS = ("gzip", "snappy", "lz4", "zstd")


class KfakeTest(KafkaTestCase):
    """The other side of each copy is Kafka. `fake` is the driver of kfake, which has three brokers."""

    @classmethod
    def set_up_class(cls):
        home = subprocess.run([HERE / "clients" / "install"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
        kfake = pathlib.Path(home) / "kfake"
        server = cls.enterClassContext(subprocess.Popen([kfake], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))  # ends with its stdin
        cls.servers = server.stdout.readline().strip()
        cls.fake = Driver(cls.servers, cls.work / "kfake-driver.log")
        cls.addClassCleanup(cls.fake.close)
        super().set_up_class()
        cls.driver.committed_offsets("any")  # creates __consumer_offsets before a link could get partitions of it

    def create(self, driver, topic):
        if driver is self.fake:  # the Java client cannot read its response. The last broker is the controller
            Client(self.servers.split(",")[-1]).create(topic, PARTITIONS)
        else:
            driver.create_topic(topic, [[1]] * PARTITIONS)

    def fill(self, driver, topic, first=0):
        """Adds 500 committed records with all codecs, and an aborted transaction."""
        for number, codec in enumerate(CODECS):
            driver.produce(topic, 100, first=first + 100 * number, keys=50, headers=True, nulls=True, properties={"compression.type": codec})
        driver.produce_transactions(topic, [(50, True), (30, False), (50, True)], f"{topic}-writer", first=first + 400)
        wait_until(lambda: sum(driver.records_before(topic, driver.end_offsets(topic))) % 500 == 0, "the last commit marker is written")

    def commit_near_the_end(self, driver, topic, group):
        """In partition 0, after the aborted records. Returns the number of committed records before the offset."""
        offset = driver.end_offsets(topic)[0] - 5
        driver.commit_offset(topic, group, offset)
        return driver.records_before(topic, [offset] + [0] * (PARTITIONS - 1))[0]

    def assert_same_records(self, topic, count, offsets=False):
        here, there = (driver.consume(topic, "read_committed", offsets) for driver in (self.fake, self.driver))
        self.assertEqual(here, there)
        self.assertEqual(sum(partition["records"] for partition in here), count)

    def assert_mirrors(self, topic, source, target):
        """Both are pairs of a driver and its bootstrap servers. The second run resumes."""
        (source_driver, source_servers), (target_driver, target_servers) = source, target
        self.create(source_driver, topic)
        verify = ("verify", "--records", "--max-lag", 0, f"kafka://{source_servers}/{topic}", f"kafka://{target_servers}/{topic}", "--format", "json")
        for count in (500, 1000):
            self.fill(source_driver, topic, first=count)
            offset = self.commit_near_the_end(source_driver, topic, f"{topic}-readers")
            run = self.check(EXIT_DONE, "mirror", "--source", source_servers, "--target", target_servers, "--topic", topic,
                             "--group", f"{topic}-readers", "--until", "caught-up")
            self.assert_same_records(topic, count)
            self.assertEqual(target_driver.committed_offset(topic, f"{topic}-readers"), offset, str(run))
            (end,) = self.lines(self.check(EXIT_DONE, *verify), "end")
            self.assertEqual((end["outcome"], end["records"]), ("identical", count))
        for driver, seed in ((source_driver, 1), (target_driver, 2)):
            driver.produce(topic, 1, text=False, seed=seed)
        self.assertEqual([line["partition"] for line in self.lines(self.check(EXIT_DIVERGENCE, *verify), "difference")], [f"{topic}-0"])

    def test_a_mirror_reads_it(self):
        self.assert_mirrors("outgoing", (self.fake, self.servers), (self.driver, self.cluster.bootstrap))

    def test_a_mirror_writes_to_it(self):
        self.assert_mirrors("incoming", (self.driver, self.cluster.bootstrap), (self.fake, self.servers))
        groups = [group for address in self.servers.split(",") for group in Client(address).groups()]
        (positions,) = (group for group in groups if group.startswith("slipstream-mirror-positions."))
        self.assertEqual(len(self.fake.committed_offsets(positions)), PARTITIONS)

    def test_follow_and_backup_read_it(self):
        self.create(self.fake, "saved")
        backup, followed = self.work / "backup-of-kfake", self.work / "followed"
        for first in (0, 500):
            self.fill(self.fake, "saved", first)
            offset = self.commit_near_the_end(self.fake, "saved", "savers")
            self.catch_up(followed, "saved", bootstrap=self.servers)
            self.check(EXIT_DONE, "backup", "--bootstrap-server", self.servers, "--to", backup, "--topic", "saved", "--until", "caught-up")
        self.check(EXIT_DONE, "restore", backup, "--target", self.cluster.bootstrap)
        self.assert_same_records("saved", 1000)
        self.assertEqual(self.driver.committed_offset("saved", "savers"), offset)
        self.check(EXIT_DONE, "restore", backup, "--log-dir", self.work / "restored")
        for source in (f"kafka://{self.servers}/saved", self.work / "restored"):
            (end,) = self.lines(self.check(EXIT_DONE, "verify", source, followed, "--format", "json"), "end")
            self.assertEqual((end["outcome"], end["records"]), ("identical", sum(self.fake.end_offsets("saved"))))

    def test_a_restore_writes_to_it(self):
        self.create(self.driver, "restored")
        self.fill(self.driver, "restored")
        offset = self.commit_near_the_end(self.driver, "restored", "restorers")
        backup = self.work / "backup-of-kafka"
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.cluster.bootstrap, "--to", backup, "--topic", "restored", "--until", "caught-up")
        for _ in range(2):  # the second run finds the notes of the first, and writes nothing
            self.check(EXIT_DONE, "restore", backup, "--target", self.servers)
            self.assert_same_records("restored", 500)
            self.assertEqual(self.fake.committed_offset("restored", "restorers"), offset)

    def test_a_link_reads_it(self):
        self.create(self.fake, "linked")
        self.fill(self.fake, "linked")
        self.commit_near_the_end(self.fake, "linked", "linkers")
        config = write_config(self.work, "link", f"127.0.0.1:{self.cluster.port}", 2)
        link = self.start("mirror", "--mode", "link", "--source", self.servers, "--target-config", config, "--topic", "linked", "--group", "linkers")
        self.addCleanup(link.kill)
        link.wait_for_output(f"{PARTITIONS}/{PARTITIONS} partitions caught up")
        self.fill(self.fake, "linked", 500)
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual(link.wait(), EXIT_DONE, str(link))
        self.assert_same_records("linked", 1000, offsets=True)
        self.assertEqual(self.driver.committed_offsets("linkers"), self.fake.committed_offsets("linkers"))
