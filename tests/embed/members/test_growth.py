"""A partition grows from one replica to three, and refuses no write. SLIPSTREAM names member_node."""

import contextlib

from tests.embed.members.nodes import COMPACTED, CONTROLLER, Client, Nodes
from tests.support.program_runs import ProgramTestCase, program


class GrowthTest(ProgramTestCase):
    def test_no_write_is_refused_and_then_one_copy_is_too_few(self):
        nodes = self.enterContext(contextlib.closing(Nodes(self.work / "growth", program(), "heap")))
        nodes.start_all(*COMPACTED, replicas=(1,))
        nodes.on_leader("fill", "early-", 0, 5000)

        results = []

        def write(number):
            results.append(nodes[1].ask("fill", "key-", number, 1))
            return results[-1]

        with Client(write, pause=0) as writer:
            with nodes[2].paused(), nodes[3].paused():
                self.assertIsNotNone(nodes[CONTROLLER].ask("reassign", "1,2,3"))
                writer.wait_for_successes(200, nodes.events)
            nodes.wait_until_ready()
            writer.wait_for_successes(200, nodes.events)
        self.assertNotIn(None, results)

        nodes.leave(2)
        nodes.leave(3)
        self.assertIsNone(nodes[1].ask("put", "alone", "write"))
