"""CPU time, and how much of it one thread takes: over TLS, for batches that must be split, and for millions of keys."""

import shutil

from bench.compare.brokers import LOCAL
from bench.compare.copies import GB, MB
from bench.compare.figures import Figures, in_turn
from bench.compare.json_batches import encode_batch, encode_record, json_batches
from bench.compare.large.cluster import partitions_of
from bench.compare.large.job import Cost, check_ends, expect
from bench.compare.large.records import GZIP, ZSTD, Stored, compacted, compressed, repeated, sealed
from bench.compare.large.testbed import OTHER_LABEL, THIS_LABEL, UNTIL_CAUGHT_UP, Testbed, mirror
from bench.compare.tls import Security, write_security
from tests.support.ports import free_port_range

PARTITIONS, SPLIT_PARTITIONS = 64, 4
SMALL_BYTES, LARGE_BYTES, HUGE_BYTES = 16_384, 100_000, 3_500_000  # of a batch, before compression
KEYS, BATCH_KEYS = 8_000_000, 10_000
COLUMNS = {"CPU-s/GB": ".1f", "times the other program": ".2f", "% on the busiest thread": ".0f", "MB/s": ".0f", "peak RSS MiB": ".0f"}


def add_round(figures: Figures, data: str, stored: Stored, costs: dict[str, dict[str, Cost]]) -> None:
    """`costs` has those of each command, by the label of the program."""
    for command in costs[THIS_LABEL]:
        for label in sorted(costs):
            cost, other = costs[label][command], costs[OTHER_LABEL][command] if OTHER_LABEL in costs.keys() - {label} else None
            figures.add([data, command + label], cost.cpu_seconds * GB / stored.size, cost.cpu_seconds / other.cpu_seconds if other else None,
                        100 * cost.busiest_thread, stored.size / MB / cost.seconds, cost.peak_mib)


def run_commands(bed: Testbed, label: str, security: Security, source: str, stored: Stored, only_mirror: bool) -> dict[str, Cost]:
    """Each copy is checked, a backup by its restore."""
    def run(*words: object) -> Cost:
        has_threads = label == THIS_LABEL and bed.options.threads
        return bed.run([*words, *(["--threads", bed.options.threads] if has_threads else [])], label)

    port, client, place = free_port_range(1), security.client_file, bed.path("backup")
    with bed.lead(tls=(port, security.server_file)) as cluster:
        target = f"{LOCAL}:{port}"
        both = ["--source", source, "--target", target, "--topic", "t.*", "--source-config", client, "--target-config", client]
        costs = {"mirror": run("mirror", *both, *UNTIL_CAUGHT_UP)}
        check_ends(cluster, stored.ends())
        if not only_mirror:
            costs["verify --records"] = run("verify", "--records", *both)
            costs["backup"] = run("backup", "--bootstrap-server", source, "--config", client, "--to", place, *UNTIL_CAUGHT_UP)
            costs["restore --target"] = run("restore", place, "--target", target, "--target-config", client, "--topic-prefix", "restored.")
            check_ends(cluster, stored.ends("restored."))
            shutil.rmtree(place)
    return costs


def cores(bed: Testbed) -> None:
    """CPU time per GB over TLS, and the share of the busiest thread, of mirror, verify, backup and restore"""
    threads = f", copy.threads={bed.options.threads}" if bed.options.threads else ""
    figures = bed.table(f"{PARTITIONS} partitions of JSON over SASL_SSL{threads}", ["batches", "command"], COLUMNS, has_rounds=True)
    security = write_security(bed.directory, secure=True)
    zstd, gzip = ([compressed(batch, codec) for batch in json_batches(SMALL_BYTES)] for codec in (ZSTD, GZIP))
    for data, batches, mb in (("100 KB", json_batches(LARGE_BYTES), 500), ("zstd of 16 KiB", zstd, 100),
                              ("zstd, compacted", list(map(compacted, zstd)), 40), ("gzip, compacted", list(map(compacted, gzip)), 30)):
        stored, port = bed.store(partitions_of(1, PARTITIONS), repeated(batches, bed.scaled(mb * MB) / PARTITIONS)), free_port_range(1)
        with bed.part(data), bed.lead(stored, tls=(port, security.server_file)):
            for number in range(bed.options.rounds):
                add_round(figures, data, stored, {label: run_commands(bed, label, security, f"{LOCAL}:{port}", stored, "compacted" in data)
                                                  for label in in_turn(bed.labels, number)})


def split(bed: Testbed) -> None:
    """CPU time per GB for compressed batches that exceed the target's max.request.size"""
    def copy(label: str) -> dict[str, Cost]:
        with bed.lead() as target:
            cost = bed.run(mirror(source, target, *UNTIL_CAUGHT_UP, "--property", f"target.max.request.size={limit}"), label)
            check_ends(target, stored.ends())
        return {"mirror": cost}

    batch = compressed(json_batches(HUGE_BYTES)[0], ZSTD)
    figures = bed.table(f"zstd batches of {len(batch) // 1000} KB", ["max.request.size", "command"], COLUMNS, has_rounds=True)
    stored = bed.store(partitions_of(1, SPLIT_PARTITIONS), [batch] * bed.scaled(2))
    with bed.lead(stored) as source:
        for limit in (len(batch) * 3 // 4, len(batch) // 10):
            for number in range(bed.options.rounds):
                add_round(figures, f"{limit // 1000} KB", stored, {label: copy(label) for label in in_turn(bed.labels, number)})


def keys(bed: Testbed) -> None:
    """verify and --repair-keys of a compacted partition with 8 million keys"""
    partitions, batches, placeholder = partitions_of(1, 1), bed.scaled(KEYS / BATCH_KEYS), b"######"
    figures = bed.table(f"One compacted partition with {batches * BATCH_KEYS:,} keys", ["command"],
                        {"CPU-seconds": ".1f", "seconds": ".1f", "peak RSS MiB": ".0f"})
    template = encode_batch([encode_record(number, b"value", key=placeholder + b"%04d" % number) for number in range(BATCH_KEYS)])
    with bed.lead() as source, bed.lead() as target:
        source.create(partitions, settings={"cleanup.policy": "compact"})
        for number in range(batches):
            source.produce(partitions, sealed(template.replace(placeholder, b"%06d" % number)))
        bed.run(mirror(source, target, *UNTIL_CAUGHT_UP))
        check_ends(target, source.ends(partitions))
        for name, words in (("verify --records", ["verify", "--records", f"kafka://{source.address}/t.*", f"kafka://{target.address}/t.*"]),
                            ("mirror --repair-keys --dry-run", mirror(source, target, "--repair-keys", "t.*", "--dry-run"))):
            with bed.start(words) as job:
                cost = job.finish()
            expect("a stale key", job.last_line("stale_key"), {})
            figures.add([name], cost.cpu_seconds, cost.seconds, cost.peak_mib)
