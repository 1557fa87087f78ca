"""What the tests of a link share: two real clusters, the link between them, and `promote`."""

import functools
import json
import subprocess
import urllib.request
from unittest import mock

from tests.support.api_keys import INIT_PRODUCER_ID
from tests.support.client import Client
from tests.support.kafka_wire import WireClient, int16, int32, request
from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_DONE, program, wait_until
from tests.support.record_batches import encode_batch
from tests.system.kafka.harness import write_config
from tests.system.kafka.joins import AUTHORIZER, MANY_SNAPSHOTS
from tests.system.kafka.mirrors import MirrorTestCase

OURS = 3
RIGHTS = {"authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"}
DAY_MS = 86_400_000


class LinkTestCase(MirrorTestCase):
    """cls.cluster is the source; cls.target has the brokers 1 and 2, and ours joins it."""

    target_brokers = 2
    shares_clusters = True

    def config(self, name, **settings):
        return write_config(self.work, name, f"127.0.0.1:{self.target.port}", OURS, **settings)

    def link(self, config, *topics, source=None, extra=()):
        run = self.start("mirror", "--mode", "link", "--source", source or self.cluster.bootstrap, "--target-config", config,
                         *(word for topic in topics for word in ("--topic", topic)), *extra)
        self.addCleanup(lambda: run.running and run.terminate())  # the next test may want its id
        run.wait_for_output(r"joined cluster \S+ as broker \d")
        return run

    def without_epochs(self, log):
        """The bytes of a log with the leader epoch of each batch set to 0: each cluster has its own."""
        log, at = bytearray(log), 0
        while at < len(log):
            log[at + 12:at + 16] = bytes(4)
            at += 12 + int.from_bytes(log[at + 8:at + 12], "big")
        return bytes(log)

    def begin_transaction(self, topic):
        """Writes 10 records to a new topic. Returns the producer, which commits them when its stdin is closed."""
        self.driver.create_topic(topic, [[1]])
        return self.start_transaction(self.cluster, topic, end=10)

    def start_transaction(self, cluster, topic, end):
        producer = subprocess.Popen([program(), "produce", "--bootstrap-server", cluster.bootstrap, "--topic", topic,
                                     "--producer-property", f"transactional.id={topic}", "--producer-property", "linger.ms=0"],
                                    stdin=subprocess.PIPE)
        producer.stdin.write(b"in a transaction\n" * 10)
        producer.stdin.flush()
        wait_until(lambda: cluster.driver.end_offsets(topic) == [end], lambda: f"the open transaction: {cluster.driver.end_offsets(topic)}")
        return producer

    def leave_transaction_open(self, topic):
        """As a producer does that dies."""
        producer = self.begin_transaction(topic)
        producer.kill()
        producer.wait()
        producer.stdin.close()

    def write_as(self, address, topic, producer_id):
        """Writes the first record of a producer: a client cannot choose its id."""
        Client(address).put_batch(topic, 0, encode_batch([(None, b"x")], 0, producer=(producer_id, 0, 0), is_transactional=False))

    def produce_without_ids(self):
        """For a test that compares end offsets, which promote raises if both clusters may have used a producer id."""
        for driver in self.driver, self.target.driver:
            self.enterContext(mock.patch.object(driver, "produce", functools.partial(driver.produce, properties={"enable.idempotence": "false"})))

    def new_producer_id(self, address):
        """A broker refuses while it waits for its next block of ids."""
        def ask():
            with WireClient(address) as broker:
                response = broker.call(request(INIT_PRODUCER_ID, 0, int16(-1) + int32(60_000)))
            found.append(int.from_bytes(response[-10:-2], "big", signed=True))
            return found[-1] >= 0

        found = []
        wait_until(ask, "a producer id")
        return found[-1]

    def assert_copied(self, topic, copy=None):
        """Every replica at the target has the source's bytes."""
        for partition in range(len(self.driver.leaders(topic))):
            name = f"{copy or topic}-{partition}"
            theirs = self.without_epochs(read_log(self.cluster.leader_dir(topic, partition)))
            for broker in range(1, self.target_brokers + 1):
                directory = self.target.data_dir(broker) / name

                def is_equal(directory=directory, theirs=theirs):
                    return directory.exists() and self.without_epochs(read_log(directory)) == theirs

                wait_until(is_equal, f"broker {broker} has all bytes of {name}")


class AuthorizedLinkTestCase(LinkTestCase):
    """The target has an authorizer: the brokers may do everything, also at ours."""

    properties = ("log.cleaner.backoff.ms=200",)
    target_properties = (MANY_SNAPSHOTS, *(f"{name}={value}" for name, value in RIGHTS.items()))

    def config(self, name, **settings):
        return super().config(name, **RIGHTS, **settings)

    def link(self, config, *topics, **options):
        # The next test has another log dir, and a link does not begin if copies are missing there that nobody else has whole.
        self.addCleanup(self.target.driver.delete_all_topics)  # once the link has ended
        return super().link(config, *topics, **options)


class TopicsTestCase(LinkTestCase):
    """The target deletes and compacts at once, the source never."""

    properties = ("log.cleaner.backoff.ms=3600000",)
    target_brokers = 1
    target_properties = ("log.cleaner.backoff.ms=200", "log.retention.check.interval.ms=200", "log.initial.task.delay.ms=0",
                         "broker.session.timeout.ms=6000")

    def setUp(self):
        super().setUp()
        self.target.driver.committed_offsets("any")  # else the link could die while it has partitions of a new __consumer_offsets

    def promote(self, config, *topics, expected=EXIT_DONE, extra=()):
        return self.check(expected, *self.promote_args(config, *topics), *extra)

    def promote_args(self, config, *topics):
        return ["mirror", "promote", "--target-config", config, *(word for topic in topics for word in ("--topic", topic))]

    def wait_until_caught_up(self, link, partitions):
        """A partition is caught up while it lacks the records of the last 5 seconds. Only "lag 0" says that none is left."""
        seen = len(link.stdout)
        wait_until(lambda: f"{partitions}/{partitions} partitions caught up, lag 0" in link.stdout[seen:], lambda: f"all records: {link}")

    def status_of(self, link):
        page = link.wait_for_output(r"status on http://(\S+)/")[1]
        with urllib.request.urlopen(f"http://{page}/status", timeout=30) as response:
            return json.load(response)

    def states_of(self, link):
        return {partition["partition"].rpartition("-")[0]: partition["state"] for partition in self.status_of(link)["partition_states"]}

    def assert_promoted(self, topic):
        wait_until(lambda: all(p["replicas"] == [1] for p in self.target.driver.describe(topic)), f"{topic} without the link's broker")
