"""Measures the audit of 10,000 partitions and 1,000 groups, with both clusters 80 ms away. Needs root.

`slipstream lead` is each cluster, with Kafka's default socket buffers, behind the delay line of `far`. A topic has 10 partitions and a group.

  mirror   the audit that a running mirror does each minute; waits for that minute
  gate     `verify --complete` of the mirror's copy
  offsets  `verify --complete` of a copy that has the source's offsets and no notes of a mirror, as that of a link has

"in sequence" is the longest chain of requests of which each follows the response to the one before. Large messages take further round trips.
The CPU time of a running mirror includes its other work meanwhile.
"""

import argparse
import contextlib
import datetime
import json
import os
import pathlib
import tempfile
import time
import urllib.request
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from bench.compare.brokers import LOCAL, Broker, lead_broker, unique
from bench.compare.comparison import build_program, note, process_cpu, run_measured
from bench.compare.copies import running
from bench.compare.figures import Figures
from bench.compare.json_batches import json_batches
from tests.support.api_keys import FETCH, LIST_GROUPS
from tests.support.counting_proxy import CountingProxy, NotedRequest, round_trips_in_sequence
from tests.support.delay_line import DelayLine, delay_line, far_address, what_is_missing
from tests.support.ports import free_port_range
from tests.support.program_runs import program, wait_until

CASES = ("mirror", "gate", "offsets")
HOST = 2
PARTITIONS, BATCH_BYTES, BUFFER_BYTES = 10, 1000, 102_400
ITEMS_OF_TOPIC = PARTITIONS + 3  # with the topic itself, its settings and its group
AUDIT_PAUSE_SECONDS = 60  # as in audit/audit_watch.cc
PATIENCE_SECONDS = 600


class Cluster(NamedTuple):
    broker: Broker
    proxy: CountingProxy

    @property
    def address(self) -> str:
        return f"{far_address(HOST)}:{self.proxy.port}"


@contextlib.contextmanager
def cluster(directory: pathlib.Path, topics: int) -> Iterator[Cluster]:
    """Each partition gets two batches, and the topic's group has read one record of each."""
    with contextlib.closing(CountingProxy()) as proxy:
        proxy.set_buffers(BUFFER_BYTES)
        with lead_broker(directory, program(), host=far_address(HOST), advertised_port=proxy.port) as broker:
            proxy.server_port = broker.port
            batch = json_batches(BATCH_BYTES)[0]
            for number in range(topics):
                broker.create_topic(f"t{number}", PARTITIONS)
                for _ in range(2):
                    broker.produce(f"t{number}", [batch] * PARTITIONS)
                broker.commit(f"g{number}", f"t{number}", PARTITIONS, 1)
            yield Cluster(broker, proxy)


class Audits:
    def __init__(self, options: argparse.Namespace, directory: pathlib.Path, line: DelayLine, source: Cluster) -> None:
        self._options, self._directory, self._line, self._source = options, directory, line, source
        self.figures = Figures(["audit"], {"seconds": ".1f", "CPU-seconds": ".1f", "requests": ".0f", "in sequence": ".0f", "Fetch requests": ".0f"},
                               has_range=False)

    def copy(self, target: Cluster) -> None:
        note("copying")
        self._line.set_round_trip(HOST, 0)
        run_measured([*self._mirror(target), "--until", "caught-up"], self._directory / unique("output"))

    def measure_gate(self, name: str, target: Cluster) -> None:
        self._line.set_round_trip(HOST, self._options.round_trip)
        for _ in range(self._options.rounds):
            began = time.time()
            usage = run_measured([program(), "verify", "--complete", "--bootstrap-server", self._source.address, "--target", target.address,
                                  "--topic", "t.*"], self._directory / unique("output"))
            self._add(name, time.time() - began, usage.cpu_seconds, [each for each in self._requests(target) if each.began > began])

    def measure_mirror(self, target: Cluster) -> None:
        """The status says when an audit has ended. The next one begins with ListGroups, on a connection that was silent since then."""
        def end_of_audit_after(moment: float) -> float | None:
            with contextlib.suppress(OSError, IndexError), opener.open(f"http://{page}/status", timeout=60) as response:  # it may be starting
                audit = json.load(response)["audits"][0]
                if audit["proven"] == self._options.topics * ITEMS_OF_TOPIC:
                    ended = datetime.datetime.fromisoformat(audit["time"]).timestamp()
                    return ended if ended > moment else None
            return None

        def on_silent_connections(moment: float) -> list[NotedRequest]:
            """Returns the requests after the moment, without those of connections that copying has used before."""
            requests = self._requests(target)
            used = {each.connection for each in requests if first_ended < each.began < moment}
            return [each for each in requests if each.began >= moment and each.connection not in used]

        def start_of_audit() -> float | None:
            requests = on_silent_connections(first_ended + AUDIT_PAUSE_SECONDS / 2)
            return min((each.began for each in requests if each.api == LIST_GROUPS), default=None)

        page, opener = f"{LOCAL}:{free_port_range(1)}", urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self._line.set_round_trip(HOST, 0)
        with running(self._directory, [*self._mirror(target), "--http", page]) as mirror:
            note("waiting for two audits of a running mirror")
            first_ended = wait_until(lambda: end_of_audit_after(0), lambda: f"an audit of {mirror}", PATIENCE_SECONDS, 2)
            self._line.set_round_trip(HOST, self._options.round_trip)
            began = wait_until(start_of_audit, "the next audit", PATIENCE_SECONDS, 0.1)
            cpu_before = process_cpu(mirror.process.pid)
            ended = wait_until(lambda: end_of_audit_after(began), lambda: f"an audit of {mirror}", PATIENCE_SECONDS, 2)
            self._add("a running mirror's", ended - began + self._options.round_trip / 2000, process_cpu(mirror.process.pid) - cpu_before,
                      [each for each in on_silent_connections(began) if each.began < ended])

    def _mirror(self, target: Cluster) -> list[object]:
        return [program(), "mirror", "--source", self._source.address, "--target", target.address, "--topic", "t.*", "--group", "g.*"]

    def _requests(self, target: Cluster) -> list[NotedRequest]:
        return [*self._source.proxy.requests, *target.proxy.requests]

    def _add(self, name: str, seconds: float, cpu_seconds: float, requests: Sequence[NotedRequest]) -> None:
        self.figures.add([name], seconds, cpu_seconds, len(requests), round_trips_in_sequence(requests, self._options.round_trip / 1000),
                         sum(each.api == FETCH for each in requests))


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", action="append", choices=CASES, metavar="CASE", help=f"one of {', '.join(CASES)}; can be repeated")
    parser.add_argument("--topics", type=int, default=1000, help="and as many groups (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="runs of each `verify` (default: %(default)s)")
    parser.add_argument("--round-trip", type=float, default=80, metavar="MS", help="to each cluster (default: %(default)s)")
    parser.add_argument("--dir", default="/dev/shm", help="where the data goes; takes 1 GB (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    if missing := what_is_missing():
        raise SystemExit(f"scripts/compare audit: {missing}; run it as root, after scripts/setup compare")
    build_program("build", "compare")
    cases = options.only or CASES
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="slipstream-compare-", dir=options.dir)))
        line = stack.enter_context(delay_line(directory))
        note(f"writing {options.topics * PARTITIONS:,} partitions")
        audits = Audits(options, directory, line, stack.enter_context(cluster(directory, options.topics)))
        if "mirror" in cases or "gate" in cases:
            with cluster(directory, 0) as target:
                audits.copy(target)
                if "gate" in cases:
                    audits.measure_gate("verify --complete, a mirror's copy", target)
                if "mirror" in cases:
                    audits.measure_mirror(target)
        if "offsets" in cases:
            with cluster(directory, options.topics) as target:
                audits.measure_gate("verify --complete, a copy with the source's offsets", target)
    audits.figures.report(f"{options.topics * PARTITIONS:,} partitions and {options.topics:,} groups, round trip of {options.round_trip:g} ms to "
                          f"both clusters, {os.cpu_count()} cores shared by all")
