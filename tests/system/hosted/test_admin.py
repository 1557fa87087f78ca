"""Admin requests to targets with quotas, limits and other habits than Kafka's."""

from tests.support.api_keys import CREATE_PARTITIONS, OFFSET_FETCH
from tests.support.program_runs import EXIT_DONE
from tests.system.hosted.moves import MoveTestCase
from tests.system.hosted.stand_ins import MutationQuota, act_as_kfake, act_as_tansu


class GroupsTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        self.source.produce("orders", 0, range(10))

    def test_an_unknown_group_has_no_offsets(self):
        self.source.commit("billing", "orders", 0, 4)
        for release in None, "2.4":
            with self.subTest(release=release):
                self.target = self.new_cluster(f"kfake-{release}")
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
        # A request has 200 at most. A pass lets records flow in between, which may divide the rest.
        first, *rest = (size for size in sizes if size)
        self.assertEqual(first, 200)
        self.assertIn(50, (rest[0], sum(rest[:2])), sizes)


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

    def test_doctor_names_the_quota_and_leaves_it_to_the_mirror(self):
        plan = self.plan("--exclude", "orders")
        self.assertIn("wide-2", self.assert_planned(plan, "quota", "warning", "controller_mutation_rate")["topics"])
        self.assert_planned(plan, "create", "ok", "can create the missing copies: 3")
        self.assertLessEqual(self.quota.checked, 1 + 12)


class IgnoredValidationTest(MoveTestCase):
    def setUp(self):
        super().setUp()
        self.source.create("clicks", 3)
        self.source.produce("clicks", 2, range(10))

    def test_a_check_names_what_it_has_created_and_stops(self):
        act_as_tansu(self.target.proxy)
        self.assertEqual(self.assert_planned(self.plan(), "create", "warning", "ignores validate_only")["topics"], ["clicks"])
        self.assertEqual(list(self.target.topics()), ["clicks"])
        self.assertIn("this check has created orders", self.check(EXIT_DONE, *self.mirror_args("--dry-run")).stderr)

    def test_a_mirror_gets_all_partitions(self):
        for lacks in set(), {CREATE_PARTITIONS}:
            with self.subTest(lacks=lacks):
                self.target = self.new_cluster(f"tansu-{len(lacks)}")
                self.target.proxy.lacks = lacks
                act_as_tansu(self.target.proxy)
                self.mirror()
                self.assertEqual(self.target.offset("clicks", 2), 10)
