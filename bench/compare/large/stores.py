"""A backup and its restore with a store whose connections are slow, so that only more requests at once make them faster."""

import contextlib
import statistics

from bench.compare.copies import MB
from bench.compare.json_batches import json_batches
from bench.compare.large.cluster import partitions_of
from bench.compare.large.job import check_ends
from bench.compare.large.records import repeated
from bench.compare.large.slow_store import BUCKET, SlowStore, requests_at_once
from bench.compare.large.testbed import UNTIL_CAUGHT_UP, Testbed, backup

PARTITIONS, BATCH_BYTES, LATENCY_MS = 8, 100_000, 50
PLACE = f"s3://{BUCKET}/compare"


def back_up_and_restore(bed: Testbed, mb: int, connection_mb: int, *flags: str) -> None:
    stored = bed.store(partitions_of(1, PARTITIONS), repeated(json_batches(BATCH_BYTES), bed.scaled(mb * MB) / PARTITIONS))
    figures = bed.table(f"{stored.size / MB:.0f} MB, and a store with {LATENCY_MS} ms a request and {connection_mb} MB/s a connection", ["command"],
                        {"times a connection's rate": ".1f", "requests at once": ".0f", "MB a request": ".1f", "peak RSS MiB": ".0f"})
    with contextlib.closing(SlowStore(LATENCY_MS / 1000, connection_mb * MB)) as slow, bed.lead(stored) as source, bed.lead() as target:
        for name, words in ((" ".join(["backup", *flags]), backup(source, PLACE, *UNTIL_CAUGHT_UP, *flags)),
                            ("restore --target", ["restore", PLACE, "--target", target.address])):
            slow.transfers.clear()
            cost = bed.run([*words, *slow.flags])
            figures.add([name], stored.size / cost.seconds / slow.bytes_per_second, requests_at_once(slow.transfers),
                        statistics.mean(each.size for each in slow.transfers) / MB, cost.peak_mib)
        check_ends(target, stored.ends())


def store(bed: Testbed) -> None:
    """how many requests backup and restore have under way at a store with latency"""
    back_up_and_restore(bed, 250, 4)


def spool(bed: Testbed) -> None:
    """the same after a backup with --spool 2GiB, whose objects are larger"""
    back_up_and_restore(bed, 640, 10, "--spool", "2GiB")
