"""A start restores the acknowledged records that a power cut has left only in the journal."""

from tests.support.disks import DiskWithoutJournal
from tests.system.disk.journal_cuts import JournalCutsTestCase


class Ext4Test(JournalCutsTestCase):
    # LOG-230
    def test_log229_power_cuts_lose_nothing(self):
        self.check_power_cuts()


class Ext4WithoutItsOwnJournalTest(Ext4Test):
    disk_kind = DiskWithoutJournal
