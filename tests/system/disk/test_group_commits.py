"""With its default settings, `lead` keeps an acknowledged commit of a group through a power cut."""

from tests.system.disk.harness import DiskTestCase

CUTS, GROUPS = 3, ("billing", "shipping")


class GroupCommitsTest(DiskTestCase):
    leaders_sync = True

    @classmethod
    def set_up_class(cls):
        """No other leader is needed."""

    def start_broker(self, disk):
        broker = self.lead(disk.path / "logs")
        self.addCleanup(broker.kill)
        return broker

    def test_an_acknowledged_commit_survives_a_power_cut(self):
        disk = self.new_disk("broker", 64)
        broker = self.start_broker(disk)
        broker.client.create("t")

        for end in range(10, 10 * CUTS + 1, 10):  # the first cut comes right after the file of the offsets is created
            broker.client.produce("t", 0, range(end - 10, end))
            for group in GROUPS:
                broker.client.commit(group, "t", 0, end)

            disk.cut_power()
            broker.kill()
            disk.power_on()

            broker = self.start_broker(disk)
            self.assertEqual(broker.client.offset("t", 0), end)
            self.assertEqual([broker.client.group_offsets(group) for group in GROUPS], [{("t", 0): end}] * len(GROUPS))
