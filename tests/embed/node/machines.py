"""Where the processes of a test run: on loopback, or each in a network namespace of its own with a disk of its own."""

import concurrent.futures
import os
import subprocess
from pathlib import Path

from tests.support.disks import Disk
from tests.support.ports import free_port_range
from tests.support.program_runs import wait_until


class Loopback:
    """A machine with two ports."""

    prefix = ()

    def __init__(self, home: Path):
        self.home = home
        self.host, self.port = "127.0.0.1", free_port_range(2)

    def call(self, function):
        return function()


class Namespace:
    """Lasts until close, or until this process ends."""

    def __init__(self):
        self.holder = subprocess.Popen(["unshare", "--net", "cat"], stdin=subprocess.PIPE)
        self.path = f"/proc/{self.holder.pid}/ns/net"
        wait_until(lambda: os.readlink(self.path) != os.readlink("/proc/self/ns/net"), "a network namespace", step=0.005)
        self.prefix = ("nsenter", f"--net={self.path}")
        self.ip("link set lo up")

    def ip(self, *commands: str):
        subprocess.run([*self.prefix, "ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)

    def call(self, function):
        """Returns function(), whose connections begin in this namespace."""
        def inside():
            with open(self.path) as namespace:
                os.setns(namespace)
            return function()

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            return thread.submit(inside).result()

    def close(self):
        self.holder.communicate()


class Switch(Namespace):
    def __init__(self):
        super().__init__()
        self.ip("link add switch type bridge", "link set switch up")


class Machine(Namespace):
    port = 9100

    def __init__(self, work: Path, number: int, switch: Switch):
        super().__init__()
        self.host = f"192.0.2.{number}"
        switch.ip(f"link add port{number} type veth peer name cable netns {self.holder.pid}", f"link set port{number} master switch up")
        self.ip(f"address add {self.host}/24 dev cable", "link set cable up")
        self.disk = Disk(work, f"disk{number}", 1024)
        self.disk.mount()
        self.home = self.disk.path / "home"
        self.cut_from = []

    def cut(self, others):
        """Loses the packets to and from them in silence: they go to a hardware address that nobody has."""
        for other in others:
            if other is not self:
                self.cut_from.append(other)
                for sender, receiver in ((self, other), (other, self)):
                    sender.ip(f"neighbour replace {receiver.host} lladdr 02:00:00:00:00:01 dev cable nud permanent")

    def heal(self):
        while self.cut_from:
            other = self.cut_from.pop()
            for sender, receiver in ((self, other), (other, self)):
                sender.ip(f"neighbour flush to {receiver.host} dev cable nud all")

    def close(self):
        self.disk.discard()
        super().close()
