"""The notes of a release's appends, mirrors and followers still count. write_later_stores.py says what they are."""

from tests.released.program import ProgramTest
from tests.support.client import EARLIEST, numbered
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DIVERGENCE, EXIT_DONE


class AppendNotesTest(ProgramTest):
    archive = "log_dirs_5.tar.xz"

    def setUp(self):
        super().setUp()
        _, self.cluster = self.serve("appended")
        self.restore = ("restore", self.dir / "lost", "--target", self.cluster.address, "--topic")

    def assert_completes(self, topic, flags, values):
        self.assertIn(self.cluster.offset(topic, 0), range(2, len(values)))
        self.check(EXIT_DONE, *self.restore, topic, *flags)
        self.assertEqual(list(self.cluster.read(topic, 0).values()), list(map(str, values)))

    def test_an_appended_range_is_not_appended_again(self):
        self.assert_completes("finished", ["--append"], ["new", *range(20, 30), *range(20), *range(30, 50)])

    def test_an_interrupted_append_resumes(self):
        self.assert_completes("interrupted", ["--append"], ["new", *range(50)])

    def test_an_interrupted_restore_keeps_its_range(self):
        self.assertIn("--from-offset 5 --to-offset 45", self.check(EXIT_CANNOT_START, *self.restore, "ranged").stderr)
        self.assert_completes("ranged", ["--from-offset", 5, "--to-offset", 45], range(5, 45))


class MirrorNotesTest(ProgramTest):
    archive = "log_dirs_5.tar.xz"

    def setUp(self):
        super().setUp()
        (_, self.east), (_, self.west) = self.serve("east"), self.serve("west")

    def mirror(self, source, target, topics, *flags):
        return self.check(EXIT_DONE, "mirror", "-b", source.address, "--target", target.address, "--until", "caught-up", "--topic", topics, *flags)

    def gate(self, expected, topic):
        return self.check(expected, "verify", "--complete", "--source", self.east.address, "--target", self.west.address, "--topic", topic)

    def follow_deletes(self, source, target):
        """Returns the run and the target's log start offsets. The checkpoints go first, since they could prove the direction too."""
        for cluster in source, target:
            for group in cluster.groups():
                if group.startswith("slipstream-mirror-positions"):
                    cluster.delete_group(group)
        topics = ("orders", "returned")
        for topic in topics:
            source.delete_records(topic, 0, 20)
        run = self.mirror(source, target, ",".join(topics), "--follow-deletes", ".*")
        return run, [target.offset(topic, 0, EARLIEST) for topic in topics]

    def test_deletes_follow_the_newest_direction(self):
        self.assertEqual(self.follow_deletes(self.east, self.west)[1], [20, 20])

    def test_a_swapped_mirror_deletes_nothing(self):
        run, starts = self.follow_deletes(self.west, self.east)
        self.assertEqual(starts, [0, 0])
        self.assertIn("a mirror has recorded that this topic is copied in the opposite direction", run.stderr)

    def test_a_mirror_resumes_and_names_the_replaced_timestamp_type(self):
        firsts = {"orders": 0, "returned": 0, "late": 10}
        for topic in firsts:
            self.east.produce(topic, 0, range(20, 25))
        self.assertIn("had message.timestamp.type=LogAppendTime", self.mirror(self.east, self.west, ",".join(firsts)).stderr)
        for topic, first in firsts.items():
            self.assertEqual(list(self.west.read(topic, 0).values()), list(numbered(topic, 0, range(first, 25)).values()))

    def test_the_gate_knows_what_the_user_chose(self):
        self.assertIn("--start-at", self.gate(EXIT_DONE, "chosen|late").stdout)
        self.assertIn("retention.ms", self.gate(EXIT_DIVERGENCE, "followed").stdout)


class LogDirNotesTest(ProgramTest):
    archive = "log_dirs_5.tar.xz"

    def test_saved_records_go_to_the_renamed_topic(self):
        _, standby = self.serve("standby")
        (names,) = (self.dir / "uncopied").rglob("renamed-topics")
        self.check(EXIT_DONE, "produce", "-b", standby.address, "--from-log-dir", names.parent)
        self.assertEqual(standby.read("orders", 0), numbered("sales", 0, range(15)))

    def test_a_followers_own_retention_excuses_its_late_start(self):
        _, source = self.serve("trimmed-source")
        gate = ("verify", "--complete", f"kafka://{source.address}/orders", self.dir / "trimmed")
        self.check(EXIT_DONE, *gate)
        (self.dir / "trimmed" / "slipstream-excuses.txt").write_text("")
        self.check(EXIT_DIVERGENCE, *gate)
