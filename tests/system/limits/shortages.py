"""The columns of the table of shortages. Each lasts as long as its context, and yields a pattern for what the worker must say."""

import contextlib
import resource
from collections.abc import Iterator

from tests.system.limits.workers import Broker, Mirror, Worker
from tests.system.threads.clients import produce_request, repeating
from tests.system.threads.crowds import MIB, NarrowClient, Trickle

CONTAINER_BYTES = 128 * MIB
# Only the process sees this limit, and the kernel does not enforce it. The table compares it with the peak.
IN_CONTAINER = ["unshare", "--mount", "sh", "-c",
                f'mount -t tmpfs none /sys/fs/cgroup && echo {CONTAINER_BYTES} > /sys/fs/cgroup/memory.max && exec "$@"', "-"]
TOO_MANY_MB = 160
TOO_SLOW = "no response within|transfers data too slowly"


@contextlib.contextmanager
def memory(worker: Worker) -> Iterator[str]:
    """More bytes arrive than the container has: unfinished requests at a broker, or records that a copy cannot pass on."""
    if isinstance(worker, Broker):
        with _unfinished_requests(worker):
            yield "large requests are waiting for space"
        return

    with _stalled_target(worker) if isinstance(worker, Mirror) else disk(worker) as words:
        worker.offer(TOO_MANY_MB * [1_000_000 * "x"])
        yield words


@contextlib.contextmanager
def _unfinished_requests(broker: Broker) -> Iterator[None]:
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(NarrowClient(broker.address, 60)) for _ in range(TOO_MANY_MB)]
        crowd = Trickle(connections, produce_request(broker.topic, 0, bytes(1_000_000))[:-1], MIB)
        with repeating([crowd.send], pause_seconds=0.02):
            yield


@contextlib.contextmanager
def _stalled_target(mirror: Mirror) -> Iterator[str]:
    mirror.target_line.passes_requests.clear()
    try:
        yield TOO_SLOW
    finally:
        mirror.target_line.passes_requests.set()


@contextlib.contextmanager
def disk(worker: Worker) -> Iterator[str]:
    """Another file takes every free block."""
    ballast = worker.disk.fill_completely()
    yield "KAFKA_STORAGE_ERROR" if isinstance(worker, Mirror) else "No space left on device"
    ballast.unlink()


@contextlib.contextmanager
def descriptors(worker: Worker) -> Iterator[str]:
    """The process keeps its descriptors, but gets no new one."""
    pid = worker.run.process.pid
    soft, hard = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, hard))
    if isinstance(worker, Mirror):  # it opens no files
        worker.line.cut()
    yield "Too many open files"
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (soft, hard))


@contextlib.contextmanager
def bandwidth(worker: Worker) -> Iterator[str]:
    """The line on which the worker fetches carries 8 kbit/s."""
    worker.line.bytes_per_second = 1000
    yield TOO_SLOW
    worker.line.bytes_per_second = None
