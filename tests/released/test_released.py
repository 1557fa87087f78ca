"""What the first release offered goes on working: its flags, settings, JSON fields and exit codes.

The lists hold what was there then. Nothing is taken off them; what came later has tests of its own.
"""

import json
import socket

from tests.released.program import ProgramTest, run

# Of each setting, values that were taken then.
LOG_SETTINGS = {
    "segment.bytes": ["1073741824", "1048576"],
    "segment.ms": ["604800000"],
    "index.interval.bytes": ["4096"],
    "cleanup.policy": ["delete", "compact", "compact,delete", "delete,compact"],
    "retention.ms": ["-1", "86400000"],
    "retention.bytes": ["-1", "1073741824"],
    "file.delete.delay.ms": ["60000"],
    "delete.retention.ms": ["86400000"],
    "min.compaction.lag.ms": ["0", "1000"],
    "max.compaction.lag.ms": ["9223372036854775807", "86400000"],
    "min.cleanable.dirty.ratio": ["0.5", "1"],
    "flush.messages": ["9223372036854775807", "1000"],
    "log.write.mode": ["auto", "direct", "dontcache", "buffered"],
    "log.cleaner.dedupe.buffer.size": ["134217728"],
    "log.cleaner.io.buffer.load.factor": ["0.9"],
    "log.cleaner.backoff.ms": ["15000"],
}
FOLLOW_SETTINGS = LOG_SETTINGS | {
    "gap.policy": ["stop", "restart"],
    "exclude.internal.topics": ["true", "false"],
    "replica.id": ["-1", "7"],
    "num.replica.fetchers": ["1", "4"],
    "replica.fetch.min.bytes": ["1", "1024"],
    "replica.fetch.max.bytes": ["33554432"],
    "replica.fetch.response.max.bytes": ["33554432", "1073741824"],
    "fetch.version.max": ["18", "12"],
    "replica.fetch.wait.max.ms": ["500"],
    "replica.fetch.backoff.ms": ["1000", "300000"],
    "failed.partition.backoff.max.ms": ["60000", "300000"],
    "replica.socket.receive.buffer.bytes": ["-1", "4194304"],
    "replica.high.watermark.checkpoint.interval.ms": ["5000"],
    "request.timeout.ms": ["30000"],
    "socket.connection.setup.timeout.ms": ["10000"],
    "metadata.max.age.ms": ["30000"],
    "client.id": ["slipstream", "a name"],
    "log.retention.check.interval.ms": ["300000"],
    "log.flush.mode": ["cached", "durable"],
    "throttle": ["50MB/s", "1.5GiB/s", "800000", "64kib"],
    "follower.replication.throttled.rate": ["50MB/s", "1048576"],
    "follower.replication.throttled.replicas": ["orders=*", "orders=0:7,1:7;other=*"],
    "replication.quota.window.num": ["11"],
    "replication.quota.window.size.seconds": ["1"],
    "replica.log.dirs": [r"orders-\d+:{dir}"],
    "num.replica.alter.log.dirs.threads": ["1", "3"],
    "replica.alter.log.dirs.io.max.bytes.per.second": ["50MB/s", "1048576"],
    "progress.interval.ms": ["1000", "250"],
    "bootstrap.timeout.ms": ["1"],
}

PROGRESS_FIELDS = {
    "type", "bytes", "records", "bytes_per_second", "records_per_second", "partitions", "caught_up", "delayed", "failed",
    "awaiting_leader", "moving", "lag", "throttled_bytes_per_second", "fetchers", "movers",
}  # fmt: skip
FETCHERS_FIELDS = {"max_lag", "min_fetch_rate", "failed_partitions", "dead_threads", "threads"}
THREAD_FIELDS = {"name", "leader", "host", "port", "dead", "requests_per_second", "bytes_per_second", "lanes"}
LANE_FIELDS = {"partitions", "left_out", "requests", "bytes"}
FOLLOW_END_FIELDS = {
    "type", "outcome", "caught_up", "bytes", "records", "seconds", "cpu_seconds", "partitions", "truncations",
    "truncated_offsets",
}  # fmt: skip
VERIFY_END_FIELDS = {
    "type", "outcome", "partitions", "batches", "records", "bytes", "begin_later_in_a", "begin_later_in_b", "seconds",
}  # fmt: skip
DIFFERENCE_FIELDS = {"type", "partition", "field", "a", "b", "offset"}


def json_lines(ended):
    return [json.loads(line) for line in ended.stdout.splitlines()]


class ReleasedTest(ProgramTest):
    def rounds_of(self, settings):
        """Every value of every setting at least once, as flags and as lines of a file."""
        for number in range(max(map(len, settings.values()))):
            yield {
                key: values[number % len(values)].replace("{dir}", str(self.dir / "copy"))
                for key, values in settings.items()
            }

    def test_settings_of_follow(self):
        with socket.socket() as nobody:
            nobody.bind(("127.0.0.1", 0))  # and does not listen: the settings were taken, the cluster is not there
            flags = ["--bootstrap-server", f"127.0.0.1:{nobody.getsockname()[1]}", "--topic", "orders"]
            flags += ["--log-dir", self.dir / "copy"]
            for number, settings in enumerate(self.rounds_of(FOLLOW_SETTINGS)):
                properties = [word for key, value in settings.items() for word in ("--property", f"{key}={value}")]
                config = self.dir / f"{number}.properties"
                for separator in ("=", ": ", " = "):
                    lines = [f"  {key}{separator}{value}" for key, value in settings.items()]
                    config.write_text("\n".join(["# a comment", "! another", "", *lines]) + "\n", encoding="utf-8")
                    with self.subTest(number=number, separator=separator):
                        ended = run("follow", *flags, "--config", config)
                        self.assertEqual(ended.returncode, 3, ended.stderr)
                with self.subTest(number=number):
                    ended = run("follow", *flags, *properties)
                    self.assertEqual(ended.returncode, 3, ended.stderr)

    def test_remote_storage_of_follow(self):
        with socket.socket() as nobody:
            nobody.bind(("127.0.0.1", 0))
            ended = run(
                "follow", "--bootstrap-server", f"127.0.0.1:{nobody.getsockname()[1]}", "--topic", "orders",
                "--log-dir", self.dir / "copy", "--property", "replica.id=7", "--property", "bootstrap.timeout.ms=1",
                "--property", f"remote.log.storage.dir={self.dir}",
            )  # fmt: skip
        self.assertEqual(ended.returncode, 3, ended.stderr)

    def test_settings_of_lead(self):
        for number, settings in enumerate(self.rounds_of(LOG_SETTINGS)):
            with self.subTest(number=number):
                config = self.dir / f"{number}.properties"
                config.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
                properties = [word for key, value in settings.items() for word in ("--property", f"{key}={value}")]
                leader = self.lead(f"lead-{number}", "--config", config, *properties)
                self.stop(leader)

    def test_flags_fields_and_exit_codes(self):
        first = self.lead(
            "leader", "--advertise", "localhost:9092", "--generate", "orders:2:1M", "--generate", "other:1:64K",
            "--generate-batch-bytes", "16384", "--generate-epochs", "2", "--segment-bytes", "1048576", "--auto-create",
        )
        address = first.address  # fmt: skip
        self.assertNotEqual(address, "")
        self.stop(first)
        leader = self.lead("leader", "--cut", "orders:64K", "--generate", "orders:2:1M")
        address = leader.address
        follow = ["follow", "--bootstrap-server", address, "--topic", "orders", "--topic", "oth.r"]
        follow += ["--log-dir", self.dir / "copy-1", "--log-dir", self.dir / "copy-2", "--until", "caught-up"]
        ended = run(*follow, "--format", "json", "--throttle", "50MB/s", "--property", "progress.interval.ms=10")
        self.assertEqual(ended.returncode, 0, ended.stderr)
        lines = json_lines(ended)
        end = lines[-1]
        self.assertLessEqual(FOLLOW_END_FIELDS, end.keys())
        self.assertEqual((end["type"], end["outcome"], end["partitions"]), ("end", "caught up", 3))
        progress = [line for line in lines if line["type"] == "progress"]
        self.assertTrue(progress)
        for line in progress:
            self.assertLessEqual(PROGRESS_FIELDS, line.keys())
            for fetchers in (line["fetchers"], line["movers"]):
                self.assertLessEqual(FETCHERS_FIELDS, fetchers.keys())
        threads = [thread for line in progress for thread in line["fetchers"]["threads"]]
        self.assertTrue(threads)
        for thread in threads:
            self.assertLessEqual(THREAD_FIELDS, thread.keys())
            self.assertLessEqual({"idle", "tail", "bulk"}, thread["lanes"].keys())
            for lane in thread["lanes"].values():
                self.assertLessEqual(LANE_FIELDS, lane.keys())
        self.assertEqual(run(*follow, "--format", "human").returncode, 0)

        copy = f"{self.dir / 'copy-1'},{self.dir / 'copy-2'}"
        same = run("verify", f"kafka://{address}/o.*", copy, "--format", "json")
        self.assertEqual(same.returncode, 0, same.stderr)
        end = json_lines(same)[-1]
        self.assertLessEqual(VERIFY_END_FIELDS, end.keys())
        self.assertEqual((end["type"], end["outcome"], end["partitions"]), ("end", "identical", 3))
        self.assertEqual(run("verify", self.dir / "leader", copy, "--format", "human").returncode, 0)

        other_address = self.lead("other", "--generate", "orders:2:2M", "--generate", "other:1:64K").address
        different = run("verify", f"kafka://{other_address}/o.*", copy, "--format", "json")
        self.assertEqual(different.returncode, 4, different.stderr)
        differences = [line for line in json_lines(different) if line["type"] == "difference"]
        self.assertTrue(differences)
        self.assertLessEqual(DIFFERENCE_FIELDS, set().union(*(line.keys() for line in differences)))

        for flags in ([], ["--deep"]):
            self.assertEqual(run("dump", self.dir / "leader", *flags).returncode, 0)
        self.assertEqual(run("dump", self.dir / "absent").returncode, 3)
        self.assertEqual(run("follow", "--bogus").returncode, 2)
        self.assertEqual(run("--version").returncode, 0)

        self.stop(leader)
