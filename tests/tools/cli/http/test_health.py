"""The verdict on health and the count of partitions that are caught up, while clusters are far away, silent or gone."""

import json
import signal
import threading
import time
import urllib.request

from tests.support.program_runs import EXIT_DONE, ProgramTestCase, wait_until
from tests.support.retrying_client import RetryingClient
from tests.support.tcp_proxy import TcpProxy

ALL = "2/2 partitions caught up"


class HealthTest(ProgramTestCase):
    leaders_per_test = True

    def serve(self, *command):
        run = self.start(*command, "--topic", "orders", "--http", "127.0.0.1:0")
        self.addCleanup(run.kill)
        run.page = run.wait_for_output(r"status on http://(\S+)/")[1]
        return run

    @staticmethod
    def status_of(run):
        with urllib.request.urlopen(f"http://{run.page}/status", timeout=30) as response:
            return json.load(response)

    def wait_for_verdict(self, run, verdict):
        return wait_until(lambda: (status := self.status_of(run))["health"]["verdict"] == verdict and status,
                          lambda: f"{verdict} in {self.status_of(run)}\n{run}")

    def keep_writing(self, client):
        """Writes to orders-0 until the test ends. orders-1 stays idle."""
        stop = threading.Event()

        def write():
            while not stop.wait(0.01):
                client.put("orders", 0, [("key", "value")] * 4)

        writer = threading.Thread(target=write)
        writer.start()
        self.addCleanup(writer.join)
        self.addCleanup(stop.set)

    def test_a_busy_standby_far_away_is_healthy_until_it_dies(self):
        line = TcpProxy()
        line.delay = 0.04
        self.addCleanup(line.close)
        source, target = self.lead("source", "--generate", "orders:2:10kB"), self.lead("target", proxy=line)
        source.client.commit("billing", "orders", 1, 3)
        self.keep_writing(source.client)
        run = self.serve("mirror", "--source", source.address, "--target", line.address, "--group", "billing")
        wait_until(lambda: self.status_of(run)["groups"], "the group")
        since = self.wait_for_verdict(run, "healthy")["health"]["since"]

        seen = run.stdout.count("\n")
        lines = wait_until(lambda: len(new := run.stdout.split("\n")[seen:-1]) >= 6 and new, "six progress lines")
        self.assertEqual([text for text in lines if ALL not in text], [])
        self.assertTrue(any(", lag 0" not in text for text in lines), lines)
        self.assertIn(f"\nhealth: healthy since {since} ", self.check(EXIT_DONE, "status", "--http", run.page).stdout)

        target.kill()
        run.wait_for_output(r"(?m)^warning: no-leader for \d+ s; .* 0/2 partitions caught up")
        wait_until(lambda: self.status_of(run)["groups"][0].get("awaiting_leader"), "the next refresh")
        since = self.wait_for_verdict(run, "warning")["health"]["since"]
        table = self.check(EXIT_DONE, "status", "--http", run.page).stdout
        self.assertRegex(table, rf"\nhealth: warning since {since} \(\d+ s\): no-leader\n(?s:.*)orders-0, orders-1: target: ")
        self.assertRegex(table, r"\norders-1 +awaiting_leader (?s:.*)\nbilling +awaiting_leader")

    def test_an_idle_follower_stays_caught_up_while_the_leader_holds_its_fetch(self):
        source = self.lead("source", "--generate", "orders:2:10kB")
        run = self.serve("follow", "--bootstrap-server", source.address, "--log-dir", self.work / "idle",
                         "--property", "replica.fetch.wait.max.ms=20000")
        run.wait_for_output(ALL)
        since = self.wait_for_verdict(run, "healthy")["health"]["since"]
        time.sleep(8)  # longer than the 5 seconds for which a response counts
        health = self.status_of(run)["health"]
        self.assertEqual((health["verdict"], health["since"]), ("healthy", since))

    def test_idle_partitions_of_a_frozen_source_are_not_caught_up(self):
        source = self.lead("source", "--generate", "orders:2:10kB")
        mirror = ("mirror", "--source", source.address, "--target")
        runs = [self.serve(*mirror, self.lead("one").address, "--threads", 1), self.serve(*mirror, self.lead("two").address, "--threads", 2),
                self.serve("follow", "--bootstrap-server", source.address, "--log-dir", self.work / "copy")]
        for run in runs:
            run.wait_for_output(ALL)

        source.process.send_signal(signal.SIGSTOP)
        for run, seen in [(run, len(run.stdout)) for run in runs]:
            # "lag 0": no fetch has timed out yet.
            self.wait_while_running(run, lambda run=run, seen=seen: "0/2 partitions caught up, lag 0" in run.stdout[seen:], "the silence", 0.1)
            self.assertNotEqual(self.status_of(run)["health"]["verdict"], "healthy")

        source.process.send_signal(signal.SIGCONT)
        for run in runs:
            self.assertEqual(self.wait_for_verdict(run, "healthy")["in_sync"], 2)

    def test_the_gap_of_a_backup_is_a_trouble_until_it_is_accepted(self):
        source = self.lead("source")
        source.client.create("orders")
        backup = ("backup", "--bootstrap-server", source.address, "--to", self.work / "with-gap")

        def lose_records():
            source.client.put("orders", 0, [("key", "value")] * 10)
            source.client.delete_records("orders", 0, source.client.offset("orders", 0))

        source.client.put("orders", 0, [("key", "value")] * 10)
        self.check(EXIT_DONE, *backup, "--until", "caught-up")
        lose_records()
        fact = "orders-0: the source deleted offsets 10 to 19 before they were copied"
        for _ in range(2):
            run = self.serve(*backup)
            self.wait_for_verdict(run, "error")
            self.assertIn(f"\ngap (1 partition): {fact}\n  to accept this loss", self.check(EXIT_DONE, "status", "--http", run.page).stdout)
            with urllib.request.urlopen(f"http://{run.page}/metrics", timeout=30) as response:
                self.assertIn('slipstream_partition_trouble{topic="orders",partition="0",trouble="gap"} 1', response.read().decode())
            self.assertEqual(run.terminate(), EXIT_DONE)
            self.assertRegex(run.stderr, rf"(?m)^slipstream: stopped with error: gap for \d+ s; {fact}; .* --on-gap continue\n\Z")
            # A run with --until reports only its own gaps, and accepts none.
            end = json.loads(self.check(EXIT_DONE, *backup, "--until", "caught-up", "--format", "json").stdout.splitlines()[-1])
            self.assertEqual(end["caught_up"], 1)

        for has_new_gap in False, True:
            if has_new_gap:
                lose_records()
            for flags in ("--on-gap", "continue"), ():
                run = self.serve(*backup, *flags)
                self.wait_for_verdict(run, "healthy")
                self.assertEqual(run.terminate(), EXIT_DONE)
                self.assertNotIn("stopped with", run.stderr)

    def test_the_last_line_repeats_the_verdict(self):
        source = self.lead("source", "--generate", "orders:2:10kB")
        runs = [self.serve("mirror", "--source", source.address, "--target", self.lead("target").address),
                self.serve("follow", "--bootstrap-server", source.address, "--log-dir", self.work / "last")]
        for run in runs:
            run.wait_for_output(ALL)
        source.kill()
        for run in runs:
            self.wait_for_verdict(run, "warning")
            self.assertEqual(run.terminate(), EXIT_DONE)
            self.assertRegex(run.stderr, r"\nslipstream: stopped with warning: no-leader for \d+ s; orders-0: .*\n\Z")

    def test_a_broker_repeats_its_verdict_without_a_status_page(self):
        leader = self.lead("one", "--controller")
        other = self.lead("two", "--join", leader.address, "--broker-id", 2)
        client = RetryingClient(leader.address)
        self.addCleanup(client.close)
        client.create_topic("orders", 1, {"min.insync.replicas": 1}, (1, 2))
        client.put("orders", 0, [("key", "value")])
        self.assertEqual(other.terminate(), EXIT_DONE)
        self.assertEqual(leader.terminate(), EXIT_DONE)
        self.assertRegex(leader.stderr, r"(?m)^slipstream: stopped with warning: under-replicated for \d+ s; orders-0: .*\n\Z")

    def test_a_broker_and_a_backup_have_a_verdict_too(self):
        source = self.lead("source", "--generate", "orders:2:10kB", "--http", "127.0.0.1:0")
        source.page = source.wait_for_output(r"status on http://(\S+)/")[1]
        backup = self.serve("backup", "--bootstrap-server", source.address, "--to", self.work / "backup")
        for run in source, backup:
            self.assertEqual(self.wait_for_verdict(run, "healthy")["health"]["problems"], [])

        source.kill()
        wait_until(lambda: self.status_of(backup)["health"].get("problem") == "no-leader", lambda: str(self.status_of(backup)))
