"""Repairs of keys, after the source's cleaner has removed tombstones that the mirror never saw."""

from tests.support.api_keys import PRODUCE
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, EXIT_USAGE, wait_until
from tests.support.two_leaders import TwoLeadersTestCase

KEPT, DELETED = [f"kept {number}" for number in range(5)], [f"deleted {number:02}" for number in range(30)]
REPAIR, ACCEPT = ("--repair-keys", "orders"), ("--accept-keys", "orders")


class RepairKeysTest(TwoLeadersTestCase):
    source_flags = ("--property", "log.cleaner.backoff.ms=100")

    def records(self, cluster):
        """Reads up to the last record, which compaction never removes here."""
        last = cluster.offset("orders", 0) - 1
        run = self.start("consume", "--bootstrap-server", cluster.proxy.address, "--topic", "orders", "--from-beginning",
                         "--property", "print.offset=true", "--property", "print.key=true")
        run.wait_for_output(rf"(?m)^Offset:{last}\t.*\n")
        self.assertEqual(run.terminate(), EXIT_DONE, str(run))
        pairs = (line.split("\t")[1:] for line in run.stdout.splitlines())
        return [(key, None if value == "null" else value) for key, value in pairs]

    def live(self, cluster):
        return {key: value for key, value in dict(self.records(cluster)).items() if value is not None}

    def miss_tombstones(self, *flags):
        """The target keeps its records, so that its log shows all that was written."""
        for key, value in (("cleanup.policy", "compact"), ("segment.ms", 100), ("min.cleanable.dirty.ratio", 0.01), ("delete.retention.ms", 1)):
            self.source.set("orders", key, value)
        self.flags = ("--topic-config", "min.compaction.lag.ms=86400000", "--group", "app", *flags)
        for key in KEPT + DELETED:
            self.source.put("orders", 0, [(key, "old")])
        self.mirror(*self.flags)
        self.delete_unseen(DELETED)

    def delete_unseen(self, keys):
        self.source.put("orders", 0, [(key, None) for key in keys] + [(KEPT[0], "new")])

        def is_cleaned():
            self.source.put("orders", 0, [("filler", "")])
            return not any(key in keys for key, _ in self.records(self.source))

        wait_until(is_cleaned, "the cleaner")

    def assert_copying_resumes_exactly(self):
        before, end = self.records(self.target), self.source.offset("orders", 0)
        self.assertEqual(self.live(self.target), self.live(self.source))
        self.assertEqual(sorted(key for key, value in before if value is None), DELETED)
        self.assertEqual(before.count((KEPT[0], "new")), 1)
        more = [(DELETED[0], "again"), ("late", "1"), ("later", "2")]
        self.source.put("orders", 0, more)
        self.source.commit("app", "orders", 0, end + 1)
        self.assertEqual(self.mirror(*self.flags).complaints, [])
        self.assertEqual(self.records(self.target), before + more)
        self.assertEqual(self.target.committed("app")["orders", 0][0], len(before) + 1)

    def test_the_mirror_removes_its_own_keys_unasked_each_time(self):
        self.miss_tombstones()
        self.assertIn("removed 30 keys", self.mirror(*self.flags).output)
        self.assert_copying_resumes_exactly()
        self.delete_unseen(KEPT[1:3])
        self.assertIn("removed 2 keys", self.mirror(*self.flags).output)
        self.assertEqual(self.live(self.target), self.live(self.source))

    def test_keys_from_before_start_at_stay_until_the_user_asks(self):
        self.miss_tombstones()
        self.target.put("orders", 0, [("of the target", "value")])
        self.flags += ("--start-at", "orders=common-end")
        self.source.put("orders", 0, [("own", "value")])
        self.mirror(*self.flags, expected=EXIT_DIVERGENCE)
        self.delete_unseen(["own"])
        self.assertIn("31 keys that the source lacks", self.mirror(*self.flags, expected=EXIT_DIVERGENCE).stderr)
        self.assertEqual(self.live(self.target).keys() - self.live(self.source).keys(), {"of the target", *DELETED})
        self.assertIn("removed 31 keys", self.mirror(*self.flags, *REPAIR).output)

    def test_follow_fails_until_its_keys_are_accepted(self):
        self.miss_tombstones()
        follow = ("follow", "--bootstrap-server", self.source.proxy.address, "--topic", "orders", "--log-dir", self.work / "keys",
                  "--until", "caught-up")
        for _ in range(2):  # the first copy takes longer than delete.retention.ms too
            self.check(EXIT_DONE, *follow, *ACCEPT)
        self.delete_unseen(KEPT[1:3])
        for _ in range(2):
            self.assertIn("missed tombstones", self.check(EXIT_DIVERGENCE, *follow).stderr)
        self.check(EXIT_DONE, *follow, *ACCEPT)
        self.check(EXIT_DONE, *follow)

    def test_deleted_keys_are_listed_and_removed(self):
        self.miss_tombstones()
        self.assertIn("--repair-keys orders", self.mirror(*self.flags, *ACCEPT).stderr)
        gate = "verify", "--complete", "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", "orders"
        self.assertIn("may have missed tombstones", self.check(EXIT_DIVERGENCE, *gate).stdout)
        end = self.target.offset("orders", 0)
        listed = self.check(EXIT_DONE, *self.mirror_args(*REPAIR, "--dry-run", "--format", "json"))
        self.assertEqual([line["key"] for line in self.lines(listed, "stale_key")], DELETED)
        printed = self.check(EXIT_DONE, *self.mirror_args(*REPAIR, "--dry-run")).stdout
        self.assertRegex(printed, '(?s)orders-0: would remove key "deleted 00".*30 keys would be removed')
        self.assertEqual(self.target.offset("orders", 0), end)
        self.assertIn("removed 30 keys", self.mirror(*self.flags, *REPAIR).output)
        self.assertIn("removed 0 keys", self.mirror(*self.flags, *REPAIR).output)
        self.check(EXIT_DONE, *gate)
        self.assert_copying_resumes_exactly()

    def test_a_killed_repair_goes_on_even_without_its_position(self):
        self.miss_tombstones("--topic-config", "max.message.bytes=1000")
        self.mirror(*self.flags, *ACCEPT)
        end, runs = self.target.offset("orders", 0), []

        def kill_after_a_batch(call):
            response = call.forward()
            if self.target.offset("orders", 0) > end:
                runs[-1].kill()
            return response

        for deletes_groups in (False, True):
            self.target.proxy.rules = {PRODUCE: kill_after_a_batch}
            runs.append(self.start(*self.mirror_args(*self.flags, *REPAIR)))
            self.addCleanup(runs[-1].kill)
            wait_until(lambda: not runs[-1].running, "the first tombstones")
            self.target.proxy.rules = {}
            end = self.target.offset("orders", 0)
            for group in self.target.groups() if deletes_groups else ():
                self.target.delete_group(group)
        self.assertIn(DELETED[-1], self.live(self.target))
        self.mirror(*self.flags, *REPAIR)
        self.assert_copying_resumes_exactly()

    def test_keys_that_may_have_expired_stay(self):
        self.source.produce("orders", 0, range(10))
        self.mirror()
        self.source.delete_records("orders", 0, 4)
        for policy, why in (("compact,delete", "may have expired without a tombstone"), ("compact", "deleted everything below offset 4")):
            self.source.set("orders", "cleanup.policy", policy)
            self.assertIn(why, self.mirror(*REPAIR, expected=EXIT_RUNTIME).stderr)
            self.assert_one_line(EXIT_CANNOT_START, ["orders-0", why], *self.mirror_args(*REPAIR, "--dry-run"))
        self.assertEqual(self.target.offset("orders", 0), 10)

    def test_a_topic_that_is_no_copy_keeps_its_keys(self):
        self.target.create("orders")
        for cluster, key in ((self.source, "here"), (self.target, "there")):
            cluster.set("orders", "cleanup.policy", "compact")
            cluster.put("orders", 0, [(key, "value")])
        self.assert_one_line(EXIT_CANNOT_START, ["not swapped"], *self.mirror_args(*REPAIR, "--dry-run"))
        self.mirror(*REPAIR, expected=EXIT_RUNTIME)
        self.assertEqual(self.target.offset("orders", 0), 1)

    def test_wrong_uses_are_named(self):
        self.assertIn("no mirrored topic matches 'oders'", self.mirror("--repair-keys", "oders", expected=EXIT_RUNTIME).stderr)
        self.assert_one_line(EXIT_USAGE, ["--mode link", "delete the topic at the target"], "mirror", "--mode", "link", *REPAIR)
