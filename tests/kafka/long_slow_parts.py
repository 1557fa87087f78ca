"""`join` and a link name the one part that is slow. tests/http/test_slow_parts.py has the other commands."""

import itertools

from tests.kafka.harness import write_config
from tests.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.support.ports import free_port_range
from tests.support.slow_parts import BACKLOG, HTTP, SLOW_RATE, THROTTLE, SlowPartTestCase, slow_disk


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

    def test_a_throttle(self):
        run = self.join()
        self.cluster.driver.alter_topic(self.topic, follower_replication_throttled_replicas="*")
        self.cluster.driver.call("alter_config", type="BROKER", name=str(self.node), configs={"follower.replication.throttled.rate": str(SLOW_RATE)})
        self.assert_new_replica_is_limited_by(run, "throttle", "the throttle")


class LinkTest(BrokerTestCase):
    def link(self, *flags, source_proxy=None, prefix=(), **settings):
        source = self.lead("source", "--generate", f"{self.topic}:1:{BACKLOG}", "--broker-id", 70, proxy=source_proxy)
        return self.start_broker("mirror", "--mode", "link", "--source", source.address, "--target-config", self.config(**settings),
                                 "--topic", self.topic, *flags, prefix=prefix)

    def test_a_slow_source(self):
        proxy = self.slow_proxy()
        self.assert_limited_by(self.link(source_proxy=proxy), "source", "source broker 70", proxy.address)

    def test_a_slow_broker_of_the_target(self):
        port = free_port_range(1)
        run = self.link(listeners=f"PLAINTEXT://127.0.0.1:{port}", advertised_listeners=f"PLAINTEXT://{self.slow_proxy(port).address}")
        self.assert_limited_by(run, "target", "target broker 1", self.cluster.address(1))

    def test_a_slow_disk(self):
        self.assert_limited_by(self.link(prefix=self.slow_disk), "disk", "the disk")

    def test_a_throttle(self):
        self.assert_limited_by(self.link(*THROTTLE), "throttle", "the throttle")
