"""Real Flink and Spark, each in one JVM. They listen on 127.0.0.1, and ask no name server."""

import socket

from tests.system.kafka.kafka_cluster import SHORT_LIVED_JVM, Driver, fetched_jars

FLINK_VERSION, SPARK_VERSION = "2.2.0", "4.1.1"
HOST = "127.0.0.1"

FLINK = {
    "restart-strategy.type": "none", "heartbeat.timeout": "10min", "pekko.ask.timeout": "3min",
    "rest.bind-port": 0, **dict.fromkeys(("rest.address", "rest.bind-address", "jobmanager.rpc.address", "jobmanager.bind-host",
                                          "taskmanager.host", "taskmanager.bind-host"), HOST)}

SPARK = {"spark.ui.enabled": False, "spark.driver.host": HOST, "spark.driver.bindAddress": HOST, "spark.sql.shuffle.partitions": 1}


def java_options(work):
    (work / "hosts").write_text(f"{HOST} localhost {socket.gethostname()}\n")
    opened = (f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in ("java.lang", "java.lang.invoke", "java.nio", "java.util", "sun.nio.ch"))
    return (*SHORT_LIVED_JVM, "-Xmx1g", f"-Djava.io.tmpdir={work}", f"-Djdk.net.hosts.file={work}/hosts", *opened)


class Flink(Driver):
    sources = ("FlinkDriver", *Driver.sources)

    def __init__(self, work):
        super().__init__("", work / "flink.log", java_options(work), fetched_jars("flink", FLINK_VERSION))

    def start(self, cluster, prefix, savepoint=None, source_uid="source", sink_uid="sink", checkpoint_interval="500ms"):
        """The job counts "payments" in the group "flink", and writes "COUNT VALUE" to "totals". `prefix`: of its transactional ids."""
        settings = {**FLINK, "execution.checkpointing.interval": checkpoint_interval}
        if savepoint:
            settings["execution.state-recovery.path"] = savepoint
            settings["execution.state-recovery.ignore-unclaimed-state"] = True  # as by --allowNonRestoredState
        self.call("start", cluster=cluster, settings=settings, prefix=prefix, source_uid=source_uid, sink_uid=sink_uid)

    def failure(self):
        return self.call("failure")

    def stop(self, directory):
        """Returns the path of the savepoint."""
        return self.call("stop", directory=directory.as_uri())

    def cancel(self):
        self.call("cancel")

    def select(self, cluster, offsets):
        """Returns the values of "payments" that SQL reads with these scan.startup.specific-offsets."""
        return self.call("select", cluster=cluster, settings=FLINK, offsets=offsets)


class Spark(Driver):
    sources = ("SparkDriver", *Driver.sources)

    def __init__(self, work):
        super().__init__("", work / "spark.log", java_options(work), fetched_jars("spark", SPARK_VERSION))
        self._settings = {**SPARK, "spark.sql.warehouse.dir": str(work / "warehouse")}

    def collect(self, cluster, checkpoint, starting_offsets="earliest"):
        """Reads the new records of "payments" in one batch, and returns all values that the query of this checkpoint has read."""
        options = {"kafka.bootstrap.servers": cluster, "subscribe": "payments", "kafka.isolation.level": "read_committed",
                   "startingOffsets": starting_offsets}
        return self.call("collect", settings=self._settings, options=options, checkpoint=str(checkpoint))
