"""The rate of a mirror over bad lines: to one slow or silent broker of four, to 25 far brokers, and with packet loss."""

import contextlib
import signal
import statistics
import time
from collections.abc import Callable, Sequence

from bench.compare.brokers import LOCAL, unique
from bench.compare.copies import MB
from bench.compare.json_batches import json_batches
from bench.compare.large.cluster import Cluster, Partition, partitions_of
from bench.compare.large.job import Job
from bench.compare.large.records import Stored, repeated
from bench.compare.large.testbed import OTHER_LABEL, ROUND_TRIP_MS, SOURCE_HOST, TARGET_HOST, Testbed, mirror
from tests.support.delay_line import ProcessTraffic, far_address

BATCH_BYTES = 100_000
THROTTLE_MB, SLOW_MB, HEALTHY_SECONDS, TROUBLE_SECONDS = 40, 1, 4, 20
FAR_BROKERS, LONG_ROUND_TRIP_MS, WINDOW_WARM_UP_SECONDS, WINDOW_ROUND_TRIPS = 25, 500, 8, 4
LOSS, LOSS_WARM_UP_SECONDS, LOSS_SECONDS = 0.02, 20, 20


def large_topic(bed: Testbed, partitions: int, size: float) -> Stored:
    """Returns a topic that is too large to be copied during a case. It takes the memory of one partition."""
    return bed.store(partitions_of(1, partitions), repeated(json_batches(BATCH_BYTES), size / partitions))


def rates(counters: Sequence[Callable[[], float]], seconds: float) -> list[float]:
    """Returns how much each counter grows per second."""
    def read() -> list[tuple[float, float]]:
        return [(counter(), time.monotonic()) for counter in counters]

    before = read()
    time.sleep(seconds)
    return [(count - first) / (now - began) for (first, began), (count, now) in zip(before, read())]


def stop_and_check(bed: Testbed, jobs: Sequence[tuple[Job, Sequence[Partition]]], target: Cluster, stored: Stored) -> None:
    """Checks for each mirror that its partitions at the target have the records that it has counted, and that it had more to copy."""
    for job, _ in jobs:
        job.send(signal.SIGTERM)
    bed.heal_line()
    for job, partitions in jobs:
        job.finish()
        counted, ends = job.last_line("end")["records"], target.ends(partitions).values()
        if not 0 < counted <= sum(ends):
            raise AssertionError(f"the mirror has counted {counted} records, and the target has {sum(ends)}")
        if statistics.median(ends) >= stored.records_each:
            raise AssertionError("the mirror has reached the end of the topic, so its rate is too low")


def slow(bed: Testbed) -> None:
    """one of four target brokers is slow, or silent: the rate to the others"""
    figures = bed.table(f"A mirror with a throttle of {THROTTLE_MB} MB/s writes to four brokers; the first {TROUBLE_SECONDS} s of trouble with one",
                        ["that broker"], {"% of their rate that the others keep": ".0f", "% in the whole time": ".0f", "their MB/s before": ".1f"},
                        has_rounds=True)
    stored = large_topic(bed, 40, 4000 * MB)
    troubles = {f"takes {SLOW_MB} MB/s": lambda: bed.line.set_rate(TARGET_HOST, SLOW_MB * MB), "is silent": lambda: bed.line.set_loss(TARGET_HOST, 1)}
    with bed.lead(stored) as source:
        for name, begin in troubles.items():
            with bed.lead(hosts=[LOCAL] * 3 + [far_address(TARGET_HOST)]) as target:
                target.create(stored.partitions, brokers=[1, 2, 3, 4])
                others = [partition for partition in stored.partitions if partition[1] % 4 != 3]
                copied_mb = [lambda: target.records(others) * stored.record_bytes / MB]
                with bed.start(mirror(source, target, "--throttle", f"{THROTTLE_MB}MB/s")) as job:
                    job.wait_for(lambda: copied_mb[0]() > 2 * THROTTLE_MB, "the first records")
                    (healthy,) = rates(copied_mb, HEALTHY_SECONDS)
                    begin()
                    kept = [100 * rates(copied_mb, TROUBLE_SECONDS / bed.options.rounds)[0] / healthy for _ in range(bed.options.rounds)]
                    for percent in kept:
                        figures.add([name], percent, statistics.mean(kept), healthy)
                    stop_and_check(bed, [(job, stored.partitions)], target, stored)


def window(bed: Testbed) -> None:
    """the bytes that a round trip carries to 25 far brokers"""
    figures = bed.table(f"A mirror writes to {FAR_BROKERS} brokers; the round trip is {LONG_ROUND_TRIP_MS} ms, so that the cores are not the limit",
                        ["program"], {"MB a round trip": ".1f", "times the other program": ".1f", "peak RSS MiB": ".0f"}, has_rounds=True)
    stored, round_trip, other = large_topic(bed, 10 * FAR_BROKERS, 10_000 * MB), LONG_ROUND_TRIP_MS / 1000, 0.0
    with bed.lead(stored) as source:
        for label in reversed(bed.labels):
            with bed.lead(hosts=[LOCAL] + [far_address(TARGET_HOST)] * FAR_BROKERS) as target:  # the controller is near, and leads nothing
                target.create(stored.partitions, brokers=range(2, FAR_BROKERS + 2))
                bed.line.set_round_trip(TARGET_HOST, LONG_ROUND_TRIP_MS)
                with bed.start(mirror(source, target), label) as job:
                    job.wait_for(lambda: target.records(stored.partitions), "the first records", 0.2)
                    time.sleep(WINDOW_WARM_UP_SECONDS)
                    copied_mb = [lambda: target.records(stored.partitions) * stored.record_bytes / MB]
                    found = [rates(copied_mb, WINDOW_ROUND_TRIPS * round_trip)[0] * round_trip for _ in range(bed.options.rounds)]
                    for carried in found:
                        figures.add([f"slipstream mirror{label}"], carried, carried / other if other else None, job.peak_mib())
                    other = statistics.median(found)
                    stop_and_check(bed, [(job, stored.partitions)], target, stored)


def loss(bed: Testbed) -> None:
    """the rate from a far source when 2 % of the packets are lost; all rounds run at the same time"""
    figures = bed.table(f"The source is {ROUND_TRIP_MS} ms away, and the line loses {LOSS:.0%} of its packets, each with its burst; CUBIC, "
                        f"after {LOSS_WARM_UP_SECONDS} s", ["program"], {"MB/s": ".2f", "times the other program": ".1f"}, has_rounds=True)
    stored = large_topic(bed, 64, 1200 * MB)
    with bed.lead(stored, [far_address(SOURCE_HOST)]) as source, bed.lead() as target, contextlib.ExitStack() as stack:
        bed.line.set_congestion_control("cubic")
        bed.line.set_round_trip(SOURCE_HOST, ROUND_TRIP_MS)
        bed.line.set_loss(SOURCE_HOST, LOSS)
        labels = {unique("copy") + ".": label for label in bed.labels for _ in range(bed.options.rounds)}  # by the prefix of the copy
        jobs = [(stack.enter_context(bed.start(mirror(source, target, "--topic-prefix", prefix), label)), list(stored.ends(prefix)))
                for prefix, label in labels.items()]
        counters = [ProcessTraffic(bed.line, job.pid).received for job, _ in jobs]  # at the target, one response would be a step of seconds
        time.sleep(LOSS_WARM_UP_SECONDS)
        seconds = [rates(counters, 1) for _ in range(LOSS_SECONDS)]  # each reading finds new connections
        found = [(label, statistics.mean(each) / MB) for label, each in zip(labels.values(), zip(*seconds))]
        others = [rate for label, rate in found if label == OTHER_LABEL]
        for label, rate in found:
            figures.add([f"slipstream mirror{label}"], rate, rate / statistics.median(others) if others and label != OTHER_LABEL else None)
        stop_and_check(bed, jobs, target, stored)
