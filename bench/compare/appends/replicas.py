"""Runs three replicas, and measures one round. Replica 1 leads, and has the writers.

All programs take the arguments DIRECTORY ID FIRST_PORT DURABLE BYTES IN_FLIGHT PARTITIONS, and reach their peers at PEER_HOST.
With fewer writes in flight than partitions, the writers in C++ and Go take the partitions in turns. The programs read one command a line,
and exit at the end of their input. Each response is a line that begins with a count:
the leader's acknowledged writes, or the writes that a follower has.

  count         only responds
  write         starts the writes; each acknowledgement starts the next one
  record, stop  begin and end the window in which the leader records latencies
  finish        ends the writes, and waits for those in flight; the response also has the median and the p99, in nanoseconds
"""

import contextlib
import os
import pathlib
import select
import subprocess
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from bench.compare.appends.fsyncs import can_count_fsyncs, counting_fsyncs
from bench.compare.comparison import process_cpu, settle
from bench.compare.replication.cluster import LeftOut
from bench.compare.replication.results import Figures
from bench.compare.replication.testbed import new_directory
from bench.compare.replication.trial import Trial
from tests.support.delay_line import delay_line, far_address, what_is_missing
from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until

RATE, MEDIAN, P99, CPU, LEADER_CPU, FSYNCS = COLUMNS = (
    "writes/s", "median, us", "p99, us", "CPU us/write", "leader CPU us/write", "fsyncs/1,000 writes")
MEMORY_DIRECTORY = "/dev/shm"
WARM_UP_SECONDS, WINDOW_SECONDS, FSYNC_SECONDS = 0.5, 2.5, 0.3
JOURNAL_BEGIN_SECONDS = 4
PAYLOAD_BYTES_PER_SECOND = 300e6  # a faster contender gets shorter windows, so that its logs fit into the memory
RESPONSE_SECONDS_MAX = 300  # dragonboat takes minutes to start 1,000 shards on a slow disk


class Load(NamedTuple):
    is_durable: bool
    payload_bytes: int
    in_flight: int  # of all partitions together
    partitions: int
    round_trip_ms: int = 0

    def log_bytes(self, seconds: float) -> float:
        """Estimates how far all three logs can grow, if each write takes at least 0.1 ms."""
        return 3 * seconds * min(self.in_flight * self.payload_bytes / 1e-4, PAYLOAD_BYTES_PER_SECOND)


class Programs(NamedTuple):
    leader: pathlib.Path
    follower: pathlib.Path
    variables: Mapping[str, str] = {}


class Replica:
    def __init__(self, process: subprocess.Popen[str], log: pathlib.Path) -> None:
        self._process, self._log = process, log
        self.pid = process.pid

    def ask(self, command: str) -> list[int]:
        assert self._process.stdin and self._process.stdout
        with contextlib.suppress(BrokenPipeError):  # the missing response reports it
            print(command, file=self._process.stdin, flush=True)

        is_ready = select.select([self._process.stdout], [], [], RESPONSE_SECONDS_MAX)[0]
        if not is_ready or not (line := self._process.stdout.readline()):
            raise RuntimeError(f"replica {self._log.stem} has not responded to '{command}': {self._log.read_text()[-1000:]}")
        return [int(word) for word in line.split()]

    def count(self, command: str = "count") -> int:
        return self.ask(command)[0]


@contextlib.contextmanager
def peer_host(directory: pathlib.Path, load: Load) -> Iterator[str]:
    if not load.round_trip_ms:
        yield "127.0.0.1"
        return
    if missing := what_is_missing():
        raise LeftOut(missing)
    with delay_line(directory) as line:
        line.set_round_trip(1, load.round_trip_ms)
        yield far_address(1)


@contextlib.contextmanager
def running_replica(programs: Programs, directory: pathlib.Path, number: int, host: str, first_port: int, load: Load) -> Iterator[Replica]:
    command = [str(word) for word in (programs.leader if number == 1 else programs.follower, directory / str(number), number, first_port,
                                      int(load.is_durable), load.payload_bytes, load.in_flight, load.partitions)]
    log = directory / f"{number}.err"
    with open(log, "w") as errors:
        process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, text=True,
                                   env=os.environ | {**programs.variables, "PEER_HOST": host})
    try:
        yield Replica(process, log)
    finally:
        process.kill()
        process.communicate()


def keep_writing(leader: Replica, load: Load, seconds: float) -> None:
    """Returns after this time, or once the leader has written the bytes that PAYLOAD_BYTES_PER_SECOND allows for it."""
    end = time.monotonic() + seconds
    count_max = leader.count() + seconds * PAYLOAD_BYTES_PER_SECOND / load.payload_bytes
    while (left := end - time.monotonic()) > 0 and leader.count() < count_max:
        time.sleep(min(left, 0.1))


def wait_for_journals(directory: pathlib.Path, replicas: int, begin_seconds: float) -> None:
    """A broker makes its journal once, after many syncs, and is slow meanwhile. Under some loads it never begins one."""
    def count(pattern: str) -> int:
        return len(list(directory.glob(f"**/slipstream-journal/{pattern}")))

    end = time.monotonic() + begin_seconds
    wait_until(lambda: count("*.journal") == replicas or (time.monotonic() > end and not count("*.tmp")), "the journals", step=0.05)


def time_window(replicas: Sequence[Replica], load: Load, seconds: float) -> Figures:
    leader = replicas[0]
    first, began, cpu_before = leader.count("record"), time.monotonic(), [process_cpu(replica.pid) for replica in replicas]
    keep_writing(leader, load, seconds)
    wait_until(lambda: leader.count() > first + load.in_flight, "a write in the window")

    writes, ended = leader.count("stop") - first, time.monotonic()
    cpu_us = [(process_cpu(replica.pid) - before) * 1e6 for replica, before in zip(replicas, cpu_before)]
    return {RATE: writes / (ended - began), CPU: sum(cpu_us) / writes, LEADER_CPU: cpu_us[0] / writes}


def count_fsyncs(replicas: Sequence[Replica], load: Load, seconds: float) -> Figures:
    leader = replicas[0]
    with counting_fsyncs([replica.pid for replica in replicas]) as stop_counting:
        first = leader.count()
        keep_writing(leader, load, seconds)
        wait_until(lambda: leader.count() > first + 2 * load.in_flight, "a write that began while fsyncs were counted")
        writes, fsyncs = leader.count() - first, stop_counting()

    if not fsyncs:
        raise RuntimeError(f"{writes} durable writes were acknowledged without an fsync")
    return {FSYNCS: 1000 * fsyncs / writes}


def measure_round(trial: Trial, programs: Programs, load: Load) -> Figures:
    """Starts from empty logs. Fails unless both followers end with exactly the acknowledged writes."""
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(new_directory(trial.directory if load.is_durable else MEMORY_DIRECTORY))
        host = stack.enter_context(peer_host(directory, load))
        first_port = free_port_range(3)
        leader, *followers = replicas = [stack.enter_context(running_replica(programs, directory, number, host, first_port, load))
                                         for number in (1, 2, 3)]
        for replica in replicas:
            replica.count()  # it listens then
        settle(load.log_bytes(trial.seconds(WARM_UP_SECONDS + WINDOW_SECONDS)))

        leader.count("write")
        first_writes = 3 * max(load.in_flight, load.partitions)  # a log's first write creates files
        wait_until(lambda: all(replica.count() > first_writes for replica in replicas), "the first writes on each replica", step=0.02)
        keep_writing(leader, load, trial.seconds(WARM_UP_SECONDS))
        if load.is_durable and "STORE" not in programs.variables:
            wait_for_journals(directory, len(replicas), trial.seconds(JOURNAL_BEGIN_SECONDS))
        figures = time_window(replicas, load, trial.seconds(WINDOW_SECONDS))
        if load.is_durable and can_count_fsyncs(trial.directory):
            figures |= count_fsyncs(replicas, load, trial.seconds(FSYNC_SECONDS))

        acknowledged, median_ns, p99_ns = leader.ask("finish")
        wait_until(lambda: all(follower.count() == acknowledged for follower in followers),
                   lambda: f"{acknowledged} writes on the followers, which have {[follower.count() for follower in followers]}", step=0.02)
    return figures | {MEDIAN: median_ns / 1000, P99: p99_ns / 1000}
