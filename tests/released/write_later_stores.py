"""Packs the kinds of stored data that write_log_dirs.py does not write. libslipstream.so.2 must lie beside the program.

    python3 -m tests.released.write_later_stores PROGRAM ARCHIVE.tar.xz        needs real Kafka (scripts/kafka install), cc and unshare

An archive never changes.

    log_dirs_5.tar.xz    fc9cbe7a (with embedded_broker.c as it was then)
"""

import shutil
import signal

from tests.released import write_log_dirs
from tests.released.embedded_broker import run_embedded_broker
from tests.released.program import CENTURY_MS
from tests.support.log_files import copied_end_offset
from tests.support.messages import PRODUCE, Message
from tests.support.program_runs import EXIT_DONE, wait_until
from tests.support.proxy import Call, Proxy
from tests.system.kafka.harness import write_config
from tests.system.kafka.kafka_cluster import KafkaCluster


class LaterWriter(write_log_dirs.Writer):
    def write_encrypted_backup(self) -> None:
        """Writes `encrypted`, its source `encrypted-source`, and three key files. The first restore point was written with
        `removed.key`, and has 10 records of `orders`. The second has 20. `wide` fills several sealed blocks."""
        _, source = self.serve("encrypted-source")
        removed, used, spare = (self.stored / f"{name}.key" for name in ("removed", "used", "spare"))
        for key_file in removed, used, spare:
            key_file.write_text(f"the {key_file.stem} key of a test, which protects nothing\n")
            key_file.chmod(0o600)
        source.create("orders")
        source.create("wide")
        source.put("wide", 0, [("key", "x" * 20_000)])
        source.produce("orders", 0, range(10))
        self.back_up(source.address, "encrypted", "--key-file", str(removed))

        backup = self.stored / "encrypted"
        (first_key,) = (backup / "keys").iterdir()
        for key_file in used, spare:
            self.check(EXIT_DONE, "backup", "key", "add", backup, "--key-file", removed, "--new-key-file", key_file)
        self.check(EXIT_DONE, "backup", "key", "remove", backup, "--key-file", used, "--id", first_key.name)
        source.produce("orders", 0, range(10, 20))
        source.commit("readers", "orders", 0, 15, retention_ms=CENTURY_MS)
        self.back_up(source.address, "encrypted", "--key-file", str(used))
        self.stop_all()

    def write_appends(self) -> None:
        """Writes the backup `lost`, with 50 records in each topic, and the cluster `appended`, which has lost them.

        finished      has a new record, and then an append of offsets 20 to 29
        interrupted   has a new record, and then an append that was killed after its first batch
        ranged        has a restore of offsets 5 to 44 that was killed after its first batch
        """
        proxy = Proxy()
        self.addCleanup(proxy.close)
        cluster = self.lead(self.stored / "appended", proxy=proxy).client
        topics = ("finished", "interrupted", "ranged")
        for topic in topics:
            cluster.create(topic)
            for first in range(0, 50, 10):
                cluster.put(topic, 0, [("k" * 150, str(number)) for number in range(first, first + 10)])
        self.back_up(proxy.address, "lost")
        for topic in topics:
            cluster.delete(topic)
        for topic in topics[:2]:
            cluster.create(topic)
            cluster.set(topic, "retention.ms", -1)
            cluster.put(topic, 0, [("key", "new")])

        def kill_after_a_batch(call: Call) -> Message:
            if not self.runs[-1].running:
                raise ConnectionError
            response = call.forward()
            self.runs[-1].kill()
            return response

        restore = ("restore", self.stored / "lost", "--target", proxy.address, "--property", "max.request.size=3000", "--topic")
        self.check(EXIT_DONE, *restore, "finished", "--append", "--from-offset", 20, "--to-offset", 30)
        proxy.rules = {PRODUCE: kill_after_a_batch}
        self.check(-signal.SIGKILL, *restore, "interrupted", "--append")
        self.check(-signal.SIGKILL, *restore, "ranged", "--from-offset", 5, "--to-offset", 45)
        self.keep_for_a_century(cluster)
        self.stop_all()

    def write_mirror_notes(self) -> None:
        """Writes the clusters `east` and `west`. Each topic has 20 records, and was last mirrored from east to west.

        orders     was only ever mirrored that way
        returned   was mirrored from west to east before; west had LogAppendTime
        late       was copied from offset 10 on
        chosen     keeps less in the west, by --topic-config
        followed   keeps less in the west, because the east has raised its retention since
        """
        (_, east), (_, west) = self.serve("east"), self.serve("west")
        west.create("returned")
        west.produce("returned", 0, range(10))
        self.check(EXIT_DONE, "mirror", "--source", west.address, "--target", east.address, "--topic", "returned", "--until", "caught-up")
        west.set("returned", "message.timestamp.type", "LogAppendTime")
        east.produce("returned", 0, range(10, 20))
        for topic in "orders", "late", "chosen", "followed":
            east.create(topic)
            east.set(topic, "retention.ms", CENTURY_MS)
            east.produce(topic, 0, range(20))

        mirror = ("mirror", "--source", east.address, "--target", west.address, "--until", "caught-up", "--topic")
        self.check(EXIT_DONE, *mirror, "orders,returned,late,followed", "--start-at", "late-0=10")
        self.check(EXIT_DONE, *mirror, "chosen", "--topic-config", f"retention.ms={CENTURY_MS}")
        for topic in "chosen", "followed":
            east.set(topic, "retention.ms", -1)
        for cluster in east, west:
            self.keep_for_a_century(cluster)
        self.stop_all()

    def write_uncopied(self) -> None:
        """Writes `uncopied`, where a failback has saved records 10 to 14 of `sales`. The cluster `standby` calls that topic `orders`."""
        (_, failed), (_, standby) = self.serve("failed"), self.serve("standby")
        failed.create("sales")
        failed.produce("sales", 0, range(10))
        mirror = ("mirror", "--until", "caught-up", "--topic", ".*")
        self.check(EXIT_DONE, *mirror, "--source", failed.address, "--target", standby.address, "--rename", "sales=orders")
        failed.produce("sales", 0, range(10, 15))
        self.check(EXIT_DONE, *mirror, "--source", standby.address, "--target", failed.address, "--rename", "orders=sales",
                   "--start-at", "common-end", "--uncopied-dir", self.stored / "uncopied")
        self.stop_all()
        shutil.rmtree(self.stored / "failed")

    def write_excuses(self) -> None:
        """Writes `trimmed` with follow, whose own retention has deleted the first 10 of the 20 records that `trimmed-source` has."""
        _, source = self.serve("trimmed-source")
        source.create("orders")
        source.put("orders", 0, [("key", "x" * 60_000)] * 10)
        source.put("orders", 0, [("key", "y" * 60_000)] * 10)
        log = self.stored / "trimmed" / "orders-0"
        self.start("follow", "--bootstrap-server", source.address, "--topic", "orders", "--log-dir", log.parent, "-X", "segment.bytes=1048576",
                   "-X", "retention.bytes=1000", "-X", "log.retention.check.interval.ms=100")
        wait_until(lambda: [int(path.stem) for path in log.glob("*.log")] == [10], lambda: f"{self.runs[-1]} has deleted a segment")
        self.stop_all()

    def write_embedded(self) -> None:
        """Writes `embedded1` and `embedded2`, the log dirs of one broker on the library, with its replica epochs."""
        log_dirs = [self.stored / "embedded1", self.stored / "embedded2"]
        printed = run_embedded_broker(self.work, log_dirs, "become kept 5", "become removed 3", "remove removed 3")
        assert printed[1:] == ["done"] * 3, printed

    def write_finished_link(self) -> None:
        """Writes `finished-link`, the log dir of a link that has promoted `orders` and ended, and that of its Kafka broker, `target`."""
        kafka = KafkaCluster(self.work / "kafka", 1)
        self.addCleanup(kafka.close)
        kafka.start()
        source = self.lead("link-source").client
        source.create("orders")
        source.set("orders", "retention.ms", -1)
        source.produce("orders", 0, range(20))
        config = write_config(self.stored, "finished-link", f"127.0.0.1:{kafka.port}", 2)
        link = self.start("mirror", "--mode", "link", "--source", source.address, "--target-config", config, "--topic", "orders")
        wait_until(lambda: copied_end_offset(kafka.data_dir(1) / "orders-0") == 20, lambda: f"{link} has copied all")
        self.check(EXIT_DONE, "mirror", "promote", "--target-config", config)
        assert link.wait() == EXIT_DONE, str(link)
        self.stop_all()
        config.unlink()
        kafka.stop_broker(1)
        kafka.data_dir(1).rename(self.stored / "target")

    def runTest(self) -> None:
        self.write_encrypted_backup()
        self.write_appends()
        self.write_mirror_notes()
        self.write_uncopied()
        self.write_excuses()
        self.write_embedded()
        self.write_finished_link()
        self.pack()


if __name__ == "__main__":
    write_log_dirs.main(LaterWriter(), __doc__)
