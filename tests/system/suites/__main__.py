"""Runs a client library's own tests against `slipstream lead`. Ends with 1 if a test fails that is not expected to.

Brokers and tests run in a network of their own, so that the usual port 9092 is free, and no test reaches another machine.
"""

from __future__ import annotations

import argparse
import dataclasses
import fcntl
import fnmatch
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Mapping

from tests.support.clean_end import end_cleanly_on_signals
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.suites.client_suites import SUITES
from tests.system.suites.suite_runners import GoSuite, Result, Suite

WORK = "SLIPSTREAM_SUITE_WORK"  # set: this process is in the network of its own, and the tests are built in this folder
EPILOG = """
franz-go, kafka-go and sarama need no FOLDER: Go's registry has their tests too. The others need a checkout; in that of librdkafka,
tests/test-runner must be built. With kafkajs, --only chooses files. Tests that use no broker are left out of aiokafka, kafkajs, librdkafka
and sarama. tests/system/suites/client_suites.py has the releases, and the tests that are expected to fail.
"""


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python3 -m tests.system.suites", description=__doc__, epilog=EPILOG)
    parser.add_argument("suite", choices=SUITES)
    parser.add_argument("folder", nargs="?", type=pathlib.Path, help="checkout of the library (default: the registry's package)")
    parser.add_argument("--kafka", action="store_true", help="run them against a real Kafka, to compare")
    parser.add_argument("--only", default="", metavar="REGEX", help="only tests whose names match")
    parser.add_argument("--seconds", type=int, help="time limit for all tests (default: 900 to 2400, by suite)")
    parser.add_argument("--tries", type=int, default=1, metavar="N",
                        help="Go suites: a test counts as failed only after N tries, since many have short deadlines (default: 1)")
    options = parser.parse_args()
    if options.tries > 1 and not isinstance(SUITES[options.suite], GoSuite):
        parser.error("--tries is for franz-go, kafka-go and sarama")
    return options


def run_in_own_network(work: pathlib.Path) -> int:
    """Runs this program again. What it starts ends with it."""
    user = [] if os.geteuid() == 0 else ["--map-root-user"]
    command = [sys.executable, "-B", "-m", "tests.system.suites", *sys.argv[1:]]
    again = subprocess.Popen(["unshare", *user, "--net", "--pid", "--fork", "--kill-child", "--mount-proc", *command],
                             env={**os.environ, WORK: str(work)})
    try:
        return again.wait()
    finally:
        again.kill()


def start_loopback() -> None:
    siocsifflags, iff_up = 0x8914, 1
    with socket.socket() as any_socket:
        fcntl.ioctl(any_socket, siocsifflags, struct.pack("16sH14x", b"lo", iff_up))


def reason_for(test: str, expected: Mapping[str, str]) -> str | None:
    return next((reason for pattern, reason in expected.items() if fnmatch.fnmatchcase(test, pattern)), None)


def better_of(failed: Result, again: list[Result], tries: int) -> Result:
    """Returns the result of a test after another try. A test that ended early has subtests only in that try."""
    outcomes = {result.outcome for result in again if result.test == failed.test or result.test.startswith(failed.test + "/")}
    return Result(failed.test, "pass", failed.output, tries) if "pass" in outcomes and "fail" not in outcomes else failed


def report(results: list[Result], expected: Mapping[str, str]) -> int:
    """Prints what happened. Returns the exit code."""
    failed = [result for result in results if result.outcome == "fail"]
    surprises = [result for result in failed if reason_for(result.test, expected) is None]
    late = [result for result in results if result.tries > 1]
    for result in late:
        print(f"--- {result.test} passed only at try {result.tries}. Its first try:\n{result.output[-1000:]}")
    for result in surprises:
        print(f"--- {result.test} failed:\n{result.output[-3000:]}")
    for result in failed:
        print(f"{result.test}: {reason_for(result.test, expected) or 'FAILED'}")
    for result in results:
        if result.outcome == "pass" and reason_for(result.test, expected):
            print(f"{result.test} passes, though it is expected to fail")
    counts = {outcome: sum(result.outcome == outcome for result in results) for outcome in ("pass", "skip")}
    print(f"{counts['pass']} passed, {len(surprises)} failed, {counts['skip']} skipped, {len(failed) - len(surprises)} failed as expected")
    if late:
        print(f"passed only when tried again: {', '.join(result.test for result in late)}")
    return 1 if surprises or not counts["pass"] else 0


def prepare_and_run(suite: Suite, options: argparse.Namespace) -> int:
    if options.folder and not options.folder.is_dir():
        sys.exit(f"tests/system/suites: {options.folder} is not a folder")
    folder = options.folder.resolve() if options.folder else suite.fetch()
    if options.kafka:
        kafka_script("install")
    work = pathlib.Path(tempfile.mkdtemp(prefix=f"slipstream-{options.suite}-"))
    (work / "source").symlink_to(folder)
    code = 1
    try:
        suite.prepare(folder, work)
        code = run_in_own_network(work)
    finally:
        if code == 0 and not os.environ.get("SLIPSTREAM_KEEP"):
            shutil.rmtree(work)
        else:
            print(f"files are kept in {work}", file=sys.stderr)
    return code


def run_here(suite: Suite, options: argparse.Namespace, work: pathlib.Path) -> int:
    if not options.kafka:
        suite = dataclasses.replace(suite, environment={**suite.environment, **suite.environment_on_lead})
    start_loopback()
    suite.start_helpers(work)
    suite.brokers.start(work, options.kafka)
    skip = "|".join(filter(None, [suite.never_run, "" if options.kafka else suite.hangs_on_lead]))
    began = time.monotonic()
    folder, seconds = (work / "source").resolve(), options.seconds or suite.seconds
    expected = suite.fails_everywhere if options.kafka else {**suite.fails_everywhere, **suite.fails_on_lead}
    results = suite.run(folder, work, options.only, skip, seconds)
    for tries in range(2, options.tries + 1):
        surprises = {result.test for result in results if result.outcome == "fail" and reason_for(result.test, expected) is None}
        if not surprises:
            break
        print(f"trying again: {', '.join(sorted(surprises))}")
        again = suite.run(folder, work, f"^({'|'.join({test.partition('/')[0] for test in surprises})})$", skip, seconds)
        results = [better_of(result, again, tries) if result.test in surprises else result for result in results]
    used = os.times()
    print(f"{options.suite} took {time.monotonic() - began:.0f} s with {'Kafka' if options.kafka else 'slipstream lead'}; "
          f"its tests used {used.children_user + used.children_system:.0f} s of CPU time")
    return report(results, expected)


def main() -> int:
    end_cleanly_on_signals()
    options = parse_options()
    work = os.environ.pop(WORK, None)
    return run_here(SUITES[options.suite], options, pathlib.Path(work)) if work else prepare_and_run(SUITES[options.suite], options)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
        sys.exit(f"tests/system/suites: {error}")
