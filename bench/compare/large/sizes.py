"""Time and memory of each command with 5,000 partitions, and with ten times as many."""

import shutil
import time

from bench.compare.comparison import note
from bench.compare.large.cluster import Cluster, partitions_of
from bench.compare.large.job import Cost, check_ends, expect
from bench.compare.large.records import small_batch
from bench.compare.large.testbed import TOPIC_PARTITIONS, UNTIL_CAUGHT_UP, Testbed, backup, mirror

TOPICS, FACTOR = 500, 10
SETTLE_SECONDS = 7  # for the audit of a mirror's start


def measure(bed: Testbed, topics: int) -> tuple[dict[str, Cost], float, int]:
    """Each topic has a group. Returns the cost of each command, and the share of a core and the peak MiB of an idle mirror."""
    def run(name: str, words: list[object]) -> None:
        costs[name] = cost = bed.run(words)
        note(f"{len(stored.partitions):,} partitions: {name}: {cost.seconds:.1f} seconds, {cost.cpu_seconds:.1f} CPU-seconds, {cost.peak_mib} MiB")

    def check(copy: Cluster) -> None:
        check_ends(copy, stored.ends())
        expect("groups with other offsets", [group for group, read in groups.items() if copy.offsets(group, read) != {1}], [])

    stored, place = bed.store(partitions_of(topics, TOPIC_PARTITIONS), [small_batch(2)]), bed.path("backup")
    groups = {f"g{number}": stored.partitions[number * TOPIC_PARTITIONS:(number + 1) * TOPIC_PARTITIONS] for number in range(topics)}
    costs: dict[str, Cost] = {}
    with bed.lead(stored) as source:
        for group, read in groups.items():
            source.commit(group, read, 1)
        with bed.lead() as target:
            run("mirror", mirror(source, target, "--group", "g.*", *UNTIL_CAUGHT_UP))
            check(target)
            run("the audit, verify --complete", ["verify", "--complete", "--source", source.address, "--target", target.address, "--topic", "t.*"])
            with bed.start(mirror(source, target, "--group", "g.*")) as job:
                job.wait_for_progress("caught_up", len(stored.partitions))
                time.sleep(SETTLE_SECONDS)
                idle = job.share_of_core(bed.options.idle_seconds), job.peak_mib()
        run("backup", backup(source, place, *UNTIL_CAUGHT_UP))
    with bed.lead() as target:
        run("restore --target", ["restore", place, "--target", target.address])
        check(target)
    shutil.rmtree(stored.log_dir)
    return costs, *idle


def growth(bed: Testbed) -> None:
    """mirror, backup, restore and the audit with 5,000 and 50,000 partitions; an idle mirror of them"""
    few = bed.scaled(TOPICS)
    costs = bed.table(f"{FACTOR * few * TOPIC_PARTITIONS:,} partitions and {FACTOR * few:,} groups; the factors are beside a tenth of both",
                      ["command"], {"seconds": ".1f", "factor of seconds": ".1f", "CPU-seconds": ".1f", "factor of CPU": ".1f",
                                    "peak RSS MiB": ".0f", "factor of RSS": ".1f"})
    idle = bed.table(f"An idle mirror, for {bed.options.idle_seconds:g} s", ["partitions", "groups"], {"% of a core": ".1f", "peak RSS MiB": ".0f"})
    found = []
    for topics in (few, FACTOR * few):
        commands, share, peak_mib = measure(bed, topics)
        idle.add([f"{topics * TOPIC_PARTITIONS:,}", f"{topics:,}"], 100 * share, peak_mib)
        found.append(commands)
    for name, small in found[0].items():
        large = found[1][name]
        costs.add([name], large.seconds, large.seconds / small.seconds, large.cpu_seconds, large.cpu_seconds / small.cpu_seconds,
                  large.peak_mib, large.peak_mib / small.peak_mib)
