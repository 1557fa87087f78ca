"""The tables that a release has stored continue, also beyond a key that has stopped them. SLIPSTREAM names member_node."""

from tests.embed.members.nodes import IDS, Nodes, fields, has_rocksdb
from tests.released.program import ProgramTest
from tests.released.write_tables import LONG_KEY, STORED
from tests.support.program_runs import program, wait_until


class TablesTest(ProgramTest):
    archive = "tables_1.tar.xz"

    def assert_tables_continue(self, kind):
        nodes = Nodes(self.dir / kind, program(), kind)
        self.addCleanup(nodes.close)
        nodes.start_all()
        nodes.on_leader("put", "newest", "new")

        added = dict.fromkeys((LONG_KEY, "later", "newest"), "new")
        for node in IDS:
            wait_until(lambda node=node: nodes[node].ask("peek", "newest"), nodes.events)
            self.assertEqual(fields(nodes[node].ask("peek")), STORED | added)
            progress = fields(nodes[node].ask("progress"))
            self.assertEqual(progress["rebuilds"], "0")
            self.assertLess(int(progress["records"]), len(STORED) + len(added), "it has read the whole log")

    def test_tables_on_the_heap_continue(self):
        self.assert_tables_continue("heap")

    def test_tables_in_rocksdb_continue(self):
        if not has_rocksdb(program()):
            self.skipTest("needs RocksDB")
        self.assert_tables_continue("rocksdb")
