"""The reader finds each kind of damage. A reader that found nothing would let every cell pass."""

import pathlib
import tempfile
import time
import unittest

from tests.support.record_batches import encode_batch
from tests.system.sabotage.reader import GROUP_MOVED, LOSS, MORE_PARTITIONS, Contents, Record, Topic, compare, deleted_records, read_log_dir

KEEPS = {"cleanup.policy": "delete", "retention.ms": "100000"}
COMPACTS = {"cleanup.policy": "compact"}


def side(values, group=2, settings=KEEPS, partitions=1):
    """Each letter is a record. A capital one is a later value for the key of the small one, and "-" removes the key "a"."""
    def record(offset, letter):
        value = None if letter == "-" else (letter if letter.islower() else f"z{letter}").encode()
        return Record(offset, int(time.time() * 1000), letter.lower().replace("-", "a").encode(), value)

    records = {index: [] for index in range(partitions)} | {0: [record(*one) for one in enumerate(values)]}
    return Contents({"t": Topic(records, settings)}, {} if group is None else {("t", 0): group})


class ReaderTest(unittest.TestCase):
    def test_a_copy_is_complete_or_has_findings(self):
        goal, source = side("abc"), side("abcd")
        for name, copy, kinds in (
                ("the goal", side("abc"), set()),
                ("more than the goal", side("abcd"), set()),
                ("no topic", Contents({}), {LOSS}),
                ("no head", side("bc", group=1), {LOSS}),
                ("no end", side("ab"), {LOSS}),
                ("a record twice", side("abcc"), {LOSS}),
                ("a foreign record", side("abcx"), {LOSS}),
                ("a shorter retention", side("abc", settings=KEEPS | {"retention.ms": "99999"}), {LOSS}),
                ("more partitions", side("abc", partitions=2), {MORE_PARTITIONS}),
                ("no group", side("abc", group=None), {LOSS}),
                ("a group that lags", side("abc", group=1), {LOSS}),
                ("a group that is ahead", side("abc", group=3), {GROUP_MOVED})):
            with self.subTest(name):
                self.assertEqual({kind for kind, _ in compare(goal, source, copy, with_group=True)}, kinds)

    def test_a_compacted_copy_needs_the_last_values(self):
        source = side("abcB-", settings=COMPACTS)
        for values, is_complete in (("abcB-", True), ("cB", True), ("bc", False), ("B", False), ("acB", False), ("cBx", False)):
            with self.subTest(values):
                self.assertEqual(not list(compare(source, source, side(values), with_group=False)), is_complete)

    def test_a_refill_may_step_back_once_and_repeats_nothing(self):
        source = side("abcd")
        for values, is_complete in (("abcd", True), ("cdab", True), ("dcab", False), ("bcdab", False), ("cda", False)):
            with self.subTest(values):
                self.assertEqual(not list(compare(source, source, side(values), with_group=False, steps_back_max=1)), is_complete)

    def test_an_original_may_grow_but_lose_nothing(self):
        for settings, values, is_intact in ((KEEPS, "abc", True), (KEEPS, "b", False), (COMPACTS, "abc", True), (COMPACTS, "ab-", False)):
            with self.subTest(values):
                self.assertEqual(not list(deleted_records(side("ab", settings=settings), side(values, settings=settings))), is_intact)

    def test_a_log_ends_before_a_torn_batch(self):
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (directory / "t-0").mkdir()
        first, second = encode_batch([(b"a", b"a")]), encode_batch([(b"b", b"b"), (b"c", b"c")], offset=1)
        for written in range(len(second)):  # its last byte is 0
            with self.subTest(written):
                (directory / "t-0" / f"{0:020}.log").write_bytes(first + second[:written] + bytes(200))
                records = read_log_dir(directory, ["t"], "group").topics["t"].partitions[0]
                self.assertEqual([record.key for record in records], [b"a", b"b", b"c"] if written == len(second) - 1 else [b"a"])
