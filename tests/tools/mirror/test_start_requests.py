"""Commands that read some records of each partition when they start need far fewer requests than there are partitions."""

import collections
import contextlib

from tests.support.api_keys import FETCH, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH
from tests.support.counting_proxy import CountingProxy
from tests.support.program_runs import EXIT_DONE, ProgramTestCase

TOPICS, PARTITIONS = ("a", "b", "c"), 50
ALL = [(topic, partition) for topic in TOPICS for partition in range(PARTITIONS)]


class StartRequestsTest(ProgramTestCase):
    leaders_per_test = True

    def counted_leader(self, name):
        return self.lead(name, proxy=self.enterContext(contextlib.closing(CountingProxy())))

    def setUp(self):
        self.source, self.target = self.counted_leader("source"), self.counted_leader("target")
        for topic in TOPICS:
            self.source.client.create(topic, PARTITIONS)

    def produce(self, numbers):
        for topic, partition in ALL:
            self.source.client.produce(topic, partition, numbers)

    def mirror(self):
        self.check(EXIT_DONE, "mirror", "--source", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", ".*",
                   "--until", "caught-up")

    @contextlib.contextmanager
    def few_requests(self):
        proxies = {"source": self.source.proxy, "target": self.target.proxy}
        for proxy in proxies.values():
            proxy.requests.clear()
        yield
        counts = collections.Counter((side, request.api) for side, proxy in proxies.items() for request in proxy.requests
                                     if request.api in (FETCH, LIST_OFFSETS, OFFSET_FOR_LEADER_EPOCH))
        self.assertGreater(counts["target", FETCH], 0, "no record was read")
        self.assertLess(max(counts.values()), len(ALL) // 3, counts)

    def test_a_mirror_whose_notes_lack_the_last_records(self):
        self.produce(range(2))
        self.mirror()
        [group] = [name for name in self.target.client.groups() if name.startswith("slipstream-mirror-positions")]
        notes = self.target.client.committed(group)
        self.produce(range(2, 5))
        self.mirror()
        for (topic, partition), (offset, note) in notes.items():  # as after a kill
            self.target.client.commit(group, topic, partition, offset, note)
        self.produce(range(5, 6))
        with self.few_requests():
            self.mirror()
        for topic, partition in ALL:
            self.assertEqual(self.target.client.read(topic, partition), self.source.client.read(topic, partition))

    def test_the_gate_on_a_copy_with_the_same_offsets(self):
        self.produce(range(2))
        follower = self.work / self._testMethodName / "copy"
        self.check(EXIT_DONE, "follow", "-b", self.source.proxy.address, "--topic", ".*", "--log-dir", follower, "--until", "caught-up")
        self.target = self.counted_leader("copy")
        with self.few_requests():
            self.check(EXIT_DONE, "verify", "--complete", "-b", self.source.proxy.address, "--target", self.target.proxy.address, "--topic", ".*")
