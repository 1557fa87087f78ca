"""What the real-Kafka tests share: a test case with a cluster. Runs of the program: tests/support/program_runs.py."""

import pathlib

from tests.support.log_files import position_of_batch, read_log
from tests.support.ports import free_port_range
from tests.support.program_runs import (
    EXIT_DONE,
    ProgramTestCase,
)
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, KafkaCluster
from tests.system.kafka.shared_clusters import SharedCluster

# A broker can register again only after its last session has expired, even if it stopped cleanly. Tests that restart brokers wait for that.
USUAL_SESSIONS = "broker.session.timeout.ms=6000"  # as scripts/kafka sets it
# For all other tests: load cannot get a live broker fenced.
LONG_SESSIONS = "broker.session.timeout.ms=30000"


def write_config(work, name, controllers, node, **settings):
    """The properties file of a Kafka broker, with the log dir work/NAME."""
    lines = {"process.roles": "broker", "node.id": node, "controller.listener.names": "CONTROLLER",
             "controller.quorum.bootstrap.servers": controllers,
             "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
             "listeners": f"PLAINTEXT://127.0.0.1:{free_port_range(1)}", "log.dirs": work / name,
             **{key.replace("_", "."): value for key, value in settings.items()}}
    path = work / f"{name}.properties"
    path.write_text("".join(f"{key}={value}\n" for key, value in lines.items()))
    return path


class KafkaTestCase(ProgramTestCase):
    """One cluster and one directory a class. A subclass says what it wants: brokers, properties, and set_up_topics()."""

    brokers = 1
    properties = ()
    java_options = SHORT_LIVED_JVM
    # True: classes of one process that ask for the same brokers and properties get the same cluster, one after the other. Each
    # finds no topics, but must leave no ACLs or settings of brokers.
    shares_clusters = False

    @classmethod
    def set_up_class(cls):
        cls.cluster = cls.running_cluster("kafka", cls.brokers, cls.properties)
        cls.driver = cls.cluster.driver
        cls.set_up_topics()

    @classmethod
    def running_cluster(cls, name, brokers, properties):
        """Returns a cluster that this class has until its end. A single broker has long sessions, unless `properties` say otherwise."""
        properties = (LONG_SESSIONS, *properties) if brokers == 1 else tuple(properties)
        if cls.shares_clusters:
            shared = SharedCluster.take(brokers, properties, cls.java_options)
            cls.addClassCleanup(lambda: shared.give_back(cls.failed))
            return shared.cluster
        cluster = KafkaCluster(cls.work / name, brokers, properties, cls.java_options)
        cls.addClassCleanup(cluster.close)
        cluster.start()
        return cluster

    @classmethod
    def set_up_topics(cls):
        """Runs once, after the cluster is up."""

    def follow_args(self, log_dir, *topics, bootstrap=None):
        return ["follow", "--bootstrap-server", bootstrap or self.cluster.bootstrap, "--log-dir", log_dir,
                *(word for topic in topics for word in ("--topic", topic))]

    def catch_up(self, log_dir, *topics, extra=(), seconds=120, bootstrap=None):
        return self.check(EXIT_DONE, *self.follow_args(log_dir, *topics, bootstrap=bootstrap), "--until", "caught-up", *extra, seconds=seconds)

    def verify(self, log_dir, topic_regex):
        return self.check(EXIT_DONE, "verify", f"kafka://{self.cluster.address(1)}/{topic_regex}", log_dir)

    def assert_same_bytes(self, topic, log_dir, starts=None):
        """Our .log bytes of every partition are the leader's, from the batch that holds its log start on to its end.

        `starts`: the log starts, where they are not 0."""
        for partition, first in enumerate(starts or [0] * len(self.driver.leaders(topic))):
            theirs = read_log(self.cluster.leader_dir(topic, partition))
            ours = read_log(pathlib.Path(log_dir) / f"{topic}-{partition}")
            start = position_of_batch(theirs, first)
            self.assert_equal_logs(f"{topic}-{partition}", ours, theirs[start:])

    def assert_equal_logs(self, name, ours, theirs):
        if ours == theirs:
            return
        at = next((i for i, (a, b) in enumerate(zip(ours, theirs)) if a != b), min(len(ours), len(theirs)))
        self.fail(f"{name}: {len(ours)} bytes here, {len(theirs)} at the leader, first difference at byte {at}")
