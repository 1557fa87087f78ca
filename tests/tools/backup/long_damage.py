"""The whole table of damage_table.py."""

import itertools

from tests.tools.backup.damage_table import DAMAGES, KINDS, DamageTable


class WholeTableTest(DamageTable):
    def test_plain(self):
        self.run_table(itertools.product([name for name in KINDS if name != "spare key"], DAMAGES), is_encrypted=False)

    def test_encrypted(self):
        self.run_table(itertools.product(KINDS, DAMAGES), is_encrypted=True)
