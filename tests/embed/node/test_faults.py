"""Clients on all nodes, while nodes and members of etcd suffer one random fault after the other.

SLIPSTREAM_NODE_SECONDS says for how long; SLIPSTREAM_NODE_SEED repeats the faults of a run."""

import contextlib
import os
import random
import shutil
import signal
import time

from tests.embed.node.ledger import Ledger
from tests.embed.node.machines import Machine, Switch
from tests.embed.node.service import Etcd, Service
from tests.support import disks
from tests.support.program_runs import ProgramTestCase, wait_until

SECONDS = int(os.environ.get("SLIPSTREAM_NODE_SECONDS", "60"))
SEED = int(os.environ.get("SLIPSTREAM_NODE_SEED", "1"))
RECOVERY_SECONDS = 15


class Victim:
    """A process on its machine."""

    def __init__(self, name, machine, process, kill, start, replace_disk):
        self.name, self.machine, self.process, self.kill, self.start, self.replace_disk = name, machine, process, kill, start, replace_disk


class FaultsTest(ProgramTestCase):
    def setUp(self):
        if missing := disks.what_is_missing(self.work):
            self.skipTest(missing)
        self.draw = random.Random(SEED)
        switch = self.enterContext(contextlib.closing(Switch()))
        self.machines = [self.enterContext(contextlib.closing(Machine(self.work, number, switch))) for number in range(1, 7)]
        self.etcd = self.enterContext(contextlib.closing(Etcd(self.work, self.machines[3:])))
        self.service = self.enterContext(contextlib.closing(
            Service(self.work, self.machines[:3], f"etcd={','.join(self.etcd.urls)}", "security.protocol=PLAINTEXT")))
        self.etcd.start_all()
        self.service.start_three()

    def node(self, number):
        service, machine = self.service, self.service.machines[number]

        def replace_disk():
            service[number].kill()
            shutil.rmtree(machine.home)
            service.start(number)

        return Victim(f"node {number}", machine, service[number].process, service[number].kill, lambda: service.start(number), replace_disk)

    def member(self, number):
        etcd = self.etcd
        return Victim(f"etcd {number}", etcd.machines[number], etcd.processes[number], lambda: etcd.kill(number), lambda: etcd.start(number),
                      lambda: etcd.replace_disk(number))

    def last(self):
        """Below and above the session timeout."""
        time.sleep(self.draw.choice((0.1, 1, 3, 8)))

    def kill(self, victim):
        victim.kill()
        self.last()
        victim.start()

    def pause(self, victim):
        victim.process.send_signal(signal.SIGSTOP)
        self.last()
        victim.process.send_signal(signal.SIGCONT)

    def partition(self, victim):
        victim.machine.cut(self.draw.choice((self.machines, self.machines[:3], self.machines[3:], self.draw.sample(self.machines, 2))))
        self.last()
        victim.machine.heal()

    def cut_power(self, *victims):
        for victim in victims:
            victim.machine.cut(self.machines)  # nobody hears its connections close
        for victim in victims:
            victim.kill()
            victim.machine.disk.cut_power()
        self.last()
        for victim in victims:
            victim.machine.disk.power_on()
            victim.machine.heal()
            victim.start()

    def cut_all_power(self, _):
        self.cut_power(*map(self.member, range(3)), *map(self.node, (1, 2, 3)))

    def fill_disk(self, victim):
        ballast = victim.machine.disk.fill_completely()
        self.last()
        ballast.unlink()
        if victim.name.startswith("etcd") and victim.process.poll() is not None:
            victim.start()

    def lose_disk(self, victim):
        victim.replace_disk()

    def faults(self):
        """Yields each kind once before it repeats one."""
        while True:
            kinds = [self.kill, self.pause, self.partition, self.cut_power, self.cut_all_power, self.fill_disk, self.lose_disk]
            self.draw.shuffle(kinds)
            yield from kinds

    def test_the_history_is_linearizable_and_each_write_is_there_once(self):
        print(f"seed {SEED}", flush=True)
        ledger = Ledger(self.service, SEED)
        clients = [ledger.client(node) for node in (1, 1, 2, 2, 3, 3)]
        end, slowest = time.monotonic() + SECONDS, 0.0
        with contextlib.ExitStack() as running:
            for client in clients:
                running.enter_context(client)
            for fault in self.faults():
                state = self.service.wait_until_calm()
                self.etcd.wait_until_ready()
                if time.monotonic() > end:
                    break
                nodes = [state["leader"], state["leader"], state["controller"], self.draw.randrange(1, 4)]
                victim = self.draw.choice([*(self.node(int(node)) for node in nodes), *map(self.member, self.draw.sample(range(3), 2))])
                fault(victim)

                ended, before = time.monotonic(), [len(client.succeeded) for client in clients]
                wait_until(lambda before=before: all(len(client.succeeded) > count for client, count in zip(clients, before, strict=True)),
                           self.service.events, seconds=120, step=0.02)
                slowest = max(slowest, recovery := time.monotonic() - ended)
                print(f"{fault.__name__} of {victim.name}: all clients succeed after {recovery:.1f} s", flush=True)
        print(f"{sum(len(client.succeeded) for client in clients)} calls have succeeded", flush=True)

        self.assertEqual(ledger.faults(1), [])
        if "SLIPSTREAM_NODE_SECONDS" in os.environ:  # in --all, other tests may slow the machine
            self.assertLess(slowest, RECOVERY_SECONDS)
