"""What the tests of `restore --append` share: `lead` as the cluster that was backed up."""

import itertools

from tests.support.api_keys import PRODUCE
from tests.support.program_runs import EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase

HOUR_MS, WEEK_MS = 3_600_000, 604_800_000
NOTES_GROUP = "slipstream-mirror-restores-appends"
SMALL_REQUESTS = ("--property", "max.request.size=3000")  # each has one batch of write()


def old(numbers):
    return [f"old {number}".ljust(100) for number in numbers]


class AppendTestCase(TwoLeadersTestCase):
    def setUp(self):
        self.cluster = self.new_cluster("cluster")
        self.cluster.create("orders", 2)
        self.backup = self.work / self._testMethodName / "backup"

    def write(self, numbers, partition=0, topic="orders", age_ms=0):
        for first in range(0, len(numbers), 10):
            self.cluster.put(topic, partition, [("key", value) for value in old(numbers[first:first + 10])], age_ms)

    def write_new(self, value="new", topic="orders"):
        self.cluster.put(topic, 0, [("key", value)])

    def values(self, partition=0, topic="orders"):
        return list(self.cluster.read(topic, partition).values())

    def back_up(self, *extra):
        run = self.check(EXIT_DONE, "backup", "--bootstrap-server", self.cluster.proxy.address, "--to", self.backup, "--until", "caught-up",
                         "--format", "json", *extra)
        return self.lines(run, "end")[0]["newest_moment"]

    def create_empty(self, partitions=2):
        self.cluster.delete("orders")
        self.cluster.create("orders", partitions)

    def create_again(self, partitions=2):
        self.create_empty(partitions)
        self.write_new()

    def lose_topic(self, count=100, age_ms=0):
        self.write(range(count), age_ms=age_ms)
        self.back_up()
        self.create_again()

    def restore_args(self, *extra):
        return "restore", self.backup, "--target", self.cluster.proxy.address, "--topic", "orders", *extra

    def restore(self, *extra, expected=EXIT_DONE):
        return self.check(expected, *self.restore_args(*extra))

    def append(self, *extra, expected=EXIT_DONE):
        return self.restore("--append", *extra, expected=expected)

    def after_write(self, number, act):
        """Calls `act` before the client gets the response to that Produce request, counted from 1."""
        calls = itertools.count(1)

        def rule(call):
            response = call.forward()
            if next(calls) == number:
                act()
            return response

        self.cluster.proxy.rules = {PRODUCE: rule}

    def kill_after_write(self, number, *extra):
        runs = []
        self.after_write(number, lambda: runs[0].kill())
        runs.append(self.start(*self.restore_args(*SMALL_REQUESTS, *extra)))
        self.assertLess(runs[0].wait(), 0, str(runs[0]))
        self.cluster.proxy.rules = {}

    def kill_before_first_write(self, *extra):
        def kill(_call):
            runs[0].kill()
            raise ConnectionError

        runs, self.cluster.proxy.rules = [], {PRODUCE: kill}
        runs.append(self.start(*self.restore_args(*extra)))
        self.assertLess(runs[0].wait(), 0, str(runs[0]))
        self.cluster.proxy.rules = {}
