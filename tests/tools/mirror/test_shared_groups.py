"""Mirrors of one group that select different consumer groups, or may not join."""

import json
import re
import signal
import urllib.request

from tests.support.api_keys import DESCRIBE_GROUPS, JOIN_GROUP, LIST_GROUPS
from tests.support.client import EARLIEST
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.refused_groups import RefusedGroupsTestCase
from tests.support.troubles import COORDINATOR_LOADS

SKIPPED = "another mirror shares topic parcels.*give both mirrors the same groups, or exclude the topic from one mirror"


def status_of(run):
    with urllib.request.urlopen(f"{run.address}status", timeout=30) as response:
        return json.load(response)


class SharedGroupsTest(RefusedGroupsTestCase):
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
            run.wait_for_output("other mirrors no longer skip the offsets")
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
        deleting.wait_for_output("parcels: the target keeps records that the source has deleted: another mirror shares the topic")
        self.assertEqual([self.target.offset("parcels", partition, EARLIEST) for partition in range(2)], [0, 0])

    def test_only_other_groups_hold_deletes_in_a_single_partition(self):
        self.source.produce("orders", 0, range(10))
        for group in "app", "app2":
            self.source.commit(group, "orders", 0, 4)
        flags = self.mirror_args("--exclude", "parcels", "--group-id", "copiers")
        deleting = self.start_member(*flags, "--follow-deletes", "orders", "--group", "app,none.*")
        self.wait_for_groups(deleting, 1, app="synced")
        self.start_member(*flags, "--group", "none.*,app")
        other = self.start_member(*flags, "--group", "app2")
        self.wait_for_groups(other, 0, app2="failed")
        self.source.delete_records("orders", 0, 3)
        deleting.wait_for_output("orders: the target keeps records that the source has deleted: another mirror shares the topic")
        self.assertEqual(self.target.offset("orders", 0, EARLIEST), 0)
        self.assertEqual(other.terminate(), EXIT_DONE, other)
        wait_until(lambda: self.target.offset("orders", 0, EARLIEST) == 3, lambda: str(deleting), step=0.3)

    def test_a_group_that_the_source_hides_holds_deletes(self):
        self.source.proxy.refused = DESCRIBE_GROUPS
        run = self.start_member(*self.flags("--group", "app,hidden", "--follow-deletes", "parcels"))
        self.wait_for_offsets("app")
        self.source.delete_records("parcels", 0, 3)
        run.wait_for_output("parcels: the target keeps records that the source has deleted: group hidden needs .*DESCRIBE")
        self.assertEqual(self.target.offset("parcels", 0, EARLIEST), 0)
        self.source.proxy.refused = None
        wait_until(lambda: self.target.offset("parcels", 0, EARLIEST) == 3, lambda: str(run), step=0.3)

    def test_a_failed_search_for_hidden_groups_holds_deletes(self):
        run = self.start_member(*self.flags("--group", "app.*", "--follow-deletes", "parcels"))
        self.wait_for_offsets("app")
        searches = []

        def fail(call):
            searches.append(call)
            return call.forward() | {"error": COORDINATOR_LOADS, "groups": []}

        self.target.proxy.rules = {LIST_GROUPS: fail}
        self.source.delete_records("parcels", 0, 3)
        wait_until(lambda: len(searches) >= 3, lambda: str(run))
        self.assertEqual(self.target.offset("parcels", 0, EARLIEST), 0)
        self.target.proxy.rules = {}
        wait_until(lambda: self.target.offset("parcels", 0, EARLIEST) == 3, lambda: str(run), step=0.3)

    def test_a_forbidden_group_is_a_missing_permission(self):
        self.target.proxy.refused = JOIN_GROUP
        run = self.start_member(*self.flags())
        run.wait_for_output("cannot join group.*READ")
        status = wait_until(lambda: (found := status_of(run)).get("partition_states") and found, "partitions")
        self.assertEqual([each["name"] for each in status["troubles"]], ["permission"])
        self.assertRegex(status["partition_states"][0]["reason"], "cannot join group copiers.*GROUP_AUTHORIZATION_FAILED")
        self.assertEqual((status["failed"], [each["state"] for each in status["partition_states"]]), (2, ["failed"] * 2))
        self.check(EXIT_RUNTIME, "status", "--http", run.address)
        self.target.proxy.refused = None
        self.wait_for_groups(run, 2)
        self.assertEqual(status_of(run)["failed"], 0)
