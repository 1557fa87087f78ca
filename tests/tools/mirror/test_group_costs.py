"""What the groups of a mirror cost in requests and bytes, and that none holds up another."""

import collections
import struct
import threading

from tests.support.api_keys import FETCH, FIND_COORDINATOR, OFFSET_COMMIT, OFFSET_FETCH
from tests.support.program_runs import wait_until
from tests.support.proxy import Proxy
from tests.support.record_batches import ABORT, COMMIT, TRANSACTIONAL, batch_of_one, end_of_transaction
from tests.support.two_leaders import TwoLeadersTestCase

TRANSACTIONS = 1_500
Exchange = collections.namedtuple("Exchange", "api request response_bytes connection")


class NotingProxy(Proxy):
    """Like Kafka, it handles one request of a connection at a time."""

    def __init__(self):
        self.exchanges, self.passes_fetches = [], threading.Event()
        self.passes_fetches.set()
        super().__init__()

    def _respond(self, frame, broker):
        api, = struct.unpack_from(">h", frame)
        if api == FETCH:
            self.passes_fetches.wait()
        response = super()._respond(frame, broker)
        self.exchanges.append(Exchange(api, frame, len(response), broker))
        return response

    def noted(self, api, text=b""):
        return [each for each in list(self.exchanges) if each.api == api and text in each.request]


def is_aborted(transaction):
    return transaction % 7 == 3


class GroupCostsTest(TwoLeadersTestCase):
    proxy_type = NotingProxy

    def await_offset(self, group, offset):
        wait_until(lambda: self.target.committed(group).get(("orders", 0), (-1,))[0] >= offset, f"offset {offset} of {group}")
        self.assertEqual(self.target.committed(group)["orders", 0][0], offset)

    def copy_transactions(self):
        """Returns the bytes of one. The records are all equal, so only counting finds a place."""
        log = [batch_of_one(2 * i, bytes(200), attributes=TRANSACTIONAL) + end_of_transaction(2 * i + 1, ABORT if is_aborted(i) else COMMIT)
               for i in range(TRANSACTIONS)]
        self.source = self.lead_with_log(self.source, log)
        self.mirror()
        return len(log[0])

    def test_groups_share_requests_and_use_several_connections(self):
        self.source.produce("orders", 0, range(10))
        groups = [f"reader{number}" for number in range(200)]
        for offset, release in ((3, None), (5, "2.4")):
            with self.subTest(release=release):
                for group in groups:
                    self.source.commit(group, "orders", 0, offset)
                self.target.proxy.release = release
                self.target.proxy.exchanges.clear()
                self.mirror("--group", "reader.*")
                commits = self.target.proxy.noted(OFFSET_COMMIT, b"reader")
                self.assertEqual(len(commits), len(groups))
                self.assertGreater(len({commit.connection for commit in commits}), 1)
                for api in (OFFSET_FETCH, FIND_COORDINATOR) if release is None else ():
                    self.assertLess(len(self.target.proxy.noted(api, b"reader")), 20)
                self.assertEqual({self.target.committed(group)["orders", 0][0] for group in groups}, {offset})

    def test_after_a_restart_a_commit_reads_what_was_consumed(self):
        size = self.copy_transactions()
        self.run_mirror("--group", ".*")
        # The group, its next transaction, and how far that is from its last place or from an end of the copy.
        for group, transaction, distance in (("near", TRANSACTIONS - 10, 10), ("far", 600, 600), ("far", 620, 20), ("far", 700, 80)):
            self.source.proxy.exchanges.clear()
            self.source.commit(group, "orders", 0, 2 * transaction)
            self.await_offset(group, sum(not is_aborted(i) for i in range(transaction)))
            read = sum(each.response_bytes for each in self.source.proxy.noted(FETCH) if each.response_bytes > size)
            self.assertLess(read, 1.5 * distance * size + 5_000, (group, transaction))

    def test_a_search_holds_up_no_other_group(self):
        self.copy_transactions()
        self.source.create("other")
        self.source.produce("other", 0, range(10))
        run = self.start(*self.mirror_args("--group", ".*"))
        self.addCleanup(run.kill)
        run.wait_for_output("2/2 partitions caught up")
        self.addCleanup(self.source.proxy.passes_fetches.set)
        self.source.proxy.passes_fetches.clear()
        self.source.commit("a-slow", "orders", 0, 4)
        for offset in (1, 2):  # the second one comes after the pass with the search has read the source
            self.source.commit("quick", "other", 0, offset)
            wait_until(lambda offset=offset: self.target.committed("quick") == {("other", 0): (offset, "")}, "the quick group")
        self.assertEqual(self.target.committed("a-slow"), {})
        self.source.proxy.passes_fetches.set()
        self.await_offset("a-slow", 2)

    def test_checkpoints_follow_the_commits(self):
        self.source.produce("orders", 0, range(10))
        groups = [f"reader{number}" for number in range(30)]
        for group in groups:
            self.source.commit(group, "orders", 0, 3)
        file = self.work / "mm2.properties"
        file.write_text(f"clusters=east,west\neast.bootstrap.servers={self.source.proxy.address}\nwest.bootstrap.servers={self.target.proxy.address}\n"
                        "east->west.enabled=true\neast->west.topics=orders\nreplication.factor=1\nemit.checkpoints.enabled=true\n")
        run = self.start("mirror", "--config", file)
        self.addCleanup(run.kill)
        topic = "east.checkpoints.internal"

        def written():
            return [key[2:].partition("\0")[0] for key, _ in self.target.read_records(topic, 0).values()]

        run.wait_for_output("1/1 partitions caught up")
        wait_until(lambda: topic in self.target.topics() and set(written()) == set(groups), "the checkpoints")
        self.source.commit("reader0", "orders", 0, 5)
        wait_until(lambda: self.target.read_records(topic, 0).popitem()[1][1].startswith("\0" * 9 + "\5"), "the next checkpoint")
        self.assertLessEqual(len(written()), 2 * len(groups) + 1, "a group that was ahead of the copy has two")
