"""Replicas obey each field of a release's slipstream-tombstones. write_tombstone_bounds in write_safeguards.py says what they have."""

from tests.released.compacted_replicas import EAGER_CLEANER, ONE_COPY, TOMBSTONE, WITHOUT_BOUND, compact, wait_for_isr
from tests.released.program import ProgramTest
from tests.support.api_keys import FETCH
from tests.support.log_files import read_log
from tests.support.program_runs import wait_until
from tests.support.proxy import Proxy


class TombstonesTest(ProgramTest):
    archive = "log_dirs_6.tar.xz"

    def start_leader(self, rules):
        proxy = Proxy()
        self.addCleanup(proxy.close)
        proxy.rules = rules
        leader = self.lead("leader", "--controller", *EAGER_CLEANER, *ONE_COPY, proxy=proxy).client
        wait_for_isr(leader, [1])
        return leader

    def start_follower(self, leader):
        follower = self.lead("follower", "--join", leader.address, "--broker-id", 2, *EAGER_CLEANER)
        wait_for_isr(leader, [1, 2])
        return follower

    def test_the_follower_resumes_and_gets_the_held_tombstone(self):
        fetch_offsets = []

        def note_offsets(call):
            fetch_offsets.extend(partition["offset"] for topic in call.request["topics"] for partition in topic["partitions"])
            return call.forward()

        def survives_compaction():
            compact(leader, "held")
            return TOMBSTONE in leader.read_records("held", 0).values()

        leader = self.start_leader({FETCH: note_offsets})
        self.assertTrue(survives_compaction())

        # Without its stored bound the leader would send how far it has compacted, and the follower would copy the log again.
        follower = self.start_follower(leader)
        self.assertGreater(min(fetch_offsets), 0)

        wait_until(lambda: not survives_compaction(), "the leader has removed the tombstone")
        self.stop(follower)
        log = read_log(self.dir / "follower" / "held-0")
        self.assertIn(b"kept value", log)
        self.assertNotIn(b"deleted value", log)

    def test_a_follower_knows_where_it_may_have_missed_tombstones(self):
        follower = self.start_follower(self.start_leader(WITHOUT_BOUND))
        self.stop(follower)

        warnings = "\n".join(line for line in follower.output.splitlines() if "may have missed tombstones" in line)
        self.assertIn("missed-0", warnings)  # by the stored mark
        self.assertIn("held-0", warnings)  # the stored time is older than delete.retention.ms
        self.assertNotIn("whole-0", warnings)  # here it is newer
