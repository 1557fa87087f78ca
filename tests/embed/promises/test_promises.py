"""What a user gets who sets nothing: no fault loses an acknowledged record, and an empty request is the safe one.

All cells of both tables start with the class and share a pool of threads, so the minute of the late start passes once.
"""

import contextlib
import signal
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.embed.promises.builds import HERE, LANGUAGES, cargo, go, run
from tests.embed.promises.clusters import Cluster, Leads, Members
from tests.support.disks import Disk, clear_leftovers, what_is_missing
from tests.support.program_runs import ROOT, ProgramTestCase

NO_ERROR, REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND = "0", "7", "19", "20"


# Each fault returns the keys that were acknowledged.


def brokers_start_a_minute_apart(cluster: Cluster) -> list[str]:
    """The service creates its topic as soon as it can. Later the leader gets a new disk."""
    cluster.start(*cluster.first)
    is_created, end = False, time.monotonic() + 60
    while time.monotonic() < end and not cluster.stop.wait(1):
        is_created = is_created or cluster.create()
        cluster.try_append()

    cluster.start(*cluster.later)
    cluster.wait(lambda: is_created or cluster.create(), "the topic is created")
    leader = cluster.settle().leader

    cluster.lose_disk(leader)
    cluster.start(leader)
    return cluster.acknowledged


def all_lose_power(cluster: Cluster) -> list[str]:
    if missing := what_is_missing(cluster.home):
        raise unittest.SkipTest(missing)
    disk = Disk(cluster.home, "rack", 1024)
    disk.mount()
    cluster.data = disk.path
    cluster.on_close.callback(disk.discard)
    cluster.begin()

    acknowledged = list(cluster.acknowledged)  # an fsync during the cut may succeed for nothing
    disk.cut_power()
    cluster.kill(*cluster.all)

    disk.power_on()
    cluster.start(*cluster.all)
    return acknowledged


def one_disk_is_lost(cluster: Cluster) -> list[str]:
    """The followers are away for a while. They return when the leader's disk is gone, and the operator elects one of them."""
    state = cluster.begin()
    followers = state.replicas - {state.leader}
    cluster.kill(*followers)
    cluster.append_until(lambda: cluster.describe().offline == followers, "the followers count as dead")
    for _ in range(10):
        cluster.try_append(state.leader)
        time.sleep(0.1)

    cluster.lose_disk(state.leader)
    cluster.start(*followers)
    cluster.wait(lambda: cluster.describe().offline == {state.leader}, "only the followers count as alive")
    cluster.wait(lambda: cluster.describe().leader in followers or cluster.elect_uncleanly(), "a follower leads")
    return cluster.acknowledged


def leader_is_killed_while_followers_pause(cluster: Cluster) -> list[str]:
    state = cluster.begin()
    followers = state.replicas - {state.leader}
    cluster.send_signal(signal.SIGSTOP, *followers)
    for _ in range(5):
        cluster.try_append(state.leader)

    cluster.kill(state.leader)
    cluster.send_signal(signal.SIGCONT, *followers)
    return cluster.acknowledged


def loses_no_acknowledged_record(cluster: Cluster, fault):
    acknowledged = set(fault(cluster))
    assert acknowledged, "no record was acknowledged"
    lost = acknowledged - cluster.served()
    assert not lost, f"{len(lost)} of {len(acknowledged)} acknowledged records are lost; see {cluster.home}"


# Each of these gets a cluster that has acknowledged some records.


def topic_has_three_replicas(cluster: Members):
    assert len(cluster.describe().replicas) == 3, cluster.describe()


def append_needs_followers(cluster: Members):
    state = cluster.settle()
    followers = state.replicas - {state.leader}
    cluster.kill(*followers)
    cluster.wait(lambda: cluster.describe().offline == followers, "the followers count as dead")

    def is_refused():
        error = cluster.ask(state.leader, "append", "alone").get("error")
        assert error != NO_ERROR, "the leader has acknowledged an append alone"
        return error in (REQUEST_TIMED_OUT, NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND)

    cluster.wait(is_refused, "an append fails because the followers are missing")


def no_leader_epoch_is_checked(cluster: Members):
    old_leader = cluster.settle().leader
    cluster.kill(old_leader)
    cluster.wait(lambda: cluster.describe().leader not in (-1, old_leader), "another broker leads")
    for words in (("append", "key"), ("read",), ("latest",)):
        cluster.on_leader(*words)


def reads_are_committed(cluster: Members):
    opened = int(cluster.on_leader("begin", "aborted")["offset"])
    cluster.on_leader("append", "later")
    assert not {"aborted", "later"} & set(cluster.on_leader("read")["keys"].split(",")), "a read has passed an open transaction"
    assert int(cluster.on_leader("latest")["offset"]) == opened, "the latest offset is not where the open transaction begins"

    cluster.on_leader("abort")
    keys = cluster.served()
    assert "later" in keys and "aborted" not in keys, keys


def read_returns_several_batches(cluster: Members):
    cluster.wait(lambda: set(cluster.acknowledged) <= set(cluster.on_leader("read")["keys"].split(",")), "one read has all records")


def follower_can_be_read(cluster: Members):
    state = cluster.settle()
    follower = min(state.replicas - {state.leader})
    cluster.wait(lambda: cluster.read(follower), "a follower serves records")


def holds_after_start(cluster: Members, rule):
    cluster.begin()
    rule(cluster)


KINDS = ("lead", *LANGUAGES)
FAULTS = (brokers_start_a_minute_apart, all_lose_power, one_disk_is_lost, leader_is_killed_while_followers_pause)
RULES = (append_needs_followers, no_leader_epoch_is_checked, reads_are_committed, read_returns_several_batches, follower_can_be_read,
         topic_has_three_replicas)


class PromisesTest(ProgramTestCase):
    @classmethod
    def set_up_class(cls):
        clear_leftovers(tempfile.gettempdir())
        for language in LANGUAGES:
            (cls.work / language).mkdir()

        # The late starts keep half of the threads for their minute. The other half takes one row after the other.
        pool = ThreadPoolExecutor(2 * len(KINDS))
        cls.addClassCleanup(pool.shutdown, cancel_futures=True)
        cls.addClassCleanup(Cluster.stop.set)
        cls.programs = dict(zip(LANGUAGES, pool.map(lambda language: LANGUAGES[language](cls.work / language), LANGUAGES), strict=True))
        cls.faults = {(fault, kind): pool.submit(cls.run_cell, loses_no_acknowledged_record, fault, kind) for fault in FAULTS for kind in KINDS}
        cls.rules = {(rule, kind): pool.submit(cls.run_cell, holds_after_start, rule, kind) for rule in RULES for kind in LANGUAGES}

    @classmethod
    def run_cell(cls, check, row, kind):
        assert not Cluster.stop.is_set(), "the run has ended"
        home = cls.work / f"{row.__name__}-{kind}"
        home.mkdir()
        cluster = Leads(home) if kind == "lead" else Members(home, cls.programs[kind])
        with contextlib.closing(cluster):
            check(cluster, row)

    def run(self, result=None):
        try:
            return super().run(result)
        except KeyboardInterrupt:  # unittest cleans up nothing then, and Python waits for the pool's threads
            Cluster.stop.set()
            raise

    def check_cells(self, cells):
        for (row, kind), cell in cells.items():
            with self.subTest(row.__name__, kind=kind):
                cell.result()

    def test_no_fault_loses_an_acknowledged_record(self):
        self.check_cells(self.faults)

    def test_empty_requests_are_safe_in_each_language(self):
        self.check_cells(self.rules)

    def test_nodes_pass_the_linters(self):
        go(self.work / "go", "vet", ".")
        cargo(self.work / "rust", "clippy")
        run(HERE, "rustfmt", "--check", "--edition=2024", "--config-path", ROOT / "embed" / "rust", "node.rs")
