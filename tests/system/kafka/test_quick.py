"""The tests with real Kafka in the default run of scripts/test: one each for backup, follow, join, link and mirror.

They need only Kafka's jars, and share two clusters: a single broker and a pair. A class with other properties would start another.
CMakeLists.txt divides the classes between two processes: add a new class there."""

import json
import random

from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.backups import BackupTestCase, committed_values
from tests.system.kafka.harness import KafkaTestCase, write_config
from tests.system.kafka.joins import JoinTestCase
from tests.system.kafka.links import OURS, RIGHTS, AuthorizedLinkTestCase
from tests.system.kafka.mirrors import MirrorTestCase

MOMENTS = 100
WRITERS = ("first", "second", "third")
MARKERS = ("commit_markers", "abort_markers")  # that a restore adds, to end the transactions which are open at its moment


class SharedBrokerPair:
    brokers = 2
    properties = AuthorizedLinkTestCase.target_properties
    shares_clusters = True


class BackupTest(SharedBrokerPair, BackupTestCase):
    """Transactions over two partitions on two brokers, written as fast as they can be: at every moment each is whole or not there."""

    def test_a_transaction_is_whole_or_not_there(self):
        location, log_dir = self.work / "backup", self.work / "restored"
        # With a follower, a marker reaches the high watermark later. So more moments fall between a commit and its markers.
        self.driver.create_topic("pairs", [[1, 2], [2, 1]])
        for writer in WRITERS:
            self.driver.start_transactions("pairs", writer)
        self.wait_until_written()
        backup = self.start(*self.backup_args(location, "--interval", "100ms"))
        wait_until((location / "state").exists, lambda: f"the first state of {backup}", 240)
        chosen = self.wait_for_moments_with_markers(location, log_dir)
        wait_until(lambda: len(self.moments(location)) > 1.2 * MOMENTS, lambda: f"enough moments of {backup}", 240, 2)
        self.assertEqual(backup.terminate(), EXIT_DONE, str(backup))
        for writer in WRITERS:
            self.driver.stop_transactions(writer)

        chosen.update(random.Random(50).sample([each["moment"] for each in self.moments(location)], MOMENTS))
        markers = dict.fromkeys(MARKERS, 0)
        counts = []
        for moment in sorted(chosen):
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

    def wait_for_moments_with_markers(self, location, log_dir):
        """Restores the moments of a running backup until each kind of marker was needed. Returns a moment for each kind."""
        tried, found = set(), {}

        def has_both():
            for moment in sorted({each["moment"] for each in self.moments(location)} - tried)[:10]:
                tried.add(moment)
                end = self.lines(self.restore(location, log_dir, "--at", moment, "--format", "json"), "end")[0]
                found.update({kind: moment for kind in MARKERS if end[kind]})
            return len(found) == len(MARKERS)

        wait_until(has_both, lambda: f"moments that need both kinds of marker; {len(tried)} moments gave {found}", 400)
        return set(found.values())

    def wait_until_written(self):
        wait_until(lambda: all(self.driver.committed_offsets(writer) for writer in WRITERS), "a transaction of each writer")


class FollowTest(SharedBrokerPair, KafkaTestCase):
    def test_second_run_copies_only_what_is_new(self):
        copy = self.work / "twice"
        self.driver.create_topic("later", [[1, 2], [2, 1]])
        self.driver.produce("later", 3000, size=100)
        self.catch_up(copy, "later")
        self.driver.produce("later", 2000, size=100, properties={"compression.type": "zstd"})
        self.driver.produce_transactions("later", [(50, True), (50, False)], "later-writer")
        self.catch_up(copy, "later")
        self.verify(copy, "later")
        self.assert_same_bytes("later", copy)


class JoinTest(SharedBrokerPair, JoinTestCase):
    def test_member_leads_until_it_is_killed(self):
        config = self.config("member", **RIGHTS)
        member = self.join(config, "--mode", "member")
        self.driver.create_topic("led", [[3, 1], [3, 2]], min_insync_replicas=1)
        self.assertEqual(self.driver.leaders("led"), [3, 3])
        self.driver.produce("led", 2000, size=200, properties={"enable.idempotence": "true"})
        wait_until(lambda: self.isr("led") == [[1, 3], [2, 3]], "brokers of Kafka in the ISR of ours")
        self.assertEqual(sum(p["records"] for p in self.driver.consume("led")), 2000)
        member.kill()
        self.driver.wait_for_leaders("led", [1, 2])
        self.driver.produce("led", 2000, size=200, first=2000)
        member = self.join(config, "--mode", "member")
        self.driver.wait_for_full_isr("led")
        self.assertEqual(sum(p["records"] for p in self.driver.consume("led")), 4000)
        self.assertEqual(member.terminate(), EXIT_DONE, str(member))
        self.assert_same_bytes("led", self.work / "member")


class LinkTest(AuthorizedLinkTestCase):
    def test_every_kind_of_topic_moves_over(self):
        """Codecs, transactions, open ones too, compacted topics and a deleted head; then the target takes over."""
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            self.driver.create_topic(f"mix-{codec}", [[1]])
            self.driver.produce(f"mix-{codec}", 2000, size=200, headers=2, nulls=True, properties={"compression.type": codec})
        self.driver.create_topic("mix-transactions", [[1]] * 2, retention_ms=86400000)
        self.driver.produce_transactions("mix-transactions", [(100, True), (50, False), (100, True)], "writer")
        self.driver.delete_records("mix-gzip", 0, 1234)
        self.create_compacted("mix-compacted", 20000)
        self.leave_transaction_open("mix-open")
        self.driver.create_topic("mix-read", [[1]], min_insync_replicas=1, retention_ms=86400000)
        self.driver.produce("mix-read", 2000)
        config = self.config("mover")
        link = self.link(config, "mix-.*", extra=("--group", ".*"))
        for topic in ("none", "snappy", "lz4", "zstd", "transactions", "compacted"):
            self.assert_copied(f"mix-{topic}")
        wait_until(lambda: self.target.driver.start_offsets("mix-gzip") == [1234], "the same log start at the target")
        self.driver.read_in_group("mix-read", "movers", 700)
        wait_until(lambda: self.target.driver.committed_offset("mix-read", "movers") == 700, "the group's offset")
        dry = self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--dry-run")
        self.assertIn("10 partitions would be led by the target's own brokers", dry.stdout)
        self.assertIn("1 open transactions would be aborted", dry.stdout)
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.assertEqual(len(self.target.driver.read_in_group("mix-read", "movers", 1300)), 1300)
        self.target.driver.produce("mix-open", 10)
        self.assertEqual(self.target.driver.consume("mix-open", isolation="read_committed")[0]["records"], 10)
        self.wait_for_settings(self.target, "mix-read", {"retention.ms": "86400000", "retention.bytes": None})
        self.target.driver.produce("mix-none", 100, properties={"enable.idempotence": "true"})
        self.assertEqual(self.target.driver.consume("mix-none")[0]["records"], 2100)
        self.assertEqual(link.wait(60), EXIT_DONE, str(link))
        self.assertEqual([sorted(p["replicas"]) for p in self.target.driver.describe("mix-none")], [[1, 2]])
        self.move_back("mix-none", "mix-transactions")

    def wait_for_settings(self, cluster, topic, wanted):
        """None: the topic has no such setting of its own."""
        def found():
            own = cluster.driver.topic_settings(topic)
            return {name: own.get(name) for name in wanted}

        wait_until(lambda: found() == wanted, lambda: f"{wanted} for {topic}, which has {found()}")

    def move_back(self, *topics):
        """What the target has got since the cut-over reaches the old source, which then leads again."""
        self.driver.alter_topic(topics[0], min_insync_replicas=2)
        config = write_config(self.work, "back", f"127.0.0.1:{self.cluster.port}", OURS)
        back = self.start("mirror", "--mode", "link", "--failback", "--source", self.target.bootstrap, "--target-config", config,
                          *(word for topic in topics for word in ("--topic", topic)))
        for topic in topics:
            for partition, leader in enumerate(self.target.driver.leaders(topic)):
                name = f"{topic}-{partition}"
                there = self.without_epochs(read_log(self.target.data_dir(leader) / name))
                wait_until(lambda: self.without_epochs(read_log(self.cluster.data_dir(1) / name)) == there, f"{name} is whole again")
        self.wait_for_settings(self.cluster, topics[0], {"min.insync.replicas": "1"})  # else brokers without all records may lead
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        self.driver.produce(topics[0], 100, properties={"enable.idempotence": "true"})
        self.assertEqual(self.driver.consume(topics[0])[0]["records"], self.target.driver.consume(topics[0])[0]["records"] + 100)
        self.assertEqual(back.wait(60), EXIT_DONE, str(back))


class MirrorTest(MirrorTestCase):
    properties = AuthorizedLinkTestCase.properties
    target_brokers, target_properties = SharedBrokerPair.brokers, SharedBrokerPair.properties
    shares_clusters = True

    def test_every_kind_of_topic(self):
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            self.driver.create_topic(f"kind-{codec}", [[1], [1]])
            self.driver.produce(f"kind-{codec}", 5000, size=300, keys=100, headers=True, nulls=True,
                                properties={"compression.type": codec})
        self.driver.create_topic("kind-single", [[1]])
        self.driver.produce("kind-single", 3000, size=50, properties={"batch.size": "0"})
        self.driver.create_topic("kind-single-zstd", [[1]])
        self.driver.produce("kind-single-zstd", 1000, size=200, properties={"batch.size": "0", "compression.type": "zstd"})
        self.driver.create_topic("kind-transactions", [[1], [1]])
        self.driver.produce_transactions("kind-transactions", [(50, True), (30, False), (1, True), (200, False), (70, True)], "t1")
        self.driver.create_topic("kind-append-time", [[1]], message_timestamp_type="LogAppendTime")
        self.driver.produce("kind-append-time", 1000, size=100, properties={"compression.type": "lz4"})
        self.driver.create_topic("kind-large", [[1]], max_message_bytes=11 << 20)
        self.driver.produce("kind-large", 4, size=10 << 20, text=False, properties={"max.request.size": str(11 << 20)})
        self.create_compacted("kind-compacted", 20000)
        run = self.mirror("kind-.*")
        self.assertIn("caught up", run.stdout)
        for topic in ("compacted", "none", "gzip", "snappy", "lz4", "zstd", "single", "single-zstd", "transactions", "append-time", "large"):
            self.assert_same_records(f"kind-{topic}")
        again = self.mirror("kind-.*")
        self.assertIn("caught up: 0 B", again.stdout)
