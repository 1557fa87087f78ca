"""Three brokers with flush.messages=1, each on its own disk, lose their power together while many small writes are in flight."""

import collections
import io
import random
import threading

from tests.support.api_keys import CREATE_TOPICS, PRODUCE
from tests.support.client import Client
from tests.support.disks import Disk
from tests.support.exchange import errors_in, one_partition
from tests.support.kafka_wire import WireClient, array, data, int8, int16, int32, request, string
from tests.support.log_files import batches
from tests.support.messages import RESPONSES, Codec, partitions_of
from tests.support.ports import free_port_range
from tests.support.program_runs import LONG_SESSIONS, wait_until
from tests.support.record_batches import encode_batch
from tests.system.disk.harness import DiskTestCase

BROKERS = (1, 2, 3)
PARTITIONS = range(3)  # each broker leads one at first
PRODUCERS_PER_PARTITION, IN_FLIGHT = 4, 5
SETTINGS = {"flush.messages": 1, "min.insync.replicas": len(BROKERS), "segment.bytes": 8000}  # a segment has about 90 batches
PRODUCE_VERSION = 7
MAGIC_AT = 16  # in a batch; a leader changes only the bytes before it

Write = collections.namedtuple("Write", ["value", "batch"])


class Producer:
    """An idempotent producer that keeps five batches in flight. After an error or a power cut it repeats them."""

    def __init__(self, number: int, partition: int, value_bytes: int) -> None:
        self.number, self.partition, self.value_bytes = number, partition, value_bytes
        self.acknowledged: list[tuple[int, Write]] = []  # with their offsets
        self.in_flight: collections.deque[Write] = collections.deque()
        self.last_error: object = None

    def run(self, find_leader, stopped: threading.Event) -> None:
        while not stopped.is_set():
            try:
                with WireClient(find_leader(self.partition)) as connection:
                    self._produce(connection, stopped)
            except OSError as error:
                self.last_error = error
            stopped.wait(0.05)

    def _produce(self, connection: WireClient, stopped: threading.Event) -> None:
        for write in self.in_flight:
            self._send(connection, write)
        while True:
            while len(self.in_flight) < IN_FLIGHT:
                self.in_flight.append(self._next_write())
                self._send(connection, self.in_flight[-1])

            received = connection.receive()
            if received is None or stopped.is_set():  # an fsync beside the power cut may succeed for nothing
                return
            response = Codec(PRODUCE, PRODUCE_VERSION).decode(RESPONSES[PRODUCE], io.BytesIO(received))
            if errors := errors_in(response):
                self.last_error = errors
                return
            self.acknowledged.append((partitions_of(response)[0]["offset"], self.in_flight.popleft()))

    def _next_write(self) -> Write:
        sequence = len(self.acknowledged) + len(self.in_flight)
        value = f"producer {self.number}, record {sequence}".ljust(self.value_bytes)
        return Write(value, encode_batch([(None, value.encode())], producer=(self.number, 0, sequence), is_transactional=False))

    def _send(self, connection: WireClient, write: Write) -> None:
        acks_all = int16(-1) + int16(-1) + int32(30_000)
        connection.send(request(PRODUCE, PRODUCE_VERSION, acks_all + one_partition("t", self.partition, data(write.batch))))


class ReplicaCutsTestCase(DiskTestCase):
    """Broker 1 is the controller. Each test has its own disks and producers."""

    disk_kind, disk_megabytes, value_bytes, settings = Disk, 64, 0, SETTINGS
    leaders_sync = True

    @classmethod
    def set_up_class(cls):
        """No other leader is needed."""

    def setUp(self):
        self.draw = random.Random(self.id())
        self.port = free_port_range(len(BROKERS) + 1)
        self.disks = {broker: self.new_disk(f"{self._testMethodName}-{broker}", self.disk_megabytes, self.disk_kind) for broker in BROKERS}
        self.producers = [Producer(number, number % len(PARTITIONS), self.value_bytes)
                          for number in range(PRODUCERS_PER_PARTITION * len(PARTITIONS))]
        self.start_brokers()

        assignments = [int32(partition) + array([int32(broker) for broker in (BROKERS * 2)[partition:][:len(BROKERS)]]) for partition in PARTITIONS]
        settings = [string(name) + string(str(value)) for name, value in self.settings.items()]
        topic = string("t") + int32(-1) + int16(-1) + array(assignments) + array(settings)
        self.client(1).call(CREATE_TOPICS, array([topic]) + int32(30_000) + int8(0))

    def client(self, broker: int) -> Client:
        return Client(f"127.0.0.1:{self.port + broker}")

    def log_dir(self, broker: int):
        return self.disks[broker].path / "logs"

    def leader_of(self, partition: int) -> str:
        """Returns the controller's address while the partition has no leader."""
        known = self.client(1).topics().get("t")
        return self.client(max(known[partition].leader, 1) if known else 1).address

    def start_brokers(self, command=None):
        """`command`: another program than the one under test."""
        self.brokers = []
        for broker in BROKERS:
            role = ("--controller",) if broker == 1 else ("--join", self.client(1).address, "--broker-id", broker)
            self.brokers.append(self.lead(self.log_dir(broker), *role, *LONG_SESSIONS, listen=self.client(broker).address, command=command))
            self.addCleanup(self.brokers[-1].kill)
        for broker in BROKERS:
            self.brokers[0].wait_for_output(f"broker {broker} is alive")

    def wait_for_moment(self):
        """A subclass may put the event off."""

    def write_until(self, event):
        """Calls `event` while all producers write, once each has filled at least half of a segment."""
        goals = {producer: len(producer.acknowledged) + self.draw.randrange(50, 150) for producer in self.producers}
        stopped = threading.Event()
        threads = [threading.Thread(target=producer.run, args=(self.leader_of, stopped)) for producer in self.producers]
        for thread in threads:
            thread.start()

        try:
            wait_until(lambda: all(len(producer.acknowledged) >= goal for producer, goal in goals.items()),
                       lambda: f"acknowledgements; the last errors: {[producer.last_error for producer in self.producers]}", step=0.002)
            self.wait_for_moment()
            stopped.set()
            event()
        finally:
            stopped.set()
            for broker in self.brokers:
                broker.kill()
            for thread in threads:
                thread.join()

    def write_and_cut_power(self):
        """Afterwards the disks are mounted again, and no broker runs."""
        def cut_power():
            for disk in self.disks.values():
                disk.cut_power()

        self.write_until(cut_power)
        for disk in self.disks.values():
            disk.power_on()
        self.check_files_after_cut()

    def check_files_after_cut(self):
        """These disks have too little room for a journal."""
        self.assertEqual([folder for broker in BROKERS for folder in self.log_dir(broker).glob("slipstream-journal")], [])
        self.assert_logs_have_acknowledged()

    def assert_logs_have_acknowledged(self):
        for broker in BROKERS:
            for partition in PARTITIONS:
                self.assert_files_have_acknowledged(self.log_dir(broker) / f"t-{partition}", partition)

    def acknowledged(self, partition: int) -> list[tuple[int, Write]]:
        return [each for producer in self.producers if producer.partition == partition for each in producer.acknowledged]

    def lacking_in_files(self, directory, partition) -> list[int]:
        segments = [path.read_bytes() for path in directory.glob("*.log")]
        stored = {offset: log[at + MAGIC_AT:at + size] for log in segments for at, offset, size in batches(log)}
        return sorted(offset for offset, write in self.acknowledged(partition) if stored.get(offset) != write.batch[MAGIC_AT:])

    def assert_files_have_acknowledged(self, directory, partition):
        self.assertEqual(self.lacking_in_files(directory, partition), [], f"acknowledged offsets that {directory} lacks")
        self.assertGreater(len(list(directory.glob("*.log"))), 1, "the log has not rolled")

    def assert_serves_acknowledged(self, find_leader):
        """Each acknowledged record is at its offset, and no record is there twice."""
        for partition in PARTITIONS:
            values = Client(find_leader(partition)).read("t", partition)
            lost = sorted(offset for offset, write in self.acknowledged(partition) if values.get(offset) != write.value)
            self.assertEqual(lost, [], f"acknowledged offsets that t-{partition} lacks")
            self.assertEqual([value for value, count in collections.Counter(values.values()).items() if count > 1], [])

    def assert_brokers_go_on(self, command=None):
        """The brokers start, take the producers' retries and new records, and serve all that was acknowledged."""
        self.start_brokers(command)
        self.write_until(lambda: self.assert_serves_acknowledged(self.leader_of))
