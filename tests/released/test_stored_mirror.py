"""A mirror resumes from the positions that a release stored in the target. write_mirror in write_log_dirs.py says what they are."""

from tests.released.program import ProgramTest
from tests.support.client import numbered
from tests.support.program_runs import EXIT_DIVERGENCE


def copies(partition, numbers):
    """Returns the source's records by their offset at the target."""
    return {number - 10: value for number, value in numbered("orders", partition, numbers).items()}


class MirrorTest(ProgramTest):
    archive = "log_dirs_3.tar.xz"

    def setUp(self):
        super().setUp()
        (_, self.source), (_, self.target) = self.serve("mirror-source"), self.serve("mirror-target")
        self.source.produce("orders", 0, range(35, 45))
        self.source.produce("orders", 1, range(30, 40))
        self.mirror = ("mirror", "--source", self.source.address, "--target", self.target.address, "--topic", "orders", "--group", "readers",
                       "--until", "caught-up")

    def resume(self):
        """The only finding is that the target has deleted records of partition 1, which the stored position shows."""
        (finding,) = self.check(EXIT_DIVERGENCE, *self.mirror).complaints
        self.assertIn("partition orders-1: the copy lacks older records that the source still has (it starts at offset 20 instead of 0)", finding)

    def test_the_mirror_resumes_without_duplicate_or_gap(self):
        self.resume()
        self.assertEqual(self.target.read("orders", 0), copies(0, range(10, 45)))
        self.assertEqual(self.target.read("orders", 1), copies(1, range(30, 40)))
        self.source.produce("orders", 1, range(40, 50))
        self.resume()
        self.assertEqual(self.target.read("orders", 1), copies(1, range(30, 50)))

    def test_without_its_positions_the_mirror_cannot_resume(self):
        # Shows that test_the_mirror_resumes_without_duplicate_or_gap passes only if the positions are read.
        (group,) = (name for name in self.target.groups() if name.startswith("slipstream-mirror-positions."))
        for partition in (0, 1):
            self.target.commit(group, "orders", partition, -1)
        self.start(*self.mirror).wait()
        self.assertNotEqual(self.target.read("orders", 1), copies(1, range(30, 40)))

    def test_offsets_among_the_earlier_copies_are_translated(self):
        self.assertEqual(self.target.committed("readers")["orders", 0][0], 5)
        self.source.commit("readers", "orders", 0, 27)
        self.resume()
        self.assertEqual(self.target.committed("readers")["orders", 0][0], 17)

    def test_the_mirror_remembers_the_retention_that_it_set(self):
        # It shortens a retention only if the group slipstream-mirror-origins says that a mirror has set it.
        self.assertEqual(self.target.settings("orders")["retention.ms"], "3153600000000")
        self.source.set("orders", "retention.ms", 3000000000000)
        self.resume()
        self.assertEqual(self.target.settings("orders")["retention.ms"], "3000000000000")


class FourthMirrorTest(MirrorTest):
    archive = "log_dirs_4.tar.xz"
