"""Two mirrors that share no group begin the same copy. One request of the first waits until the second has ended."""

import threading
from unittest import mock

from tests.support import messages
from tests.support.api_keys import OFFSET_COMMIT, PRODUCE
from tests.support.messages import TEXT
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME
from tests.support.two_leaders import TwoLeadersTestCase

ORIGINS, POSITIONS = "slipstream-mirror-origins", "slipstream-mirror-positions"
RECORDS = 20


class SecondMirrorTest(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        response = [("throttle_ms", "i", 3), ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("error", "h")])])]
        for layouts, layout in ((messages.REQUESTS, [("group", TEXT)]), (messages.RESPONSES, response), (messages.VERSIONS_MAX, 7)):
            patch = mock.patch.dict(layouts, {OFFSET_COMMIT: layout})
            patch.start()
            self.addCleanup(patch.stop)
        self.source.produce("orders", 0, range(RECORDS))

    def overtake(self, api, group, has_arrived):
        """Returns the first mirror, and a function that lets its request, or the response to it, continue."""
        waits, continues = threading.Event(), threading.Event()
        self.addCleanup(continues.set)

        def rule(call):
            if not call.request.get("group", "").startswith(group):
                return call.forward()
            self.target.proxy.rules = {}
            response = call.forward() if has_arrived else None
            waits.set()
            continues.wait()
            return response or call.forward()

        self.target.proxy.rules = {api: rule}
        first = self.start(*self.mirror_args("--until", "caught-up"))
        self.addCleanup(first.kill)
        self.assertTrue(waits.wait(60), str(first))
        self.mirror()
        return first, continues.set

    def gate(self, expected):
        return self.check(expected, "verify", "--complete", *self.mirror_args()[1:]).stdout

    def test_each_record_is_written_once(self):
        cases = (OFFSET_COMMIT, ORIGINS, True), (OFFSET_COMMIT, POSITIONS, True), (PRODUCE, "", False)
        for api, group, has_arrived in cases:
            with self.subTest(api=api, group=group):
                self.target = self.new_cluster(f"target{api}{group}")
                first, resume = self.overtake(api, group, has_arrived)
                resume()
                self.assertEqual(first.wait(), EXIT_DONE, str(first))
                self.assertEqual(self.target.read("orders", 0), self.source.read("orders", 0))
                self.gate(EXIT_DONE)

    def test_no_run_succeeds_after_both_have_written(self):
        first, resume = self.overtake(OFFSET_COMMIT, POSITIONS, has_arrived=False)
        (group,) = (name for name in self.target.groups() if name.startswith(POSITIONS))
        notes = [self.target.committed(group)["orders", 0]]
        resume()
        self.assertEqual(first.wait(), EXIT_RUNTIME, str(first))
        notes.append(self.target.committed(group)["orders", 0])
        for note in notes:  # either mirror may store the last one
            with self.subTest(note):
                self.target.commit(group, "orders", 0, *note)
                self.assertIn("something else has written", self.mirror(expected=EXIT_RUNTIME).stderr)
                self.gate(EXIT_DIVERGENCE)
        self.mirror("--start-at", "common-end")
        self.assertEqual(self.target.offset("orders", 0), 2 * RECORDS)
