"""The key marks and repairs that a release stored keep their meaning. write_keys in write_log_dirs.py says what there is."""

from tests.released.program import DELETED_KEYS, KEYS_FLAGS, ProgramTest
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE

WARNING = "missed tombstones"


def live_keys(client, topic):
    return {key: value for key, value in dict(client.read_records(topic, 0).values()).items() if value is not None}


def deleted_keys(client, topic):
    """Returns the key of each tombstone."""
    return sorted(key for key, value in client.read_records(topic, 0).values() if value is None)


class KeysTest(ProgramTest):
    archive = "log_dirs_4.tar.xz"

    def setUp(self):
        super().setUp()
        (_, self.source), (_, self.target) = self.serve("keys-source"), self.serve("keys-target")

    def mirror(self, topic, *words, expected=EXIT_DONE):
        return self.check(expected, "mirror", "--source", self.source.address, "--target", self.target.address, "--topic", topic, *KEYS_FLAGS,
                          "--until", "caught-up", *words)

    def follow(self, topic, *words, expected=EXIT_DONE):
        return self.check(expected, "follow", "--bootstrap-server", self.source.address, "--log-dir", self.dir / "keys-followed",
                          "--topic", topic, "--until", "caught-up", *words)

    def delete_group(self, prefix):
        (group,) = (name for name in self.target.groups() if name.startswith(prefix))
        self.target.delete_group(group)

    def assert_resumes_after_the_repair(self, topic):
        before = list(self.target.read_records(topic, 0).values())
        more = [(DELETED_KEYS[0], "again"), ("late", "1")]
        self.source.put(topic, 0, more)
        self.assertNotIn(WARNING, self.mirror(topic).stderr)
        self.assertEqual(list(self.target.read_records(topic, 0).values()), before + more)
        self.assertEqual(deleted_keys(self.target, topic), DELETED_KEYS)
        self.assertEqual(live_keys(self.target, topic), live_keys(self.source, topic))

    def test_a_mark_stays_until_it_is_accepted(self):
        for command in (self.mirror, self.follow):
            with self.subTest(command.__name__):
                self.assertIn(WARNING, command("marked", expected=EXIT_DIVERGENCE).stderr)
                command("marked", "--accept-keys", "marked")
                self.assertNotIn(WARNING, command("marked").stderr)

    def test_a_repair_removes_the_mark(self):
        self.assertIn("removed 30 keys", self.mirror("marked", "--repair-keys", "marked").output)
        self.assert_resumes_after_the_repair("marked")

    def test_a_copy_that_was_whole_gets_no_mark(self):
        for command in (self.mirror, self.follow):
            self.assertNotIn(WARNING, command("whole").stderr)
        self.assertEqual(live_keys(self.target, "whole"), live_keys(self.source, "whole"))

    def test_without_the_stored_time_it_gets_one(self):
        # Shows that test_a_copy_that_was_whole_gets_no_mark passes only if the times are read.
        self.delete_group("slipstream-mirror-state")
        (self.dir / "keys-followed" / "slipstream-key-marks").unlink()
        self.assertIn("removed 0 keys", self.mirror("whole").output)
        self.assertIn(WARNING, self.follow("whole", expected=EXIT_DIVERGENCE).stderr)

    def test_the_mirror_resumes_after_a_repair(self):
        self.assert_resumes_after_the_repair("repaired")

    def test_the_tombstones_of_a_repair_replace_lost_positions(self):
        self.delete_group("slipstream-mirror-positions.")
        self.assert_resumes_after_the_repair("repaired")

    def test_a_killed_repair_resumes(self):
        left = len(DELETED_KEYS) - len(deleted_keys(self.target, "interrupted"))
        self.assertIn(left, range(2, len(DELETED_KEYS)))
        self.assertIn(f"removed {left} keys", self.mirror("interrupted", "--repair-keys", "interrupted").output)
        self.assert_resumes_after_the_repair("interrupted")
