"""Copies under other names: --rename and topics.rename."""

import json
import subprocess

from tests.support.client import numbered
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, program, wait_until
from tests.support.two_leaders import TwoLeadersTestCase


class NamesTest(TwoLeadersTestCase):
    def fill(self, *topics, source=None):
        for topic in topics:
            source = source or self.source
            if topic not in source.topics():
                source.create(topic)
            source.produce(topic, 0, range(5))

    def copies(self, cluster=None):
        """Returns for each topic the name that its last record was written to; None: it has no record."""
        cluster = cluster or self.target
        return {topic: next((value.split()[-1][:-2] for value in reversed(cluster.read(topic, 0).values())), None)
                for topic in cluster.topics() if not topic.startswith("__")}

    def verify(self, *flags, there=".*", expected=EXIT_DONE):
        return self.check(expected, "verify", f"kafka://{self.source.address}/.*", f"kafka://{self.target.address}/{there}", *flags)

    def hub(self, other, *lines):
        file = self.work / f"{self._testMethodName}.properties"
        file.write_text("\n".join([f"clusters=a,b,hub\na.bootstrap.servers={self.source.address}\nb.bootstrap.servers={other.address}",
                                   f"hub.bootstrap.servers={self.target.address}\na->hub.enabled=true\nb->hub.enabled=true",
                                   "refresh.topics.interval.seconds=1", *lines]))
        return file

    def test_groups_and_other_commands_follow_the_names(self):
        self.fill("orders", "a.v1", "aXv1", "prod.clicks")
        self.source.commit("billing", "prod.clicks", 0, 3)
        names = ("--rename", "a.v1=z", "--rename", r"prod\.(.*)=$1", "--rename", "typo=x", "--topic-prefix", "east.")
        planned = self.check(EXIT_DONE, *self.mirror_args(*names, "--dry-run"))
        self.assertIn("prod.clicks (1 partitions) -> clicks", planned.stdout)
        self.assertEqual((self.target.topics(), self.target.groups()), ({}, []))
        self.assert_line_of_error(self.mirror(*names, "--group", "billing"), ["'typo=x' renames no topic"])
        self.assertEqual(self.copies(), {"east.orders": "orders", "z": "a.v1", "east.aXv1": "aXv1", "clicks": "prod.clicks"})
        self.assertEqual(self.target.committed("billing"), {("clicks", 0): (3, "")})
        self.assertIn("4 partitions, 20 records", self.verify("--records", *names).stdout)
        self.assertIn("1 partitions, 5 records", self.verify("--records", *names, there="clicks").stdout)
        self.verify("--records", "--topic-prefix", "east.", expected=EXIT_DIVERGENCE)
        translated = subprocess.run([program(), "mirror", "translate", "--target", self.target.address, *names],
                                    input='{"prod.clicks":{"0":2}}', text=True, capture_output=True, timeout=120, check=True)
        self.assertEqual(json.loads(translated.stdout), {"clicks": {"0": 2}})

    def test_batches_and_backups_are_compared_under_other_names(self):
        self.fill("orders", "prod.clicks")
        backup, names = self.work / "renamed-backup", ("--rename", r"prod\.(.*)=$1")
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.address, "--topic", ".*", "--to", backup, "--until", "caught-up")
        restore = ("restore", backup, "--target", self.target.address)
        self.assertIn("would both be named x", self.check(EXIT_USAGE, *restore, "--rename", ".*=x").stderr)
        self.assertIn("'x.*=y' renames no topic", self.check(EXIT_DONE, *restore, *names, "--rename", "x.*=y").stderr)
        self.assertEqual(self.copies(), {"orders": "orders", "clicks": "prod.clicks"})
        self.assertIn("2 partitions", self.check(EXIT_DONE, "verify", "--records", backup, f"kafka://{self.target.address}/.*", *names).stdout)
        same = f"kafka://{self.source.address}/.*"
        self.assertIn("orders-0", self.check(EXIT_DIVERGENCE, "verify", same, same, "--rename", "orders=prod.clicks",
                                             "--rename", "prod.clicks=orders").stderr)

    def test_wrong_names_are_refused_before_anything_is_written(self):
        self.fill("orders", "sales")
        for rule, words in ((".*=x", "orders and sales would both be named x"), ("sales=orders", "would both be named orders"),
                            ("sales=__consumer_offsets", "internal topic"), ("sales(.*)=$1", "is empty"), ("(.*)=$2", "no group 2")):
            for flags in ((), ("--dry-run",)):
                self.assertIn(words, self.check(EXIT_USAGE, *self.mirror_args("--rename", rule, *flags)).stderr)
        self.assertEqual(self.copies(), {})
        self.assertIn("same cluster", self.check(EXIT_USAGE, "mirror", "--source", self.source.address, "--target", self.source.address,
                                                 "--topic", ".*", "--rename", "(.*)=x$1").stderr)

    def test_a_later_topic_does_not_get_a_name_that_is_taken(self):
        rule = ("--rename", ".*orders=sales")
        run = self.run_mirror(*rule)
        self.fill("all-orders")
        wait_until(lambda: "all-orders cannot be named sales" in run.stderr, lambda: str(run))
        self.assertEqual(run.terminate(), EXIT_RUNTIME)
        self.assertEqual(self.copies(), {"sales": None})
        self.fill("orders")
        self.assertIn("that is the target's copy of topic orders", self.mirror(*rule, expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.read("sales", 0), numbered("orders", 0, range(5)))

    def test_a_changed_rule_mixes_no_topics(self):
        self.fill("orders", "clicks")
        self.mirror("--rename", "orders=a", "--rename", "clicks=b")
        changed = ("--rename", "orders=c", "--rename", "clicks=a")
        run = self.mirror(*changed, expected=EXIT_RUNTIME)
        self.assertIn("orders (was a, is now c)", run.stderr)
        self.assertIn("clicks cannot be named a", run.stderr)
        self.assertEqual(self.copies(), {"a": "orders", "b": "clicks", "c": "orders"})
        self.source.produce("orders", 0, range(5, 8))
        self.assertEqual(self.mirror("--rename", "orders=a", "--rename", "clicks=b").stderr, "")
        self.assertEqual(self.target.read("a", 0), numbered("orders", 0, range(8)))
        self.mirror(*changed, "--start-at", "clicks=beginning")
        self.assertEqual((self.copies()["a"], self.target.offset("a", 0)), ("clicks", 13))

    def test_a_copy_is_not_taken_for_that_of_another_topic(self):
        self.fill("orders", "prod.orders")
        self.mirror("--exclude", "orders", "--rename", r"prod\.(.*)=$1")
        clusters = ("--source", self.source.address, "--target", self.target.address)
        for command in ("doctor",), ("mirror", "--dry-run"):
            self.assertIn("copy of topic prod.orders", self.check(EXIT_RUNTIME, *command, *clusters, "--topic", "orders").output)
        for given in clusters, clusters[2:]:
            translated = subprocess.run([program(), "mirror", "translate", *given], input='{"orders":{"0":2}}', text=True, capture_output=True,
                                        timeout=120)
            self.assertEqual((translated.returncode, translated.stdout), (EXIT_RUNTIME, ""))
            self.assertIn("is the copy of topic prod.orders", translated.stderr)

    def test_patterns_about_losses_name_the_source(self):
        self.fill("orders")
        run = self.mirror("--rename", "orders=sales", "--on-gap", "sales=continue", "--follow-deletes", "oders")
        for words in "--on-gap: no mirrored topic matches 'sales'", "--follow-deletes: no mirrored topic matches 'oders'":
            self.assertIn(words, run.stderr)

    def test_a_failback_needs_the_opposite_rule(self):
        for topic, there, names in (("orders", "sales", ("--rename", "orders=sales")), ("clicks", "east.clicks", ("--topic-prefix", "east."))):
            self.fill(topic)
            self.mirror(*names)
            self.target.produce(there, 0, range(5, 8))
            back = ("mirror", "--source", self.target.address, "--target", self.source.address, "--topic", there, "--until", "caught-up")
            self.assertIn("is not copied back", self.check(EXIT_CANNOT_START, *back, "--rename", "(.*)=west.$1").stderr)
            self.check(EXIT_DONE, *back, "--rename", f"{there}={topic}")
            self.assertEqual(self.source.read(topic, 0), self.target.read(there, 0))
        self.assertEqual(self.copies(self.source), {"orders": "sales", "clicks": "east.clicks"})

    def test_mirrors_that_share_partitions_have_the_same_rules(self):
        first = self.run_mirror("--group-id", "both", "--rename", "orders=a")
        second = self.start(*self.mirror_args("--group-id", "both", "--rename", "orders=b"))
        self.addCleanup(second.kill)
        self.fill("orders")
        wait_until(lambda: "other rules for renaming topics" in second.stderr and self.target.offset("a", 0) == 5, lambda: str(second))
        self.assertEqual(self.copies(), {"a": "orders"})
        self.assertEqual(first.terminate(), EXIT_DONE)
        wait_until(lambda: self.copies() == {"a": "orders", "b": "orders"}, lambda: str(second))

    def test_mirrors_that_share_partitions_warn_of_other_prefixes(self):
        first = self.run_mirror("--group-id", "both")
        self.assertEqual(first.stderr, "")
        self.addCleanup(self.start(*self.mirror_args("--group-id", "both", "--topic-prefix", "east.")).kill)
        wait_until(lambda: "have another prefix" in first.stderr, lambda: str(first))

    def test_two_flows_do_not_get_one_name(self):
        other = self.new_cluster("other")
        self.fill("sales", source=other)
        for command in (["doctor"], ["mirror", "--dry-run"], ["mirror"]):
            file = self.hub(other, "b->hub.topics.rename = sales=a.orders")
            self.assertIn("would both write topic a.orders", self.check(EXIT_USAGE, *command, "--config", file).output)
        self.assertEqual(self.copies(), {})
        run = self.start("mirror", "--config", self.hub(other, "b->hub.topics.rename = s(.{1,9})=$1, late=a.orders"))
        self.addCleanup(run.kill)
        run.wait_for_output("2/2 partitions caught up")
        self.fill("late", source=other)
        wait_until(lambda: "the flow from a writes that topic" in run.stderr, lambda: str(run))
        self.assertEqual(run.terminate(), EXIT_RUNTIME)
        self.assertEqual(self.copies(), {"a.orders": None, "ales": "sales"})
