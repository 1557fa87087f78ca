"""What `doctor` shows of groups, and of the permissions for them."""

import json
import re

from tests.support.api_keys import DESCRIBE_GROUPS, DESCRIBE_LOG_DIRS, HEARTBEAT, METADATA, OFFSET_FETCH
from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME
from tests.support.refused_groups import GROUP_AUTHORIZATION_FAILED, RefusedGroupsTestCase


class DoctorGroupsTest(RefusedGroupsTestCase):
    def test_the_plan_names_each_group_that_the_mirror_needs(self):
        flags = "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", "parcels"
        for cluster, request, flag, words in ((self.source, DESCRIBE_GROUPS, "--group=hidden", "may not describe hidden"),
                                              (self.source, DESCRIBE_GROUPS, "--group=ap+", "may not describe app"),
                                              (self.target, HEARTBEAT, "--group=app", "may not commit the offsets of app"),
                                              (self.target, HEARTBEAT, "--group-id=copiers", "may not join copiers")):
            self.check(EXIT_DONE, "doctor", *flags, flag)
            cluster.proxy.refused = request
            self.assertIn(words, self.check(EXIT_RUNTIME, "doctor", *flags, flag).stdout)
            self.assertIn(words, self.check(EXIT_DONE, "mirror", *flags, flag, "--dry-run").stderr)
            cluster.proxy.refused = None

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
        self.source.proxy.refused = DESCRIBE_LOG_DIRS
        [line] = self.check(EXIT_DONE, *command).complaints
        self.assertRegex(line, "sizes are missing: .*DescribeLogDirs needs the permission DESCRIBE on the cluster")
