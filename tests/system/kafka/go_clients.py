"""Kafka's clients write rounds of records to examples/go-broker, idempotently and in transactions, and read them back."""

import collections
import pathlib
import subprocess

from tests.support.log_files import read_log
from tests.support.program_runs import ProgramTestCase, wait_until
from tests.system.kafka.go_cluster import BROKERS, EtcdCluster, build
from tests.system.kafka.kafka_cluster import java_command, kafka_script

HERE = pathlib.Path(__file__).resolve().parent
TOPIC, PARTITIONS = "orders", 3
RECORDS = 250  # of each producer in a round
SECONDS = 180


def is_aborted(number):
    """The transactions of a fifth of the rounds: a tenth of all records. Some of these rounds have a fault."""
    return number % 10 in (2, 6)


class Client:
    """A process of clients/scripted_client.py or ScriptedClient.java."""

    def __init__(self, name, command, bootstrap, work):
        self.name, self._told = name, 0
        self._done, self._log, self._read = (work / f"{name}.{kind}" for kind in ("done", "log", "read"))
        self._read.write_text("")
        with open(self._done, "w") as done, open(self._log, "w") as log:
            self._process = subprocess.Popen(
                [*command, bootstrap, TOPIC, str(PARTITIONS), name, self._read], stdin=subprocess.PIPE, stdout=done, stderr=log, bufsize=0)

    def tell(self, command):
        self._check()
        self._process.stdin.write(f"{command}\n".encode())
        self._told += 1

    def wait(self):
        self._wait_until(lambda: self._done.read_text().count("done ") == self._told, f"command {self._told}")

    def read(self, count):
        """Returns the consumer's records as (partition, offset, value), sorted by partition only, once it has `count`."""
        self._wait_until(lambda: self._read.read_text().count("\n") >= count, f"{count} records")
        lines = (line.split(" ", 2) for line in self._read.read_text().splitlines())
        return sorted(((int(partition), int(offset), value) for partition, offset, value in lines), key=lambda record: record[0])

    def _wait_until(self, condition, what):
        wait_until(lambda: self._check() or condition(), lambda: f"{what} of {self}", SECONDS, 0.02)

    def _check(self):
        if self._process.poll() is not None:
            raise AssertionError(f"ended: {self}")

    def close(self):
        self._process.kill()
        self._process.communicate()

    def __str__(self):
        return f"{self.name}\n{self._log.read_text()[-4000:]}"


class ClientsTestCase(ProgramTestCase):
    cluster_class = EtcdCluster

    @classmethod
    def set_up_class(cls):
        cls.programs = build(cls.work)

    def setUp(self):
        self.cluster = self.cluster_class(self.start, self.programs, self.work / self._testMethodName)
        self.addCleanup(self.cluster.close)
        self.cluster.create(TOPIC)
        self.ledger = self.cluster.ledger

    def start_client(self, name, library):
        if library == "java":
            command = java_command(kafka_script("classpath").strip(), HERE / "ScriptedClient.java")
        else:
            home = subprocess.run([HERE / "clients" / "install"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
            command = [f"{home}/bin/python", HERE / "clients" / "scripted_client.py"]
        client = Client(name, command, self.cluster.bootstrap, self.work)
        self.addCleanup(client.close)
        return client

    def start_clients(self, *libraries):
        """Also has them write the first round."""
        self.clients, self.round = [self.start_client(library, library) for library in libraries], 0
        self.begin_round(first=True)
        self.end_round()

    def tell(self, *commands):
        for client in self.clients:
            for command in commands:
                client.tell(command)

    def wait(self):
        for client in self.clients:
            client.wait()

    def begin_round(self, first=False):
        """Returns when the transactions have records in all partitions, and the clients are sending the rest."""
        # A leader takes any sequence from a producer that it does not know, so its first batch must be the only one in flight.
        start = PARTITIONS if first else RECORDS // 5
        self.tell("begin", f"write {start}", "flush")
        self.wait()
        self.tell(f"write {RECORDS - start}")

    def end_round(self):
        self.tell("flush", "abort" if is_aborted(self.round) else "commit")
        self.round += 1

    def write_rounds(self, count):
        for _ in range(count):
            self.begin_round()
            self.end_round()
        self.wait()

    def expected_records(self):
        """Returns the numbers of the written and of the committed records, by producer and partition."""
        written = {(f"{client.name}-{kind}", partition): list(range(partition, self.round * RECORDS, PARTITIONS))
                   for client in self.clients for kind in ("idempotent", "transactional") for partition in range(PARTITIONS)}
        committed = {(producer, partition): [n for n in numbers if producer.endswith("idempotent") or not is_aborted(n // RECORDS)]
                     for (producer, partition), numbers in written.items()}
        return written, committed

    def assert_records(self, reader, records, expected):
        found = collections.defaultdict(list)
        for partition, _, value in records:
            producer, number = value.split()
            found[producer, partition].append(int(number))
        self.assertEqual(found.keys(), expected.keys(), reader)
        for key, numbers in expected.items():
            if found[key] != numbers:  # assertEqual would take minutes to compare them
                at = next(at for at, (one, other) in enumerate(zip([*found[key], None], [*numbers, None])) if one != other)
                self.fail(f"{reader}: {key} has {found[key][at:at + 5]} in place of {numbers[at:at + 5]}")

    def assert_replicas_are_equal(self):
        def are_equal():
            return all(len({read_log(self.cluster.log_dir(broker) / f"{TOPIC}-{partition}").rstrip(b"\0") for broker in BROKERS}) == 1
                       for partition in range(PARTITIONS))

        self.ledger.wait_for_full_isr(TOPIC)
        wait_until(are_equal, "the same bytes in all replicas")
        for broker in BROKERS:
            self.assertEqual(self.cluster.runs[broker].terminate(), 0, str(self.cluster.runs[broker]))
