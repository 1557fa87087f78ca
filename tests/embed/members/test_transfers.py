"""Strict reads and the manual's transfer are linearizable, while brokers are killed, paused, cut off and replaced.

SLIPSTREAM names member_node."""

import contextlib
import functools
import itertools
import random
import time

from tests.embed.members.history import ACCOUNTS, History, balances, verdict
from tests.embed.members.nodes import COMPACTED, IDS, Client, Nodes, fields, has_rocksdb
from tests.support.program_runs import ProgramTestCase, program, wait_until
from tests.support.tcp_proxy import TcpProxy

PAUSE_SECONDS, SESSION_SECONDS = 2, 6  # an append times out after half a second
RECOVERY_SECONDS_MAX = 10
PROXY_HOST = "127.0.0.2"
FAULTS = (("pause", "follower"), ("pause", "leader"), ("kill", "follower"), ("kill", "leader"), ("long pause", "follower"),
          ("long pause", "leader"), ("cut off", "leader"), ("replace", "leader"))


class TransfersTest(ProgramTestCase):
    def start_nodes(self, table):
        if table == "rocksdb" and not has_rocksdb(program()):
            self.skipTest("needs RocksDB")
        self.nodes = Nodes(self.work / self._testMethodName, program(), table, "log.cleaner.backoff.ms=200", f"advertised.host.name={PROXY_HOST}")
        self.addCleanup(self.nodes.close)
        self.proxies = {node: TcpProxy(port, port, PROXY_HOST) for node, port in zip(IDS, itertools.count(self.nodes.first_port))}
        for proxy in self.proxies.values():
            self.addCleanup(proxy.close)
        self.nodes.start_all(*COMPACTED, "segment.bytes=20000")

    def disturb(self, fault, role):
        leader = self.nodes.leader()
        victim = leader if role == "leader" else next(node for node in IDS if node != leader)
        if fault == "kill":
            self.nodes[victim].kill()
            time.sleep(PAUSE_SECONDS)
            self.nodes.start(victim)
        elif fault in ("pause", "long pause"):
            with self.nodes[victim].paused():
                time.sleep(PAUSE_SECONDS + (SESSION_SECONDS if fault == "long pause" else 0))
        else:
            self.replace(victim, loses_followers=fault == "cut off")

    def replace(self, leader, loses_followers):
        """The leader hears nothing of its successor. Fetches that were on their way reach it after that one's first writes."""
        gate = self.proxies[leader].passes_requests
        self.nodes.unheard.add(leader)
        if loses_followers:
            gate.clear()
        wait_until(lambda: self.nodes.leader() != leader, self.nodes.events)
        self.mover.wait_for_successes(20, self.nodes.events)
        gate.set()
        time.sleep(PAUSE_SECONDS)
        self.nodes.unheard.clear()

    def start_clients(self, running, ask, name):
        def move(number):
            choice = random.Random(f"{name}-{number}")
            moved = self.history.transfer(ask, f"moved-{name}-{number}", *choice.sample(ACCOUNTS, 2), choice.randrange(1, 100))
            if moved is not None:
                self.acknowledged.add(f"moved-{name}-{number}")
            return moved

        attempts = (move, lambda number: self.history.get(ask, ACCOUNTS[number % len(ACCOUNTS)]), lambda _: self.history.scan(ask))
        return [running.enter_context(Client(attempt, pause=0.02)) for attempt in attempts]

    def ask(self, node, *words):
        return self.nodes[node].ask(*words, timeout=1)

    def run_faults(self):
        """Returns the longest time from a fault's end until each client that looks for the leader has made a whole call."""
        longest = 0
        with contextlib.ExitStack() as running:
            seekers = self.start_clients(running, self.nodes.try_on_leader, "seeker")
            self.mover = seekers[0]
            for node in IDS:  # these stay with their broker, whatever it is
                self.start_clients(running, functools.partial(self.ask, node), f"at{node}")
            running.enter_context(Client(lambda number: self.history.scan(functools.partial(self.ask, IDS[number % len(IDS)]), "peek"), pause=0.02))

            for fault, role in FAULTS:
                self.mover.wait_for_successes(20, self.nodes.events)
                self.disturb(fault, role)
                ended, wanted = time.monotonic(), [len(client.succeeded) + 2 for client in seekers]
                for client, count in zip(seekers, wanted):
                    client.wait_for_successes(count - len(client.succeeded), self.nodes.events)
                longest = max(longest, time.monotonic() - ended)
                self.nodes.wait_until_ready()
        return longest

    def check_history(self, table):
        self.start_nodes(table)
        self.history, self.acknowledged = History(), set()
        recovery = self.run_faults()

        self.nodes.on_leader("put", "moved-all", "done")
        applied = fields(self.nodes.on_leader("scan", "moved-")).keys()
        self.assertEqual(self.acknowledged - applied, set())
        self.history.settle(applied)
        wait_until(lambda: self.history.scan(self.nodes.try_on_leader), self.nodes.events)
        for node in IDS:
            wait_until(lambda node=node: self.ask(node, "peek", "moved-all"), self.nodes.events)
            self.assertEqual(balances(self.ask(node, "peek", "account-")), self.history.calls[-1]["saw"])

        print(f"{len(self.history.calls)} calls; each client succeeded within {recovery:.1f} s of each fault's end")
        self.assertEqual(verdict(self.history.calls), "Ok")
        self.assertLess(recovery, RECOVERY_SECONDS_MAX)
        self.assertEqual({sum(peek["saw"].values()) for peek in self.history.peeks}, {0})
        self.assertEqual(verdict(self.history.calls + self.history.peeks), "Illegal", "the checker misses the old values that Peek returns")

    def test_on_the_heap(self):
        self.check_history("heap")

    def test_on_rocksdb(self):
        self.check_history("rocksdb")
