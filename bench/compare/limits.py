"""Measures how much each costly request of tests/support/costly_requests.py delays another client of the same broker.

The other client asks for metadata every 2 ms: first alone, then while the costly request is sent again and again. A row is within its
bounds if that client's p99 stays below twice its usual one or below 20 ms, and if each costly request gets its response within 1 s.
"""

import argparse
import os
import time

from bench.compare.client_delays import another_client
from bench.compare.comparison import build_program, keep, report
from tests.support.costly_requests import COSTLY, PASSWORD, USER, Costly
from tests.support.limits_checks import LimitsChecks
from tests.system.limits.brokers import JoinLimitsTestCase, LeadLimitsTestCase

HEAD = ["request", "p99 alone, ms", "p99 beside it, ms", "slowest response, ms", "within bounds"]


class OnLead(LimitsChecks, LeadLimitsTestCase):
    pass


class OnJoin(LimitsChecks, JoinLimitsTestCase):
    pass


def measure(case: OnLead | OnJoin, row: Costly, seconds: float) -> list[str]:
    """REQUIRES: the broker of `case` runs."""
    frames = case.prepare(row)
    client = (case.address(row.logs_in), case.topic, (USER, PASSWORD) if row.logs_in else ())
    with another_client(*client) as other:
        time.sleep(seconds)
        alone = other.stop()
    with another_client(*client) as other:
        end, slowest = time.monotonic() + seconds, 0.0
        while time.monotonic() < end:
            with case.costly_clients(row, frames, time.monotonic) as longest:
                slowest = max(slowest, longest)
        beside = other.stop()
    is_within = beside < max(2 * alone, 0.02) and slowest < 1
    return [row.name, *(f"{1000 * each:.1f}" for each in (alone, beside, slowest)), "yes" if is_within else "NO"]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--join", action="store_true", help="measure `slipstream join` in a cluster of Kafka, not `slipstream lead`")
    parser.add_argument("--seconds", type=float, default=1, help="length of each measurement (default: %(default)s)")


def main(options: argparse.Namespace) -> None:
    build_program("build", *["test"] * options.join)
    case = OnJoin() if options.join else OnLead()
    rows: list[list[str]] = []
    try:
        case.setUpClass()
        for row in COSTLY:
            keep(rows, measure(case, row, options.seconds))
    finally:
        case.doClassCleanups()
    report(f"slipstream {'join' if options.join else 'lead'}, loopback, {os.cpu_count()} cores shared by all", HEAD, rows)
