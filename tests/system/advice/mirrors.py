"""What the rows with a mirror share: two leaders, a group, and the judgement of the copy."""

from tests.support.program_runs import EXIT_DONE, EXIT_RUNTIME, wait_until
from tests.support.two_leaders import TwoLeadersTestCase
from tests.system.advice.following import GROUP, FollowsAdvice, unread, values_of, words, write

OLD, NEW, OWN, LATER = words("old", 20), words("new", 10), words("own", 5), words("later", 5)
CLEANER = ("--property", "log.cleaner.backoff.ms=100")
LIVE, DELETED = words("live", 5), words("deleted", 5)


def live_keys(records):
    return sorted(key for key, value in dict(records.values()).items() if value is not None)


def miss_tombstones(source, copy):
    """Calls `copy`, deletes keys, and waits until the source's cleaner has removed their tombstones."""
    for key, value in ("cleanup.policy", "compact"), ("segment.ms", 100), ("min.cleanable.dirty.ratio", 0.01), ("delete.retention.ms", 1):
        source.set("orders", key, value)
    write(source, LIVE + DELETED)
    copy()
    source.put("orders", 0, [(key, None) for key in DELETED])

    def is_cleaned():
        source.put("orders", 0, [("filler", "filler")])
        return not any(key in DELETED for key, _ in source.read_records("orders", 0).values())

    wait_until(is_cleaned, "the cleaner")


class MirrorRows(FollowsAdvice, TwoLeadersTestCase):
    def copy_keys_of_others(self, *flags):
        """The checkpoint does not say which records the mirror has written, so it removes no key unasked."""
        self.mirror(*flags)
        (group,) = (name for name in self.target.groups() if name.startswith("slipstream-mirror-positions."))
        offset, text = self.target.committed(group)["orders", 0]
        self.target.commit(group, "orders", 0, offset, " ".join(word for word in text.split() if not word.startswith("0:0:own:")))

    def mirror_args(self, *extra):
        return super().mirror_args("--group", GROUP, *extra)

    def refused(self, *flags, expected=EXIT_RUNTIME):
        """Runs a mirror that must change no record."""
        before = {topic: values_of(self.target, topic) for topic in self.target.topics() if topic == "orders"}
        run = self.mirror(*flags, expected=expected)
        self.assertEqual({topic: values_of(self.target, topic) for topic in before}, before)
        return run

    def plan(self, *flags, expected=EXIT_DONE):
        return self.check(expected, *self.mirror_args("--dry-run", *flags))

    def clusters(self):
        return "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", "orders"

    def gate(self, *flags, expected=EXIT_DONE):
        return self.check(expected, "verify", "--complete", *self.clusters(), *flags)

    def swap(self):
        self.source, self.target = self.target, self.source

    def copy_old(self, *flags):
        write(self.source, OLD)
        self.source.commit(GROUP, "orders", 0, 5)
        return self.mirror(*flags)

    def write_with_group(self, values):
        """The group has read the first two of them."""
        end = self.source.offset("orders", 0)
        write(self.source, values)
        self.source.commit(GROUP, "orders", 0, end + 2)

    def fill_target(self, values, policy="delete"):
        self.target.create("orders")
        for cluster in self.source, self.target:
            cluster.set("orders", "cleanup.policy", policy)
        write(self.target, values)

    def assert_runs(self, expected, once=(), always=(), copy="orders"):
        """Starts the mirror with the flags `once`, and then without them after new records. Returns the first run."""
        first = self.mirror(*always, *once)
        self.assertEqual(values_of(self.target, copy), expected)
        self.assert_group_skips_nothing(unread(self.source), self.target, copy)

        write(self.source, LATER)
        self.mirror(*always)
        self.assertEqual(values_of(self.target, copy), expected + LATER)
        self.assert_group_skips_nothing(unread(self.source), self.target, copy)
        return first
