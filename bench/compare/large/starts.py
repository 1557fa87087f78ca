"""Starts with thousands of partitions: of a link, of a mirror that was killed, and of a further mirror that shares the work."""

import contextlib
import random
import signal
import time
from collections.abc import Callable, Sequence

from bench.compare.large.cluster import Cluster, Partition, partitions_of
from bench.compare.large.job import Job, check_ends
from bench.compare.large.records import small_batch
from bench.compare.large.testbed import ROUND_TRIP_MS, SOURCE_HOST, TARGET_HOST, TOPIC_PARTITIONS, Testbed, mirror
from tests.support.delay_line import far_address

RESUMED_TOPICS, SHARED_TOPICS, MIRRORS = 1000, 100, 3
NOTES_GROUP = "slipstream-mirror-positions."
KILLS_MAX, OUTDATED_NOTES_MIN = 4, 0.9
WATCHED_PARTITIONS, RECORD_PAUSE_SECONDS = 100, 0.1
STANDSTILL_SECONDS, AFTERMATH_SECONDS = 0.5, 3


def link(bed: Testbed) -> None:
    """the start of a link of 10,000 far partitions into Kafka"""
    stored = bed.store(partitions_of(bed.scaled(bed.options.link_partitions / TOPIC_PARTITIONS), TOPIC_PARTITIONS), [small_batch()])
    count = len(stored.partitions)
    figures = bed.table(f"A link starts with {count:,} partitions, from {ROUND_TRIP_MS} ms away into a Kafka broker", ["link"],
                        {"CPU-seconds": ".1f", "for 10,000 partitions": ".1f", "seconds": ".0f", "peak RSS MiB": ".0f"})
    bed.line.set_round_trip(SOURCE_HOST, ROUND_TRIP_MS)
    with bed.lead(stored, [far_address(SOURCE_HOST)]) as source, bed.kafka() as target, bed.start_link(source, target) as job:
        for name, wait in (("until it has all records", lambda: job.wait_for_progress("records", count)),
                           ("until consumers of the target get them", lambda: job.wait_for_ends(target, stored.ends()))):
            wait()
            figures.add([name], job.cpu(), job.cpu() * 10_000 / count, job.seconds(), job.peak_mib())
        check_ends(target, stored.ends())


def resume(bed: Testbed) -> None:
    """a mirror of 10,000 far partitions starts again, after a clean stop and after a kill"""
    partitions = partitions_of(bed.scaled(RESUMED_TOPICS), TOPIC_PARTITIONS)
    figures = bed.table(f"A mirror starts again, until a new record of each of {len(partitions):,} partitions is at the target; "
                        f"both clusters are {ROUND_TRIP_MS} ms away", ["start"],
                        {"seconds": ".1f", "times after a clean stop": ".2f", "CPU-seconds": ".1f", "% of notes outdated": ".0f"}, has_rounds=True)

    def append() -> dict[Partition, int]:
        source.produce(partitions, small_batch())
        return source.ends(partitions)

    def catch_up(job: Job, ends: dict[Partition, int]) -> tuple[float, float]:
        job.wait_for_ends(target, ends)
        cost = job.seconds(), job.cpu()
        check_ends(target, ends)
        return cost

    def outdated_notes(ends: dict[Partition, int]) -> float:
        """Returns the share of the mirror's notes that are behind the target."""
        notes = target.commits(next(group for group in target.groups() if group.startswith(NOTES_GROUP)), partitions)
        return sum(offset < ends[partition] for partition, offset in zip(partitions, notes)) / len(partitions)

    def kill_before_its_notes(job: Job) -> float:
        """Returns the share of outdated notes. If the mirror has just stored many, it copies further records first."""
        for attempt in range(1, KILLS_MAX + 1):
            job.wait_for_ends(target, ends := append())
            job.send(signal.SIGSTOP)
            time.sleep(2 * ROUND_TRIP_MS / 1000)  # for notes that are under way
            if outdated_notes(ends) >= OUTDATED_NOTES_MIN or attempt == KILLS_MAX:
                break
            job.send(signal.SIGCONT)
        job.run.kill()
        return outdated_notes(ends)

    with bed.lead(hosts=[far_address(SOURCE_HOST)]) as source, bed.lead(hosts=[far_address(TARGET_HOST)]) as target:
        source.create(partitions)
        ends = append()
        with bed.start(mirror(source, target)) as job:
            catch_up(job, ends)
            job.stop()
        for host in (SOURCE_HOST, TARGET_HOST):
            bed.line.set_round_trip(host, ROUND_TRIP_MS)
        for _ in range(bed.options.rounds):
            outdated, ends = outdated_notes(ends), append()
            with bed.start(mirror(source, target)) as job:
                clean, cpu = catch_up(job, ends)
                figures.add(["after a clean stop"], clean, None, cpu, 100 * outdated)
                outdated = kill_before_its_notes(job)
            ends = append()
            with bed.start(mirror(source, target)) as job:
                killed, cpu = catch_up(job, ends)
                figures.add(["after a kill"], killed, killed / clean, cpu, 100 * outdated)
                job.stop()


def longest_pauses(source: Cluster, target: Cluster, partitions: Sequence[Partition], job: Job, is_over: Callable[[], object]) -> list[float]:
    """Keeps the partitions busy until a while after is_over(). Returns the longest time in which the copy of each got no record."""
    batch, ends, over_since = small_batch(), target.ends(partitions), 0.0
    grown, pauses = dict.fromkeys(partitions, time.monotonic()), dict.fromkeys(partitions, 0.0)

    def step() -> bool:
        nonlocal ends, over_since
        source.produce(partitions, batch)
        earlier, ends, now = ends, target.ends(partitions), time.monotonic()
        for partition in partitions:
            pauses[partition] = max(pauses[partition], now - grown[partition])
            if ends[partition] > earlier[partition]:
                grown[partition] = now
        over_since = over_since or (now if is_over() else 0)
        return bool(over_since) and min(grown.values()) > over_since + AFTERMATH_SECONDS

    job.wait_for(step, "the end of a rebalance", RECORD_PAUSE_SECONDS)
    return list(pauses.values())


def rebalance(bed: Testbed) -> None:
    """which partitions stand still when three mirrors get a new topic, or a fourth mirror"""
    partitions, new = partitions_of(bed.scaled(SHARED_TOPICS), TOPIC_PARTITIONS), partitions_of(1, 1, "t-new")
    watched = random.Random(0).sample(partitions, min(WATCHED_PARTITIONS, len(partitions)))
    figures = bed.table(f"{MIRRORS} mirrors share {len(partitions):,} partitions of a source {ROUND_TRIP_MS} ms away; {len(watched)} of them get "
                        f"a record every {RECORD_PAUSE_SECONDS} s", ["event"],
                        {f"% that stand still for {STANDSTILL_SECONDS} s": ".0f", "longest pause, seconds": ".1f"})

    def start() -> Job:
        return stack.enter_context(bed.start(mirror(source, target, "--group-id", "compare")))

    def have_shared(count: int) -> bool:
        shares = [job.last_line("progress").get("caught_up", 0) and job.last_line("progress")["partitions"] for job in jobs]
        return all(shares) and sum(shares) == count

    def watch(event: str, is_over: Callable[[], object]) -> None:
        pauses = longest_pauses(source, target, watched, jobs[0], is_over)
        figures.add([event], 100 * sum(pause > STANDSTILL_SECONDS for pause in pauses) / len(pauses), max(pauses))

    with bed.lead(hosts=[far_address(SOURCE_HOST)]) as source, bed.lead() as target, contextlib.ExitStack() as stack:
        source.create(partitions)
        source.produce(partitions, small_batch())
        bed.line.set_round_trip(SOURCE_HOST, ROUND_TRIP_MS)
        jobs = [start() for _ in range(MIRRORS)]
        jobs[0].wait_for_ends(target, source.ends(partitions))
        longest_pauses(source, target, watched, jobs[0], lambda: have_shared(len(partitions)))  # until the start is over
        watch("none", lambda: True)
        source.create(new)
        source.produce(new, small_batch())
        watch("a new topic", lambda: target.records(new))
        jobs.append(start())
        watch("a fourth mirror", lambda: have_shared(len(partitions) + 1))
        jobs[0].wait_for_ends(target, ends := source.ends(partitions + new))
        check_ends(target, ends)
