"""Reserved blocks and the journal on XFS, through power cuts."""

import shutil
import unittest

from tests.support.disks import XfsDisk
from tests.system.disk.journal_cuts import JournalCutsTestCase
from tests.system.disk.reserved_room import ReservedRoomTestCase


@unittest.skipUnless(shutil.which("mkfs.xfs"), "needs mkfs.xfs, of the package xfsprogs")
class XfsTest(ReservedRoomTestCase):
    disk_kind = XfsDisk

    def test_power_cuts_lose_nothing(self):
        self.check_power_cuts()


@unittest.skipUnless(shutil.which("mkfs.xfs"), "needs mkfs.xfs, of the package xfsprogs")
class XfsJournalTest(JournalCutsTestCase):
    disk_kind = XfsDisk

    def test_power_cuts_lose_nothing(self):
        self.check_power_cuts()
