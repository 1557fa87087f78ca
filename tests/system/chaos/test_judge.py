"""The judge finds each kind of damage. A judge that found nothing would let every seed pass."""

import unittest

from tests.system.chaos import judge
from tests.system.chaos.writers import Writer
from tests.system.sabotage.reader import Contents, Record, Topic


def side(values: str, group: int | None = None, topic: str = "seed1-rows") -> Contents:
    """Each letter is a record, and "." an offset without one. A capital letter has the key of the small one."""
    records = [Record(offset, 0, letter.lower().encode(), letter.encode()) for offset, letter in enumerate(values) if letter != "."]
    return Contents({topic: Topic({0: records})}, {} if group is None else {(topic, 0): group})


class JudgeTest(unittest.TestCase):
    def test_a_copy_has_each_row_once_and_the_group_at_the_same_record(self) -> None:
        source = side("ab.ab", group=3)
        for values, group, same_offsets, is_complete in (
                ("ab.ab", 3, True, True), ("abab", 2, False, True), ("abab", 3, True, False), ("ab.ab", 2, True, False),
                ("ab", 2, False, False), ("ababab", 2, False, False), ("abba", 2, False, False),
                ("abab", 1, False, False), ("abab", 3, False, False), ("abab", None, False, False)):
            with self.subTest(values, group=group, same_offsets=same_offsets):
                self.assertEqual(not list(judge.of_copy(source, side(values, group), same_offsets)), is_complete)

    def test_a_group_may_repeat_compacted_records_but_skip_none(self) -> None:
        source = side(".bcA", 2, "seed1-users")
        for group, is_right in ((0, True), (2, True), (3, False)):
            with self.subTest(group):
                self.assertEqual(not list(judge.of_group(source, side("abcA", group, "seed1-users"), same_offsets=False)), is_right)

    def test_a_gap_must_be_named(self) -> None:
        writer = Writer("seed1-fleeting", "group")
        writer.confirmed = side("abcd", topic=writer.topic).topics[writer.topic].partitions
        named = "seed1-fleeting-0: the source deleted offsets 1 to 2 before they were copied"
        below = f"{writer.topic}-0: the source deleted everything below offset 3, perhaps before all of it was copied"
        for values, said, is_right in (("abcd", "", True), ("ad", named, True), ("ad", "", False), ("a", named, False), ("abbcd", "", False),
                                       ("ad", below, True), ("a", below, False), ("acd", below, False)):
            with self.subTest(values, said=said):
                self.assertEqual(not list(judge.of_fleeting(writer, Contents({}), side(values, topic=writer.topic), said)), is_right)

    def test_an_append_has_each_old_and_each_new_record_once(self) -> None:
        writer = Writer("seed1-rows", "group")
        writer.confirmed = side("xz").topics[writer.topic].partitions  # and y, perhaps
        for values, is_right in (("xabz", True), ("axybz", True), ("xaz", False), ("xabbz", False), ("xbaz", False), ("xab", False),
                                 ("xabzz", False), ("zabx", False)):
            with self.subTest(values):
                topic = side(values)
                records = topic.topics[writer.topic].partitions[0]
                records[:] = [record._replace(time_ms=int(record.key in (b"x", b"y", b"z"))) for record in records]
                self.assertEqual(not list(judge.of_append(side("ab"), writer, topic)), is_right)

    def test_an_earlier_state_is_a_beginning_with_whole_transactions(self) -> None:
        source, least = side("aAbB"), side("aA")
        for values, is_right in (("aA", True), ("aAbB", True), ("aAb", False), ("", False), ("aA.bB", False), ("aAbBc", False)):
            with self.subTest(values):
                found = [*judge.of_beginning(source, side(values), least), *judge.of_transactions(source, side(values), "seed1-rows")]
                self.assertEqual(not found, is_right)
