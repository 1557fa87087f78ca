"""Bad days, first with a broker of Kafka and then with `join` in its place, step by step the same.

`join` keeps every confirmed record that Kafka keeps, and takes writes whenever Kafka does."""

import base64
import functools
import itertools
import json
import re
import shutil
import signal
import subprocess
import time
import urllib.request

from tests.support.disks import Disk, what_is_missing
from tests.support.log_files import batches, read_log
from tests.support.program_runs import EXIT_RUNTIME, wait_until
from tests.system.kafka.harness import USUAL_SESSIONS, KafkaTestCase, write_config
from tests.system.kafka.kafka_cluster import java_command, kafka_script, new_cluster_id
from tests.system.kafka.ledger import Ledger

KINDS = ("kafka", "join")
PATIENCE, BRIEFLY = 60, 2  # seconds: for what is to happen, and to see that something does not
LAG_MAX_MS = 600_000  # so a follower that cannot write has to get out of the way by itself
node_ids = itertools.count(10)


class Broker:
    """A broker beside the cluster's own: Kafka or `join`, with the same file and the same log dirs."""

    def __init__(self, test, kind, log_dirs=None, node=None):
        self.test, self.is_ours, self.node = test, kind == "join", node or next(node_ids)
        self.name = f"{kind}-{self.node}-{next(node_ids)}"
        self.log_dirs = log_dirs or [test.work / self.name]
        self.config = write_config(test.work, self.name, "", self.node, controller_quorum_voters=f"1@127.0.0.1:{test.cluster.port}",
                                   log_dirs=",".join(map(str, self.log_dirs)), broker_heartbeat_interval_ms=500,
                                   log_cleaner_dedupe_buffer_size=2 << 20, replica_lag_time_max_ms=LAG_MAX_MS)
        self.address = self.config.read_text().split("listeners=PLAINTEXT://")[1].split()[0]
        self.run = None
        for log_dir in self.log_dirs:
            self.format(log_dir)
        test.addCleanup(lambda: self.run and self.run.kill())

    def format(self, log_dir):
        """Does what kafka-storage format does for a broker."""
        log_dir.mkdir(parents=True, exist_ok=True)
        cluster_id = (self.test.cluster.directory / "cluster.id").read_text().strip()
        (log_dir / "meta.properties").write_text(f"version=1\ncluster.id={cluster_id}\nnode.id={self.node}\ndirectory.id={new_cluster_id()}\n")

    def count_assigned_replicas(self):
        """Counts the ids of its log dirs in the controller's log, beyond those of its first registration."""
        metadata = read_log(self.test.cluster.data_dir(1) / "__cluster_metadata-0")
        ids = [re.search(r"directory\.id=(\S+)", (log_dir / "meta.properties").read_text())[1] for log_dir in self.log_dirs]
        return sum(metadata.count(base64.urlsafe_b64decode(f"{text}==")) - 1 for text in ids)

    def start(self, *flags):
        """Returns once it has joined, or has ended."""
        if self.is_ours:
            self.run = self.test.start("join", "--config", self.config, "--mode", "member", "--http", "127.0.0.1:0", *flags)
        else:
            java, *arguments = java_command(kafka_script("classpath").strip(), "-Dkafka.log.level=INFO", "kafka.Kafka", self.config)
            self.run = self.test.start(*arguments, command=java)
        ready = "joined cluster" if self.is_ours else "Kafka Server started"
        wait_until(lambda: ready in self.run.output or not self.run.running, lambda: f"the start of {self.run}", 180)
        return self

    def stop(self):
        if self.run.running:
            self.run.terminate()

    def send(self, number):
        self.run.process.send_signal(number)

    def get(self, path):
        with urllib.request.urlopen(self.run.wait_for_output(r"status on (http://\S+/)")[1] + path, timeout=30) as response:
            return response.read().decode()

    def kept_log(self, topic):
        """Returns the log of partition 0, also one that was set aside."""
        places = [place for log_dir in self.log_dirs for place in (*log_dir.glob(f"{topic}-0*"), *log_dir.glob(f"*-stray/{topic}-0"))]
        return b"".join(read_log(place) for place in places if not place.name.endswith("-delete"))


def on_both(scenario):
    """Runs it with Kafka, then with `join`. The scenario returns the topics that have lost confirmed records."""

    @functools.wraps(scenario)
    def test(self):
        self.with_kafka, lost = {}, {}
        for self.kind in KINDS:
            self.ledger = Ledger(self.cluster.address(1))
            lost[self.kind] = scenario(self)
            self.doCleanups()
        self.assertLessEqual(lost["join"], lost["kafka"])

    return test


class LikeKafkaTestCase(KafkaTestCase):
    """Broker 1 of Kafka is the controller, and holds the other replica."""

    properties = (USUAL_SESSIONS, f"replica.lag.time.max.ms={LAG_MAX_MS}")
    shares_clusters = True

    def create(self, broker, partitions=1, **settings):
        """Creates a topic that the broker leads, one that it follows and one that only it has, each with some records."""
        self.topics = {role: f"{role}-{broker.name}" for role in ("led", "followed", "alone")}
        for role, replicas in (("led", [broker.node, 1]), ("followed", [1, broker.node]), ("alone", [broker.node])):
            self.ledger.create(self.topics[role], [replicas] * partitions, **settings)
            for _ in range(5):
                self.assertEqual(self.ledger.writable(self.topics[role], PATIENCE), partitions, str(broker.run))

    def write(self, step, role, expected):
        """Tries all partitions of a topic. With `join` at least as many must confirm as with Kafka, and at least `expected`."""
        topic = self.topics[role]
        if self.kind == "kafka":
            self.with_kafka[step, role] = self.ledger.writable(topic, 15 if expected else BRIEFLY, expected)
            return
        needed = max(expected, self.with_kafka[step, role])
        written = self.ledger.writable(topic, PATIENCE if needed else BRIEFLY, needed)
        self.assertGreaterEqual(written, needed, f"{step}: {self.ledger.describe(topic)}\n{self.runs[-1]}")

    def lost_after_repair(self, partitions=1):
        for role, topic in self.topics.items():
            self.write("repaired", role, partitions)
            self.ledger.wait_for_full_isr(topic)
        return {topic.partition("-")[0] for topic, _ in self.ledger.lost()}


class MembershipTest(LikeKafkaTestCase):
    def freeze_until_fenced(self, broker):
        broker.send(signal.SIGSTOP)
        wait_until(lambda: self.ledger.describe(self.topics["led"])[0]["isr"] == [1], "the frozen broker is fenced")

    def write_to_each(self, broker):
        for topic in self.topics.values():
            self.ledger.write(topic, at=broker.address)

    @on_both
    def test_a_fenced_broker_wakes_up(self):
        broker = Broker(self, self.kind).start()
        self.create(broker)
        self.freeze_until_fenced(broker)
        self.write("fenced", "led", 1)
        broker.send(signal.SIGCONT)
        self.write_to_each(broker)
        return self.lost_after_repair()

    # The old process must not fetch in its successor's name: the leader would confirm records that the successor lacks.
    @on_both
    def test_a_replaced_broker_wakes_up(self):
        old = Broker(self, self.kind).start()
        self.create(old, min_insync_replicas=2)
        self.freeze_until_fenced(old)
        new = Broker(self, self.kind, node=old.node).start()
        followed = self.topics["followed"]
        self.ledger.wait_for_full_isr(followed)
        self.write("replaced", "followed", 1)
        old.send(signal.SIGCONT)
        if old.is_ours:
            self.assertEqual(old.run.wait(), EXIT_RUNTIME)
            self.assertIn(f"this process is no longer broker {old.node}", old.run.stderr)
        new.send(signal.SIGSTOP)
        for _ in range(4):
            self.ledger.write(followed, timeout_ms=500)
        logs = {"followed": new.kept_log(followed), "alone": old.kept_log(self.topics["alone"])}
        return {role for role, log in logs.items() if self.ledger.missing_in(log, self.topics[role])}

    def test_a_standby_hands_back_without_leaving_an_isr(self):
        ledger = Ledger(self.cluster.address(1))
        standby = Broker(self, "join")
        run = self.start("join", "--config", standby.config, "--http", "127.0.0.1:0")
        standby.run = run
        run.wait_for_output("joined cluster")
        ledger.create("watched", [[standby.node]])  # a fence would end its leader epoch
        ledger.create("preferred", [[standby.node, 1]])
        wait_until(lambda: ledger.describe("preferred")[0]["leader"] == 1, "Kafka's broker leads")
        self.assertEqual(ledger.describe("preferred")[0]["replicas"], [1, standby.node])
        self.assertEqual(ledger.writable("preferred", PATIENCE) + ledger.writable("watched", PATIENCE), 2)
        log = read_log(standby.log_dirs[0] / "watched-0")
        leader_epochs = {int.from_bytes(log[at + 12:at + 16], "big") for at, _, _ in batches(log)}
        self.assertEqual(leader_epochs, {0})
        wait_until(lambda: 'consumerlag{topic="preferred",partition="0"} 0' in standby.get("metrics"), "the follower's lag")
        shown = {one["partition"]: (one["state"], one["in_isr"]) for one in json.loads(standby.get("status"))["partition_states"]}
        self.assertEqual(shown, {"preferred-0": ("fetching", True), "watched-0": ("leading", True)})


class MissingDiskTest(LikeKafkaTestCase):
    def with_log_dirs(self, count):
        name = f"{self.kind}-{next(node_ids)}"
        broker = Broker(self, self.kind, [self.work / f"{name}-{number}" for number in range(count)]).start()
        self.create(broker, partitions=count)
        # Kafka reports the log dir of a new replica later. If it stops before, the replica stays offline once a log dir is replaced.
        wait_until(lambda: broker.count_assigned_replicas() >= len(self.topics) * count, "the controller knows the log dir of each replica")
        broker.stop()
        return broker, broker.log_dirs[-1]

    def unmount(self, count):
        broker, log_dir = self.with_log_dirs(count)
        disk = log_dir.rename(f"{log_dir}-disk")
        log_dir.mkdir()
        for _ in range(2 if broker.is_ours else 1):  # it has formatted the mount point by the second start
            broker.start()
            self.write("unmounted", "led", count)
            self.write("unmounted", "alone", count - 1 if broker.is_ours else 0)
            if broker.is_ours:
                self.assertIn("restart with lost.directory.ids=", broker.run.stderr)
                self.assertEqual(json.loads(broker.get("status"))["replicas"]["offline"], 1)
            broker.stop()
        shutil.rmtree(log_dir)
        disk.rename(log_dir)
        broker.start()
        lost = self.lost_after_repair(count)
        self.assertEqual(lost, set())
        return lost

    @on_both
    def test_the_only_disk_is_not_mounted(self):
        return self.unmount(1)

    @on_both
    def test_one_of_two_disks_is_not_mounted(self):
        return self.unmount(2)

    def elect_where_leaderless(self, topic):
        """Kafka's broker may report a new log dir only after it is unfenced. The next election is then up to 5 minutes away."""

        def have_leaders():
            leaderless = [number for number, one in enumerate(self.ledger.describe(topic)) if not one["address"]]
            for number in leaderless:
                self.ledger.elect_preferred(topic, number)
            return not leaderless

        wait_until(have_leaders, lambda: f"leaders of {topic}: {self.ledger.describe(topic)}")

    def replace(self, count):
        broker, log_dir = self.with_log_dirs(count)
        shutil.rmtree(log_dir)
        broker.format(log_dir)
        broker.start()
        if not broker.is_ours:
            self.elect_where_leaderless(self.topics["alone"])
        lost = self.lost_after_repair(count)
        self.assertEqual(lost, {"alone"})
        return lost

    @on_both
    def test_the_only_disk_is_replaced(self):
        return self.replace(1)

    @on_both
    def test_one_of_two_disks_is_replaced(self):
        return self.replace(2)

    def test_the_operator_gives_a_disk_up(self):
        self.kind, self.ledger = "join", Ledger(self.cluster.address(1))
        broker, log_dir = self.with_log_dirs(1)
        shutil.rmtree(log_dir)
        setting = broker.start().run.wait_for_output(r"restart with (lost\.directory\.ids=\S+)")[1]
        broker.stop()
        broker.start("--property", setting)
        self.assertEqual(self.ledger.writable(self.topics["alone"], PATIENCE), 1)
        self.assertIn(f"is treated as permanently lost: partitions that had their only replica there, such as {self.topics['alone']}-0",
                      broker.run.stderr)


class FailingDiskTest(LikeKafkaTestCase):
    def setUp(self):
        scratch = self.work / f"probe-{next(node_ids)}"
        scratch.mkdir()
        if missing := what_is_missing(scratch):
            self.skipTest(missing)

    def with_disk(self, count, **settings):
        """Returns a broker whose last log dir is on a disk of its own, and that disk."""
        disk = Disk(self.work, f"disk-{next(node_ids)}", 64)
        disk.mount()
        self.addCleanup(disk.discard)
        broker = Broker(self, self.kind, [self.work / f"{disk.path.name}-sound"] * (count - 1) + [disk.path / "log"])
        subprocess.run(["sync", "--file-system", disk.path], check=True)  # as kafka-storage format does
        self.create(broker.start(), partitions=count, **settings)
        return broker, disk

    def write_through_the_fault(self, step, count):
        for topic, partition, _ in itertools.product(self.topics.values(), range(count), range(3)):
            self.ledger.write(topic, partition, size=20_000, timeout_ms=200)
        self.write(step, "led", count)
        self.write(step, "followed", 1)  # with two disks, Kafka's leader waits for the follower on the bad one
        if count > 1:
            self.assertGreaterEqual(self.ledger.writable(self.topics["alone"], PATIENCE, enough=1), 1, "the other disk goes on")

    def fill(self, count):
        broker, disk = self.with_disk(count)
        ballast = disk.fill(leave=8192)
        self.write_through_the_fault("full", count)
        if broker.is_ours:
            broker.run.wait_for_output("No space left on device")
            self.assertRegex(broker.get("metrics"), r'slipstream_partition_state\{topic="followed-\S+,state="failed"\} 1')
        ballast.unlink()
        if not broker.is_ours:  # ours needs no restart
            broker.stop()
            broker.start()
        return self.lost_after_repair(count)

    @on_both
    def test_the_only_disk_is_full(self):
        return self.fill(1)

    @on_both
    def test_one_of_two_disks_is_full(self):
        return self.fill(2)

    def fail_disk(self, count):
        broker, disk = self.with_disk(count)
        subprocess.run(["sync", "--file-system", disk.path], check=True)
        disk.cut_power()
        self.write_through_the_fault("failed", count)
        if broker.is_ours and count == 1:
            self.assertEqual(broker.run.wait(), EXIT_RUNTIME)
        elif broker.is_ours:
            broker.run.wait_for_output(f"{disk.path}/log is offline")
            self.ledger.create(f"new-{broker.name}", [[broker.node]])
            self.assertEqual(self.ledger.writable(f"new-{broker.name}", PATIENCE), 1)
        broker.stop()
        disk.power_on()
        broker.start()
        return self.lost_after_repair(count)

    @on_both
    def test_the_only_disk_fails(self):
        return self.fail_disk(1)

    @on_both
    def test_one_of_two_disks_fails(self):
        return self.fail_disk(2)

    @on_both
    def test_a_power_cut_with_flush_messages(self):
        broker, disk = self.with_disk(1, flush_messages=1)
        disk.cut_power()
        broker.run.kill()
        disk.power_on()
        broker.start()
        return self.lost_after_repair()


class ControllerTest(LikeKafkaTestCase):
    """Both kinds of broker run side by side here, since each case needs a restart of the controller."""

    shares_clusters = False

    def change_controller(self, change, message):
        ledger = Ledger(self.cluster.address(1))
        brokers = [Broker(self, kind).start() for kind in KINDS]
        metadata = self.cluster.data_dir(1) / "__cluster_metadata-0"
        copy = shutil.copytree(metadata, self.work / f"copy-{next(node_ids)}")
        for broker in brokers:
            ledger.create(broker.name, [[broker.node]])
            self.assertEqual(ledger.writable(broker.name, PATIENCE), 1)
        time.sleep(BRIEFLY)  # the metadata log grows beyond what a restarted controller adds at once
        self.cluster.kill(1)
        shutil.rmtree(metadata)
        change(copy, metadata)
        self.cluster.start_broker(1)
        ours = brokers[-1]
        self.assertEqual(ours.run.wait(), EXIT_RUNTIME)
        self.assertIn(message, ours.run.stderr)
        for broker in brokers:
            self.assertEqual(ledger.missing_in(broker.kept_log(broker.name), broker.name), [], broker.name)
        ours.start().stop()
        self.assertEqual(ledger.missing_in(ours.kept_log(ours.name), ours.name), [], "after its next start")

    def test_its_metadata_is_restored_from_an_older_copy(self):
        self.change_controller(shutil.copytree, "the controller's metadata was rolled back")

    def test_it_belongs_to_another_cluster(self):
        def format_again(_copy, metadata):
            identity, cluster_id = metadata.parent / "meta.properties", self.cluster.directory / "cluster.id"
            before = cluster_id.read_text().strip()
            cluster_id.write_text(new_cluster_id())
            identity.write_text(identity.read_text().replace(before, cluster_id.read_text()))

        self.change_controller(format_again, "belongs to cluster")
