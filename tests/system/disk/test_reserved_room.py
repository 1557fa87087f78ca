"""Reserved blocks, through kills and power cuts."""

from tests.support.disks import DiskWithoutJournal
from tests.system.disk.reserved_room import ReservedRoomTestCase


class JournalTest(ReservedRoomTestCase):
    def test_log209_power_cuts_lose_nothing(self):
        self.check_power_cuts()

    def test_log209_a_start_after_a_kill_gives_the_room_back(self):
        self.write_until(lambda: None)
        self.start_brokers()
        self.assertEqual(self.logs_with_unused_room(), [])


class NoJournalTest(ReservedRoomTestCase):
    disk_kind = DiskWithoutJournal

    def test_log207_power_cuts_lose_nothing(self):
        self.check_power_cuts()
