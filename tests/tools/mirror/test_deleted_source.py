"""What a mirror lacked of a deleted topic outlives that mirror."""

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase


class DeletedSourceTest(TwoLeadersTestCase):
    def verify(self, expected, *flags):
        return self.check(expected, "verify", "--complete", "--source", self.source.proxy.address, "--target", self.target.proxy.address,
                          "--topic", ".*", *flags).stdout

    def test_the_gate_fails_only_for_the_copy_that_lagged(self):
        self.source.create("whole")
        self.source.produce("whole", 0, range(5))
        self.mirror()
        for _ in range(200):
            self.source.put("orders", 0, [("key", "x" * 100_000)])
        run = self.start(*self.mirror_args("--throttle", "50kB/s"))
        self.addCleanup(run.kill)
        run.wait_for_output(r"1/2 partitions caught up, lag \d")
        for topic in "orders", "whole":
            self.source.delete(topic)
        run.wait_for_output("deleted at the source before all of it was copied")
        self.wait_while_running(run, lambda: "lacked=" in str(self.target.committed("slipstream-mirror-origins")), "the note")
        run.kill()

        self.assertRegex(self.verify(EXIT_DIVERGENCE), r"wrong +topic orders: the source deleted the topic before all of it was copied")
        self.assertRegex(self.verify(EXIT_DONE, "--excuse", "topic:orders"), r"accepted +topic whole")
