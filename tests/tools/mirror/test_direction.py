"""What deletes at the target first proves that the target has the copy."""

import itertools
import struct

from tests.support.client import EARLIEST
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME
from tests.support.record_batches import record_batch
from tests.support.two_leaders import TwoLeadersTestCase

DIRECTIONS, POSITIONS = "slipstream-mirror-directions", "slipstream-mirror-positions"
PURGE, REPAIR, CONFIRM = ("--follow-deletes", "orders"), ("--repair-keys", "orders"), ("--confirm-direction", "orders")
HOW = "start once with --confirm-direction"


class DirectionTest(TwoLeadersTestCase):
    def swap(self):
        self.source, self.target = self.target, self.source

    def delete_notes(self, *prefixes):
        for cluster in self.source, self.target:
            for group in cluster.groups():
                if group.startswith(prefixes):
                    cluster.delete_group(group)

    def assert_purge(self, before, is_followed, *flags):
        start = self.target.offset("orders", 0, EARLIEST)
        self.source.delete_records("orders", 0, before)
        run = self.mirror(*PURGE, *flags)
        self.assertEqual((self.target.offset("orders", 0, EARLIEST), HOW in run.stderr), (before, False) if is_followed else (start, True), str(run))

    def copy_records(self, numbers):
        self.source.produce("orders", 0, numbers)
        self.mirror()

    def copy_keys_late(self):
        self.source.set("orders", "cleanup.policy", "compact")
        self.source.put("orders", 0, [(f"old {number}", "value") for number in range(20)])
        self.mirror("--start-at", "end")
        self.source.put("orders", 0, [("new", "value")])
        self.mirror()

    def test_a_swapped_mirror_deletes_no_record(self):
        self.copy_records(range(100))
        self.swap()
        # The second run finds the notes of the first one, and the last two those of an earlier release.
        for before in 50, 60, 70, 100:
            self.assert_purge(before, False)
            if before == 60:
                self.delete_notes(DIRECTIONS)

    def test_only_a_record_or_the_user_lets_settings_go_back(self):
        self.copy_records(range(100))
        for turn, flags in enumerate(((), CONFIRM), 1):
            self.swap()
            before = self.target.settings("orders")
            self.source.set("orders", "max.message.bytes", 2_000_000 + turn)
            self.assertIn("the target may have the original of orders", self.mirror().stdout)
            self.assertEqual(self.target.settings("orders"), before)
            if not flags:
                self.source.produce("orders", 0, range(100, 110))
            self.mirror(*flags)
            self.assertEqual(self.target.settings("orders")["max.message.bytes"], str(2_000_000 + turn))

    def test_a_swapped_run_withdraws_nothing(self):
        self.copy_records(range(100))
        self.swap()
        self.mirror()
        self.swap()
        self.assert_purge(10, True)

    def test_a_failback_withdraws_the_opposite_note(self):
        self.copy_records(range(100))
        for turn in 1, 2:
            self.swap()
            self.copy_records(range(100 * turn, 100 * turn + 100))
            self.assert_purge(100 * turn + 10, True)
            self.swap()
            self.assert_purge(100 * turn + 20, False)
            self.swap()

    def test_positions_prove_the_copy_of_an_earlier_release(self):
        self.copy_records(range(100))
        self.delete_notes(DIRECTIONS)
        self.assert_purge(10, True)
        self.assertIn(DIRECTIONS, self.target.groups())

    def test_any_other_copy_is_confirmed_once(self):
        self.copy_records(range(100))
        self.delete_notes(DIRECTIONS, POSITIONS)
        self.source.delete_records("orders", 0, 10)
        self.mirror()
        self.source.delete_records("orders", 0, 100)
        self.assertIn(HOW, self.mirror(*PURGE).stderr)
        self.assertEqual(self.target.offset("orders", 0, EARLIEST), 0)
        self.mirror(*CONFIRM)
        self.assert_purge(100, True)

    def test_a_swapped_repair_removes_no_key(self):
        self.copy_keys_late()
        self.swap()
        for _ in "with the note", "with positions alone":
            self.assertIn(HOW, self.mirror(*REPAIR, expected=EXIT_RUNTIME).stderr)
            self.assert_one_line(EXIT_CANNOT_START, [HOW], *self.mirror_args(*REPAIR, "--dry-run"))
            self.delete_notes(DIRECTIONS)
        self.assertEqual(self.target.offset("orders", 0), 21)

    def test_a_failback_keeps_keys_that_were_never_copied(self):
        self.copy_keys_late()
        self.swap()
        self.source.put("orders", 0, [("after the failover", "value")])
        self.assertIn("keeps 20 keys", self.mirror(*REPAIR, expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.offset("orders", 0), 22)

    def test_a_dry_run_confirms_nothing(self):
        self.copy_keys_late()
        self.delete_notes(DIRECTIONS)
        for flags in (), CONFIRM:
            self.check(EXIT_DONE, *self.mirror_args(*REPAIR, *flags, "--dry-run"))
        self.assertNotIn(DIRECTIONS, self.target.groups())

    def test_records_of_others_are_no_gap(self):
        """Whatever the source has deleted, and whichever flag passes gaps, the target keeps its own records and gets no duplicates."""
        self.copy_records(range(50))
        self.target.put("orders", 0, [("own", str(number)) for number in range(30)])
        for before, flags in itertools.product((10, 50), ((), PURGE, ("--on-gap", "continue"))):
            self.source.delete_records("orders", 0, before)
            self.assertIn("something else has written", self.mirror(*flags, expected=EXIT_RUNTIME).stderr)
            self.assertEqual(list(self.target.read("orders", 0)), list(range(80)))

    def test_records_of_others_do_not_restart_a_compacted_copy(self):
        self.copy_records(range(50))
        self.target.put("orders", 0, [("own", "value")])
        self.source = self.lead_with_log(self.source, [struct.pack(">q", at) + record_batch([("key", "value")])[8:] for at in (60, 70)])
        self.assertIn("something else has written", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.offset("orders", 0), 51)

    def test_a_swapped_mirror_without_notes_deletes_no_record(self):
        self.copy_records(range(50))
        self.source.produce("orders", 0, range(50, 100))
        self.delete_notes(DIRECTIONS, POSITIONS)
        self.swap()
        for before in 10, 50:
            self.source.delete_records("orders", 0, before)
            self.mirror(*PURGE, expected=EXIT_RUNTIME)
            self.assertEqual(list(self.target.read("orders", 0)), list(range(100)))

    def test_a_copy_that_only_the_user_knows_is_confirmed(self):
        self.copy_records(range(50))
        self.delete_notes(DIRECTIONS, POSITIONS)
        self.source.produce("orders", 0, range(50, 100))
        self.source.delete_records("orders", 0, 70)
        for deletes in PURGE, (*REPAIR, "--on-gap", "continue"):
            self.assertIn(HOW, self.mirror(*deletes, expected=EXIT_RUNTIME).stderr)
            self.assertEqual(list(self.target.read("orders", 0)), list(range(50)))
        self.mirror(*PURGE, *CONFIRM)
        self.assertEqual(list(self.target.read("orders", 0)), list(range(50, 80)))
