"""What the tests of `verify --complete` and of uncompared records share."""

import json
import os

from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE
from tests.support.two_leaders import TwoLeadersTestCase


def url(cluster):
    return f"kafka://{cluster.proxy.address}/.*"


class GateTestCase(TwoLeadersTestCase):
    def setUp(self):
        super().setUp()
        self.home = self.work / self._testMethodName
        self.source.create("quiet")
        for first in 0, 5:
            self.source.produce("orders", 0, range(first, first + 5))
        self.source.commit("billing", "orders", 0, 4)

    def findings(self, a, b, *flags):
        """Returns the causes of the items that fail. The exit code and the last line must agree with them."""
        run = self.start("verify", "--complete", a, b, "--format", "json", *flags)
        code = run.wait()
        failing = {item["item"]: item["cause"] for item in self.lines(run, "item") if item["fails"]}
        last = json.loads(run.stdout.splitlines()[-1])
        self.assertEqual((code, last["type"], last["complete"]), (EXIT_DIVERGENCE if failing else EXIT_DONE, "audit", not failing), str(run))
        return failing

    def screen(self, *words):
        return self.check(EXIT_DIVERGENCE, "verify", "--complete", *words).stdout

    def replace_newest(self, name, size):
        """The side crashes, keeps `size` bytes of orders-0, and gets five other records."""
        getattr(self, name).run.kill()
        os.truncate(self.segment(name), size)
        setattr(self, name, self.new_cluster(name))
        getattr(self, name).put("orders", 0, [("key", "other")] * 5)

    def segment(self, name):
        return getattr(self, name).log_dir / "orders-0" / f"{0:020}.log"
