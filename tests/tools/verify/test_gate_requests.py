"""The requests of an audit do not grow with the topics, partitions and groups, and only one sample for schema ids reads records."""

import collections
import contextlib

from tests.support.api_keys import FETCH
from tests.support.counting_proxy import CountingProxy
from tests.support.program_runs import EXIT_DONE, ProgramTestCase


class AuditRequestsTest(ProgramTestCase):
    def test_the_gate_asks_as_often_for_many_as_for_one(self):
        source_proxy, target_proxy = (self.enterContext(contextlib.closing(CountingProxy())) for _ in range(2))
        client = self.lead("source", proxy=source_proxy).client
        self.lead("target", proxy=target_proxy)
        source, target, counts = source_proxy.address, target_proxy.address, []
        for numbers, partitions in ((range(1), 1), (range(1, 20), 3)):
            for number in numbers:
                client.create(f"t{number}", partitions)
                for partition in range(partitions):
                    client.produce(f"t{number}", partition, range(3))
                    client.commit(f"g{number}", f"t{number}", partition, 1)
            self.check(EXIT_DONE, "mirror", "--source", source, "--target", target, "--topic", "t.*", "--group", "g.*", "--until", "caught-up")
            # A proxy may read the mirror's last requests only after its end, so the gate gets a name of its own.
            config = self.work / "client.properties"
            config.write_text(f"client.id=gate{partitions}\n")
            self.check(EXIT_DONE, "verify", "--complete", "-b", source, "--source-config", config, "--target", target, "--target-config", config,
                       "--topic", "t.*")
            counts.append(collections.Counter((side, request.api) for side, proxy in (("source", source_proxy), ("target", target_proxy))
                                              for request in proxy.requests if request.client == f"gate{partitions}"))
        self.assertEqual({side for side, _ in counts[0]}, {"source", "target"})
        self.assertEqual((counts[1]["source", FETCH], counts[1]["target", FETCH]), (1, 0))
        self.assertEqual(counts[1], counts[0])
