"""Subcommands that need a cluster, with embedded leaders."""

import fcntl
import pathlib
import re
import signal
import subprocess
import termios
import threading

from tests.support.log_files import batches, copied_end_offset
from tests.support.program_runs import (
    EXIT_AUTHENTICATION,
    EXIT_CANNOT_START,
    EXIT_DIVERGENCE,
    EXIT_DONE,
    EXIT_RUNTIME,
    ProgramTestCase,
    program,
    wait_until,
)
from tests.support.tcp_proxy import TcpProxy


def catches(pid, number):
    """Whether the process has a handler for this signal."""
    caught = re.search(r"^SigCgt:\s*(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.MULTILINE)[1]
    return int(caught, 16) >> (number - 1) & 1


def double_log(partition):
    """Appends the records of a partition to themselves, with the offsets after them. Returns how many there were."""
    path = partition / f"{0:020}.log"
    log, records = path.read_bytes(), copied_end_offset(partition)
    with open(path, "ab") as end:
        for at, base, size in batches(log):
            end.write((base + records).to_bytes(8, "big") + log[at + 8:at + size])
    (partition.parent / ".kafka_cleanshutdown").unlink()  # so that the new end is found
    return records


class SubcommandsTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        cls.source = cls.lead("source", "--generate", "few:2:10KB", "--generate", "other:1:10KB")
        cls.source_address = cls.source.address
        cls.target = cls.lead("target")
        cls.target_address = cls.target.address

    def test_verify_lists_every_topic_that_the_target_lacks(self):
        self.check(EXIT_DONE, "mirror", "--source", self.source_address, "--target", self.target_address, "--topic", "few",
                   "--until", "caught-up")
        both = (f"kafka://{self.source_address}/few|other", f"kafka://{self.target_address}/few|other")
        run = self.check(EXIT_DIVERGENCE, "verify", "--records", *both)
        self.assertEqual(run.stderr, "slipstream: other: topic: A has it, B lacks it\n")
        self.assertRegex(run.stdout, r"^compared 2 partitions, [1-9]\d* records, .*: different\n$")
        # The target of a mirror may have topics of its own.
        self.check(EXIT_DONE, "verify", "--records", *reversed(both))

    def test_consume_prints_what_produce_wrote(self):
        topic = ("--bootstrap-server", self.lead("echo", "--auto-create").address, "--topic", "echo")
        subprocess.run([program(), "produce", *topic, "--property", "parse.key=true"], input="a\tone\nb\ttwo\n", text=True, check=True)
        run = self.check(EXIT_DONE, "consume", *topic, "--from-beginning", "--max-messages", 2, "--property", "print.key=true")
        self.assertEqual(run.stdout, "a\tone\nb\ttwo\n")

    def test_a_copy_with_records_of_its_own_does_not_get_those_of_the_source_behind_them(self):
        """Both sides take writes of their own. `follow` must report that, and not take the copy for complete."""

        def write_to(name):
            run = self.lead(name)
            address = run.address
            subprocess.run([program(), "produce", "--bootstrap-server", address, "--topic", "pay"], input=f"{name}\n", text=True, check=True)
            return run, address

        first = self.lead("paid", "--generate", "pay:1:10KB")
        address = first.address
        follow = ["follow", "--topic", "pay", "--log-dir", self.work / "paid-copy", "--until", "caught-up", "--bootstrap-server"]
        self.check(EXIT_DONE, *follow, address)
        self.assertEqual(first.terminate(), EXIT_DONE, str(first))
        self.assertEqual(write_to("paid-copy")[0].terminate(), EXIT_DONE)
        _, address = write_to("paid")
        run = self.start(*follow, address)
        wait_until(lambda: "others have written to this log" in run.stderr, lambda: str(run), 30)
        run.terminate()

    def test_a_copy_without_a_partition_belongs_to_no_cluster(self):
        """A first try with a wrong port copies nothing, so it must not tie the log dir to that cluster."""
        wrong, right = (self.lead(name, "--generate", f"{name}:1:1KB").address for name in ("wrong", "right"))
        flags = ("--topic", "right", "--log-dir", self.work / "first-try", "--until", "caught-up")
        self.check(EXIT_CANNOT_START, "follow", "--bootstrap-server", wrong, *flags)
        self.check(EXIT_DONE, "follow", "--bootstrap-server", right, *flags)
        refused = self.check(EXIT_CANNOT_START, "follow", "--bootstrap-server", wrong, *flags)
        self.assertIn("this is cluster", refused.stderr)

    def test_verify_finds_records_that_the_target_has_twice(self):
        target = self.lead("doubled")
        address = target.address
        self.check(EXIT_DONE, "mirror", "--source", self.source_address, "--target", address, "--topic", "few", "--until", "caught-up")
        self.assertEqual(target.terminate(), EXIT_DONE, str(target))
        records = double_log(self.work / "doubled" / "few-0")
        address = self.lead("doubled").address
        run = self.check(EXIT_DIVERGENCE, "verify", "--records", f"kafka://{self.source_address}/few", f"kafka://{address}/few")
        self.assertEqual(run.stderr, f"slipstream: few-0 at offset {records}: end: A ends at {records}, B has {records} more records\n")

    def test_verify_allows_for_records_that_are_written_meanwhile(self):
        source = self.lead("busy-source", "--generate", "few:1:10KB").address
        proxy = TcpProxy(0)
        self.addCleanup(proxy.close)
        self.lead("busy-target", proxy=proxy)
        target = proxy.address
        mirror = self.start("mirror", "--source", source, "--target", target, "--topic", "few")
        mirror.wait_for_output("1/1 partitions caught up")
        proxy.delay = 0.05  # so that `verify` reads the end of the target later than that of the source
        with subprocess.Popen([program(), "produce", "--bootstrap-server", source, "--topic", "few", "--producer-property", "linger.ms=0"],
                              stdin=subprocess.PIPE) as producer:
            done = threading.Event()

            def write():
                while not done.wait(0.001):
                    producer.stdin.write(b"line\n")
                    producer.stdin.flush()

            writer = threading.Thread(target=write)
            writer.start()
            try:
                for _ in range(5):
                    self.check(EXIT_DONE, "verify", "--records", f"kafka://{source}/few", f"kafka://{target}/few")
            finally:
                done.set()
                writer.join()
                producer.stdin.close()
        self.assertEqual(producer.returncode, EXIT_DONE)

    def test_a_flow_that_ends_is_reported_while_the_others_run(self):
        config = self.work / "mm2.properties"
        config.write_text(f"""
            clusters = a, b, c
            a.bootstrap.servers = {self.source_address}
            b.bootstrap.servers = {self.target_address}
            c.bootstrap.servers = {self.target_address}
            c.security.protocol = SASL_PLAINTEXT
            c.sasl.mechanism = PLAIN
            c.sasl.jaas.config = org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p";
            a->b.enabled = true
            a->c.enabled = true
            topics = other
            """)
        run = self.start("mirror", "--config", config)
        run.wait_for_output("slipstream: a->c has failed: .*SASL")
        run.wait_for_output("1/1 partitions caught up")
        self.assertEqual(run.terminate(), EXIT_AUTHENTICATION, str(run))

    def test_produce_ends_soon_after_a_signal(self):
        silent = self.lead("silent", "--auto-create")
        address = silent.address
        run = subprocess.Popen([program(), "produce", "--bootstrap-server", address, "--topic", "lines", "--sync"], stdin=subprocess.PIPE,
                               stderr=subprocess.PIPE, text=True)
        self.addCleanup(run.kill)
        wait_until(lambda: catches(run.pid, signal.SIGINT), "it knows the topic and reads lines")
        silent.process.send_signal(signal.SIGSTOP)
        self.addCleanup(silent.kill)
        run.stdin.write("one\n")
        run.stdin.flush()
        wait_until(lambda: fcntl.ioctl(run.stdin, termios.FIONREAD, bytes(4)) == bytes(4), "the line is read")
        run.send_signal(signal.SIGINT)
        _, error = run.communicate(timeout=30)
        self.assertEqual(run.returncode, EXIT_RUNTIME, error)
        self.assertIn("1 of 1 line was not written: line 1: ", error)

    def test_a_plan_that_cannot_be_printed_is_an_error(self):
        with open("/dev/full", "wb") as full:
            run = subprocess.run([program(), "mirror", "--dry-run", "--source", self.source_address, "--target", self.target_address,
                                  "--topic", "few"], stdout=full, stderr=subprocess.PIPE, text=True, timeout=60)
        self.assertEqual((run.returncode, run.stderr), (EXIT_RUNTIME, "slipstream: cannot write to standard output\n"))
