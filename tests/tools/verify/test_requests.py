"""How `verify` divides its work among requests and connections."""

import collections
import itertools
import json
import threading
import time

from tests.support.api_keys import FETCH, LIST_OFFSETS
from tests.support.letter_logs import batch, log
from tests.support.program_runs import ProgramTestCase
from tests.system.situations.clusters import Workspace

DIFFERENT = 4


def write_partitions(directory, logs):
    for index, batches in enumerate(logs):
        (partition := directory / f"orders-{index}").mkdir(parents=True)
        (partition / f"{0:020}.log").write_bytes(batches)
    (directory / "meta.properties").write_text(f"version=1\ncluster.id={directory.name:x<21}A\nnode.id=0\n")
    return directory


class VerifyRequestsTest(ProgramTestCase):
    def setUp(self):
        super().setUp()
        self.workspace = self.enterContext(Workspace(self.work / self._testMethodName))

    def serve(self, logs, rule):
        """Returns a cluster with these partitions as a side of `verify`. `rule` gets its fetches and offset look-ups."""
        proxy = self.workspace.start_proxy()
        log_dir = write_partitions(self.workspace.new_path("cluster"), logs)
        self.workspace.start_lead(log_dir, proxy=proxy)
        proxy.rules = dict.fromkeys((FETCH, LIST_OFFSETS), rule)
        return f"kafka://{proxy.address}/orders"

    def verify(self, code, *arguments):
        return [json.loads(line) for line in self.check(code, "verify", *arguments, "--format", "json").stdout.splitlines()]

    def test_small_partitions_share_requests_and_are_reported_in_order(self):
        requests = collections.Counter()

        def count(call):
            requests[call.api] += 1
            return call.forward()

        source = self.serve([log("abc")] * 300, count)
        copy = self.serve([log("aXc" if index in (7, 250) else "ab" if index % 2 else "abc") for index in range(300)], count)
        for flags in ((), ("--records",)):
            with self.subTest(flags):
                requests.clear()
                lines = self.verify(DIFFERENT, source, copy, "--max-lag", "1", *flags)
                self.assertEqual([(line["type"], line["partition"]) for line in lines[:-1]],
                                 [("difference" if index in (7, 250) else "behind", f"orders-{index}")
                                  for index in range(300) if index % 2 or index == 250])
                self.assertLess(requests[FETCH], 10)
                self.assertLess(requests[LIST_OFFSETS], 100)  # a slow machine asks again each second

    def test_a_far_partition_is_compared_whole_while_connections_fail(self):
        # The bytes per offset vary, so responses leave gaps and overlap.
        sizes = [1] * 300 + [2000] * 20 + [30] * 500
        bodies = {size: batch(0, "a" * size)[8:] for size in set(sizes)}
        sizes *= 40
        offsets = [0, *itertools.accumulate(sizes)]
        batches = b"".join(offset.to_bytes(8, "big") + bodies[size] for offset, size in zip(offsets, sizes, strict=False))
        connections = []

        def delay(call):
            if call.api == FETCH and threading.current_thread() not in connections:
                connections.append(threading.current_thread())
                if len(connections) == 5:
                    raise ConnectionError("one too many")
            time.sleep(0.2 if call.api == FETCH else 0.01)
            return call.forward()

        far, near = self.serve([batches], delay), self.serve([batches], lambda call: call.forward())
        for flags in ((), ("--records",)):
            with self.subTest(flags):
                connections.clear()
                end, = self.verify(0, far, near, *flags)
                self.assertEqual((end["outcome"], end["records"]), ("identical", offsets[-1]))
