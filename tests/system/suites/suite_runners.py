"""Prepares and runs the tests of a client library: one class for each kind of test program."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import socket
import subprocess
import sys
import time
import xml.etree.ElementTree
from collections.abc import Mapping

from tests.support.program_runs import wait_until
from tests.system.kafka.kafka_cluster import kafka_script
from tests.system.suites.suite_brokers import Brokers

STAND_INS = pathlib.Path(__file__).resolve().parent / "stand_ins"


@dataclasses.dataclass(frozen=True)
class Result:
    """Of one test, or of one subtest."""

    test: str
    outcome: str  # pass, fail or skip
    output: str
    tries: int = 1  # above 1: it passed only at this try


@dataclasses.dataclass(frozen=True)
class Suite:
    """Keys of `fails_on_lead` and `fails_everywhere` are tests, with * for any characters. `hangs_on_lead` and `never_run` are regular
    expressions, or empty."""

    package: str  # the release for which these lists hold
    brokers: Brokers = Brokers()
    seconds: int = 900  # for all tests
    environment: Mapping[str, str] = dataclasses.field(default_factory=dict)  # of the tests
    environment_on_lead: Mapping[str, str] = dataclasses.field(default_factory=dict)  # wins over it, unless the broker is Kafka
    fails_on_lead: Mapping[str, str] = dataclasses.field(default_factory=dict)
    fails_everywhere: Mapping[str, str] = dataclasses.field(default_factory=dict)
    hangs_on_lead: str = ""  # what needs transactions, and waits for them until the time is up
    never_run: str = ""  # what needs another kind of broker, or ends the test program with an error of its own

    def fetch(self) -> pathlib.Path:
        """Returns the folder of the registry's package. Ends the program if that has no tests."""
        sys.exit(f"tests/system/suites: the registry's package has no tests: give the folder of a checkout of {self.package}")

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        """Puts all that `run` needs into `work`. After this no other machine can be reached."""
        raise NotImplementedError

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        """Runs the tests whose names match `only` and not `skip`, both regular expressions or empty."""
        raise NotImplementedError

    def start_helpers(self, work: pathlib.Path) -> None:
        """Starts what must run before the brokers."""

    def environment_in(self, work: pathlib.Path) -> dict[str, str]:
        """Returns the environment of the tests. Their `docker` is ours, so they cannot reach the machine's containers."""
        return {**os.environ, **self.environment, "PATH": f"{STAND_INS}:{os.environ['PATH']}", "SLIPSTREAM_SUITE_BROKERS": str(work)}


def go(*arguments: str | pathlib.Path, folder: pathlib.Path | None = None, environment: Mapping[str, str] | None = None) -> str:
    """Runs Go's tool and returns its output. Ends the program if it fails."""
    result = subprocess.run(["go", *arguments], cwd=folder, env={**os.environ, **(environment or {})}, capture_output=True, text=True)
    if result.returncode == 0:
        return result.stdout
    output = result.stdout + result.stderr
    if re.search("requires go >= |module requires Go |invalid go version|toolchain not available", output):
        sys.exit(f"{output}tests/system/suites: Go is too old for this suite. Put a current one from https://go.dev/dl first in PATH.")
    sys.exit(f"{output}tests/system/suites: go {arguments[0]} has failed")


@dataclasses.dataclass(frozen=True)
class GoSuite(Suite):
    tests: str = "."  # folder of the module
    tags: str = ""
    flags: tuple[str, ...] = ()  # of the test program

    def fetch(self) -> pathlib.Path:
        return pathlib.Path(json.loads(go("mod", "download", "-json", self.package))["Dir"])

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        for name in ("go.mod", "go.sum"):  # they may lack what only tests need, and a package of the registry is read-only
            shutil.copyfile(folder / name, work / name)
        go("test", "-c", f"-modfile={work}/go.mod", "-mod=mod", f"-tags={self.tags}", "-vet=off", "-o", work / "tests", f"./{self.tests}",
           folder=folder)
        go("build", "-o", work / "test2json", "cmd/test2json")

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        with open(work / "events", "wb") as events:
            subprocess.run([work / "test2json", work / "tests", "-test.v=test2json", f"-test.timeout={seconds}s", f"-test.run={only}",
                            f"-test.skip={skip}", *self.flags], cwd=folder / self.tests, env=self.environment_in(work), stdout=events)
        outputs: dict[str, str] = {}
        results = []
        for event in map(json.loads, (work / "events").read_text().splitlines()):
            test = event.get("Test", "")
            if event["Action"] == "output":
                outputs[test] = outputs.get(test, "") + event["Output"]
            elif event["Action"] in ("pass", "fail", "skip") and test:
                results.append(Result(test, event["Action"], outputs.pop(test, "")))
        # Those that were running when the program ended: the time was up, or one of them ended it.
        results += [Result(test, "fail", output) for test, output in outputs.items() if test]
        # A test fails with its subtests, and is one of them only if it has none.
        parents = {result.test.rpartition("/")[0] for result in results}
        return [result for result in results if result.test not in parents]


@dataclasses.dataclass(frozen=True)
class SaramaSuite(GoSuite):
    """Its tests reach the brokers through toxiproxy, with which they break connections."""

    toxiproxy: str = "github.com/Shopify/toxiproxy/v2/cmd/server@v2.12.0"

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        super().prepare(folder, work)
        go("install", self.toxiproxy, environment={"GOBIN": str(work / "toxiproxy")})

    def start_helpers(self, work: pathlib.Path) -> None:
        proxies = [{"name": f"kafka{broker}", "listen": f"127.0.0.1:{port}", "upstream": self.brokers.listen_address(port), "enabled": True}
                   for broker, port in enumerate(self.brokers.ports, 1)]
        (work / "proxies.json").write_text(json.dumps(proxies))
        with open(work / "toxiproxy.log", "wb") as log:
            subprocess.Popen([work / "toxiproxy/server", "-host", "127.0.0.1", "-config", work / "proxies.json"], stdout=log, stderr=log,
                             env={**os.environ, "LOG_LEVEL": "error"})
        wait_until(lambda: is_listening(8474), "toxiproxy listens")

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        sources = "".join(path.read_text() for path in folder.glob("functional*_test.go"))  # the other tests use no broker
        names = [name for name in re.findall(r"^func (Test\w+)\(t ", sources, re.MULTILINE) if re.search(only, name)]
        return super().run(folder, work, f"^({'|'.join(names)})$", skip, seconds)


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@dataclasses.dataclass(frozen=True)
class PytestSuite(Suite):
    """The tests import the library from the checkout."""

    arguments: tuple[str, ...] = ()  # of pytest
    requirements: tuple[str, ...] = ()

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        subprocess.run([sys.executable, "-m", "venv", work / "python"], check=True)
        subprocess.run([work / "python/bin/pip", "install", "-q", "--disable-pip-version-check", "--no-compile", *self.requirements], check=True)

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        report = work / "report.xml"
        # pytest's -k knows no regular expressions, but "or" instead of "|".
        chosen = " and ".join([f"({only.replace('|', ' or ')})"] * bool(only) + [f"not ({skip.replace('|', ' or ')})"] * bool(skip))
        environment = {**self.environment_in(work), "PYTHONPATH": str(STAND_INS), "PYTHONPYCACHEPREFIX": str(work / "pycache")}
        with open(work / "output", "wb") as output:
            subprocess.run([work / "python/bin/python", "-m", "pytest", "-v", "-p", "no:cacheprovider", f"--junitxml={report}", "-k", chosen,
                            *self.arguments], cwd=folder, env=environment, stdout=output, stderr=output, timeout=seconds)
        results: dict[str, Result] = {}
        for case in xml.etree.ElementTree.parse(report).iter("testcase"):
            bad = case.find("failure") if case.find("failure") is not None else case.find("error")
            outcome = "fail" if bad is not None else "skip" if case.find("skipped") is not None else "pass"
            name = f"{case.get('classname', '').rpartition('.')[2]}.{case.get('name')}"
            results.setdefault(name, Result(name, outcome, (bad.text or "") if bad is not None else ""))  # twice if its teardown fails too
        return list(results.values())


@dataclasses.dataclass(frozen=True)
class JestSuite(Suite):
    """Runs the files of tests that use a broker. A test is named "FILE: TITLES"; `only` chooses files, `skip` titles."""

    requirements: tuple[str, ...] = ()

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        # Node looks for packages beside the tests, and the checkout is not ours to write to.
        shutil.copytree(folder, work / "copy", ignore=shutil.ignore_patterns(".git", "node_modules", "website", "docs"))
        subprocess.run(["npm", "install", "--silent", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline", "--prefix", work,
                        *self.requirements], check=True)

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        copy, report = work / "copy", work / "report.json"
        files = [path for path in sorted(copy.glob("src/**/*.spec.js"))
                 if re.search(only, str(path.relative_to(copy))) and re.search("createCluster|createConnection|connectionOpts", path.read_text())]
        if not files:
            return []
        titles = [f"--testNamePattern=^(?!.*({skip}))"] if skip else []
        with open(work / "output", "wb") as output:
            subprocess.run([work / "node_modules/.bin/jest", "--ci", "--forceExit", "--no-watchman", "--maxWorkers=3", "--reporters=default",
                            "--transform={}", f"--cacheDirectory={work}/cache", "--json", f"--outputFile={report}", *titles,
                            "--runTestsByPath", *files], cwd=copy, env=self.environment_in(work), stdout=output, stderr=output, timeout=seconds)
        results = []
        for file in json.loads(report.read_text())["testResults"]:
            name = str(pathlib.Path(file["name"]).relative_to(copy.resolve() / "src")).replace("__tests__/", "").removesuffix(".spec.js")
            if not file["assertionResults"]:
                results.append(Result(name, "fail", file["message"]))
            for test in file["assertionResults"]:
                outcome = {"passed": "pass", "failed": "fail"}.get(test["status"], "skip")
                results.append(Result(f"{name}: {test['fullName']}", outcome, "\n".join(test["failureMessages"])))
        return results


@dataclasses.dataclass(frozen=True)
class LibrdkafkaSuite(Suite):
    """Runs the tests that use a broker, each number in a process of its own: a test that fails often ends the process."""

    at_once: int = 6  # they mostly wait

    def prepare(self, folder: pathlib.Path, work: pathlib.Path) -> None:
        if not (folder / "tests/test-runner").exists():
            sys.exit(f"tests/system/suites: {folder}/tests/test-runner is missing: build it first, as tests/README.md of librdkafka says")
        (work / "test.conf").write_text(f"metadata.broker.list=localhost:{self.brokers.ports[0]}\ntest.timeout.multiplier=4\n")
        kafka_script("install")  # for stand_ins/bin/kafka-topics.sh

    def run(self, folder: pathlib.Path, work: pathlib.Path, only: str, skip: str, seconds: int) -> list[Result]:
        listed = re.findall(r"^ +_TEST\((\d{4}_\w+),\s*([^,)]+)", (folder / "tests/test.c").read_text(), re.MULTILINE)
        names = [name for name, flags in listed if name != "0081_admin" and not re.search(r"TEST_F_(LOCAL|MANUAL|KNOWN_ISSUE)\b", flags)]
        # This test has a part for each request of the admin client, and would end at the first one about ACLs.
        parts = re.findall(r"^(?:static void\s)?do_test_([A-Z]\w+)\(", (folder / "tests/0081-admin.c").read_text(), re.MULTILINE)
        processes: dict[tuple[str, str], list[str]] = {}  # the names of tests, by number and part
        for name in names + [f"0081_admin/{part}" for part in parts]:
            if re.search(only, name) and not (skip and re.search(skip, name)):
                processes.setdefault((name[:4], name.partition("/")[2]), []).append(name)
        deadline = time.monotonic() + seconds
        with concurrent.futures.ThreadPoolExecutor(self.at_once) as pool:
            outputs = {key: pool.submit(self.run_process, folder, work, *key, deadline) for key in processes if not key[1]}
        with concurrent.futures.ThreadPoolExecutor(1) as pool:  # some parts count all groups of the cluster
            outputs |= {key: pool.submit(self.run_process, folder, work, *key, deadline) for key in processes if key[1]}
        return [self.result_of(name, output.result()) for key, output in outputs.items() for name in processes[key]]

    def run_process(self, folder: pathlib.Path, work: pathlib.Path, number: str, part: str, deadline: float) -> str:
        environment = {**self.environment_in(work), "TESTS": number, "RDKAFKA_TEST_CONF": str(work / "test.conf"),
                       "LD_LIBRARY_PATH": f"{folder}/src:{folder}/src-cpp", "KAFKA_PATH": str(STAND_INS),
                       "BROKERS": f"localhost:{self.brokers.ports[0]}", **({"SUBTESTS": f"do_test_{part}:"} if part else {})}
        log = work / f"{number}{part}.log"
        with open(log, "wb") as output, contextlib.suppress(subprocess.TimeoutExpired):
            subprocess.run([folder / "tests/test-runner", "-L", "-K", "-p1"], cwd=folder / "tests", env=environment,
                           stdin=subprocess.DEVNULL, stdout=output, stderr=output, timeout=max(0, deadline - time.monotonic()))
        return re.sub(r"\x1b\[[0-9;]*m", "", log.read_text(errors="replace"))

    @staticmethod
    def result_of(name: str, output: str) -> Result:
        test, _, part = name.partition("/")
        states = re.findall(rf"^\| {test} +\| +(\w+) \|", output, re.MULTILINE)  # rows of the summaries
        outcome = {"PASSED": "pass", "SKIPPED": "skip"}.get(states[-1] if states else "", "fail")
        if outcome == "pass" and part and not re.search(rf"do_test_{part}:.*PASS", output):
            outcome = "skip"
        failure = output.find("### Test")
        return Result(name, outcome, output[max(0, failure - 1500):failure + 1000] if failure >= 0 else output)
