"""Admin requests to targets with quotas, limits and other habits than Kafka's."""

from moves import MoveTestCase

# isort: split
from messages import OFFSET_FETCH
from program_runs import EXIT_DONE
from stand_ins import MutationQuota, act_as_kfake


class GroupsTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        self.source.produce("orders", 0, range(10))

    def test_an_unknown_group_has_no_offsets(self):
        self.source.commit("billing", "orders", 0, 4)
        for release in None, "2.4":
            with self.subTest(release=release):
                self.target = self.lead(f"kfake-{release}")
                self.target.proxy.release = release
                act_as_kfake(self.target.proxy)
                self.assertEqual(self.mirror("--group", "billing").complaints, [])
                self.assertEqual(self.target.committed("billing"), {("orders", 0): (4, "")})
                self.assertTrue(any(group.startswith("slipstream-mirror-positions") for group in self.target.groups()))

    def test_groups_share_their_requests(self):
        groups, sizes = {f"reader-{number}": number % 10 for number in range(250)}, []
        for group, offset in groups.items():
            self.source.commit(group, "orders", 0, offset)

        def count(call):
            response = call.forward()
            sizes.append(sum(group["name"] in groups for group in response["groups"]))
            return response

        self.target.proxy.rules = {OFFSET_FETCH: count}
        self.mirror("--group", "reader-.*")
        self.assertEqual({group: self.target.committed(group)["orders", 0][0] for group in groups}, groups)
        self.assertEqual([size for size in sizes if size][:2], [200, 50])


class MutationQuotaTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        self.topics = [f"wide-{number}" for number in range(3)]
        for topic in self.topics:
            self.source.create(topic, 12)
        self.quota = MutationQuota(self.target.proxy, partitions_per_second=10)

    def assert_waited(self, checked):
        self.assertEqual({name: len(partitions) for name, partitions in self.target.topics().items()}, dict.fromkeys(self.topics, 12))
        self.assertEqual((self.quota.created, self.quota.checked, self.quota.early_creations), (36, checked, 0))

    def test_a_mirror_waits_and_pays_once(self):
        self.assert_line_of_error(self.mirror("--exclude", "orders"), ["controller_mutation_rate"])
        self.assert_waited(checked=1)

    def test_a_restore_waits_and_pays_once(self):
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.proxy.address, "--topic", "wide-.*", "--to", self.path("backup"),
                   "--until", "caught-up")
        self.check(EXIT_DONE, "restore", self.path("backup"), "--target", self.target.proxy.address)
        self.assert_waited(checked=0)
