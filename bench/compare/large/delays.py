"""Appends records that carry the time, and finds out when a consumer of the target gets them."""

import concurrent.futures
import contextlib
import random
import re
import threading
import time
from collections.abc import Callable, Iterator, Sequence

from bench.compare.json_batches import encode_batch, encode_record
from bench.compare.large.cluster import PATIENCE_SECONDS, Cluster, Partition, Response, by_topic, produce_request
from tests.support.api_keys import FETCH
from tests.support.kafka_wire import WireClient, int8, int32, int64, request
from tests.support.log_files import BATCH_HEADER, batches, last_offset

FETCH_WAIT_MS, FETCH_BYTES_MAX = 500, 8 << 20
RECORD_BYTES = 200
STAMP = re.compile(rb"sent at (\d+\.\d+)")
QUIET_PAUSE_SECONDS = (0.05, 0.15)  # random, so that no timer of the copier is in step with the records


def stamped_batch() -> bytes:
    return encode_batch([encode_record(0, f"sent at {time.monotonic():.6f}".encode().ljust(RECORD_BYTES))])


class Consumer:
    """Reads one partition. Its fetch is waiting at the broker from the start."""

    def __init__(self, client: WireClient, partition: Partition, offset: int) -> None:
        self._client, self._partition, self._offset = client, partition, offset
        self._send_fetch()

    def delays(self) -> list[float]:
        """Waits for the next response, and returns the age of its records in seconds."""
        response, now = Response(self._client.receive()), time.monotonic()
        response.numbers("i")  # throttle time
        next(response.partitions())
        if error := response.numbers("hqq")[0]:
            raise RuntimeError(f"the target refuses a fetch of {self._partition} with error code {error}")
        response.numbers(f"{2 * len(response.items())}q")  # aborted transactions
        log = response.field()
        for at, _, _ in batches(log):
            self._offset = last_offset(log[at:at + BATCH_HEADER]) + 1
        self._send_fetch()
        return [now - float(stamp) for stamp in STAMP.findall(log)]

    def _send_fetch(self) -> None:
        head = int32(-1) + int32(FETCH_WAIT_MS) + int32(1) + int32(FETCH_BYTES_MAX) + int8(0)
        self._client.send(request(FETCH, 4, head + by_topic([self._partition], int64(self._offset) + int32(FETCH_BYTES_MAX))))


@contextlib.contextmanager
def in_background(step: Callable[[], object]) -> Iterator[None]:
    """Repeats the step on another thread during the block. Its error is raised at the end."""
    def repeat() -> None:
        while not has_ended.is_set():
            step()

    has_ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        repeating = pool.submit(repeat)
        try:
            yield
        finally:
            has_ended.set()
        repeating.result()


@contextlib.contextmanager
def trickle(source: Cluster, partition: Partition, per_second: float) -> Iterator[None]:
    """Appends single records at even intervals. Each waits for the response to the one before, so none ages in a socket."""
    due = time.monotonic()

    def append() -> None:
        nonlocal due
        due += 1 / per_second
        time.sleep(max(0.0, due - time.monotonic()))
        client.call(produce_request([partition], stamped_batch(), acks=1))

    with source.connect_to_leader(partition) as client, in_background(append):
        yield


@contextlib.contextmanager
def watched_delays(target: Cluster, partition: Partition) -> Iterator[list[float]]:
    """Yields a list to which the delay of each record is added that arrives during the block."""
    found: list[float] = []
    end = target.ends([partition])[partition]
    with target.connect_to_leader(partition) as client:
        consumer = Consumer(client, partition, end)
        with in_background(lambda: found.extend(consumer.delays())):
            yield found


def first_delays(source: Cluster, target: Cluster, partitions: Sequence[Partition], prefix: str) -> list[float]:
    """Appends one record to each partition, after the one before has arrived. The copies have the prefix, and are complete."""
    found: list[float] = []
    for topic, index in partitions:
        copy = prefix + topic, index
        end = target.ends([copy])[copy]
        with target.connect_to_leader(copy) as client:
            consumer = Consumer(client, copy, end)
            time.sleep(random.uniform(*QUIET_PAUSE_SECONDS))
            with source.connect_to_leader((topic, index)) as producer:
                producer.send(produce_request([(topic, index)], stamped_batch(), acks=0))
                deadline = time.monotonic() + PATIENCE_SECONDS
                while not (delays := consumer.delays()):
                    if time.monotonic() > deadline:
                        raise AssertionError(f"a record of {topic}-{index} has not arrived within {PATIENCE_SECONDS} s")
        found += delays
    return found
