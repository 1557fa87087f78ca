"""Processes of node_process.cc, and the etcd that has their controller's state."""

import base64
import functools
import json
import shutil
import subprocess
import urllib.error
import urllib.request
from pathlib import Path

from tests.embed.members.nodes import Node, fields
from tests.support import program_runs
from tests.support.program_runs import ROOT, wait_until


@functools.cache
def tool(name: str) -> str:
    folder = subprocess.run([ROOT / "scripts" / "setup", "--tools"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    return f"{folder}/{name}"


def encoded(text: str | bytes) -> str:
    return base64.b64encode(text.encode() if isinstance(text, str) else text).decode()


class Etcd:
    """Has a member on each machine. Call close at the end."""

    def __init__(self, work: Path, machines, *flags: str, tls=None):
        self.work, self.machines, self.flags, self.tls = work, dict(enumerate(machines)), flags, tls
        self.urls = [f"http{'s' if tls else ''}://{machine.host}:{machine.port}" for machine in machines]
        self.peers = [f"http://{machine.host}:{machine.port + 1}" for machine in machines]
        self.processes = {}

    def start(self, member: int, state="new"):
        machine, url, peer = self.machines[member], self.urls[member], self.peers[member]
        cluster = ",".join(f"member{number}={address}" for number, address in enumerate(self.peers))
        with (self.work / f"etcd{member}.log").open("a") as log:
            self.processes[member] = subprocess.Popen(
                [*machine.prefix, tool("etcd"), f"--name=member{member}", f"--data-dir={machine.home}", f"--listen-client-urls={url}",
                 f"--advertise-client-urls={url}", f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                 f"--initial-cluster={cluster}", f"--initial-cluster-state={state}", "--pre-vote", *self.flags], stdout=log, stderr=log)

    def start_all(self):
        for member in self.machines:
            self.start(member)
        self.wait_until_ready()

    def kill(self, member: int):
        self.processes[member].kill()
        self.processes[member].wait()

    def close(self):
        for member in self.processes:
            self.kill(member)

    def try_call(self, method: str, request: dict, member=0):
        def post():
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.tls))
            try:
                with opener.open(f"{self.urls[member]}/v3/{method}", json.dumps(request).encode(), timeout=10) as response:
                    return json.load(response)
            except urllib.error.HTTPError as refusal:
                return refusal.close()
            except OSError:
                return None

        return self.machines[member].call(post)

    def call(self, method: str, request: dict, member=0):
        return wait_until(lambda: self.try_call(method, request, member), f"{method} of etcd; see {self.work}")

    def wait_until_ready(self):
        for member in self.machines:
            self.call("kv/range", {"key": encoded("any")}, member)

    def replace_disk(self, member: int):
        """As etcd's manual says: the member leaves the cluster, and joins it again. Another one may have its id only then."""
        self.kill(member)
        shutil.rmtree(self.machines[member].home)
        other = (member + 1) % len(self.machines)

        def known():
            return [entry for entry in self.call("cluster/member/list", {}, other)["members"] if entry["peerURLs"] == [self.peers[member]]]

        wait_until(lambda: not (old := known()) or self.try_call("cluster/member/remove", {"ID": old[0]["ID"]}, other), "a removal")
        wait_until(lambda: known() or self.try_call("cluster/member/add", {"peerURLs": [self.peers[member]]}, other), "an addition")
        self.start(member, state="existing")


class Service:
    """Has the nodes 1, 2 and so on, one on each machine. `options` are arguments of node_process.cc. Call close at the end."""

    def __init__(self, work: Path, machines, *options: str, program: Path | None = None):
        self.work, self.machines, self.options = work, dict(enumerate(machines, 1)), options
        self.program = program or program_runs.program()
        self.nodes: dict[int, Node] = {}

    def __getitem__(self, node: int) -> Node:
        return self.nodes[node]

    def address(self, node: int) -> str:
        return f"{self.machines[node].host}:{self.machines[node].port}"

    def command(self, node: int):
        machine = self.machines[node]
        return (*machine.prefix, self.program, f"id={node}", f"directory={machine.home}", f"listen={self.address(node)}", *self.options)

    def start(self, node: int):
        """Kills the node's last process."""
        if node in self.nodes:
            self.nodes[node].kill()
        self.nodes[node] = Node(self.command(node), self.work / f"events{node}", None)

    def start_three(self):
        for node in (1, 2, 3):
            self.start(node)
        for node in (1, 2, 3):
            self.insist(node, "create")
        self.wait_until_calm()

    def close(self):
        for node in self.nodes.values():
            node.kill()

    def running(self) -> list[int]:
        return [number for number, node in self.nodes.items() if node.process.poll() is None]

    def events(self) -> str:
        return "".join(f"== {path.name}\n{path.read_text()[-3000:]}" for path in sorted(self.work.glob("events*")))

    def insist(self, node: int, *words) -> str:
        """Repeats a command that may be repeated, until it succeeds."""
        return wait_until(lambda: (result := self[node].ask(*words)) is not None and [result], self.events, seconds=120)[0]

    def describe(self, node: int) -> dict[str, str]:
        return fields(self[node].ask("describe", timeout=10) or "may_restart=false controller=-1 leader=-1")

    def let_lead(self, node: int):
        self.insist(node, "lead", node, *({1, 2, 3} - {node}))
        wait_until(lambda: self.wait_until_calm()["leader"] == str(node), self.events)

    def wait_until_calm(self) -> dict[str, str]:
        """Waits until all running nodes agree that any of them may restart."""
        def agreed():
            first, *others = map(self.describe, self.running())
            return first["may_restart"] == "true" and all(other == first for other in others) and first

        return wait_until(agreed, lambda: f"{[self[node].ask('problems') for node in self.running()]}\n{self.events()}", seconds=120)
