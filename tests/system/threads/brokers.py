"""Test cases with brokers on several threads: one `lead`, or `join` with two log dirs under a Kafka controller."""

import contextlib
import functools
import ssl

from bench.compare.replication.measuring import thread_times
from tests.support.api_keys import ALTER_PARTITION_REASSIGNMENTS
from tests.support.kafka_wire import WireClient, int32, request
from tests.support.messages import unsigned
from tests.support.ports import free_port_range
from tests.support.program_runs import ProgramTestCase, make_certificates, wait_until
from tests.support.retrying_client import RetryingClient
from tests.system.kafka.joins import JoinTestCase
from tests.system.kafka.ledger import Ledger
from tests.system.threads.clients import PATIENCE_SECONDS, Consumer, Producer, mixed_batches

PLAINTEXT, SSL, SASL_SSL = PROTOCOLS = ("PLAINTEXT", "SSL", "SASL_SSL")
USER, PASSWORD = "writer", "writer-secret"
NETWORK_THREADS = 4


def cpu_times(run, prefix):
    """Returns the CPU time of each thread whose name has this prefix, by the thread's id."""
    return {thread: time for (thread, name), time in thread_times(run.process.pid).items() if name.startswith(prefix)}


class Listeners:
    """A listener for each of PROTOCOLS. `certificates` is a directory of make_certificates."""

    def __init__(self, certificates):
        keystore = certificates / "keystore.pem"
        if not keystore.exists():
            keystore.touch(0o600)
            keystore.write_text((certificates / "server.key").read_text() + (certificates / "server.pem").read_text())

        self._context = ssl.create_default_context(cafile=certificates / "ca.pem")
        self._addresses = {protocol: f"127.0.0.1:{free_port_range(1)}" for protocol in PROTOCOLS}
        self.names = ",".join(f"{protocol}://{address}" for protocol, address in self._addresses.items())
        self.settings = {"ssl.keystore.location": keystore, "sasl.enabled.mechanisms": "PLAIN"}
        self.users = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_{USER}="{PASSWORD}";'

    def connect(self, protocol=PLAINTEXT, kind=WireClient):
        connection = kind(self._addresses[protocol], PATIENCE_SECONDS)
        if protocol != PLAINTEXT:
            connection.socket = self._context.wrap_socket(connection.socket, server_hostname="127.0.0.1")
        if protocol == SASL_SSL:
            connection.log_in(USER, PASSWORD)
        return connection


class LeadThreadsTestCase(ProgramTestCase):
    leaders_per_test = True

    @classmethod
    def set_up_class(cls):
        cls.certificates = make_certificates(cls.work / "certificates")

    def start_broker(self, threads=NETWORK_THREADS, syncs=False):
        self.listeners = Listeners(self.certificates)
        settings = {**self.listeners.settings, "sasl.jaas.config": self.listeners.users}
        config = self.work / "lead.properties"
        config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
        self.broker = self.lead("log", "--config", config, "--property", f"num.network.threads={threads}", listen=self.listeners.names,
                                syncs=syncs)

    def producer(self, topic, partition, protocol, shapes):
        connect = functools.partial(self.listeners.connect, protocol)
        return self.enterContext(contextlib.closing(Producer(self.broker.client, shapes, connect, topic, partition)))

    def consumer(self, topic, partition, protocol):
        return self.enterContext(contextlib.closing(Consumer(functools.partial(self.listeners.connect, protocol), topic, partition)))


class JoinThreadsTestCase(JoinTestCase):
    """Only the test moves leaders: sessions and the ISR outlast every pause."""

    brokers = 1
    properties = (f"broker.session.timeout.ms={1000 * PATIENCE_SECONDS}", f"replica.lag.time.max.ms={1000 * PATIENCE_SECONDS}",
                  "auto.leader.rebalance.enable=false")

    @classmethod
    def set_up_class(cls):
        cls.cluster = cls.running_cluster("kafka", cls.brokers, cls.properties)
        cls.certificates = make_certificates(cls.work / "certificates")
        cls.ledger = Ledger(cls.cluster.address(1))
        cls.admin = cls.enterClassContext(contextlib.closing(RetryingClient(cls.cluster.address(1))))

    def setUp(self):
        self.members, self.listeners, self.log_dirs = {}, {}, {1: [self.cluster.data_dir(1)]}  # by the broker's id

    def start_member(self, broker, log_dirs):
        listeners = Listeners(self.certificates)
        settings = {**listeners.settings, "ssl.keystore.type": "PEM", "listeners": listeners.names,
                    "listener.security.protocol.map": ",".join(["CONTROLLER:PLAINTEXT", *(f"{name}:{name}" for name in PROTOCOLS)]),
                    "log.dirs": ",".join(map(str, log_dirs)), "num.network.threads": NETWORK_THREADS,
                    "replica.lag.time.max.ms": 1000 * PATIENCE_SECONDS, "log.retention.check.interval.ms": 1000}
        config = self.config(f"broker{broker}", broker, **settings)
        config.write_text(f"{config.read_text()}listener.name.sasl_ssl.plain.sasl.jaas.config={listeners.users}\n")

        run = self.start("join", "--config", config, "--mode", "member")
        self.addCleanup(run.kill)
        self.members[broker], self.listeners[broker], self.log_dirs[broker] = run, listeners, log_dirs
        run.wait_for_output("joined cluster", PATIENCE_SECONDS)

    def partition_dir(self, broker, topic, partition):
        def find():
            return next((path for log_dir in self.log_dirs[broker] for path in log_dir.glob(f"{topic}-{partition}")), None)

        return wait_until(find, f"{topic}-{partition} at broker {broker}", PATIENCE_SECONDS)

    def leader(self, topic, partition):
        return self.ledger.describe(topic)[partition]["leader"]

    def elect(self, topic, partition, broker):
        """Returns once the controller has made the broker the leader."""
        def leads():
            self.ledger.elect_preferred(topic, partition)
            return self.leader(topic, partition) == broker

        replicas = sorted(self.ledger.describe(topic)[partition]["replicas"], key=lambda replica: replica != broker)
        no_tags, list_of_one = b"\0", unsigned(2)
        order = int32(partition) + unsigned(len(replicas) + 1) + b"".join(map(int32, replicas)) + no_tags
        topics = list_of_one + unsigned(len(topic) + 1) + topic.encode() + list_of_one + order + no_tags
        with WireClient(self.admin.address) as connection:
            connection.call(request(ALTER_PARTITION_REASSIGNMENTS, 0, no_tags + int32(30_000) + topics + no_tags))
        wait_until(leads, f"broker {broker} leads {topic}-{partition}", PATIENCE_SECONDS)

    def connect(self, topic, partition, protocol=PLAINTEXT, kind=WireClient):
        """Connects to the leader. Kafka's broker has only PLAINTEXT."""
        listeners = self.listeners.get(self.leader(topic, partition))
        return listeners.connect(protocol, kind) if listeners else kind(self.admin.address, PATIENCE_SECONDS)

    def producer(self, topic, partition, protocol=PLAINTEXT):
        connect = functools.partial(self.connect, topic, partition, protocol)
        return self.enterContext(contextlib.closing(Producer(self.admin, mixed_batches(), connect, topic, partition, follows_leader=True)))

    def consumer(self, topic, partition, protocol=PLAINTEXT):
        connect = functools.partial(self.connect, topic, partition, protocol)
        return self.enterContext(contextlib.closing(Consumer(connect, topic, partition, follows_leader=True)))
