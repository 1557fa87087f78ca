"""The rows of tests/tools/cli/http/test_slow_parts.py that need Kafka or strace, or take long. `join` has no throttle."""

import itertools

from tests.support.ports import free_port_range
from tests.support.slow_parts import BACKLOG, HTTP, SLOW_RATE, THROTTLE, SlowCopyTestCase, SlowPartTestCase, slow_disk
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster


class LogDirTest(SlowCopyTestCase):
    def test_a_slow_disk(self):
        self.assert_all_name(("follow", "restore-files"), "disk", "the disk", prefix=lambda command: slow_disk(self.files / command, "orders"))

    def test_a_replication_quota(self):
        quota = ("-X", f"follower.replication.throttled.rate={SLOW_RATE}", "-X", "follower.replication.throttled.replicas=orders=*")
        self.assert_all_name(("follow",), "throttle", "the throttle", flags=quota)


class BrokerTestCase(SlowPartTestCase):
    """Each test has a broker id and a topic of its own."""

    leaders_per_test = True
    nodes = itertools.count(3)

    @classmethod
    def set_up_class(cls):
        cls.cluster = KafkaCluster(cls.work / "kafka", 1, (), SHORT_LIVED_JVM, behind_proxies=True)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.start()

    def setUp(self):
        self.node = next(self.nodes)
        self.topic = f"orders{self.node}"
        self.slow_disk = slow_disk(self.work / self.topic, self.topic)

    def config(self, **settings):
        return write_config(self.work, self.topic, f"127.0.0.1:{self.cluster.port}", self.node, **settings)

    def start_broker(self, *arguments, prefix):
        run = self.start(*arguments, *HTTP, prefix=prefix)
        self.addCleanup(run.terminate)  # the next link must not place replicas here
        return run


class JoinTest(BrokerTestCase):
    def setUp(self):
        super().setUp()
        self.cluster.driver.create_topic(self.topic, [[1]])
        self.cluster.driver.produce(self.topic, 6400, size=10_000)

    def join(self, prefix=()):
        run = self.start_broker("join", "--config", self.config(), prefix=prefix)
        run.wait_for_output("joined cluster")
        return run

    def assert_new_replica_is_limited_by(self, *expected):
        self.cluster.driver.reassign(self.topic, [[1, self.node]])
        self.assert_limited_by(*expected)

    def test_a_slow_leader(self):
        proxy, = self.cluster.proxies
        proxy.bytes_per_second = SLOW_RATE
        self.addCleanup(setattr, proxy, "bytes_per_second", None)
        self.assert_new_replica_is_limited_by(self.join(), "source", "source broker 1", proxy.address)

    def test_a_slow_disk(self):
        self.assert_new_replica_is_limited_by(self.join(self.slow_disk), "disk", "the disk")


class LinkTest(BrokerTestCase):
    def link(self, *flags, source_proxy=None, prefix=(), **settings):
        source = self.lead("source", "--generate", f"{self.topic}:1:{BACKLOG}", proxy=source_proxy)
        return self.start_broker("mirror", "--mode", "link", "--source", source.address, "--target-config", self.config(**settings),
                                 "--topic", self.topic, *flags, prefix=prefix)

    def test_a_slow_source(self):
        proxy = self.slow_proxy()
        self.assert_limited_by(self.link(source_proxy=proxy), "source", "source broker 1", proxy.address)

    def test_a_slow_broker_of_the_target(self):
        port = free_port_range(1)
        run = self.link(listeners=f"PLAINTEXT://127.0.0.1:{port}", advertised_listeners=f"PLAINTEXT://{self.slow_proxy(port).address}")
        self.assert_limited_by(run, "target", "target broker 1", self.cluster.address(1))

    def test_a_slow_disk(self):
        self.assert_limited_by(self.link(prefix=self.slow_disk), "disk", "the disk")

    def test_a_throttle(self):
        self.assert_limited_by(self.link(*THROTTLE), "throttle", "the throttle")
