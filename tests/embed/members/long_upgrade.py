"""Members of earlier releases run beside new ones, through a rolling upgrade under writes: scripts/test --long members.

SLIPSTREAM names member_node. SLIPSTREAM_OLDER_TREES names clones of earlier releases, with colons.
Each has its libraries in one folder below build.
"""

import contextlib
import itertools
import os
from pathlib import Path

from tests.embed.members.nodes import COMPACTED, CONTROLLER, IDS, Client, Nodes, build_node, fields
from tests.support.program_runs import ProgramTestCase, program, wait_until

TREES = [Path(tree) for tree in os.environ["SLIPSTREAM_OLDER_TREES"].split(":")]
ORDERS = {"first": (CONTROLLER, *IDS), "last": (*IDS, CONTROLLER)}


class UpgradeTest(ProgramTestCase):
    def upgrade(self, nodes, older, order):
        nodes.start_all(*COMPACTED)
        with Client(lambda number: nodes.try_on_leader("put", f"key-{number}", number)) as writer:
            for node in order:
                writer.wait_for_successes(50, nodes.events)
                if node != CONTROLLER:
                    nodes.leave(node)
                    writer.wait_for_successes(50, nodes.events)
                nodes.start(node, program())
                nodes.wait_until_ready()

                # Each mix of releases also survives the crash of its leader.
                writer.wait_for_successes(50, nodes.events)
                leader = nodes.leader()
                nodes.start(leader, program() if order.index(leader) <= order.index(node) else older)
                writer.wait_for_successes(50, nodes.events)
                nodes.wait_until_ready()
        return {f"key-{number}" for number in writer.succeeded}

    def assert_all_have(self, nodes, acknowledged):
        nodes.on_leader("put", "last", "write")
        logs = []
        for node in IDS:
            wait_until(lambda node=node: nodes[node].ask("peek", "last"), nodes.events)
            self.assertEqual(acknowledged - fields(nodes[node].ask("peek", "key-")).keys(), set())
            logs.append(nodes[node].ask("keys"))
        self.assertEqual(len(set(logs)), 1)
        self.assertNotIn("is not a valid", "".join(path.read_text() for path in nodes.home.glob("events*")))

    def older_node(self, tree):
        (library,) = tree.glob("build/*/libslipstream_replicas.a")
        node = self.work / f"node-{tree.name}"
        return node if node.exists() else build_node(tree, library.parent, node)

    def test_topics_with_one_and_two_replicas_take_writes_in_every_mix(self):
        for tree, replicas, (name, order) in itertools.product(TREES, ((1,), (1, 2)), ORDERS.items()):
            with (self.subTest(release=tree.name, replicas=replicas, controller=name),
                  contextlib.closing(Nodes(self.work / f"{tree.name}-{len(replicas)}-{name}", self.older_node(tree), "heap")) as nodes):
                nodes.start_all(*COMPACTED, replicas=replicas)
                nodes.on_leader("put", "before", "write")
                for node in order:
                    nodes.start(node, program())
                    nodes.wait_until_ready(replicas)
                    nodes.on_leader("put", f"after-{node}", "write")
                self.assertEqual(set(nodes.on_leader("keys").split()), {"before", *(f"after-{node}" for node in order)})

    def test_no_acknowledged_write_is_lost_in_either_order(self):
        for tree in TREES:
            older = self.older_node(tree)
            for name, order in ORDERS.items():
                with self.subTest(release=tree.name, controller=name):
                    nodes = Nodes(self.work / f"{tree.name}-{name}", older, "heap")
                    try:
                        acknowledged = self.upgrade(nodes, older, order)
                        self.assert_all_have(nodes, acknowledged)
                    finally:
                        nodes.close()
                    print(f"{tree.name}, the controller {name}: all replicas have the {len(acknowledged)} acknowledged writes")
