"""The warnings about a new copy that is weaker than its source."""

import re

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_USAGE, LONG_SESSIONS
from tests.support.two_leaders import TwoLeadersTestCase


class WeakerCopiesTest(TwoLeadersTestCase):
    def test_a_late_start_warns_of_each_compacted_topic_that_it_does_not_name(self):
        for topic in "prices", "stock", "named", "whole":
            self.source.create(topic)
            self.source.set(topic, "cleanup.policy", "compact")
            self.source.produce(topic, 0, range(5))

        for expected in ["prices", "stock"], []:
            run = self.mirror("--start-at", "end", "--start-at", "named=end", "--start-at", "whole=beginning")
            warned = re.findall(r"topic (\w+) is compacted, and starting after its beginning .* --start-at \1=beginning", run.stderr)
            self.assertEqual(warned, expected, str(run))

        self.target.delete("prices")
        self.mirror("--start-at", "end", "--start-at", "prices=beginning")
        self.assertEqual(self.target.read("prices", 0), self.source.read("prices", 0))

    def test_fewer_replicas_are_reported_when_the_topic_is_created(self):
        def mirror(source, target, *flags):
            return self.check(EXIT_DONE, "mirror", "--source", source, "--target", target, "--topic", ".*", "--until", "caught-up", *flags).stderr

        first = self.lead("first", "--controller", *LONG_SESSIONS)
        self.lead("second", "--join", first.address, "--broker-id", 2, *LONG_SESSIONS)
        first.wait_for_output("broker 2 is alive")
        self.assertNotIn("fewer replicas", mirror(self.source.proxy.address, first.address, "--replication-factor", 2))

        self.assertIn("orders: created with fewer replicas than at the source, 1 instead of 2",
                      mirror(first.address, self.target.proxy.address))
        self.assertNotIn("fewer replicas", mirror(first.address, self.target.proxy.address))

    def test_a_copy_gets_the_replicas_and_the_minimum_of_its_source(self):
        def cluster(name):
            weak = ("--property", "default.replication.factor=1", "--property", "min.insync.replicas=1", *LONG_SESSIONS)
            controller = self.lead(name, "--controller", *weak)
            self.lead(f"{name}2", "--join", controller.address, "--broker-id", 2, *weak)
            controller.wait_for_output("broker 2 is alive")
            return controller

        east, west = cluster("east"), cluster("west")
        for source, target, flags in ((self.source.proxy, east, ("--replication-factor", 2, "--topic-config", "min.insync.replicas=2")),
                                      (east, west, ())):
            self.check(EXIT_DONE, "mirror", "--source", source.address, "--target", target.address, "--topic", ".*", "--until", "caught-up", *flags)

        report = self.check(EXIT_DONE, "verify", "--complete", "--source", east.address, "--target", west.address, "--topic", "orders")
        self.assertNotIn("to do", report.stdout)
        self.assertEqual(len(list(self.work.glob("**/west*/orders-0"))), 2)

        west.client.set("orders", "min.insync.replicas", 1)
        report = self.check(EXIT_DIVERGENCE, "verify", "--complete", "--source", east.address, "--target", west.address, "--topic", "orders")
        self.assertIn("min.insync.replicas=1 instead of 2", report.stdout)

    def test_the_targets_defaults_count_as_what_the_copy_was_created_with(self):
        strong = ("--property", "default.replication.factor=2", *LONG_SESSIONS)
        north = self.lead("north", "--controller", *strong)
        self.lead("north2", "--join", north.address, "--broker-id", 2, *strong)
        north.wait_for_output("broker 2 is alive")
        sides = "--source", self.source.proxy.address, "--target", north.address, "--topic", "orders"
        self.check(EXIT_DONE, "mirror", *sides, "--until", "caught-up")
        self.check(EXIT_DONE, "verify", "--complete", *sides)
        north.client.set("orders", "min.insync.replicas", 1)
        self.assertIn("min.insync.replicas=1 instead of 2", self.check(EXIT_DIVERGENCE, "verify", "--complete", *sides).stdout)

    def test_a_slip_in_a_setting_for_the_copies_is_refused(self):
        for slip, words in ("min.insync.replicas=2 # safe", "has a comment"), ("min.insync.replica=2", "did you mean min.insync.replicas"):
            self.assertIn(words, self.mirror("--topic-config", slip, expected=EXIT_USAGE).stderr)
