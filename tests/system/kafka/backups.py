"""What the tests of backups share: a bucket on a real S3 server, and reading what a restore has written."""

import json
import shutil
import struct

from tests.support.log_files import batches, read_log
from tests.support.program_runs import EXIT_DONE
from tests.system.kafka.harness import KafkaTestCase
from tests.system.kafka.kafka_cluster import KafkaCluster, kafka_script, new_cluster_id
from tests.tools.backup.s3_server import S3Server

TRANSACTIONAL, CONTROL = 0x10, 0x20
CODECS = ("gzip", "snappy", "lz4", "zstd")
LARGE = {"max.request.size": "11000000", "buffer.memory": "50000000"}
# What the source's brokers give a topic. Kafka calls the retention a default, although it comes from log.retention.hours.
OF_BROKERS = {"cleanup.policy": "delete", "delete.retention.ms": "86400000", "min.compaction.lag.ms": "0", "retention.bytes": "-1",
              "retention.ms": "31536000000"}


def with_environment(variables):
    """The prefix for a run of the program."""
    return ["env", *(f"{name}={value}" for name, value in variables.items())]


def committed_values(partition_dir):
    """The values that a read_committed consumer gets of a log with uncompressed batches of one record without a key. Fails if a
    transaction is open."""
    log = read_log(partition_dir)
    values, open_values = [], {}
    for at, _, size in batches(log):
        batch = log[at:at + size]
        (attributes,), (producer,) = struct.unpack_from(">h", batch, 21), struct.unpack_from(">q", batch, 43)
        assert attributes & TRANSACTIONAL and batch[57:61] == b"\0\0\0\1", (partition_dir, at)
        if not attributes & CONTROL:
            open_values.setdefault(producer, []).append(batch[67:-1].decode())
        elif batch[-9] == 1:  # the last byte of the key, before the value's length, its six bytes and the number of headers
            values += open_values.pop(producer, [])
        else:
            open_values.pop(producer, None)
    assert not open_values, f"{partition_dir} has open transactions: {open_values}"
    return values


class BackupTestCase(KafkaTestCase):
    """cls.cluster is the source."""

    def backup_args(self, location, *extra):
        return ["backup", "--bootstrap-server", self.cluster.bootstrap, "--to", location, *extra]

    def back_up(self, location, *extra):
        """Returns the time of the moment."""
        run = self.check(EXIT_DONE, *self.backup_args(location, "--until", "caught-up", "--format", "json", *extra))
        return self.lines(run, "end")[0]["newest_moment"]

    def moments(self, location):
        run = self.check(EXIT_DONE, "backup", "list", location, "--format", "json")
        return [json.loads(line) for line in run.stdout.splitlines() if json.loads(line)["type"] == "moment"]

    def restore(self, location, log_dir, *extra):
        shutil.rmtree(log_dir, ignore_errors=True)
        return self.check(EXIT_DONE, "restore", location, "--log-dir", log_dir, *extra)

    def new_cluster(self, name):
        """A broker that has its files, and is down."""
        new = KafkaCluster(self.work / name, 1, java_options=self.java_options)
        self.addCleanup(new.close)
        new.start()
        new.kill(1)
        return new

    def hand_over(self, new):
        format_log_dir(new, 1, new_cluster_id())
        self.check(EXIT_DONE, "hand-over", new.data_dir(1))
        new.start_broker(1)
        kafka_script("elect", "--bootstrap-server", new.address(1), "--election-type", "unclean", "--all-topic-partitions")


class S3BackupTestCase(BackupTestCase):
    """cls.s3 has the bucket "backups"."""

    @classmethod
    def set_up_class(cls):
        cls.s3 = S3Server(cls.work / "s3")
        cls.addClassCleanup(cls.s3.stop)
        cls.s3.start()
        cls.s3.create_bucket("backups")
        super().set_up_class()

    @classmethod
    def start(cls, *args, **options):
        return super().start(*args, **{"prefix": with_environment(cls.s3.environment()), **options})


def format_log_dir(cluster, broker, cluster_id):
    """With the meta.properties of the copy out of the way."""
    log_dir = cluster.data_dir(broker)
    (log_dir / "meta.properties").rename(log_dir / "meta.properties.old")
    kafka_script("run", "kafka.tools.StorageTool", "format", "--cluster-id", cluster_id, "--config", cluster.directory / f"{broker}.properties")
