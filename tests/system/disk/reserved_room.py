"""Busy logs whose segments are spares: files that got their blocks before their names."""

import subprocess
from pathlib import Path

from tests.support.program_runs import wait_until
from tests.system.disk.replica_cuts import BROKERS, SETTINGS, ReplicaCutsTestCase

SPARE_BYTES = 1 << 20
FREE_BYTES = 220 << 20  # too few for a journal; journal_cuts.py has both
FILLED_BYTES_MAX = 400_000  # XFS allocates ahead by itself, but less than a spare for a file of this size


def has_unused_room(partition_dir: Path) -> bool:
    found = [path.stat() for path in partition_dir.glob("*.log")]
    return any(status.st_blocks * 512 >= SPARE_BYTES and status.st_size < FILLED_BYTES_MAX for status in found)


class ReservedRoomTestCase(ReplicaCutsTestCase):
    """Producers write until one of the logs has just rolled into a spare."""

    disk_megabytes, value_bytes, settings = 320, 4000, SETTINGS | {"segment.bytes": 1_100_000}
    awaits_spare = True

    def new_disk(self, *arguments, **options):
        disk = super().new_disk(*arguments, **options)
        disk.fill(leave=FREE_BYTES)
        subprocess.run(["sync", "--file-system", disk.path], check=True)  # or a power cut would free the room
        return disk

    def logs_with_unused_room(self) -> list[Path]:
        return [folder for broker in BROKERS for folder in self.log_dir(broker).glob("t-*") if has_unused_room(folder)]

    def wait_for_moment(self):
        if self.awaits_spare:
            wait_until(self.logs_with_unused_room, "a segment with reserved blocks", step=0.002)

    def assert_brokers_go_on(self, command=None):
        self.awaits_spare = False
        super().assert_brokers_go_on(command)

    def check_power_cuts(self):
        """No acknowledged record is lost, and a start gives the reserved room back."""
        for _ in range(2):
            self.write_and_cut_power()
            self.start_brokers()
            self.assertEqual(self.logs_with_unused_room(), [])
        self.awaits_spare = False
        self.write_until(lambda: self.assert_serves_acknowledged(self.leader_of))
