"""What running clients do when a host name moves from `east` to `west`, the target of a promoted link: the tables of dns_failover.md."""

import collections
import concurrent.futures
import dataclasses
import itertools
import time

from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ROOT, ProgramTestCase, wait_until
from tests.system.kafka.guides import files_of, with_places
from tests.system.kafka.harness import LONG_SESSIONS
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.system.kafka.lasting_clients import LIBRARIES, HostName, LastingClients

NAME, EAST, WEST = "kafka.test", "127.0.0.2", "127.0.0.3"
PATIENCE_SECONDS = 180
OUTAGE_SECONDS = 60  # longer than the session of a group's member
PRODUCERS, CONSUMERS = ("plain", "idempotent", "transactional"), ("assigned", "classic", "consumer")
EPOCHS = ("low", "high")  # of the topic's leader in east, compared with west

# The numbers of the records, in the order in which they are written.
COPIED = range(10)
OPEN = range(50, 55)  # copied, in a transaction that is open when east fails
UNCOPIED = range(100, 105)  # only east has them
EARLY = range(200, 210)  # before the name moves: producers have them in their buffers, and consumers find them in west
LATE = range(300, 305)  # after it has moved
LAST = range(400, 405)
FIRST_PROBE = 1000


@dataclasses.dataclass(frozen=True)
class Case:
    library: str
    role: str
    moved: str  # the name of "bootstrap" servers, or of the "brokers" too; or the client is "restarted"
    epoch: str
    is_ahead: bool = False  # it has read or written UNCOPIED
    reset: str = "default"

    @property
    def name(self):
        return "_".join(map(str, dataclasses.astuple(self)))

    @property
    def topic(self):
        if self.role in CONSUMERS:
            return f"in-{self.epoch}-{self.is_ahead}"
        return f"{self.role}-{self.library}-{self.epoch}"


def cases(roles, moves, epochs=EPOCHS, aheads=(False, True), resets=("default",)):
    every = itertools.starmap(Case, itertools.product(LIBRARIES, roles, moves, epochs, aheads, resets))
    return [case for case in every if (case.library, case.role) != ("franz-go", "consumer")]


# The cases in each row of the guide's tables. The first row that matches counts.
ROWS = {
    "producer without idempotence": {"role": "plain"},
    "idempotent producer, all its records were copied": {"role": "idempotent", "is_ahead": False},
    "idempotent producer, some were not": {"role": "idempotent"},
    "producer in an open transaction": {"role": "transactional"},
    "member of a classic group": {"role": "classic"},
    "member with `group.protocol=consumer`": {"role": "consumer"},
    "higher, the default (`latest`)": {"epoch": "high", "reset": "default"},
    "higher, `earliest`": {"epoch": "high", "reset": "earliest", "is_ahead": False},
    "higher, `earliest`, ahead": {"epoch": "high", "reset": "earliest"},
    "higher, `none`": {"epoch": "high"},
    "0, `none`, ahead": {"reset": "none", "is_ahead": True},
    "0, all other cases": {}}


def cells_of(of_cases):
    """Returns what the page says of each case."""
    lines = (ROOT / "tests" / "system" / "kafka" / "dns_failover.md").read_text().splitlines()
    rows = [line[2:-2].split(" | ") for line in lines if line.count(" | ") == len(LIBRARIES) and " | Java " not in line]
    table = {row[0]: dict(zip(LIBRARIES, row[1:])) for row in rows}
    assert table.keys() == ROWS.keys(), table.keys() ^ ROWS.keys()
    return {case: next(table[row][case.library] for row, fields in ROWS.items() if fields.items() <= dataclasses.asdict(case).items())
            for case in of_cases}


def number_in(value):
    return int(value.split(" record ")[1].split()[0] if " record " in value else value.rpartition("/")[2])


def wait(condition, what):
    return wait_until(condition, what, PATIENCE_SECONDS, step=0.25)


class DnsFailoverTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        first = free_port_range(2)
        cls.ports = {"bootstrap": first, "restarted": first, "brokers": first + 1}
        with concurrent.futures.ThreadPoolExecutor() as threads:
            cls.old, cls.new = threads.map(cls.running_cluster, ("east", "west"), (EAST, WEST))
        cls.east, cls.west = cls.old.driver, cls.new.driver
        cls.west.committed_offsets("any")  # else the link could get partitions of a new __consumer_offsets

    @classmethod
    def running_cluster(cls, name, host):
        """Both clusters listen on the same two ports. One advertises the broker's own address, and the other one the name."""
        own, shared = cls.ports["bootstrap"], cls.ports["brokers"]
        properties = (
            LONG_SESSIONS, "log.cleaner.enable=false",
            f"listeners=PLAINTEXT://127.0.0.1:{{broker1}},CONTROLLER://127.0.0.1:{{controller}},OWN://{host}:{own},SHARED://{host}:{shared}",
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{{broker1}},OWN://{host}:{own},SHARED://{NAME}:{shared}",
            "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,OWN:PLAINTEXT,SHARED:PLAINTEXT")
        cluster = KafkaCluster(cls.work / name, 1, properties, (*SHORT_LIVED_JVM, "-Xmx512m"), version="4.4.0")
        cls.addClassCleanup(cluster.close)
        cluster.start()
        return cluster

    def setUp(self):
        self.directory = self.work / self._testMethodName
        self.directory.mkdir()
        self.host_name = HostName(self.directory, NAME, EAST)
        self.processes = {}
        self.config = self.broker_file("link", self.new)
        self.addCleanup(self._end_runs)

    # Clusters

    def broker_file(self, name, cluster):
        """Writes the file of broker 100."""
        places = {"west1:9093": f"127.0.0.1:{cluster.port}", "link1:9092": f"127.0.0.1:{free_port_range(1)}", "/data/link": self.directory / name}
        file = self.directory / f"{name}.properties"
        file.write_text(with_places(files_of("migrate-with-a-link.md")[0], places))
        return file

    def create_topics(self, of_cases):
        topics = {case.topic: case.epoch for case in of_cases}
        for topic in topics:
            self.east.create_topic(topic, [[1]])
        for case in of_cases:
            if case.role in CONSUMERS:
                self.east.commit_offset(case.topic, case.name, 0)
        self.raise_leader_epochs([topic for topic, epoch in topics.items() if epoch == "high"])

    def raise_leader_epochs(self, topics):
        if not topics:
            return
        second = self.start("join", "--config", self.broker_file("second", self.old))
        second.wait_for_output("joined cluster", PATIENCE_SECONDS)
        for broker in (100, 1) * 3:
            for topic in topics:
                self.east.reassign(topic, [[broker]])
            for topic in topics:
                wait(lambda: self.east.describe(topic)[0]["replicas"] == [broker], f"{topic} on broker {broker}")
        self.assertEqual(second.terminate(), EXIT_DONE, str(second))

    def start_link(self):
        return self.start("mirror", "--mode", "link", "--source", self.old.address(1), "--target-config", self.config, "--topic", ".*",
                          "--group", ".*")

    def promote(self, link, *flags):
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", self.config, *flags, seconds=PATIENCE_SECONDS)
        self.assertEqual(link.wait(PATIENCE_SECONDS), EXIT_DONE, str(link))

    def wait_for_copies(self, of_cases):
        for topic in {case.topic for case in of_cases}:
            wait(lambda: topic in self.west.topics() and self.west.end_offsets(topic) == self.east.end_offsets(topic), f"the copy of {topic}")
        for case in of_cases:
            if case.role in CONSUMERS and (case.library, case.role) != ("franz-go", "assigned"):
                wait(lambda: self.west.committed_offset(case.topic, case.name) == len(COPIED), f"the offset of {case.name} in west")

    # Clients

    def process_of(self, case):
        key = (case.library, case.moved == "restarted")
        if key not in self.processes:
            self.processes[key] = LastingClients(case.library, self.host_name, self.directory / f"{case.library}.log")
            self.addCleanup(self.processes[key].kill)
        return self.processes[key]

    def start_clients(self, of_cases):
        for case in of_cases:
            self.process_of(case).tell(case.name, case.role, f"{NAME}:{self.ports[case.moved]}", case.topic, case.reset)

    def numbers(self, case, event):
        return [number_in(value) for value in self.process_of(case).said(case.name, event)]

    def errors(self, case):
        return self.process_of(case).said(case.name, "error")

    def write(self, cluster, of_cases, numbers, begins=True, commits=True):
        """The test writes what consumers read. Producers write to the cluster that they are connected to."""
        for topic in {case.topic for case in of_cases if case.role in CONSUMERS}:
            cluster.produce(topic, len(numbers), first=numbers[0])
        for case in of_cases:
            commands = [("send", number) for number in numbers] if case.role in PRODUCERS else []
            if case.role == "transactional":
                commands = [("begin", numbers[0])] * begins + commands + [("commit", numbers[-1])] * commits
            for command, number in commands:
                self.process_of(case).tell(case.name, command, f"{case.name}/{number}")

    def has_passed(self, case, numbers, commits=True):
        event = "read" if case.role in CONSUMERS else "committed" if case.role == "transactional" and commits else "confirmed"
        return numbers[-1] in self.numbers(case, event)

    def wait_until_passed(self, of_cases, numbers, commits=True):
        for case in of_cases:
            wait(lambda: self.has_passed(case, numbers, commits), lambda: f"record {numbers[-1]} by {case.name}: {self.errors(case)[-3:]}")

    def stored(self, cluster, of_cases):
        """Returns the numbers of each producer's committed records."""
        numbers = collections.defaultdict(list)
        for topic in {case.topic for case in of_cases if case.role in PRODUCERS}:
            for _, _, _, value, _ in cluster.read(topic, "read_committed"):
                numbers[value.partition("/")[0]].append(number_in(value))
        return numbers

    def test_clients_stay_with_a_source_that_is_up(self):
        every = cases(PRODUCERS + CONSUMERS, ("bootstrap",), ("planned",), (False,))
        self.create_topics(every)
        self.addCleanup(self.east.delete_all_topics)
        link = self.start_link()
        self.start_clients(every)
        self.write(self.east, every, COPIED)
        self.wait_until_passed(every, COPIED)
        self.wait_for_copies(every)
        self.promote(link)
        self.host_name.point_to(WEST)
        time.sleep(35)  # Java keeps an address for 30 seconds
        self.write(self.west, every, LATE)
        self.write(self.east, [case for case in every if case.role in CONSUMERS], LAST)
        for case in every:
            self.wait_until_passed([case], LAST if case.role in CONSUMERS else LATE)
        time.sleep(10)  # the consumers must read nothing more
        in_east, in_west = self.stored(self.east, every), self.stored(self.west, every)
        for case in every:
            with self.subTest(case.name):
                if case.role in CONSUMERS:
                    self.assertEqual(self.numbers(case, "read"), [*COPIED, *LAST])
                else:
                    self.assertEqual((in_east[case.name], in_west[case.name]), ([*COPIED, *LATE], [*COPIED]))

    def lose_east(self, every):
        """Returns when the link is promoted, and `east` has been down for OUTAGE_SECONDS."""
        self.create_topics(every)
        link = self.start_link()
        self.start_clients(every)
        self.write(self.east, every, COPIED)
        self.wait_until_passed(every, COPIED)
        transactional = [case for case in every if case.role == "transactional"]
        self.write(self.east, transactional, OPEN, commits=False)
        self.wait_until_passed(transactional, OPEN, commits=False)
        self.wait_for_copies(every)
        self.assertEqual(link.terminate(), EXIT_DONE, str(link))
        ahead = [case for case in every if case.is_ahead]
        self.write(self.east, ahead, UNCOPIED, begins=False, commits=False)
        self.wait_until_passed(ahead, UNCOPIED, commits=False)
        self.old.kill(1)
        killed = time.monotonic()
        link = self.start_link()
        link.wait_for_output("joined cluster", PATIENCE_SECONDS)
        self.promote(link, "--without-source")
        time.sleep(max(0, killed + OUTAGE_SECONDS - time.monotonic()))

    def has_arrived(self, case, cell):
        """Returns whether the client has met `west`."""
        if cell.startswith("fails"):
            return any(cell.split("`")[1] in error for error in self.errors(case))
        if case.role in PRODUCERS:
            return self.has_passed(case, LATE)
        return any(number >= FIRST_PROBE for number in self.numbers(case, "read"))

    def assert_producer(self, case, cell, stored):
        """What is not in `stored` is lost: UNCOPIED although it was confirmed, and OPEN."""
        new = {"continues": [*EARLY, *LATE, *LAST], "aborts": [*LATE, *LAST], "fails": []}[cell.partition(":")[0]]
        self.assertEqual(stored, [*COPIED, *new])
        self.assertEqual([number for number in self.numbers(case, "confirmed") if number >= EARLY[0]], new)
        if case.role == "transactional":
            self.assertEqual([number for number in self.numbers(case, "committed") if number >= EARLY[0]],
                             [numbers[-1] for numbers in (EARLY, LATE, LAST) if numbers[-1] in new])

    def assert_consumer(self, case, cell, new):
        """`new`: the records that were written to `west`."""
        before = [] if case.moved == "restarted" else [*COPIED, *(UNCOPIED if case.is_ahead else ())]
        read = self.numbers(case, "read")
        self.assertEqual(read[:len(before)], before)
        read = read[len(before):]
        if cell.startswith("fails"):
            self.assertNotIn(LAST[0], read)
            if case.role == "assigned":
                self.assertEqual(read, [])
        elif cell == "may repeat":
            self.assertLessEqual(set(new), set(read))
        elif cell == "skips":
            self.assertNotIn(new[0], read)
            self.assertEqual(read, new[-len(read):])
        else:
            self.assertEqual(read, {"continues": new, "repeats all": [*COPIED, *new]}[cell])
        if cell in ("skips", "repeats all"):
            self.assertEqual(self.errors(case), [])

    # The name makes it the last, since `east` stays down.
    def test_when_the_source_is_lost(self):
        moves = ("bootstrap", "brokers")
        running = cases(PRODUCERS, moves) + cases(CONSUMERS, moves, resets=("default", "earliest", "none"))
        restarted = cases((*PRODUCERS, "classic", "consumer"), ("restarted",))
        cells = cells_of(running) | dict.fromkeys(restarted, "continues")
        producers, consumers = ([case for case in cells if case.role in roles] for roles in (PRODUCERS, CONSUMERS))
        self.lose_east(list(cells))
        for library in LIBRARIES:
            self.processes.pop((library, True)).kill()
        self.write(self.west, running, EARLY, begins=False)

        self.host_name.point_to(WEST)
        self.start_clients(restarted)
        self.write(self.west, [case for case in restarted if case.role in PRODUCERS], EARLY)
        self.write(self.west, producers, LATE)
        probes = []  # a consumer that has moved to the end shows that only by its next record

        def have_all_arrived():
            probes.append(FIRST_PROBE + len(probes))
            self.write(self.west, consumers, probes[-1:])
            return all(self.has_arrived(case, cell) for case, cell in cells.items())

        wait_until(have_all_arrived, lambda: {case.name: (cell, self.errors(case)[-1:]) for case, cell in cells.items()
                                              if not self.has_arrived(case, cell)}, PATIENCE_SECONDS, step=3)
        self.write(self.west, cells, LAST)
        self.wait_until_passed([case for case, cell in cells.items() if not cell.startswith("fails")], LAST)
        time.sleep(10)  # the others must do nothing
        stored = self.stored(self.west, producers)
        for case, cell in cells.items():
            with self.subTest(case.name, cell=cell):
                self.assertTrue(self.process_of(case).running)
                if case.role in PRODUCERS:
                    self.assert_producer(case, cell, stored[case.name])
                else:
                    self.assert_consumer(case, cell, [*EARLY, *probes, *LAST])
