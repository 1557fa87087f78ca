"""Packs tombstone bounds, configured topics, claims of topics and notes of damage. libslipstream.so.2 must lie beside the program.

    python3 -m tests.released.write_safeguards PROGRAM ARCHIVE.tar.xz        needs cc and unshare

An archive never changes.

    log_dirs_6.tar.xz    c6c76c53
"""

import shutil
import subprocess

from tests.released.archived_entry import FIRST_ENTRY, WITH_S3_LOGIN, serve_with_archived_entry
from tests.released.compacted_replicas import EAGER_CLEANER, ONE_COPY, TOMBSTONE, WITHOUT_BOUND, compact, wait_for_isr
from tests.released.embedded_broker import run_embedded_broker
from tests.released.program import CENTURY_MS, object_with
from tests.released.write_log_dirs import ON_NEUTRAL_HOST, Writer, main
from tests.support.api_keys import CREATE_TOPICS, METADATA
from tests.support.client import Client
from tests.support.kafka_wire import array, int8, int16, int32, string
from tests.support.program_runs import EXIT_DIVERGENCE, EXIT_DONE, ROOT, wait_until
from tests.support.proxy import Proxy


def create_compacted(leader: Client, topic: str, delete_retention_ms: int) -> None:
    """Creates the topic on brokers 1 and 2, and writes the keys `kept` and `deleted`."""
    wait_until(lambda: len(leader.call(METADATA, int32(-1) + int8(0))["brokers"]) == 2, "broker 2 has registered")

    settings = {"cleanup.policy": "compact", "segment.ms": 1, "min.cleanable.dirty.ratio": 0.01, "delete.retention.ms": delete_retention_ms,
                "flush.messages": 1}  # only flushed segments are compacted
    assignment = array([int32(0) + array([int32(1), int32(2)])])
    configs = array([string(key) + string(str(value)) for key, value in settings.items()])
    leader.call(CREATE_TOPICS, array([string(topic) + int32(-1) + int16(-1) + assignment + configs]) + int32(leader.timeout_ms) + int8(0))

    wait_for_isr(leader, [1, 2])
    leader.put(topic, 0, [("kept", "kept value"), ("deleted", "deleted value")])


class SafeguardWriter(Writer):
    def write_tombstone_bounds(self) -> None:
        """Writes the cluster of `leader` and `follower`, with three compacted topics. The follower has stopped first.

        held     the leader has compacted beyond a tombstone that the follower lacks, and its bound is below that tombstone
        whole    the leader has compacted records that the follower lacks, but delete.retention.ms is a century
        missed   the follower has once returned too late to a leader that sent no bound
        """
        proxy = Proxy()
        self.addCleanup(proxy.close)
        leader = self.lead(self.stored / "leader", "--controller", *EAGER_CLEANER, *ONE_COPY, proxy=proxy).client
        join = ("follower", "--join", leader.address, "--broker-id", "2", *EAGER_CLEANER)

        def stop_follower() -> None:
            assert self.runs[-1].terminate() == EXIT_DONE, str(self.runs[-1])
            wait_for_isr(leader, [1])

        self.serve(*join)
        create_compacted(leader, "missed", 1)
        stop_follower()
        compact(leader, "missed")
        proxy.rules = WITHOUT_BOUND
        self.serve(*join)[0].wait_for_output("may have missed tombstones")
        wait_for_isr(leader, [1, 2])
        stop_follower()

        def has_raised_bound() -> bool:
            compact(leader, "held")
            path = self.stored / "leader" / "held-0" / "slipstream-tombstones"
            return path.exists() and not path.read_text().startswith("bound=0 ")

        proxy.rules = {}
        self.serve(*join)
        create_compacted(leader, "whole", CENTURY_MS)
        create_compacted(leader, "held", 1)
        wait_until(has_raised_bound, "both replicas have compacted")
        stop_follower()
        for topic in "held", "whole":
            leader.put(topic, 0, [TOMBSTONE])
            compact(leader, topic)
        self.stop_all()

    def write_configured_topics(self) -> None:
        """Writes `configured`, the log dir of a broker on the library. `by-id` and `named` had settings, `unset` had none. Each has a record."""
        steps = ["configure-id by-id retention.ms=-1", "configure named retention.ms=-1"]
        for topic in "by-id", "named", "unset":
            steps += [f"become {topic} 1", f"append {topic} old"]
        printed = run_embedded_broker(self.work, [self.stored / "configured"], *steps)
        assert printed[1:] == ["done"] * len(steps), printed

    def write_claims(self) -> None:
        """Writes the clusters `claiming` and `claimed`. A mirror has copied 10 records of each topic.

        own      was empty at the target
        merged   had somebody else's record at the target
        """
        (_, source), (_, target) = self.serve("claiming"), self.serve("claimed")
        for topic in "own", "merged":
            for cluster in source, target:
                cluster.create(topic)
                cluster.set(topic, "retention.ms", -1)
            source.produce(topic, 0, range(10))
        target.put("merged", 0, [("key", "foreign")])

        self.check(EXIT_DONE, "mirror", "--source", source.address, "--target", target.address, "--topic", "own,merged",
                   "--start-at", "merged=beginning", "--until", "caught-up")
        self.keep_for_a_century(target)
        self.stop_all()

    def write_damage_notes(self) -> None:
        """Writes three backups with 20 records of `orders`.

        noted-by-prune   the first entry has changed, and only a prune has seen that
        bad-sector       a scrub could not read the first data object, and the backup has copied its records again
        archived         a scrub has found the first entry in the store's archive
        """
        source = self.lead("damage-source").client
        source.create("orders")
        for first in 0, 10:
            source.produce("orders", 0, range(first, first + 10))
            self.back_up(source.address, "noted-by-prune")
        pruned, bad_sector, archived = (self.stored / name for name in ("noted-by-prune", "bad-sector", "archived"))
        for copy in bad_sector, archived:
            shutil.copytree(pruned, copy)

        (pruned / FIRST_ENTRY).write_bytes(b"damaged")
        self.check(EXIT_DIVERGENCE, "backup", "prune", pruned, "--keep", "1d")

        recheck = ("backup", "--bootstrap-server", source.address, "--until", "caught-up", "--recheck", "--to")
        bad_disk = self.work / "bad_disk.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", bad_disk, ROOT / "tests" / "backup" / "bad_disk.c"], check=True)
        on_bad_disk = ("env", f"LD_PRELOAD={bad_disk}", f"BAD_PATH={object_with(bad_sector, 'record 0 of').resolve()}")
        # The backup stores its warnings, which name its absolute path. This one is the same on every machine.
        self.check(EXIT_DIVERGENCE, *recheck, "/proc/self/cwd/bad-sector", prefix=(*ON_NEUTRAL_HOST, "env", "-C", self.stored, *on_bad_disk))

        with serve_with_archived_entry(archived) as location:
            self.check(EXIT_DIVERGENCE, *recheck, *location, prefix=(*ON_NEUTRAL_HOST, *WITH_S3_LOGIN))
        self.stop_all()

    def runTest(self) -> None:
        self.write_claims()
        self.write_damage_notes()
        self.write_tombstone_bounds()
        self.write_configured_topics()
        self.pack()


if __name__ == "__main__":
    main(SafeguardWriter(), __doc__)
