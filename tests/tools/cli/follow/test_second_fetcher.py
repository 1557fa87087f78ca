"""`follow` starts a second fetcher thread while partitions catch up, or more for a far leader. It does without them if the leader
limits connections."""

import signal

from tests.support.program_runs import EXIT_DONE, ProgramTestCase
from tests.support.tcp_proxy import TcpProxy

PARTITIONS = 8


class SecondFetcherTest(ProgramTestCase):
    def follow_slow_leader(self, name, settings="", lead_flags=(), is_far=False):
        proxy = TcpProxy(0)
        self.addCleanup(proxy.close)
        proxy.delay, proxy.delays_first = 0.05, is_far
        address = proxy.address
        self.leader_dir, self.copy, self.config = (self.work / f"{name}-{part}" for part in ("leader", "copy", "config"))
        self.leader = self.lead(self.leader_dir, "--generate", f"orders:{PARTITIONS}:160M", *lead_flags, proxy=proxy)
        self.config.write_text(settings)
        self.follow = self.start("follow", "--bootstrap-server", address, "--topic", "orders", "--log-dir", self.copy, "--config", self.config,
                                 "--format", "json", "--property", "progress.interval.ms=20", "--property", "log.write.mode=buffered",
                                 "--property", "replica.fetch.response.max.bytes=2MiB")

    def thread_counts(self):
        return [len(line["fetchers"]["threads"]) for line in self.lines(self.follow, "progress")]

    def wait_for_one_thread(self):
        self.wait_while_running(self.follow, lambda: self.thread_counts()[-1:] == [1], "one thread", 0.05)

    def wait_for_second_thread(self):
        """It may have ended again before this process gets to look. If the proxy needs 5 ms for its first response, the leader is far,
        and gets more. LinkWidthTest checks without a clock that a near one does not."""
        self.wait_while_running(self.follow, lambda: max(self.thread_counts(), default=0) >= 2, "a second thread", 0.05)

    def assert_copies_all(self):
        # Partitions of a leader that counts as lost are not caught up.
        self.wait_while_running(self.follow, lambda: self.last_progress(self.follow, "caught_up") == PARTITIONS, "the whole copy", 0.05)
        self.assertEqual((self.follow.terminate(), self.leader.terminate()), (EXIT_DONE, EXIT_DONE))
        for partition in range(PARTITIONS):
            [theirs], [ours] = ((directory / f"orders-{partition}").glob("*.log") for directory in (self.leader_dir, self.copy))
            self.assertTrue(theirs.read_bytes() == ours.read_bytes(), ours)

    def test_two_threads_share_the_partitions_until_a_reload_sets_one(self):
        self.follow_slow_leader("shared")
        self.wait_for_second_thread()
        self.config.write_text("num.replica.fetchers=1\n")
        self.follow.process.send_signal(signal.SIGHUP)
        self.wait_for_one_thread()
        self.assert_copies_all()

    def test_the_second_thread_ends_after_the_catch_up(self):
        self.follow_slow_leader("ended")
        self.wait_for_second_thread()
        self.wait_for_one_thread()
        self.assert_copies_all()

    def test_a_given_number_of_threads_wins(self):
        self.follow_slow_leader("given", "num.replica.fetchers=1\n")
        self.assert_copies_all()
        self.assertEqual(max(self.thread_counts()), 1)

    def test_a_leader_that_limits_connections_is_copied_whole(self):
        for limit in 4, 5, 6:  # one thread needs 4; the second is refused its bulk lane, or a tail lane
            with self.subTest(limit=limit):
                self.follow_slow_leader(f"limit-{limit}", lead_flags=("--property", f"max.connections.per.ip={limit}"))
                self.wait_for_second_thread()
                self.assert_copies_all()

    def test_a_far_leader_that_limits_connections_is_copied_whole(self):
        self.follow_slow_leader("far", lead_flags=("--property", "max.connections.per.ip=6"), is_far=True)
        self.assert_copies_all()
        self.assertGreater(max(self.thread_counts()), 2)
