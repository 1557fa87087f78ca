"""`verify --records` between a source and the target of its mirror."""

import subprocess
import threading

from tests.support.log_files import batches, copied_end_offset
from tests.support.program_runs import (
    EXIT_DIVERGENCE,
    EXIT_DONE,
    ProgramTestCase,
    program,
)
from tests.support.tcp_proxy import TcpProxy


def double_log(partition):
    """Appends the records of a partition to themselves, with the offsets after them. Returns how many there were."""
    path = partition / f"{0:020}.log"
    log, records = path.read_bytes(), copied_end_offset(partition)
    with open(path, "ab") as end:
        for at, base, size in batches(log):
            end.write((base + records).to_bytes(8, "big") + log[at + 8:at + size])
    (partition.parent / ".kafka_cleanshutdown").unlink()  # so that the new end is found
    return records


class VerifyRecordsTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        cls.source_address = cls.lead("source", "--generate", "few:2:10KB", "--generate", "other:1:10KB").address
        cls.target_address = cls.lead("target").address

    def test_verify_lists_every_topic_that_the_target_lacks(self):
        self.check(EXIT_DONE, "mirror", "--source", self.source_address, "--target", self.target_address, "--topic", "few",
                   "--until", "caught-up")
        both = (f"kafka://{self.source_address}/few|other", f"kafka://{self.target_address}/few|other")
        run = self.check(EXIT_DIVERGENCE, "verify", "--records", *both)
        self.assertEqual(run.stderr, "slipstream: other: topic: A has it, B lacks it\n")
        self.assertRegex(run.stdout, r"^compared 2 partitions, [1-9]\d* records, .*: different\n$")
        # The target of a mirror may have topics of its own.
        self.check(EXIT_DONE, "verify", "--records", *reversed(both))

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
