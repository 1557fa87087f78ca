"""Mirrors of one group that select different consumer groups, or may not join; and what `doctor --list` shows of them."""

import json
import re
import signal
import urllib.request

from two_leaders import TwoLeadersTestCase

# isort: split
from client import EARLIEST
from kafka_wire import int16
from messages import LOG_DIRS
from program_runs import EXIT_DIVERGENCE, EXIT_DONE, wait_until
from proxy import Proxy

JOIN_GROUP = 11
GROUP_AUTHORIZATION_FAILED, CLUSTER_AUTHORIZATION_FAILED = 30, 31
SKIPPED = "another mirror shares topic parcels.*give both the same groups, or exclude the topic from one"


class RefusingProxy(Proxy):
    refused = None  # an API key

    def _respond(self, frame, broker):
        response = super()._respond(frame, broker)
        if int.from_bytes(frame[:2], "big") != self.refused:
            return response
        version = int.from_bytes(frame[2:4], "big")
        if self.refused == LOG_DIRS:  # the error follows the header and the throttle time; then no log dirs, and no tags
            return response[:9] + (int16(CLUSTER_AUTHORIZATION_FAILED) if version >= 3 else b"") + b"\x01\x00"
        error_at = 9 if version >= 6 else 8
        return response[:error_at] + int16(GROUP_AUTHORIZATION_FAILED) + response[error_at + 2:]


def status_of(run):
    with urllib.request.urlopen(f"{run.address}status", timeout=30) as response:
        return json.load(response)


class SharedGroupsTest(TwoLeadersTestCase):
    proxy_type = RefusingProxy

    def setUp(self):
        super().setUp()
        self.source.create("parcels", 2)
        for partition in range(2):
            self.source.produce("parcels", partition, range(10))
            for group in "app", "app2":
                self.source.commit(group, "parcels", partition, 4)

    def write_file(self, name, groups, topics="parcels"):
        path = self.work / self._testMethodName / name
        path.write_text("\n".join([
            "clusters = a, b", f"a.bootstrap.servers = {self.source.proxy.address}", f"b.bootstrap.servers = {self.target.proxy.address}",
            "a->b.enabled = true", f"topics = {topics}", f"groups = {groups}", "sync.group.offsets.enabled = true",
            "sync.group.offsets.interval.seconds = 1", "emit.heartbeats.enabled = false"]))
        return path

    def start_member(self, *args):
        run = self.start(*args, "--http", "127.0.0.1:0")
        self.addCleanup(run.kill)
        run.address = run.wait_for_output(r"status on (http://\S+/)")[1]
        return run

    def start_with_file(self, name, *selection):
        return self.start_member("mirror", "--config", self.write_file(name, *selection))

    def reload(self, run, name, *selection):
        self.write_file(name, *selection)
        run.process.send_signal(signal.SIGHUP)

    def flags(self, *extra):
        return self.mirror_args("--exclude", "orders", "--group-id", "copiers", *extra)

    def wait_for_groups(self, run, partitions, **states):
        def shown():
            status = status_of(run)
            running = [each for each in status.get("partition_states", []) if each["state"] == "running"]
            return len(running), {each["group"]: each["state"] for each in status.get("groups", [])}

        wait_until(lambda: shown() == (partitions, states), lambda: f"{shown()}: {run}", step=0.3)

    def wait_for_no_trouble(self, run):
        """Partitions that are elsewhere have one during each rebalance."""
        wait_until(lambda: status_of(run)["troubles"] == [], lambda: str(status_of(run)), step=0.3)

    def wait_for_offsets(self, group):
        wait_until(lambda: [offset for offset, _ in self.target.committed(group).values()] == [4, 4], f"both offsets of {group}")

    def test_different_groups_are_a_trouble_until_they_agree(self):
        first, second = self.start_with_file("first", "app"), self.start_with_file("second", "app2")
        self.wait_for_groups(first, 1, app="failed")
        self.wait_for_groups(second, 1, app2="failed")
        [group] = status_of(first)["groups"]
        self.assertEqual((group["severity"], group["trouble"]), ("warning", "incomplete"))
        self.assertRegex(group["reason"], SKIPPED)
        self.reload(second, "second", "app2, ap+")
        self.wait_for_groups(first, 1, app="synced")
        self.wait_for_groups(second, 1, app="synced", app2="failed")
        self.wait_for_offsets("app")
        self.reload(second, "second", "app")
        self.wait_for_groups(second, 1, app="synced")
        for run in first, second:
            run.wait_for_output("no other mirror skips offsets")
            self.wait_for_no_trouble(run)
            self.assertEqual(len(re.findall(SKIPPED, run.stderr)), 1, run)
            self.assertNotIn("audit:", run.stderr)

    def test_a_member_without_groups_is_a_trouble_until_it_leaves(self):
        without = self.start_member(*self.flags())
        self.wait_for_groups(without, 2)
        short = self.check(EXIT_DIVERGENCE, *self.flags("--group", "app", "--until", "caught-up"))
        self.assertRegex(short.stderr, f"group app: the copy lacks the newest commits .{SKIPPED}")
        run = self.start_member(*self.flags("--group", "app"))
        self.wait_for_groups(run, 1, app="failed")
        self.assertEqual(without.terminate(), EXIT_DONE, without)
        self.wait_for_groups(run, 2, app="synced")
        self.wait_for_offsets("app")

    def test_mirrors_without_a_common_topic_may_differ(self):
        first, second = self.start_with_file("first", "app"), self.start_with_file("second", "app2")
        first.wait_for_output(SKIPPED)
        self.reload(second, "second", "app2", "orders")
        self.wait_for_groups(first, 2, app="synced")
        self.wait_for_offsets("app")
        self.wait_for_no_trouble(second)

    def test_a_mirror_deletes_nothing_that_the_groups_of_another_may_read(self):
        with_group = self.start_member(*self.flags("--group", "app"))
        deleting = self.start_member(*self.flags("--follow-deletes", "parcels"))
        self.wait_for_groups(with_group, 1, app="failed")
        self.wait_for_groups(deleting, 1)
        for partition in range(2):
            self.source.delete_records("parcels", partition, 3)
        deleting.wait_for_output("parcels: the target keeps records that the source has deleted: another mirror shares it")
        self.assertEqual([self.target.offset("parcels", partition, EARLIEST) for partition in range(2)], [0, 0])

    def test_a_forbidden_group_is_a_missing_permission(self):
        self.target.proxy.refused = JOIN_GROUP
        run = self.start_member(*self.flags())
        run.wait_for_output("cannot join group")
        status = wait_until(lambda: (found := status_of(run)).get("partition_states") and found, "partitions")
        self.assertEqual([each["name"] for each in status["troubles"]], ["permission"])
        self.assertRegex(status["partition_states"][0]["reason"], "cannot join group copiers.*GROUP_AUTHORIZATION_FAILED")
        self.target.proxy.refused = None
        self.wait_for_groups(run, 2)

    def test_the_list_explains_missing_sizes_and_has_no_lag_for_notes(self):
        self.source.commit("slipstream-mirror-origins", "parcels", 0, 0)
        command = "doctor", "--list", "--bootstrap-server", self.source.proxy.address
        run = self.check(EXIT_DONE, *command)
        lags = re.findall(r"(?m)^group +\d+ +(\S+) +(\S+)$", run.stdout)
        self.assertEqual(lags, [("12", "app"), ("12", "app2"), ("-", "slipstream-mirror-origins")])
        self.assertEqual(run.complaints, [])
        self.assertIsNone(json.loads(self.check(EXIT_DONE, *command, "--format", "json").stdout.splitlines()[-1])["lag"])
        self.source.proxy.refused = LOG_DIRS
        [line] = self.check(EXIT_DONE, *command).complaints
        self.assertRegex(line, "sizes are missing: .*DescribeLogDirs needs the permission DESCRIBE on the cluster")
