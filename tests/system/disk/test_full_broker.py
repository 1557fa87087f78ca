"""A broker of `lead` with a full disk gets out of the way, and comes back without a restart."""

from tests.support.api_keys import CREATE_TOPICS
from tests.support.client import Client, KafkaError
from tests.support.kafka_wire import WireClient, array, int8, int16, int32, request, string
from tests.support.log_files import read_log
from tests.support.program_runs import LONG_SESSIONS, wait_until
from tests.support.record_batches import encode_batch
from tests.system.disk.harness import DiskTestCase
from tests.system.disk.reserved_room import has_unused_room

LARGE = [("key", "x" * 20_000)]
NO_SHRINKS = ("--property", "replica.lag.time.max.ms=600000", "--property", "broker.session.timeout.ms=60000")
ONE_COPY = ("--property", "min.insync.replicas=1")  # so that one of two brokers takes writes alone


class FullBrokerTest(DiskTestCase):
    generate = "t:1:1M"

    def start_brokers(self, controllers_dir, second_dir, flags):
        first = self.lead(controllers_dir, "--controller", *ONE_COPY, *flags)
        self.addCleanup(first.kill)
        second = self.lead(second_dir, "--join", first.address, "--broker-id", 2, *ONE_COPY, *flags)
        self.addCleanup(second.kill)
        first.wait_for_output("broker 2 is alive")
        self.brokers = {1: first, 2: second}
        self.client = Client(first.address)

    def create(self, topic, replicas):
        assignment = array([int32(0) + array([int32(broker) for broker in replicas])])
        topics = array([string(topic) + int32(-1) + int16(-1) + assignment + array([])])
        with WireClient(self.client.address) as connection:
            connection.call(request(CREATE_TOPICS, 2, topics + int32(30_000) + int8(0)))

    def wait_for(self, topic, leader, isr):
        def state():
            (partition,) = self.client.topics()[topic]
            return partition.leader, partition.isr

        wait_until(lambda: state() == (leader, isr), lambda: f"{topic} leaves {state()}")

    def test_replicas_give_way_and_come_back(self):
        disk = self.new_disk("broker", 48)
        self.start_brokers(self.work / "first", disk.path / "second", NO_SHRINKS)
        shared = {"led": [2, 1], "followed": [1, 2]}
        for topic, replicas in shared.items():
            self.create(topic, replicas)
            self.write(topic)

        ballast = disk.fill_completely()
        for topic, replicas in {**shared, "alone": [2]}.items():
            self.create(f"new-{topic}", replicas)
        topics = [*shared, "new-led", "new-followed"]
        for topic in topics:
            self.write(topic)
            self.wait_for(topic, 1, [1])
        self.wait_for("new-alone", 2, [2])

        ballast.unlink()
        self.write("new-alone")
        for topic in topics:
            self.wait_for(topic, 1, [1, 2])
            self.assertTrue(read_log(disk.path / "second" / f"{topic}-0") == read_log(self.work / "first" / f"{topic}-0"), topic)

    def test_log209_a_quiet_follower_gives_its_reserved_blocks_to_a_busy_one(self):
        disk = self.new_disk("follower", 320)
        self.start_brokers(self.work / "leader-of-both", disk.path / "second", LONG_SESSIONS)
        for topic in "quiet", "busy":
            self.create(topic, [1, 2])
        self.client.set("quiet", "segment.bytes", 1_100_000)

        def writes_into_spare():
            self.client.put_batch("quiet", 0, batch)
            return has_unused_room(disk.path / "second" / "quiet-0")

        batch = encode_batch([(None, bytes(100_000))])
        self.write("quiet")
        wait_until(writes_into_spare, "a segment with reserved blocks", step=0.001)

        disk.fill_completely()
        self.write("busy")
        wait_until(lambda: not has_unused_room(disk.path / "second" / "quiet-0"), "the quiet log gives its blocks back")

    def test_the_controller_elects_and_configures_on_a_full_disk(self):
        disk = self.new_disk("controller", 48)
        self.start_brokers(disk.path / "first", self.work / "with-room", NO_SHRINKS)
        topics = [f"t{number}" for number in range(40)]  # their changes need more than one block of the disk
        for topic in topics:
            self.create(topic, [1, 2])
        self.write(topics[-1])

        disk.fill_completely()
        for topic in topics:
            self.client.set(topic, "retention.ms", 3_600_000)
        wait_until(lambda: self.takes_record(topics[-1]) and self.client.topics()[topics[-1]][0].leader == 2, "broker 2 takes over")
        self.assertEqual(self.client.settings(topics[-1]), {"retention.ms": "3600000"})

    def write(self, topic):
        wait_until(lambda: self.takes_record(topic), f"{topic} confirms a record")

    def takes_record(self, topic):
        leader = self.brokers[self.client.topics()[topic][0].leader]
        try:
            Client(leader.address).put(topic, 0, LARGE)
        except KafkaError:
            return False
        return True
