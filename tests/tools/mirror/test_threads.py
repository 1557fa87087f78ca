"""Each command that has --threads copies exactly with four of them, while both brokers are killed.

`scripts/test --long tsan` runs this with a program that ends at the first data race."""

import pathlib

from tests.support.client import Client
from tests.support.ports import free_port_range
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, wait_until

PARTITIONS, ROUNDS, BATCHES_A_ROUND = 8, 4, 10
THREADS = ("--threads", 4)


class Broker(Client):
    def __init__(self, test, name, port):
        super().__init__(f"127.0.0.1:{port}")
        self.test, self.log_dir = test, test.work / test._testMethodName / name
        self.start()

    def start(self):
        self.run = self.test.lead(self.log_dir, listen=self.address)
        self.test.addCleanup(self.run.kill)

    def crash(self):
        self.run.kill()
        self.start()

    def ends(self):
        return [self.offset("orders", partition) for partition in range(PARTITIONS)] if "orders" in self.topics() else [0]

    def values(self):
        return [self.read("orders", partition) for partition in range(PARTITIONS)]


class ThreadsTest(ProgramTestCase):
    def setUp(self):
        port = free_port_range(2)
        self.source, self.target = Broker(self, "source", port), Broker(self, "target", port + 1)
        self.source.create("orders", PARTITIONS)
        self.backup = self.work / self._testMethodName / "backup"
        self.written = 0

    def write_round(self):
        for _ in range(BATCHES_A_ROUND):
            for partition in range(PARTITIONS):
                self.source.produce("orders", partition, range(self.written, self.written + 20))
            self.written += 20

    def begin(self, *args):
        run = self.start(*args, *THREADS)
        self.addCleanup(run.kill)
        return run

    def assert_threads(self, run, prefix):
        def names():
            self.assertTrue(run.running, run)
            return [name.read_text() for name in pathlib.Path(f"/proc/{run.process.pid}/task").glob("*/comm")]

        wait_until(lambda: sum(name.startswith(prefix) for name in names()) >= 3, "the threads")

    def test_mirror(self):
        self.write_round()
        self.source.commit("billing", "orders", 1, 150)
        args = "mirror", "--source", self.source.address, "--target", self.target.address, "--topic", "orders", "--group", "billing"
        run = self.begin(*args)
        self.assert_threads(run, "copy-")
        for number in range(ROUNDS):
            self.wait_while_running(run, lambda: self.target.ends() == self.source.ends(), "the copy", step=0.05)
            self.write_round()
            (self.source, self.target)[number % 2].crash()
        self.wait_while_running(run, lambda: self.target.ends() == self.source.ends(), "the copy", step=0.05)
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.write_round()
        self.check(EXIT_DONE, *args, *THREADS, "--until", "caught-up")
        self.assertEqual(self.target.values(), self.source.values())
        self.assertEqual(self.target.committed("billing")["orders", 1][0], 150)
        self.check(EXIT_DONE, "verify", "--source", self.source.address, "--target", self.target.address, "--records", *THREADS)

    def test_backup_and_restore(self):
        args = "backup", "--bootstrap-server", self.source.address, "--to", self.backup
        run = self.begin(*args)
        for _ in range(ROUNDS):
            self.write_round()
            self.assert_threads(run, "backup-")
            self.source.crash()
        self.assertEqual(run.terminate(), EXIT_DONE, run)
        self.check(EXIT_DONE, *args, *THREADS, "--until", "caught-up")
        run = self.begin("restore", self.backup, "--target", self.target.address)
        wait_until(lambda: any(self.target.ends()) or not run.running, "the first records", step=0.001)
        self.target.crash()
        self.assertEqual(run.wait(), EXIT_DONE, run)
        self.assertEqual(self.target.values(), self.source.values())
