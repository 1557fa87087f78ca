"""Tables that take long to load: scripts/test --long members. SLIPSTREAM names member_node."""

import shutil

from tests.embed.members.nodes import COMPACTED, IDS, Client, Nodes, fields
from tests.support.program_runs import ProgramTestCase, program, wait_until

BATCH_KEYS = 10_000


class LargeTablesTest(ProgramTestCase):
    def start_filled(self, table, keys, *settings):
        nodes = Nodes(self.work / self._testMethodName, program(), table, "log.cleaner.backoff.ms=500")
        self.addCleanup(nodes.close)
        nodes.start_all(*COMPACTED, *settings)
        for first in range(0, keys, BATCH_KEYS):
            nodes.on_leader("fill", "customer-", first, BATCH_KEYS)
        nodes.on_leader("put", "filled", "yes")
        for node in IDS:
            wait_until(lambda node=node: nodes[node].ask("peek", "filled"), nodes.events, seconds=600)
        return nodes

    def test_a_rolling_restart_elects_no_table_that_loads(self):
        nodes = self.start_filled("memory", 2_000_000)
        with (Client(lambda number: nodes.try_on_leader("put", "written", number)) as writer,
              Client(lambda _: nodes.try_on_leader("get", "customer-7")) as reader):
            for node in IDS:
                nodes.leave(node)
                nodes.start(node)
                nodes.wait_until_ready()
                self.assertEqual(fields(nodes[node].ask("progress"))["serves"], "1")
                reader.wait_for_successes(10, nodes.events)
        print(f"the longest pause: {writer.longest_pause():.2f} s of writes, {reader.longest_pause():.2f} s of reads")

    def test_a_table_loads_once_while_compaction_overtakes_it(self):
        nodes = self.start_filled("rocksdb", 600_000, "max.compaction.lag.ms=3000")
        with Client(lambda _: nodes.try_on_leader("fill", "busy-", 0, 100), pause=0.02):
            nodes.leave(3)
            shutil.rmtree(nodes.home / "broker3" / "table")
            nodes.start(3)
            nodes.wait_until_ready()
            self.assertEqual(fields(nodes[3].ask("progress"))["serves"], "1")
        for node in IDS:
            self.assertEqual(fields(nodes[node].ask("progress"))["rebuilds"], "0")
        self.assertIn(" removed=0", (nodes.home / "broker3/log/accounts-0/slipstream-tombstones").read_text(), "the bound has risen")
        self.assertEqual(len(fields(nodes[3].ask("peek", "customer-"))), 600_000)
