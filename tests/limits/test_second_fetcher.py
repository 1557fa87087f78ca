"""`follow` starts a second fetcher thread while partitions catch up, and does without it if the leader limits connections."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "support"))

from program_runs import EXIT_DONE, ProgramTestCase
from tcp_proxy import TcpProxy


class SecondFetcherTest(ProgramTestCase):
    def catch_up(self, name, lead_flags=(), follow_flags=()):
        """Copies a topic over a slow link. Returns the names of the threads that copied in bulk."""
        proxy = TcpProxy(0)
        self.addCleanup(proxy.close)
        proxy.delay = 0.05
        address, leader_dir, copy = f"127.0.0.1:{proxy.port}", self.work / f"{name}-leader", self.work / f"{name}-copy"
        lead = self.start("lead", "--log-dir", leader_dir, "--listen", "127.0.0.1:0", "--advertise", address, "--generate", "orders:8:80M",
                          *lead_flags)
        proxy.server_port = int(lead.wait_for_output(r"listening on \S+:(\d+)")[1])
        follow = self.check(EXIT_DONE, "follow", "--bootstrap-server", address, "--topic", "orders", "--log-dir", copy,
                            "--until", "caught-up", "--format", "json", "--property", "progress.interval.ms=10",
                            "--property", "replica.fetch.response.max.bytes=2MiB", "--property", "log.write.mode=buffered", *follow_flags)
        self.assertEqual(self.lines(follow, "end")[0]["caught_up"], 8, str(follow))  # partitions of a lost leader do not count
        self.assertEqual(lead.terminate(), EXIT_DONE)
        for partition in range(8):
            [theirs], [ours] = ((directory / f"orders-{partition}").glob("*.log") for directory in (leader_dir, copy))
            self.assertTrue(theirs.read_bytes() == ours.read_bytes(), ours)
        threads = (thread for line in self.lines(follow, "progress") for thread in line["fetchers"]["threads"])
        return {thread["name"].rpartition("-")[0] for thread in threads if thread["lanes"]["bulk"]["bytes"] > 0}

    def test_two_threads_share_the_partitions(self):
        self.assertEqual(self.catch_up("shared"), {"fetcher-0", "fetcher-1"})

    def test_a_given_number_of_threads_wins(self):
        self.assertEqual(self.catch_up("given", follow_flags=("--property", "num.replica.fetchers=1")), {"fetcher-0"})

    def test_a_leader_that_limits_connections_is_copied_by_one_thread(self):
        self.assertEqual(self.catch_up("limited", lead_flags=("--property", "max.connections.per.ip=4")), {"fetcher-0"})
