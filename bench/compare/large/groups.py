"""What consumer groups cost a mirror: thousands of them, a wide one, one that lags, and the transactions that it remembers for them."""

import signal
import time

from bench.compare.copies import MB
from bench.compare.json_batches import encode_batch, encode_record, events
from bench.compare.large.cluster import partitions_of
from bench.compare.large.job import Job, check_ends, expect
from bench.compare.large.records import TRANSACTION_RECORDS, small_batch, transaction
from bench.compare.large.testbed import ROUND_TRIP_MS, SOURCE_HOST, TARGET_HOST, TOPIC_PARTITIONS, UNTIL_CAUGHT_UP, Testbed, mirror
from tests.support.delay_line import ProcessTraffic, far_address

GROUPS, WIDE_TOPICS = 5000, 2000
LAGGING_PARTITIONS, LAGGING_TRANSACTIONS = 20, 20_000
REMEMBERED_PARTITIONS, REMEMBERED_TRANSACTIONS = 1000, 4200
PASS_PAUSE_SECONDS = 1  # of a mirror, between two passes over the groups


def groups(bed: Testbed) -> None:
    """5,000 groups commit at once: the time until a far target has all their offsets"""
    names = [f"g{number}" for number in range(bed.scaled(GROUPS))]
    figures = bed.table(f"{len(names):,} groups of {TOPIC_PARTITIONS} partitions commit at once, with the target {ROUND_TRIP_MS} ms away", ["mirror"],
                        {"seconds": ".1f", "CPU-seconds": ".2f"}, has_rounds=True)
    stored = bed.store(partitions_of(1, TOPIC_PARTITIONS), [small_batch(bed.options.rounds + 2)])

    def copy_all(job: Job, offset: int) -> tuple[float, float]:
        def has_all() -> bool:
            while left and target.offsets(left[-1], stored.partitions[-1:]) == {offset}:
                left.pop()
            return not left

        def missing() -> list[str]:
            return [name for name in names if target.offsets(name, stored.partitions) != {offset}]

        job.send(signal.SIGSTOP)  # so that one pass sees all commits
        time.sleep(PASS_PAUSE_SECONDS)
        for name in names:
            source.commit(name, stored.partitions, offset)
        left, before = list(names), job.cpu()
        job.send(signal.SIGCONT)
        cost = job.wait_for(has_all, lambda: f"the offsets of {len(missing())} of {len(names)} groups"), job.cpu() - before
        expect("groups with other offsets", missing(), [])
        return cost

    with (bed.lead(stored) as source, bed.lead(hosts=[far_address(TARGET_HOST)]) as target,
          bed.start(mirror(source, target, "--group", "g.*")) as running):
        running.wait_for_ends(target, stored.ends())
        copy_all(running, 1)
        bed.line.set_round_trip(TARGET_HOST, ROUND_TRIP_MS)
        for number in range(bed.options.rounds):
            figures.add(["a pass"], *copy_all(running, number + 2))


def wide(bed: Testbed) -> None:
    """the mirror's CPU time for one commit of 20,000 partitions"""
    stored = bed.store(partitions_of(bed.scaled(WIDE_TOPICS), TOPIC_PARTITIONS), [small_batch(bed.options.rounds + 2)])
    figures = bed.table(f"One group commits {len(stored.partitions):,} partitions", ["mirror"],
                        {"CPU-seconds": ".2f", "seconds": ".1f", "CPU-seconds of a second without a commit": ".2f"}, has_rounds=True)
    with bed.lead(stored) as source, bed.lead() as target, bed.start(mirror(source, target, "--group", "g")) as job:
        job.wait_for_ends(target, stored.ends())
        for offset in range(1, bed.options.rounds + 2):
            idle = job.share_of_core(PASS_PAUSE_SECONDS)
            source.commit("g", stored.partitions, offset)
            before = job.cpu()
            seconds = job.wait_for(lambda: target.offsets("g", stored.partitions[::-len(stored.partitions) // 20]) == {offset}, "the offsets")
            cpu = job.cpu() - before
            job.wait_for(lambda: target.offsets("g", stored.partitions) == {offset}, "the offsets of all partitions")
            if offset > 1:  # the first commit creates the group
                figures.add(["until the target has the offsets"], cpu, seconds, idle)


def lagging(bed: Testbed) -> None:
    """what a mirror reads again for a group that is 5,000 transactions behind"""
    count = bed.scaled(LAGGING_TRANSACTIONS)
    stored = bed.store(partitions_of(1, LAGGING_PARTITIONS), transaction(events()[0]) * count)
    figures = bed.table(f"A group lags in {LAGGING_PARTITIONS} partitions with {count:,} transactions each, {stored.size / MB:.0f} MB in all, "
                        f"with the source {ROUND_TRIP_MS} ms away", ["commit", "transactions behind"],
                        {"seconds": ".1f", "CPU-seconds": ".2f", "MB read": ".1f", "records too early": ".0f"})

    def commit(job: Job, name: str, behind: int) -> None:
        def has_moved() -> bool:
            return min(target.offsets("g", stored.partitions)) > earlier

        bed.line.set_round_trip(SOURCE_HOST, ROUND_TRIP_MS)
        traffic, earlier, cpu = ProcessTraffic(bed.line, job.pid), max(target.offsets("g", stored.partitions)), job.cpu()
        traffic.received()
        source.commit("g", stored.partitions, (count - behind) * (TRANSACTION_RECORDS + 1))
        seconds = job.wait_for(lambda: (traffic.received(), has_moved())[1], "the offsets")  # the first call finds new sockets
        exact, found = (count - behind) * TRANSACTION_RECORDS, target.offsets("g", stored.partitions)
        figures.add([name, f"{behind:,}"], seconds, job.cpu() - cpu, traffic.received() / MB, exact - min(found))
        expect("offsets that skip records", [offset for offset in found if offset > exact], [])

    with bed.lead(stored, [far_address(SOURCE_HOST)]) as source, bed.lead() as target:
        with bed.start(mirror(source, target, "--group", "g")) as running:
            running.wait_for_ends(target, stored.ends())
            commit(running, "its first", count // 4 + 10)
            commit(running, "its next", count // 4)
            running.stop()
        with bed.start(mirror(source, target, "--group", "g")) as running:
            running.wait_for_progress("caught_up", LAGGING_PARTITIONS)
            commit(running, "after a restart of the mirror", 10)


def transactions(bed: Testbed) -> None:
    """the mirror's memory for each partition with transactions"""
    partitions = partitions_of(bed.scaled(REMEMBERED_PARTITIONS / TOPIC_PARTITIONS), TOPIC_PARTITIONS)
    figures = bed.table(f"{len(partitions):,} partitions with {REMEMBERED_TRANSACTIONS:,} tiny batches each", ["mirror"],
                        {"peak RSS MiB": ".0f", "more KB for each partition": ".0f", "CPU-seconds": ".1f"})
    plain = bed.store(partitions, [encode_batch([encode_record(number, b"") for number in range(TRANSACTION_RECORDS)])] * REMEMBERED_TRANSACTIONS)
    transactional = bed.store(partitions, transaction(b"") * REMEMBERED_TRANSACTIONS)
    peaks = []
    for name, stored, flags in (("no transactions", plain, []), ("each is a transaction", transactional, []),
                                ("each is a transaction, with --group", transactional, ["--group", ".*"])):
        with bed.lead(stored) as source, bed.lead() as target:
            cost = bed.run(mirror(source, target, *UNTIL_CAUGHT_UP, *flags))
            check_ends(target, stored.ends())
        peaks.append(cost.peak_mib)
        figures.add([name], cost.peak_mib, (cost.peak_mib - peaks[0]) * 2**20 / 1000 / len(partitions), cost.cpu_seconds)
