"""Mirrors of one group that select different consumer groups, or may not join; and what `doctor --list` shows of them."""

import json
import re
import signal
import urllib.request

from two_leaders import TwoLeadersTestCase

# isort: split
from client import EARLIEST
from kafka_wire import int16
from messages import LOG_DIRS, METADATA, OFFSET_FETCH
from program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, wait_until
from proxy import Proxy

JOIN_GROUP, DESCRIBE_GROUPS = 11, 15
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
        if self.refused == DESCRIBE_GROUPS:  # the error of the first group, after the length of their list
            error_at = 10 if version >= 5 else 12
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
        deleting.wait_for_output("orders: the target keeps records that the source has deleted: another mirror shares it")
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

    def list_source(self, code, *flags):
        """Returns the lags by group, and stderr."""
        run = self.check(code, "doctor", "--list", "--bootstrap-server", self.source.proxy.address, "--format", "json", *flags)
        return {line["group"]: line["lag"] for line in map(json.loads, run.stdout.splitlines()) if line["type"] == "group"}, run.stderr

    def test_the_list_fails_for_a_named_group_that_is_forbidden(self):
        self.list_source(EXIT_DONE, "--group", "app,hidden")
        self.source.proxy.refused = DESCRIBE_GROUPS
        for name in "hidden", "team:app", "team/app@east":
            lags, errors = self.list_source(EXIT_RUNTIME, "--group", f"app,{name}")
            self.assertEqual(lags, {"app": 12})
            self.assertEqual(re.findall(r"--operation Describe (.*)", errors), [f"--group '{name}'"])
        for flags in ("--group", "hid.*"), ("--topic", "orders"):  # only a plain name can be asked for
            self.assertRegex(self.list_source(EXIT_DONE, *flags)[1], "DESCRIBE")

    def test_the_list_names_a_group_whose_offsets_are_refused(self):
        def refuse(call):
            response = call.forward()
            refusal = {"error": GROUP_AUTHORIZATION_FAILED, "topics": []}
            return response | {"groups": [group | refusal if group["name"] == "app2" else group for group in response["groups"]]}

        self.source.proxy.rules = {OFFSET_FETCH: refuse}
        lags, errors = self.list_source(EXIT_DONE)
        self.assertEqual(lags, {"app": 12})
        self.assertRegex(errors, "app2.*GROUP_AUTHORIZATION_FAILED")

    def test_the_list_has_no_lag_for_a_group_after_the_end(self):
        self.source.commit("app", "parcels", 1, 10)
        self.source.commit("app2", "parcels", 1, 11)
        lags, errors = self.list_source(EXIT_DONE)
        self.assertEqual(lags, {"app": 6, "app2": None})
        self.assertEqual(re.findall(r"(app2?)\b.*(parcels-\d)", errors), [("app2", "parcels-1")])

    def test_the_list_names_each_partition_without_a_leader(self):
        def lose_leaders(call):
            response = call.forward()
            for topic in response["topics"]:
                if topic["name"] in ("orders", "parcels"):
                    topic["partitions"] = [partition | {"leader": -1} for partition in topic["partitions"]]
            return response

        self.source.proxy.rules = {METADATA: lose_leaders}
        self.assertEqual(re.findall(r"\b[a-z]+-\d\b", self.list_source(EXIT_RUNTIME)[1]), ["orders-0", "parcels-0", "parcels-1"])

    def test_an_empty_cluster_without_acls_gets_no_advice_on_them(self):
        for cluster, is_advised in (self.target, False), (self.source, True):
            run = self.check(EXIT_DONE, "doctor", "--list", "--bootstrap-server", cluster.proxy.address, "--topic", "other.*")
            self.assertIn("'other.*'", run.stderr)
            self.assertEqual("kafka-acls" in run.stderr, is_advised, str(run))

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
