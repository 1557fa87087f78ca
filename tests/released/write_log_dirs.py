#!/usr/bin/env python3
"""Runs the program of a release, and packs what it has stored into an archive for the tests of later releases.

    python3 -m tests.released.write_log_dirs PROGRAM ARCHIVE.tar.xz        needs real Kafka (scripts/kafka install) and unshare

An archive never changes. For a new release write one with a new name, and add a subclass for it to each test class in
test_stored_*.py and tests/system/kafka/test_released_log_dirs.py.

    log_dirs.tar.xz      the first release: lead and follow (not written by this script)
    log_dirs_2.tar.xz    79ebcfd0: groups and settings as text, a cluster, a link (written by this script as it was then)
    log_dirs_3.tar.xz    a7fe40ca (written by this script as it was then)
    log_dirs_4.tar.xz    3eb8ffd6: also unfinished restores, key marks and repairs, a promoted topic
"""

import gzip
import os
import shutil
import signal
import sys
import tarfile
import unittest
from pathlib import Path

from tests.released.program import CENTURY_MS, DELETED_KEYS, KEPT_KEYS, KEYS_FLAGS, change_byte, object_with
from tests.support.api_keys import PRODUCE
from tests.support.client import BROKER, Client
from tests.support.log_files import copied_end_offset, read_log
from tests.support.messages import Message
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, EXIT_RUNTIME, ProgramTestCase, Slipstream, wait_until
from tests.support.proxy import Call, Proxy
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import Driver, KafkaCluster

GZIP_MAGIC = b"\x1f\x8b\x08"
# A backup stores the name of its machine.
ON_NEUTRAL_HOST = ("unshare", "--user", "--map-root-user", "--uts", "sh", "-c", 'hostname released && exec "$@"', "sh")


class Writer(ProgramTestCase):
    """Starts the processes as the tests do, but keeps what they stored."""

    archive: Path
    work: Path
    runs: list[Slipstream]

    @property
    def stored(self) -> Path:
        return self.work / "stored"

    def serve(self, name: str, *words: str) -> tuple[Slipstream, Client]:
        leader = self.lead(self.stored / name, *words)
        return leader, leader.client

    def driver(self, client: Client) -> Driver:
        driver = Driver(client.address, self.work / "driver.log")
        self.addCleanup(driver.close)
        return driver

    def stop_all(self) -> None:
        for started in reversed(self.runs):
            if started.running:
                assert started.terminate(60) == EXIT_DONE, str(started)

    def back_up(self, address: str, name: str, *words: str) -> str:
        """Adds a restore point, and returns its time."""
        run = self.check(EXIT_DONE, "backup", "--bootstrap-server", address, "--to", self.stored / name, "--until", "caught-up",
                         "--format", "json", *words, prefix=ON_NEUTRAL_HOST)
        return self.lines(run, "end")[0]["newest_moment"]

    def keep_for_a_century(self, client: Client) -> None:
        """The program asks the broker to keep its groups for ten years. The same offsets and texts, committed again, stay for a century."""
        for group in client.groups():
            for (topic, partition), (offset, text) in client.committed(group).items():
                client.commit(group, topic, partition, offset, text, retention_ms=CENTURY_MS)

    def write_single(self) -> None:
        """Writes `single` with lead, and its copy `followed` with follow."""
        _, client = self.serve("single")
        driver = self.driver(client)
        client.set("1", "log.cleaner.backoff.ms", 100, BROKER)
        client.set("1", "leader.replication.throttled.rate", 50_000_000, BROKER)
        driver.create_topic("orders", [[1]] * 2, retention_ms=CENTURY_MS, max_message_bytes=2000)
        driver.create_topic("latest", [[1]], cleanup_policy="compact", segment_ms=1, min_cleanable_dirty_ratio=0.01)
        driver.create_topic("idempotent", [[1]])
        driver.create_topic("deleted", [[1]], max_message_bytes=3000)
        for partition in (0, 1):
            client.produce("orders", partition, range(20))
        driver.read_in_group("orders", "readers", 40)
        client.commit("auditors", "orders", 0, 7, "replaced")
        client.commit("auditors", "orders", 0, 12, "a note")
        client.commit("patient", "orders", 1, 3, retention_ms=CENTURY_MS)
        client.delete_records("orders", 0, 5)
        driver.delete_topic("deleted")
        for first in (0, 10, 20):  # a segment each, because the call of the driver takes more than segment.ms
            client.produce("latest", 0, range(first, first + 10))
            driver.produce("idempotent", 10, size=20, first=first)
        wait_until(lambda: min(client.read("latest", 0)) == 10, "the first segment is compacted away")
        self.stop_all()
        _, client = self.serve("single")  # in the next leader epoch
        client.produce("orders", 0, range(20, 30))
        self.check(EXIT_DONE, "follow", "--bootstrap-server", client.address, "--topic", "orders", "--log-dir", self.stored / "followed",
                   "--until", "caught-up")
        self.stop_all()

    def write_cluster(self) -> None:
        """Writes `broker1` to `broker3`. Broker 3 is killed, and misses records, a deletion and a reassignment."""
        _, controller = self.serve("broker1", "--controller")
        brokers = {broker: self.serve(f"broker{broker}", "--join", controller.address, "--broker-id", str(broker)) for broker in (2, 3)}
        clients = {1: controller} | {broker: client for broker, (_, client) in brokers.items()}
        driver = self.driver(controller)
        driver.create_topic("shared", [[1, 2, 3], [2, 3, 1], [3, 1, 2]], min_insync_replicas=2, retention_ms=CENTURY_MS)
        driver.create_topic("deleted", [[1, 2, 3]])
        driver.create_topic("reassigned", [[1, 2]])

        def produce(topic: str, numbers: range) -> None:
            for index, partition in enumerate(controller.topics()[topic]):
                leader = clients[partition.leader]
                wait_until(lambda: leader.topics()[topic][index].leader == partition.leader, "the leader knows that it leads")
                leader.produce(topic, index, numbers)

        for topic in ("shared", "deleted", "reassigned"):
            driver.wait_for_full_isr(topic)
            produce(topic, range(20))
        controller.commit("auditors", "shared", 2, 17, "a note")
        brokers[3][0].process.send_signal(signal.SIGSTOP)
        driver.reassign("reassigned", [[1, 3]])  # while its session lasts
        brokers[3][0].kill()
        wait_until(lambda: all(each.isr == [1, 2] for each in controller.topics()["shared"]), "broker 3 has left the ISR")
        produce("shared", range(20, 30))
        driver.delete_topic("deleted")
        self.stop_all()

    def write_backup(self) -> None:
        """Writes `backup`, its source `backed-up`, and the times of its restore points in `restore-points`."""
        leader, client = self.serve("backed-up")
        driver = self.driver(client)
        driver.create_topic("pruned", [[1]])
        client.produce("pruned", 0, range(10))
        self.back_up(client.address, "backup")
        driver.delete_topic("pruned")

        driver.create_topic("orders", [[1]] * 2, retention_ms=CENTURY_MS, max_message_bytes=2000)
        driver.create_topic("deleted", [[1]])
        for topic, partition in (("orders", 0), ("orders", 1), ("deleted", 0)):
            client.produce(topic, partition, range(10))
        client.commit("readers", "orders", 0, 4, "first")
        times = [self.back_up(client.address, "backup")]
        # This leaves a note in horizon/: the restore point before is gone, and its objects wait for the next prune.
        prune = ("backup", "prune", self.stored / "backup", "--keep", "1s", "--format", "json")
        wait_until(lambda: self.lines(self.check(EXIT_DONE, *prune), "end")[0]["oldest_moment"] == times[0], "it is a second old")

        driver.create_topic("truncated", [[1]])
        client.produce("truncated", 0, range(10))
        client.produce("truncated", 0, range(10, 20))
        client.produce("orders", 0, range(10, 20))
        client.set("orders", "max.message.bytes", 3000)
        client.commit("readers", "orders", 0, 15, "second")
        client.commit("auditors", "orders", 1, 2)
        times.append(self.back_up(client.address, "backup"))

        driver.delete_topic("deleted")
        assert leader.terminate() == EXIT_DONE, str(leader)
        _, client = self.serve("backed-up", "--cut", "truncated:1")  # its last batch, so that the backup begins a branch
        client.produce("truncated", 0, range(10, 13))
        client.produce("orders", 1, range(10, 20))
        client.delete_records("orders", 0, 10)
        times.append(self.back_up(client.address, "backup"))
        (self.stored / "restore-points").write_text("".join(f"{time}\n" for time in times))
        # A backup adds further restore points while it waits whether a topic is really deleted.
        listed = self.lines(self.check(EXIT_DONE, "backup", "list", self.stored / "backup", "--format", "json"), "moment")
        (self.stored / "all-restore-points").write_text("".join(f"{line['moment']}\n" for line in listed if not line["marked"]))
        self.stop_all()

    def write_mirror(self) -> None:
        """Writes `mirror-source` and `mirror-target`. Record N of the source has offset N - 10 at the target."""
        (_, source), (_, target) = self.serve("mirror-source"), self.serve("mirror-target")
        self.driver(source).create_topic("orders", [[1]] * 2, retention_ms=CENTURY_MS)
        for partition in (0, 1):
            source.produce("orders", partition, range(10))
            source.produce("orders", partition, range(10, 30))
            source.delete_records("orders", partition, 10)
        source.commit("readers", "orders", 0, 15)
        mirror = ("mirror", "--source", source.address, "--target", target.address, "--topic", "orders", "--group", "readers")
        self.check(EXIT_DONE, *mirror, "--until", "caught-up")

        # A second run is killed, so that the target has more of partition 0 than the stored position says.
        killed = self.start(*mirror)
        source.produce("orders", 0, range(30, 35))
        wait_until(lambda: target.offset("orders", 0) == 25, f"{killed} has copied the records", step=0.01)
        killed.kill()
        # The target keeps no record of partition 1, so that only the stored position tells where its copy ends.
        target.delete_records("orders", 1, 20)

        (group,) = (name for name in target.groups() if name.startswith("slipstream-mirror-positions."))
        for _, position in target.committed(group).values():
            assert position.split()[3:5] == ["30", "20"], f"the mirror stored a position before it was killed; run this again: {position}"
        self.keep_for_a_century(target)
        self.stop_all()

    def write_unfinished_restores(self) -> None:
        """Writes the backup `thirds`, and restores of it that broke off: the log dirs `unfinished` and `unfinished-with-hole`, and the
        cluster `unfinished-cluster`. Each third of `orders` is an object. A newer restore point has ten more records."""
        _, source = self.serve("thirds-source")
        source.create("orders")
        source.create("wide")
        source.put("wide", 0, [("key", "x" * 200_000)])
        for first in (0, 10, 20):
            source.produce("orders", 0, range(first, first + 10))
            source.commit("readers", "orders", 0, first + 5)
            self.back_up(source.address, "thirds", "--topic", "orders" if first < 20 else "orders|wide")
        restore = ("restore", self.stored / "thirds")
        second, third = (object_with(self.stored / "thirds", f"record {first} of") for first in (10, 20))
        change_byte(third)
        self.check(EXIT_DIVERGENCE, *restore, "--topic", "orders", "--log-dir", self.stored / "unfinished")
        change_byte(third)
        change_byte(second)

        def passes_the_damage() -> bool:
            """The restore ends when `wide` exceeds the limit, which may happen first."""
            log_dir = self.stored / "unfinished-with-hole"
            shutil.rmtree(log_dir, ignore_errors=True)
            self.check(EXIT_RUNTIME, *restore, "--log-dir", log_dir, "--accept-gaps", prefix=["prlimit", "--fsize=100000"])
            return b"record 29 of" in read_log(log_dir / "orders-0")

        wait_until(passes_the_damage, "a restore with a hole")
        _, target = self.serve("unfinished-cluster")
        self.check(EXIT_DIVERGENCE, *restore, "--topic", "orders", "--target", target.address)
        self.keep_for_a_century(target)
        change_byte(second)
        source.produce("orders", 0, range(30, 40))
        self.back_up(source.address, "thirds")
        self.stop_all()
        shutil.rmtree(self.stored / "thirds-source")

    def write_keys(self) -> None:
        """Writes `keys-source` with four compacted topics, their mirrored copies in `keys-target`, and `keys-followed` with follow.

        marked        the copies have missed the tombstones of DELETED_KEYS, and have the mark
        repaired      the same, and then a repair has removed these keys
        interrupted   the same, but the repair was killed after its first batch
        whole         offsets after the end of the copies are compacted away, but all tombstones are there
        """
        proxy = Proxy()
        self.addCleanup(proxy.close)
        _, source = self.serve("keys-source", "--property", "log.cleaner.backoff.ms=100")
        _, target = self.serve("keys-target", "--advertise", proxy.address)
        proxy.connect_to(int(target.address.split(":")[1]))
        missing = ("marked", "repaired", "interrupted")
        mirror = ("mirror", "--source", source.address, "--target", proxy.address, *KEYS_FLAGS, "--until", "caught-up")
        follow = ("follow", "--bootstrap-server", source.address, "--log-dir", self.stored / "keys-followed", "--until", "caught-up")

        def compact(topic: str, records: list[tuple[str, str | None]]) -> None:
            """Writes the records, and waits until the first one is gone."""
            offset = source.put(topic, 0, records)

            def is_gone() -> bool:
                source.put(topic, 0, [("filler", "")])
                return offset not in source.read(topic, 0)

            wait_until(is_gone, f"the cleaner has removed offset {offset} of {topic}")
            source.set(topic, "min.compaction.lag.ms", CENTURY_MS)

        for topic in (*missing, "whole"):
            source.create(topic)
            for key, value in (("cleanup.policy", "compact"), ("segment.ms", 100), ("min.cleanable.dirty.ratio", 0.01),
                               ("delete.retention.ms", 1 if topic in missing else CENTURY_MS)):
                source.set(topic, key, value)
            for name in KEPT_KEYS + DELETED_KEYS:
                source.put(topic, 0, [(name, "old")])
        self.check(EXIT_DONE, *mirror, "--topic", ".*")
        self.check(EXIT_DONE, *follow, "--topic", "marked|whole")
        for topic in missing:
            compact(topic, [(name, None) for name in DELETED_KEYS])
        compact("whole", [(KEPT_KEYS[0], "replaced"), (KEPT_KEYS[0], "new")])
        self.check(EXIT_DONE, *follow, "--topic", "marked")
        self.check(EXIT_DONE, *mirror, "--topic", "|".join(missing), "--repair-keys", "repaired")
        end = target.offset("interrupted", 0)

        def kill_after_a_batch(call: Call) -> Message:
            response = call.forward()
            if target.offset("interrupted", 0) > end:
                self.runs[-1].kill()
            return response

        proxy.rules = {PRODUCE: kill_after_a_batch}
        self.check(-signal.SIGKILL, *mirror, "--topic", "interrupted", "--repair-keys", "interrupted")
        self.keep_for_a_century(target)
        self.stop_all()

    def write_link(self, target: KafkaCluster) -> None:
        """Writes `link`, and its source `source`. The link copies `orders`, and has promoted `moved`."""
        _, source = self.serve("source")
        driver = self.driver(source)
        driver.create_topic("orders", [[1]] * 2, retention_ms=-1)
        driver.produce("orders", 200, size=20)
        driver.create_topic("moved", [[1]], retention_ms=-1)
        driver.produce("moved", 10, size=20)
        config = write_config(self.stored, "link", f"127.0.0.1:{target.port}", 2)
        self.start("mirror", "--mode", "link", "--source", source.address, "--target-config", config, "--topic", "orders|moved")
        for partition in (0, 1):
            for log_dir in (self.stored / "link", target.data_dir(1)):
                copy, end = log_dir / f"orders-{partition}", source.offset("orders", partition)
                wait_until(lambda: copied_end_offset(copy) == end, f"{copy} is complete")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config, "--topic", "moved")
        self.stop_all()
        config.unlink()

    def write_backup_of_kafka(self, kafka: KafkaCluster) -> None:
        """Writes `backup-of-kafka`. Unlike a backup of lead, it has transactions, __transaction_state and __consumer_offsets."""
        kafka.driver.create_topic("ledger", [[1]], retention_ms=-1)
        kafka.driver.produce_transactions("ledger", [(5, True), (3, False), (4, True)], "bookkeeper", size=20)
        wait_until(lambda: kafka.driver.end_offsets("ledger") == [15], "the last commit marker is written")
        kafka.driver.commit_offset("ledger", "readers", 6)
        self.back_up(kafka.bootstrap, "backup-of-kafka", "--topic", "ledger")

    def write_with_kafka(self) -> None:
        """Writes `target`, the log dir of a Kafka broker, and all that needs one."""
        kafka = KafkaCluster(self.work / "kafka", 1)
        self.addCleanup(kafka.close)
        kafka.start()
        self.write_backup_of_kafka(kafka)
        self.write_link(kafka)
        kafka.stop_broker(1)
        kafka.data_dir(1).rename(self.stored / "target")

    def pack(self) -> None:
        def without_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
            member.uid = member.gid = 0
            member.uname = member.gname = ""
            return member

        for path in self.stored.rglob("*"):
            if path.is_file():
                content = path.read_bytes()
                if content.startswith(GZIP_MAGIC):  # the catalog of a backup
                    content = gzip.decompress(content)
                assert bytes(self.work) not in content, f"{path} names a directory of this machine"
        with tarfile.open(self.archive, "x:xz") as packed:
            for path in sorted(self.stored.iterdir()):
                packed.add(path, arcname=path.name, filter=without_owner)

    def runTest(self) -> None:
        self.write_single()
        self.write_cluster()
        self.write_backup()
        self.write_mirror()
        self.write_unfinished_restores()
        self.write_keys()
        self.write_with_kafka()
        self.pack()


def main(writer: Writer, usage: str | None) -> None:
    if len(sys.argv) != 3:
        sys.exit(usage)
    os.environ["SLIPSTREAM"] = str(Path(sys.argv[1]).resolve())
    writer.archive = Path(sys.argv[2]).resolve()
    if writer.archive.exists():
        sys.exit(f"{writer.archive} exists, and an archive never changes; choose another name")
    result = unittest.TextTestRunner().run(unittest.TestSuite([writer]))
    sys.exit(0 if result.wasSuccessful() else 1)


if __name__ == "__main__":
    main(Writer(), __doc__)
