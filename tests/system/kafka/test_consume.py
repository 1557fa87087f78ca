"""`slipstream consume` with real brokers, beside kafka-console-consumer."""

import signal
import subprocess

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, program
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import KAFKA

SECONDS = 120
PARTS = [word for part in ("timestamp", "partition", "offset", "headers", "key") for word in ("--property", f"print.{part}=true")]


class ConsumeTest(KafkaTestCase):
    brokers = 2
    shares_clusters = True

    @classmethod
    def set_up_topics(cls):
        cls.driver.create_topic("orders", [[1, 2], [2, 1], [1, 2]])
        cls.driver.produce("orders", 3000, keys=50, text=True, headers=True, properties={"compression.type": "zstd"})

    def command(self, topic, *arguments):
        return [program(), "consume", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, *map(str, arguments)]

    def consume(self, topic, *arguments, exit_code=EXIT_DONE):
        result = subprocess.run(self.command(topic, *arguments), capture_output=True, timeout=SECONDS)
        self.assertEqual(result.returncode, exit_code, result.stderr)
        return result.stdout.split(b"\n")[:-1] if exit_code == EXIT_DONE else result.stderr.decode()

    def test_prints_what_the_console_consumer_prints(self):
        arguments = ["--from-beginning", "--max-messages", "3000", *PARTS]
        theirs = subprocess.run([KAFKA, "console-consumer", "--bootstrap-server", self.cluster.bootstrap, "--topic", "orders", *arguments],
                                capture_output=True, check=True, timeout=SECONDS).stdout.split(b"\n")[:-1]
        theirs = [line for line in theirs if not line.startswith(b"Option --property is deprecated")]
        ours = self.consume("orders", *arguments)
        self.assertEqual(len(ours), 3000)
        self.assertEqual(sorted(ours), sorted(theirs))

    def test_one_partition_from_an_offset(self):
        lines = self.consume("orders", "--partition", 1, "--offset", 5, "--max-messages", 3, "--property", "print.offset=true",
                             "--property", "print.partition=true", "--property", "print.value=false")
        self.assertEqual(lines, [b"Partition:1\tOffset:%d" % offset for offset in (5, 6, 7)])

    def test_ends_when_nothing_comes(self):
        self.assertEqual(self.consume("orders", "--timeout-ms", 1500), [])  # by default only new records are read
        self.assertEqual(len(self.consume("orders", "--from-beginning", "--timeout-ms", 10_000)), 3000)

    def test_a_missing_topic_is_not_created(self):
        self.assertIn("no topic nowhere", self.consume("nowhere", exit_code=EXIT_CANNOT_START))
        self.assertNotIn("nowhere", self.driver.topics())

    def test_ends_when_its_reader_has_gone(self):
        """Also while no record comes that could not be written."""
        with subprocess.Popen(self.command("orders", "--from-beginning"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as run:
            self.assertTrue(run.stdout.readline())
            run.stdout.close()
            self.assertEqual(run.wait(SECONDS), EXIT_DONE)

    def test_a_signal_ends_it_while_nobody_reads(self):
        self.driver.create_topic("large", [[1, 2]])
        self.driver.produce("large", 500, size=1000)
        with subprocess.Popen(self.command("large", "--from-beginning"), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as run:
            self.assertTrue(run.stdout.readline())  # the pipe is full soon
            run.send_signal(signal.SIGTERM)
            self.assertEqual(run.wait(SECONDS), EXIT_DONE)

    def test_goes_on_after_the_leader_was_killed(self):
        self.driver.create_topic("moved", [[2, 1]])
        self.driver.produce("moved", 100)
        with subprocess.Popen(self.command("moved", "--from-beginning", "--max-messages", 200), bufsize=0, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as run:
            first = run.stdout.readline()
            self.cluster.kill(2)
            self.driver.wait_for_leaders("moved", [1])
            self.driver.produce("moved", 100, first=100)
            output, error = run.communicate(timeout=SECONDS)
        self.cluster.start_broker(2)
        self.assertEqual((run.returncode, (first + output).count(b"\n")), (EXIT_DONE, 200), error)
