"""Real applications that tests move between clusters: Kafka Streams, Kafka Connect, and a consumer that keeps its offsets itself."""

import copy

from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until
from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, Driver, fetched_jars

VERSION = "4.3.1"  # a release that has connect-file on Maven Central
PATIENCE_SECONDS = 180

STREAMS = {
    "application.id": "app", "processing.guarantee": "exactly_once_v2",
    "statestore.cache.max.bytes": 0,  # each order gives a total
    "repartition.purge.interval.ms": 200,
    "transaction.timeout.ms": 120000, "consumer.fetch.max.wait.ms": 100}

WORKER = {
    "group.id": "connect-workers",
    "key.converter": "org.apache.kafka.connect.storage.StringConverter", "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    "config.storage.topic": "connect-configs", "config.storage.replication.factor": 1,
    "offset.storage.topic": "connect-offsets", "offset.storage.replication.factor": 1, "offset.storage.partitions": 1,
    "status.storage.topic": "connect-status", "status.storage.replication.factor": 1, "status.storage.partitions": 1,
    "plugin.discovery": "service_load",  # instead of a search through all jars
    "scheduled.rebalance.max.delay.ms": 0, "offset.flush.interval.ms": 500, "fetch.max.wait.ms": 100, "consumer.fetch.max.wait.ms": 100,
    # On a busy machine a sink must still get to commit when it stops, and the worker must stay in its group.
    "task.shutdown.graceful.timeout.ms": 120000, "offset.flush.timeout.ms": 120000, "session.timeout.ms": 60000}


class Applications(Driver):
    """A Driver that also runs the applications, at most one of each kind at a time. at() gives the same JVM for another cluster."""

    sources = ("ApplicationDriver", *Driver.sources)

    def __init__(self, bootstrap, work):
        options = (*SHORT_LIVED_JVM, f"-Djava.io.tmpdir={work}")  # RocksDB unpacks its library there
        super().__init__(bootstrap, work / "applications.log", options, fetched_jars("applications", VERSION))
        self._cluster = bootstrap

    def at(self, bootstrap):
        other = copy.copy(self)
        other._cluster = bootstrap
        return other

    def call(self, command, **arguments):
        return super().call(command, cluster=self._cluster, **arguments)

    def start_streams(self, state_dir, protocol="classic"):
        """The application "app" counts "orders" by key. For each order it writes "COUNT ORDER" to "totals"."""
        self.call("start_streams", settings={**STREAMS, "state.dir": str(state_dir), "group.protocol": protocol})

    def stop_streams(self):
        if not self.call("stop_streams", wait=True):
            raise AssertionError(f"Kafka Streams does not stop; log: {self._log.name}")

    def abandon_streams(self):
        """For an application that has lost its cluster, and so cannot stop cleanly."""
        self.call("stop_streams", wait=False)

    def start_worker(self):
        """It runs the connectors that it finds in the cluster. Returns the address of its REST interface."""
        address = f"http://127.0.0.1:{free_port_range(1)}"
        self.call("start_worker", settings={**WORKER, "listeners": address})
        return address

    def create_file_sink(self, topic, file):
        self.call("create_connector", settings={"name": "files", "connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
                                                "topics": topic, "file": str(file)})

    def stop_worker(self):
        self.call("stop_worker")

    def read_from(self, topic, offsets, records):
        """offsets: {"PARTITION": the next offset to read}. Returns the values of this many records, and the offsets after them."""
        read = self.call("read_from", topic=topic, offsets=offsets, records=records)
        return read["values"], read["offsets"]

    def read_in_share_group(self, topic, group):
        self.call("alter_config", type="GROUP", name=group, configs={"share.auto.offset.reset": "earliest"})
        self.call("read_shared", topic=topic, group=group)

    def groups(self):
        """{NAME: "Classic", "Streams" or "Share"}"""
        return self.call("groups")

    def commits(self, group):
        """{"TOPIC-PARTITION": [offset, metadata]}"""
        return self.call("commits", group=group)

    def clear(self):
        """Deletes all groups and topics."""
        self.call("delete_groups")
        self.delete_all_topics()
        wait_until(lambda: not self.topics(), "a cluster without topics", PATIENCE_SECONDS)
