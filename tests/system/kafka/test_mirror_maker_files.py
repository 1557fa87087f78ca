"""Files of MirrorMaker 2 in the styles that people write: real MirrorMaker 2 and `slipstream mirror` leave the same at the target."""

import os
import re

from tests.support.program_runs import EXIT_DONE, wait_until
from tests.system.kafka.mirror_maker import MirrorMaker
from tests.system.kafka.mirrors import MirrorTestCase

# So that MirrorMaker 2 runs with single brokers, and is done within seconds.
QUICK = """
offset-syncs.topic.replication.factor=1
checkpoints.topic.replication.factor=1
heartbeats.topic.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
config.storage.replication.factor=1
offset.lag.max=0
refresh.topics.interval.seconds=1
refresh.groups.interval.seconds=1
sync.group.offsets.interval.seconds=1
emit.checkpoints.interval.seconds=1
"""

# What each writes about itself.
OWN_TOPICS = re.compile(r"mm2-.*|.*heartbeats|.*checkpoints.internal")
OWN_GROUPS = re.compile(r"slipstream-mirror-.*|.*-mm2|connect-.*")
IDENTITY = "org.apache.kafka.connect.mirror.IdentityReplicationPolicy"

# By what is special about them. {source} and {target} are addresses, {work} a directory.
FILES = {
    "spaces": """# specify any number of cluster aliases
clusters = east, west
east.bootstrap.servers = {source}
west.bootstrap.servers = {target}

east->west.enabled = true
east->west.topics = orders, payments
west->east.enabled = false
replication.factor = 1
sync.group.offsets.enabled = true
sync.topic.acls.enabled = false
""",
    "windows": """clusters=A,B\r
A.bootstrap.servers={source}\r
B.bootstrap.servers={target}\r
A->B.enabled=true\r
A->B.topics=orders.*|pay[a-z]+\r
A->B.groups=bill.*\r
A->B.sync.group.offsets.enabled=true\r
replication.policy.class=""" + IDENTITY + """\r
replication.factor=1\r
tasks.max=3\r
""",
    "defaults": """clusters: primary, dr
primary.bootstrap.servers: {source}
dr.bootstrap.servers: {target}
primary->dr.enabled: true
replication.factor: -1
sync.group.offsets.enabled: true
""",
    "continued": """! one pattern a line
clusters = dc-1,dc-2
dc-1.bootstrap.servers = {source}
dc-2.bootstrap.servers = {target}
dc-1->dc-2.enabled = true
dc-1->dc-2.topics = orders, \\
    inventory.*,\\
    \\u0065vents-.*
dc-1->dc-2.topics.exclude = inventory[.]raw, \\
                            .*-debug
groups.exclude = etl
sync.group.offsets.enabled = TRUE
replication.policy.separator = _
replication.factor = 1
""",
    "elsewhere": """clusters = a, b
config.providers = file
config.providers.file.class = org.apache.kafka.common.config.provider.FileConfigProvider
a.bootstrap.servers = ${{file:{work}/elsewhere.txt:from}}
b.bootstrap.servers = ${{file:{work}/elsewhere.txt:to}}
a->b.enabled = true
a->b.topics = ${{file:{work}/elsewhere.txt:topics}}
replication.factor = 1
""",
    "latest": """clusters = a, b
a.bootstrap.servers = {source}
b.bootstrap.servers = {target}
a->b.enabled = true
a->b.topics = orders,events-.*
a.consumer.auto.offset.reset = latest
replication.factor = 1
""",
    "no settings": """clusters = a, b
a.bootstrap.servers = {source}
b.bootstrap.servers = {target}
a->b.enabled = true
a->b.topics = payments
a->b.sync.topic.configs.enabled = false
sync.group.offsets.enabled = false
emit.checkpoints.enabled = true
replication.factor = 1
""",
    "some settings": """clusters = a, b
a.bootstrap.servers = {source}
b.bootstrap.servers = {target}
a->b.enabled = true
topics = payments, inventory.raw
config.properties.exclude = retention.ms, max\\\\.message.*
replication.factor = 1
emit.heartbeats.enabled = false
emit.checkpoints.enabled = false
""",
    "own lists": """clusters = a, b
a.bootstrap.servers = {source}
b.bootstrap.servers = {target}
a->b.enabled = true
topics.exclude = orders.*,.*[.]internal
groups.exclude = b.*
config.properties.exclude = cleanup.policy
a->b.sync.group.offsets.enabled = true
replication.factor = 1
""",
    "clients": """clusters = a, b
a.bootstrap.servers = {source}
b.bootstrap.servers = {target}
a.security.protocol = PLAINTEXT
a.consumer.max.poll.records = 50
a.consumer.fetch.max.bytes = 1048576
b.producer.batch.size = 1000
b.producer.compression.type = gzip
b.admin.request.timeout.ms = 20000
a->b.enabled = true
a->b.topics = "orders", payments
a->b.refresh.topics.enabled = true
a->b.sync.group.offsets.enabled = true
replication.factor = 1
""",
}
# These have the most in common with the others.
MOST_TELLING = ("windows", "defaults", "continued")


class MirrorMakerFilesTest(MirrorTestCase):
    properties = ("log.cleaner.backoff.ms=200",)

    @classmethod
    def set_up_topics(cls):
        create = cls.driver.create_topic
        create("orders", [[1]] * 3, retention_ms=86_400_000)
        create("payments", [[1]] * 2, cleanup_policy="compact", max_message_bytes=2_000_000, min_insync_replicas=1)
        create("inventory.raw", [[1]], retention_ms=-1, compression_type="zstd", segment_bytes=1 << 20)
        for topic in ("inventory_eu", "events-app", "events-debug", "events.internal", "dr.loop", "audit.replica", "__hidden", "empty"):
            create(topic, [[1]])
        for topic in ("orders", "payments", "inventory.raw", "inventory_eu", "events-app", "events-debug", "events.internal", "dr.loop"):
            cls.driver.produce(topic, 90, keys=90)
        for group, topic in (("billing", "orders"), ("billing", "payments"), ("etl", "events-app"), ("console-consumer-7", "orders")):
            cls.driver.commit_offset(topic, group, cls.driver.end_offsets(topic)[0])

    def what_is_there(self, mirror_maker):
        """Without what each mirror writes about itself."""
        found = mirror_maker.contents(self.target.bootstrap)
        return found and {"topics": {name: topic for name, topic in found["topics"].items() if not OWN_TOPICS.fullmatch(name)},
                          "groups": {name: offsets for name, offsets in found["groups"].items() if not OWN_GROUPS.fullmatch(name) and offsets}}

    def test_both_leave_the_same(self):
        mirror_maker = MirrorMaker(self.work / "mirror-maker.log")
        self.addCleanup(mirror_maker.close)
        (self.work / "elsewhere.txt").write_text(f"from={self.cluster.bootstrap}\nto={self.target.bootstrap}\ntopics=orders,empty\n")
        chosen = os.environ.get("SLIPSTREAM_MIRROR_MAKER_FILES", ",".join(MOST_TELLING))
        for style in FILES if chosen == "all" else chosen.split(","):
            with self.subTest(style):
                self.compare(mirror_maker, style)

    def test_the_mirror_takes_over_aborted_and_compacted_records(self):
        mirror_maker = MirrorMaker(self.work / "mirror-maker.log")
        self.addCleanup(mirror_maker.close)
        self.addCleanup(mirror_maker.clear, self.target.bootstrap)
        self.addCleanup(mirror_maker.clear, self.cluster.bootstrap, f"orders-.*|{OWN_TOPICS.pattern}")
        self.driver.create_topic("orders-aborted", [[1]])
        self.driver.produce_transactions("orders-aborted", [(5, True), (5, False)] * 2, "orders")
        self.create_compacted("orders-compacted", 8000)
        ends = {topic: self.driver.consume(topic, isolation="read_uncommitted")[0]["records"] for topic in ("orders-aborted", "orders-compacted")}

        def copied():
            return {topic: self.target.driver.end_offsets(topic)[0] for topic in self.target.driver.topics() if topic in ends}

        file = self.work / "takeover.properties"
        file.write_text(FILES["windows"].format(source=self.cluster.bootstrap, target=self.target.bootstrap) + QUICK)
        mirror_maker.start(file)
        wait_until(lambda: copied() == ends, lambda: f"{ends} at the target: {copied()}", 100, 0.5)
        forecast = self.check(EXIT_DONE, "mirror", "--config", file, "--dry-run").stderr
        [warning] = (line for line in forecast.splitlines() if "copies:" in line)
        self.assertRegex(warning, "copies: orders-compacted(, payments)?: the target's earlier records are not compared")
        mirror_maker.stop()

        # The cleaner now leaves 150 of the copied records at the source, one for each key that gets no new value.
        self.driver.produce("orders-compacted", 8000, size=150, keys=150, first=8000, properties={"batch.size": "8192"})
        self.wait_until_compacted("orders-compacted", 8000)
        self.driver.produce("orders-aborted", 3, first=100)
        later = {"orders-aborted": 3, "orders-compacted": self.driver.consume("orders-compacted")[0]["records"] - 150}
        self.check(EXIT_DONE, "mirror", "--config", file, "--until", "caught-up")
        self.assertEqual(copied(), {topic: ends[topic] + later[topic] for topic in ends})

    def compare(self, mirror_maker, style):
        file = self.work / f"{style.replace(' ', '-')}.properties"
        text = FILES[style].format(source=self.cluster.bootstrap, target=self.target.bootstrap, work=self.work)
        file.write_bytes((text + QUICK).encode())
        self.check(EXIT_DONE, "mirror", "--config", file, "--until", "caught-up")
        ours = wait_until(lambda: self.what_is_there(mirror_maker), "the contents of the target")
        mirror_maker.clear(self.target.bootstrap)
        mirror_maker.start(file)
        theirs = None

        def are_alike():
            nonlocal theirs
            theirs = self.what_is_there(mirror_maker)
            return theirs == ours

        try:
            wait_until(are_alike, "", 100, 0.5)
        except AssertionError:
            self.assertEqual(ours, theirs)
        finally:
            mirror_maker.stop()
            mirror_maker.clear(self.target.bootstrap)
            mirror_maker.clear(self.cluster.bootstrap, OWN_TOPICS.pattern)
