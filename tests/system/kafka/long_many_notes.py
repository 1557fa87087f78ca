"""10,000 topics with long names store all their notes in a Kafka with default size limits: scripts/test --long notes.

SLIPSTREAM_MANY_TOPICS gives another number.
"""

import contextlib
import os

from tests.support.api_keys import CREATE_TOPICS
from tests.support.client import Client, KafkaError
from tests.support.kafka_wire import array, int8, int16, int32, string
from tests.support.program_runs import EXIT_DONE, ProgramTestCase, wait_until
from tests.support.retrying_client import RetryingClient
from tests.system.kafka.harness import LONG_SESSIONS, write_config
from tests.system.kafka.kafka_cluster import KafkaCluster
from tests.system.kafka.links import OURS

TOPICS = [f"shop-{number}-".ljust(240, "x") for number in range(int(os.environ.get("SLIPSTREAM_MANY_TOPICS", "10000")))]
CREATED_AT_ONCE = 100
SECONDS = 1800  # Kafka takes longer for each further topic: about seven CPU minutes for all


class ManyNotesTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        cls.source = cls.lead("source")
        compacted = array([string("cleanup.policy") + string("compact")])  # so that they get key marks
        for first in range(0, len(TOPICS), CREATED_AT_ONCE):
            topics = [string(name) + int32(1) + int16(1) + array([]) + compacted for name in TOPICS[first:first + CREATED_AT_ONCE]]
            cls.source.client.call(CREATE_TOPICS, array(topics) + int32(Client.timeout_ms) + int8(0))
        for name in TOPICS:
            cls.source.client.produce(name, 0, range(1))

    def setUp(self):
        properties = (LONG_SESSIONS, "log.index.size.max.bytes=4096")
        self.kafka = KafkaCluster(self.work / self._testMethodName, 1, properties, ("-Xmx2g", "-XX:TieredStopAtLevel=1"))
        self.addCleanup(self.kafka.close)
        self.kafka.start()
        self.target = Client(self.kafka.bootstrap)

        # Otherwise __consumer_offsets waits until the broker has handled all the other topics.
        with contextlib.closing(RetryingClient(self.kafka.bootstrap)) as client:
            client.await_coordinator("any")

    def count_notes(self, kind):
        groups = [group for group in self.target.groups() if group.partition(".")[0] == f"slipstream-mirror-{kind}"]
        return sum(bool(text) for group in groups for _, text in self.target.committed(group).values())

    def test_a_mirror(self):
        kinds = ("positions", "origins", "directions", "state")
        for _ in range(2):  # a restart stores all origins at once
            run = self.check(EXIT_DONE, "mirror", "--source", self.source.address, "--target", self.kafka.bootstrap, "--topic", "shop-.*",
                             "--until", "caught-up", seconds=SECONDS)
            self.assertNotIn("UNKNOWN_SERVER_ERROR", run.output)
            self.assertEqual({kind: self.count_notes(kind) for kind in kinds}, dict.fromkeys(kinds, len(TOPICS)))

    def test_a_restore(self):
        backup = self.work / "backup"
        self.check(EXIT_DONE, "backup", "--bootstrap-server", self.source.address, "--to", backup, "--until", "caught-up", seconds=SECONDS)
        self.check(EXIT_DONE, "restore", backup, "--target", self.kafka.bootstrap, seconds=SECONDS)
        self.assertEqual(self.count_notes("restores"), len(TOPICS))

    def test_a_link(self):
        config = write_config(self.work, "link", f"127.0.0.1:{self.kafka.port}", OURS)
        link = self.start("mirror", "--mode", "link", "--source", self.source.address, "--target-config", config, "--topic", "shop-.*")
        self.addCleanup(link.kill)

        def has_all_settings():
            self.assertTrue(link.running, link)
            try:
                return self.count_notes("settings") == len(TOPICS)
            except KafkaError:  # the coordinator is starting
                return False

        wait_until(has_all_settings, lambda: f"the settings of all topics: {link}", SECONDS, step=2)
