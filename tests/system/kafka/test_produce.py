"""`slipstream produce` with real brokers: what a consumer reads is what was written, once and in order."""

import signal
import subprocess
import threading

from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, program, wait_until
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import KAFKA

CODECS = ("none", "gzip", "snappy", "lz4", "zstd")
SECONDS = 120


class ProduceTest(KafkaTestCase):
    brokers = 3
    properties = ("transaction.state.log.replication.factor=3", "transaction.state.log.min.isr=2", "min.insync.replicas=2",
                  "offsets.topic.replication.factor=3", "auto.create.topics.enable=true")

    def command(self, topic, *arguments):
        return [program(), "produce", "--bootstrap-server", self.cluster.bootstrap, "--topic", topic, *map(str, arguments)]

    def produce(self, topic, lines, *arguments, exit_code=EXIT_DONE):
        result = subprocess.run(self.command(topic, *arguments), input="".join(f"{line}\n" for line in lines), capture_output=True,
                                text=True, timeout=SECONDS)
        self.assertEqual(result.returncode, exit_code, result.stdout + result.stderr)
        return result.stderr

    def values(self, topic, isolation="read_uncommitted"):
        return [value for _, _, _, value, _ in self.driver.read(topic, isolation)]

    def test_keys_headers_and_nulls(self):
        lines = ["a:1,b:-|k1|v1", "-|-|v2", "c:|k3|-", "a:1|k4|x|y"]
        self.driver.create_topic("parsed", [[1, 2, 3]])
        self.produce("parsed", lines, "--property", "parse.key=true", "--property", "key.separator=|", "--property", "parse.headers=true",
                     "--property", "headers.delimiter=|", "--property", "null.marker=-")
        self.assertEqual(self.driver.read("parsed"), [
            (0, 0, "k1", "v1", ["a", "1", "b", None]), (0, 1, None, "v2", []), (0, 2, "k3", None, ["c", ""]), (0, 3, "k4", "x|y", ["a", "1"])])

    def test_every_codec(self):
        self.driver.create_topic("codecs", [[1, 2, 3]])
        sent = []
        for codec in CODECS:
            lines = [f"{codec} {number}" for number in range(3000)]
            self.produce("codecs", lines, "--compression-codec", codec, "--batch-size", 5000)
            sent += lines
        self.assertEqual(self.values("codecs"), sent)

    def test_keys_go_where_javas_producer_sends_them(self):
        lines = [f"key-{number * 7919}\t{number}" for number in range(300)]
        partitions = {}
        for topic in ("ours", "javas"):
            self.driver.create_topic(topic, [[1, 2, 3]] * 7)
        self.produce("ours", lines, "--property", "parse.key=true")
        subprocess.run([KAFKA, "--version", "4.4.0", "console-producer", "--bootstrap-server", self.cluster.bootstrap, "--topic", "javas",
                        "--property", "parse.key=true"], input="\n".join(lines), text=True, capture_output=True, check=True, timeout=SECONDS)
        for topic in ("ours", "javas"):
            partitions[topic] = {key: partition for partition, _, key, _, _ in self.driver.read(topic)}
        self.assertEqual(len(partitions["ours"]), 300)
        self.assertEqual(partitions["ours"], partitions["javas"])

    def test_a_missing_topic_is_created_as_the_brokers_allow(self):
        self.produce("born-here", ["hello"])
        self.assertEqual(self.values("born-here"), ["hello"])

    def test_transactions_are_seen_whole_or_not_at_all(self):
        self.driver.create_topic("whole", [[1, 2, 3]] * 3)
        transactional = ("--producer-property", "transactional.id=import", "--property", "parse.key=true", "--batch-size", 1000)
        first = [f"{number}\tfirst {number}" for number in range(500)]
        self.produce("whole", first, *transactional)
        bad = [f"{number}\tbad {number}" for number in range(500)]
        error = self.produce("whole", [*bad, "no key here"], *transactional, exit_code=EXIT_RUNTIME)
        self.assertIn("no line was written", error)
        self.assertIn("line 501", error)
        second = [f"{number}\tsecond {number}" for number in range(500)]
        self.produce("whole", second, *transactional)
        seen = self.values("whole", "read_committed")
        self.assertEqual(sorted(seen), sorted(line.split("\t")[1] for line in first + second))

    def test_an_interrupted_transaction_is_aborted(self):
        self.driver.create_topic("cut", [[1, 2, 3]])
        run = subprocess.Popen(self.command("cut", "--producer-property", "transactional.id=cut"), stdin=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
        run.stdin.write("gone\n" * 100)
        run.stdin.flush()
        wait_until(lambda: self.driver.end_offsets("cut") != [0], "records in the topic")
        run.send_signal(signal.SIGTERM)
        code = run.wait(SECONDS)  # its input is open until then
        _, error = run.communicate()
        self.assertEqual(code, EXIT_RUNTIME, error)
        self.assertIn("aborted", error)
        self.assertEqual(self.values("cut", "read_committed"), [])

    def test_killed_leaders_lose_and_double_nothing(self):
        self.driver.create_topic("killed", [[2, 3, 1], [3, 2, 1]])
        run = subprocess.Popen(self.command("killed", "--property", "parse.key=true", "--batch-size", 500), stdin=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
        enough = threading.Event()
        written = 0

        def write():
            nonlocal written
            while not enough.wait(0.005):  # a few at a time, so that there are requests in flight at every moment
                run.stdin.write("".join(f"{number % 10}\t{number}\n" for number in range(written, written + 10)))
                run.stdin.flush()
                written += 10
            run.stdin.close()

        writer = threading.Thread(target=write)
        writer.start()
        try:
            for broker in (2, 3, 2):
                self.cluster.kill(broker)
                self.cluster.start_broker(broker)
                self.driver.wait_for_full_isr("killed")
        finally:
            enough.set()
            writer.join()
        error = run.stderr.read()
        self.assertEqual(run.wait(SECONDS), EXIT_DONE, error)
        run.stderr.close()
        by_key = {}
        for _, _, key, value, _ in self.driver.read("killed"):
            by_key.setdefault(int(key), []).append(int(value))
        self.assertEqual(by_key, {key: list(range(key, written, 10)) for key in range(10)})

    def test_what_cannot_be_written_is_told(self):
        self.driver.create_topic("small", [[1, 2, 3]], max_message_bytes=200)
        error = self.produce("small", ["a", "b" * 1000, "c"], exit_code=EXIT_RUNTIME)
        self.assertIn("1 of 3 lines", error)
        self.assertIn("MESSAGE_TOO_LARGE", error)
        self.assertEqual(self.values("small"), ["a", "c"])
        self.assertIn("acks", self.produce("small", [], "--request-required-acks", "7", exit_code=EXIT_USAGE))

    def test_no_broker_is_a_start_that_failed(self):
        result = subprocess.run([program(), "produce", "--bootstrap-server", f"127.0.0.1:{self.cluster.port + 6}", "--topic", "t",
                                 "--max-block-ms", "500"], input="lost\n", capture_output=True, text=True, timeout=SECONDS)
        self.assertEqual(result.returncode, EXIT_CANNOT_START, result.stderr)
        self.assertIn("Connection refused", result.stderr)
