"""A leader notices the end of a follower's process, and needs no session timeout for that. SLIPSTREAM names member_node."""

import contextlib

from tests.embed.members.nodes import COMPACTED, IDS, Nodes, ids
from tests.support.program_runs import ProgramTestCase, program, wait_until


class CrashTest(ProgramTestCase):
    def test_a_killed_follower_leaves_the_isr_although_it_does_not_lag_and_has_a_session(self):
        nodes = self.enterContext(contextlib.closing(Nodes(self.work / "crash", program(), "heap", "replica.lag.time.max.ms=600000")))
        nodes.session_seconds = 600
        nodes.start_all(*COMPACTED)
        nodes.on_leader("put", "before", "write")
        follower = max(set(IDS) - {nodes.leader()})

        nodes[follower].kill()
        wait_until(lambda: follower not in ids(nodes.describe()["isr"]), nodes.events)
        nodes.on_leader("put", "after", "write")
        nodes.start(follower)
        nodes.wait_until_ready()
