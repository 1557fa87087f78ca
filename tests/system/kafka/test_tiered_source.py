"""The commands read a source with tiered storage, whose records are in the remote store only.

Kafka responds with no records and no error while its quota for remote reads is used up, and when the store takes more than 500 ms.
While the store fails, it responds with UNKNOWN_SERVER_ERROR. None of these is the end of the log."""

import contextlib
import time

from tests.support.client import Client
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from tests.support.record_batches import records_in
from tests.system.kafka.harness import USUAL_SESSIONS
from tests.system.kafka.kafka_cluster import compiled_classes, kafka_script
from tests.system.kafka.links import LinkTestCase
from tests.system.kafka.tiered_storage import tiered_storage

MIB = 1 << 20
RECORD_BYTES = 1000
RECORDS_PER_MIB = 1100  # a little more than fit
FIRST_TIME = 1_600_000_000_000
QUOTA = "remote.log.manager.fetch.max.bytes.per.second"
SMALL_BATCHES = {"batch.size": "8000"}


class TieredSourceTest(LinkTestCase):
    """The link's target is Kafka. That of the mirror beside it is `lead`, or its topics would get replicas on the link's broker."""

    shares_clusters = False
    target_brokers = 1
    target_properties = (USUAL_SESSIONS,)

    @classmethod
    def set_up_class(cls):
        cls.storage = cls.work / "storage"
        cls.storage.mkdir()
        plug_in = compiled_classes(kafka_script("classpath").strip(), ["TroubledStorage"])
        cls.properties = (*tiered_storage(cls.storage, 1), "remote.log.storage.manager.class.name=TroubledStorage",
                          f"remote.log.storage.manager.class.path={plug_in}/", "rlmm.config.remote.log.metadata.topic.min.isr=1",
                          "log.retention.ms=-1")
        super().set_up_class()
        cls.target.driver.committed_offsets("any")  # creates __consumer_offsets before a link could get partitions of it
        leader = cls.lead("mirrored")
        cls.mirrored = Client(leader.address)

    # The source.

    def create(self, topic, segment_bytes=MIB):
        self.driver.create_topic(topic, [[1]], segment_bytes=segment_bytes, remote_storage_enable="true", local_retention_bytes=1)

    def fill(self, topic, records, first=0, driver=None):
        """The same arguments give the same records in any topic."""
        (driver or self.driver).produce(topic, records, size=RECORD_BYTES, text=False, seed=first, first=first, first_timestamp=FIRST_TIME,
                                        properties=SMALL_BATCHES)

    def wait_until_remote(self, topic, offset):
        """Waits until only the remote store has this offset, and the broker can read it there."""
        directory = self.cluster.data_dir(1) / f"{topic}-0"
        wait_until(lambda: min(int(path.stem) for path in directory.glob("*.log")) > offset, f"offset {offset} of {topic} is remote", 90)
        self.driver.consume(topic)

    def source_log(self, topic):
        """Returns the bytes of all segments, remote and local."""
        paths = [*self.storage.glob(f"*/{topic}-0-*/*.log"), *(self.cluster.data_dir(1) / f"{topic}-0").glob("*.log")]
        segments = {}
        for path in paths:
            with contextlib.suppress(FileNotFoundError):  # the broker has just deleted its own copy
                segments[int(path.name[:20])] = path.read_bytes()
        return b"".join(content for _, content in sorted(segments.items()))

    # Its troubles. Each context lasts while the commands start.

    def set_quota(self, bytes_per_second):
        """None removes it."""
        self.driver.call("alter_config", type="BROKER", name="", configs={QUOTA: bytes_per_second and str(bytes_per_second)})

    @contextlib.contextmanager
    def used_up_quota(self):
        """The broker remembers the reads of wait_until_remote for ten seconds, so they have used it up."""
        self.addCleanup(self.set_quota, None)
        self.set_quota(1)
        yield
        time.sleep(4)  # in which each remote read gets an empty response
        self.set_quota(None)

    @contextlib.contextmanager
    def slow_store(self):
        """It stays slow. In 500 ms it delivers the 1 MiB that a consumer asks for, but not a segment of 4 MiB."""
        path = self.storage / "bytes-per-second"
        path.write_text(str(5 * MIB))
        self.addCleanup(path.unlink)
        yield

    @contextlib.contextmanager
    def failing_store(self):
        path = self.storage / "failures"
        path.touch()
        self.addCleanup(path.unlink, missing_ok=True)
        yield
        wait_until(lambda: path.stat().st_size > 0, "a read of the store fails")
        time.sleep(2)  # in which the other commands get the error too
        path.unlink()

    # The commands.

    def start_mirror(self, topic, *words, target=None):
        return self.start("mirror", "--source", self.cluster.bootstrap, "--target", target or self.mirrored.address, "--topic", topic,
                          "--until", "caught-up", *words)

    def start_verify(self, topic, other):
        source = f"kafka://{self.cluster.bootstrap}/{topic}"
        return self.start("verify", "--records", "--rename", f"{topic}={other}", source, source, "--format", "json")

    def assert_ends(self, run, code=EXIT_DONE):
        self.addCleanup(run.kill)
        self.assertEqual(run.wait(), code, str(run))

    def assert_all_commands_copy(self, topic, trouble):
        """A second call for the topic resumes the copies. Returns the link, which still runs."""
        home = self.work / topic
        expected = self.source_log(topic)
        records = list(records_in(expected).values())
        self.assertEqual([len(records)], self.driver.end_offsets(topic))
        until = ("--topic", topic, "--until", "caught-up")
        with trouble:
            mirror = self.start_mirror(topic)
            backup = self.start("backup", "--bootstrap-server", self.cluster.bootstrap, "--to", home / "backup", *until)
            follow = self.start(*self.follow_args(home / "followed"), *until)
            link = self.link(self.config(f"{topic}-link"), topic)
        with self.subTest("mirror"):
            self.assert_ends(mirror)
            self.assertTrue(list(self.mirrored.read_records(topic, 0).values()) == records, f"other records than the source's: {mirror}")
        with self.subTest("backup"):
            self.assert_ends(backup)
            restored = home / f"restored-{len(records)}"
            self.check(EXIT_DONE, "restore", home / "backup", "--log-dir", restored)
            self.assert_equal_logs(topic, read_log(restored / f"{topic}-0"), expected)
        with self.subTest("follow"):
            self.assert_ends(follow)
            self.assert_equal_logs(topic, read_log(home / "followed" / f"{topic}-0"), expected)
        with self.subTest("link"):
            copy, wanted = self.target.data_dir(1) / f"{topic}-0", self.without_epochs(expected)
            wait_until(lambda: copy.exists() and self.without_epochs(read_log(copy)) == wanted, lambda: f"the source's bytes by {link}", 120, 0.5)
        return link

    def promote(self, topic, link):
        """Frees the link's broker id for the next test."""
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", self.config(f"{topic}-link"))
        self.assert_ends(link)

    def create_compared(self, topic, records, segment_bytes=MIB):
        """Creates the topic, and two local ones: TOPIC-same has its records, and TOPIC-other differs at offset 700 only."""
        self.create(topic, segment_bytes)
        for name in (f"{topic}-same", f"{topic}-other"):
            self.driver.create_topic(name, [[1]])
        for name in (topic, f"{topic}-same", f"{topic}-other"):
            self.fill(name, 700)
            self.driver.produce(name, 1, text=False, seed=name.endswith("other") * 1, first=700, first_timestamp=FIRST_TIME)
            self.fill(name, records - 701, first=701)
        self.wait_until_remote(topic, 700)

    @contextlib.contextmanager
    def verifying(self, topic, trouble, runs):
        with trouble:
            runs += [self.start_verify(topic, f"{topic}-{name}") for name in ("same", "other")]
            yield

    def assert_all_commands_read(self, topic, trouble, segment_mib=1):
        """Returns the link, which still runs."""
        records = segment_mib * RECORDS_PER_MIB
        self.create_compared(topic, records, segment_mib * MIB)
        runs = []
        link = self.assert_all_commands_copy(topic, self.verifying(topic, trouble, runs))
        same, other = runs
        with self.subTest("verify compares every record"):
            self.assert_ends(same)
            self.assertEqual([(end["outcome"], end["records"]) for end in self.lines(same, "end")], [("identical", records)], str(same))
        with self.subTest("verify finds the difference"):
            self.assert_ends(other, EXIT_DIVERGENCE)
            self.assertEqual([line["offset"] for line in self.lines(other, "difference")], [700], str(other))
        return link

    def test_a_quota_delays_first_copies_and_resumed_ones(self):
        link = self.assert_all_commands_read("limited", self.used_up_quota())
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        self.fill("limited", RECORDS_PER_MIB, first=RECORDS_PER_MIB)
        self.wait_until_remote("limited", RECORDS_PER_MIB)  # and so are the last records of the copies
        self.promote("limited", self.assert_all_commands_copy("limited", self.used_up_quota()))

    def test_a_slow_store_is_asked_for_less(self):
        self.promote("slow", self.assert_all_commands_read("slow", self.slow_store(), segment_mib=4))

    def test_a_failing_store_is_tried_again(self):
        self.promote("failing", self.assert_all_commands_read("failing", self.failing_store()))

    def test_a_quota_leaves_the_offsets_of_groups_exact(self):
        # The mirror's own copy has no markers and no aborted records.
        self.create("ledger")
        self.driver.produce_transactions("ledger", [(100, number % 4 != 1) for number in range(12)], "bookkeeper", size=RECORD_BYTES,
                                         properties=SMALL_BATCHES)
        self.wait_until_remote("ledger", 750)
        self.assert_ends(self.start_mirror("ledger", target=self.target.bootstrap))
        self.driver.commit_offset("ledger", "readers", 750)
        (committed_before,) = self.driver.records_before("ledger", [750])

        # Another replicator has copied `taken`, and the copy begins at offset 7.
        self.create("taken")
        self.target.driver.create_topic("taken", [[1]], retention_ms=-1)
        self.target.driver.produce("taken", 7)
        self.target.driver.delete_records("taken", 0, 7)
        for driver in (self.driver, self.target.driver):
            self.fill("taken", RECORDS_PER_MIB, driver=driver)
        self.fill("taken", 10, first=RECORDS_PER_MIB)
        self.wait_until_remote("taken", 200)
        self.driver.commit_offset("taken", "readers", 200)

        with self.used_up_quota():
            runs = {topic: self.start_mirror(topic, "--group", "readers", target=self.target.bootstrap) for topic in ("ledger", "taken")}
        for topic, offset in (("ledger", committed_before), ("taken", 207)):
            with self.subTest(topic):
                self.assert_ends(runs[topic])
                self.assertEqual(self.target.driver.committed_offset(topic, "readers"), offset, str(runs[topic]))
                self.assert_same_records(topic)
