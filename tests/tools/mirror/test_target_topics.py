"""Which topics of a target `mirror` and `restore` write to. tests/system/kafka/test_link_targets.py has the same table for a link."""

from unittest import mock

from tests.support import messages
from tests.support.api_keys import OFFSET_COMMIT
from tests.support.messages import TEXT
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, EXIT_RUNTIME, ProgramTestCase
from tests.support.target_topics import KINDS, TargetTopics, pattern_of, topics_of
from tests.support.two_leaders import TwoLeadersTestCase

DIRECTIONS = "slipstream-mirror-directions"
COORDINATOR_NOT_AVAILABLE, GROUP_AUTHORIZATION_FAILED = 15, 30


class TargetTopicsTest(ProgramTestCase):
    leaders_per_test = True

    def setUp(self):
        self.target = self.lead("target").client
        self.table = TargetTopics(self, self.target)

    def everything(self):
        return self.table.snapshot(*KINDS), {group: self.target.committed(group) for group in self.target.groups()}

    def test_a_mirror_continues_only_copies_of_its_source(self):
        refused = ("others", "foreign")
        written = [kind for kind in KINDS if kind not in refused]
        mirror = ("mirror", "--source", self.table.source_address, "--target", self.target.address, "--until", "caught-up", "--topic")
        self.check(EXIT_DONE, *mirror, pattern_of("ours"))
        self.table.add_later_records()

        before = self.everything()
        forecast = self.check(EXIT_DONE, *mirror, pattern_of(*written), "--dry-run").stderr
        [warning] = (line for line in forecast.splitlines() if "copies:" in line)
        self.assertIn("copies: mirrormaker-compacted: the target's earlier records are not compared", warning)
        for topic in topics_of(*refused):
            self.assertIn(f"{topic}: nothing will be written", self.check(EXIT_RUNTIME, *mirror, topic, "--dry-run").stderr)
        self.assertEqual(self.everything(), before)

        untouched = self.table.snapshot(*refused)
        self.assertNotIn("missed tombstones", self.check(EXIT_RUNTIME, *mirror, ".*").stderr)
        self.table.assert_complete(*written)
        self.assertIn(" 0 records of", self.check(EXIT_DONE, *mirror, pattern_of(*written)).stdout)
        self.assertEqual({topic for topic, _ in self.target.committed(DIRECTIONS)}, set(topics_of(*written, "others")))
        self.assertEqual(self.table.snapshot(*refused), untouched)

    def test_a_restore_fills_only_empty_topics(self):
        written = ("absent", "empty", "ours")
        refused = [kind for kind in KINDS if kind not in written]
        self.table.add_later_records()
        backup = self.work / "backup"
        self.check(EXIT_DONE, "backup", "-b", self.table.source_address, "--topic", ".*", "--to", backup, "--until", "caught-up")
        restore = ("restore", backup, "--target", self.target.address, "--topic")
        self.check(EXIT_DONE, *restore, pattern_of("ours"))

        before = self.everything()
        self.check(EXIT_DONE, *restore, pattern_of(*written), "--dry-run")
        for topic in topics_of(*refused):
            for flags in ("--dry-run",), ():
                self.assertIn(topic, self.check(EXIT_CANNOT_START, *restore, topic, *flags).stderr)
        self.assertEqual(self.everything(), before)

        self.check(EXIT_DONE, *restore, pattern_of(*written))
        self.table.assert_complete(*written)


class ClaimTest(TwoLeadersTestCase):
    def on_claim(self, handle):
        """Passes each request that stores a claim to `handle`."""
        response = [("throttle_ms", "i", 3), ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("error", "h")])])]
        for layouts, layout in ((messages.REQUESTS, [("group", TEXT)]), (messages.RESPONSES, response), (messages.VERSIONS_MAX, 7)):
            self.enterContext(mock.patch.dict(layouts, {OFFSET_COMMIT: layout}))
        self.target.proxy.rules = {OFFSET_COMMIT: lambda call: handle(call) if call.request["group"] == DIRECTIONS else call.forward()}
        self.source.produce("orders", 0, range(5))

    @staticmethod
    def refusal(error):
        return {"throttle_ms": 0, "topics": [{"name": "orders", "partitions": [{"index": 0, "error": error}]}]}

    def test_an_empty_topic_is_claimed_until_its_mirror_ends(self):
        first = self.run_mirror()
        self.source = self.new_cluster("second")
        self.source.create("orders")
        self.source.produce("orders", 0, range(5))
        for flags in ("--dry-run",), (), ("--start-at", "orders=beginning"):
            self.assertIn("another source cluster has reserved it", self.mirror(*flags, expected=EXIT_RUNTIME).stderr)
        self.assertEqual((first.terminate(), self.target.offset("orders", 0)), (EXIT_DONE, 0))

        self.mirror()
        self.assertEqual(self.target.offset("orders", 0), 5)

    def test_a_claim_that_was_overwritten_does_not_count(self):
        def overwrite(call):
            response = call.forward()
            _, claim = self.target.committed(DIRECTIONS)["orders", 0]
            self.target.commit(DIRECTIONS, "orders", 0, 0, claim.replace("@", "@other"))
            return response

        self.on_claim(overwrite)
        self.assertIn("another source cluster has reserved it", self.mirror(expected=EXIT_RUNTIME).stderr)
        self.assertEqual(self.target.offset("orders", 0), 0)

    def test_records_wait_until_the_claim_is_stored(self):
        ends = []

        def fail_at_first(call):
            ends.append(self.target.offset("orders", 0))
            return self.refusal(COORDINATOR_NOT_AVAILABLE) if len(ends) < 2 else call.forward()

        self.on_claim(fail_at_first)
        self.mirror()
        self.assertEqual((ends[:2], self.target.offset("orders", 0)), ([0, 0], 5))

    def test_a_target_that_refuses_claims_gets_the_records(self):
        self.on_claim(lambda _: self.refusal(GROUP_AUTHORIZATION_FAILED))
        self.mirror()
        self.assertEqual(self.target.offset("orders", 0), 5)

    def test_an_empty_topic_does_not_wait_for_ever(self):
        self.on_claim(lambda _: self.refusal(COORDINATOR_NOT_AVAILABLE))
        self.assertIn("copied without reserving them", self.mirror().stderr)
        self.assertEqual(self.target.offset("orders", 0), 5)
