"""Today's clients work with `slipstream lead`: they list, create, write with every compression, read and delete."""

import os
import pathlib
import subprocess

from tests.support.log_files import batches, read_log
from tests.support.program_runs import ProgramTestCase, wait_until
from tests.system.kafka.kafka_cluster import KAFKA

CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
CODECS = ("none", "gzip", "snappy", "lz4", "zstd")  # by their number in a batch
ATTRIBUTES_AT = 21
RECORDS = 100  # of each codec
SECONDS = 100


class ProgramClient:
    """A client that takes every command itself: see clients/."""

    def __init__(self, *command):
        self.command = command

    def run(self, address, *arguments, stdin=None):
        return subprocess.run([*self.command, address, *map(str, arguments)], input=stdin, capture_output=True, text=True, timeout=SECONDS)


class JavaTools:
    """The same commands by the tools of Kafka 4.4."""

    def run(self, address, command, topic=None, *arguments):
        return getattr(self, command)(address, topic, *arguments)

    def tool(self, name, address, *arguments, stdin=""):
        return subprocess.run(
            [KAFKA, "--version", "4.4.0", name, "--bootstrap-server", address, *map(str, arguments)],
            input=stdin, capture_output=True, text=True, timeout=SECONDS)

    def list(self, address, _):
        return self.tool("topics", address, "--list")

    def create(self, address, topic):
        return self.tool("topics", address, "--create", "--topic", topic, "--config", "retention.ms=86400000")

    def write(self, address, topic, codec, records):
        lines = "".join(f"{codec}-{number}\n" for number in range(records))
        return self.tool("console-producer", address, "--topic", topic, "--compression-codec", codec, stdin=lines)

    def read(self, address, topic, records):
        return self.tool("console-consumer", address, "--topic", topic, "--partition", 0, "--offset", "earliest", "--max-messages", records)

    def delete(self, address, topic):
        return self.tool("topics", address, "--delete", "--topic", topic)

    def group(self, address, topic, records):
        return self.tool("console-consumer", address, "--topic", topic, "--group", "java", "--from-beginning", "--max-messages", records)


class ClientsTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        home = pathlib.Path(subprocess.run([CLIENTS / "install"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip())
        python = home / "bin" / "python"
        cls.confluent = ProgramClient(python, CLIENTS / "confluent_client.py")
        cls.kafka_python = ProgramClient(python, CLIENTS / "kafka_python_client.py")
        cls.franz = ProgramClient(home / "franz")
        cls.java = JavaTools()
        cls.data = cls.work / "data"
        listen = f"127.0.0.1:{os.environ.get('SLIPSTREAM_TEST_PORT', 0)}"
        cls.leader = cls.lead(cls.data, "--generate", "made:1:1000", listen=listen)
        cls.address = cls.leader.address

    def done(self, client, *arguments):
        result = client.run(self.address, *arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}{self.leader}")
        return result.stdout.split()

    def stored_codecs(self, topic):
        log = read_log(self.data / f"{topic}-0")
        return {CODECS[log[at + ATTRIBUTES_AT + 1] & 7] for at, _, _ in batches(log)}

    def exercise(self, client, topic):
        self.done(client, "create", topic)
        self.assertIn(topic, self.done(client, "list"))
        for codec in CODECS:
            self.done(client, "write", topic, codec, RECORDS)
        self.assertEqual(self.stored_codecs(topic), set(CODECS))
        sent = [f"{codec}-{number}" for codec in CODECS for number in range(RECORDS)]
        self.assertEqual(self.done(client, "read", topic, len(sent)), sent)
        self.done(client, "delete", topic)
        self.assertNotIn(topic, self.done(client, "list"))
        self.assertFalse((self.data / f"{topic}-0").exists())

    def assert_refused(self, client, command, words):
        """With an error, long before the client's own patience of 30 s ends, and a line from the leader."""
        before = len(self.leader.stderr)
        result = client.run(self.address, command, "made")
        self.assertNotEqual(result.returncode, 0, result.stdout)
        self.assertNotIn("gave up", result.stderr)
        wait_until(lambda: words in self.leader.stderr[before:], f"'{words}' said to a client with {result.stderr}", step=0.02)

    def test_confluent_kafka(self):
        self.exercise(self.confluent, "confluent")

    def test_kafka_python(self):
        self.exercise(self.kafka_python, "kafka-python")

    def test_franz_go(self):
        self.exercise(self.franz, "franz")

    def test_java_tools(self):
        self.exercise(self.java, "java")

    def test_java_tools_change_settings(self):
        topic = "settings"
        self.done(self.java, "create", topic)

        def configs(*arguments):
            result = self.java.tool("configs", self.address, "--entity-type", "topics", "--entity-name", topic, *arguments)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            return result.stdout

        configs("--alter", "--add-config", "cleanup.policy=compact", "--delete-config", "retention.ms")
        described = configs("--describe")
        self.assertIn("cleanup.policy=compact", described)
        self.assertNotIn("retention.ms", described)

    def test_a_group_goes_on_where_it_stopped(self):
        self.done(self.java, "create", "grouped")
        self.done(self.java, "write", "grouped", "none", 10)
        for client in (self.confluent, self.kafka_python, self.franz, self.java):
            with self.subTest(client=client):
                read = [self.done(client, "group", "grouped", 5) for _ in range(2)]
                self.assertEqual(read, [[f"none-{number}" for number in numbers] for numbers in (range(5), range(5, 10))])
        described = self.java.tool("groups", self.address, "--describe", "--group", "java").stdout
        self.assertRegex(described, r"java +grouped +0 +10 +10 +0 ")

    def test_transactions_are_refused_at_once(self):
        for client in (self.confluent, self.kafka_python, self.franz):
            with self.subTest(client=client):
                self.assert_refused(client, "transaction", "no transactions")
