"""The table of situations: all columns that need no JVM."""

import unittest

from tests.system.situations.commands import Backup, Consume, Follow, Mirror, Verify
from tests.system.situations.runner import ROWS, TableTestCase
from tests.system.situations.table import COLUMNS


class CompletenessTest(unittest.TestCase):
    def test_each_row_has_a_cell_for_each_command(self):
        self.assertEqual({row.number for row in ROWS}, set(range(1, 23)))
        for row in ROWS:
            self.assertCountEqual(row.cells, COLUMNS, row.name)


class TableTest(TableTestCase):
    def test_commands_do_what_their_cells_say(self):
        self.check_columns({"follow": Follow, "mirror": Mirror, "backup": Backup, "verify": Verify, "consume": Consume}, at_a_time=30)
