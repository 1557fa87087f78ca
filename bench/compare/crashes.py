"""Measures how long writes pause when one of three nodes is killed or frozen: Node beside dragonboat, a Raft library in Go.

A client on a node that survives appends one record after the other. The figure is its longest time without an acknowledgement.
Node has its defaults, and one etcd on loopback. Dragonboat has the timers of its examples: a tick of 200 ms, and elections after 10 ticks.
In Raft the leader is also the controller.
"""

import argparse
import contextlib
import pathlib
import statistics
import tempfile
import time
from collections.abc import Iterator

from bench.compare.appends.programs import dragonboat_replica
from bench.compare.comparison import ROOT, build, keep, report
from tests.embed.members.nodes import Client
from tests.embed.node.machines import Loopback
from tests.embed.node.service import Etcd, Service

NODES = (1, 2, 3)
# Whether the victim leads, whether it is the controller, and whether it is only frozen.
FAULTS = {"a follower is killed": (False, False, False), "the leader is killed": (True, False, False),
          "the leader is killed, and was the controller": (True, True, False), "a follower is frozen": (False, False, True),
          "the leader is frozen": (True, False, True)}
COLUMNS = ("Node, median", "Node, longest", "dragonboat, median", "dragonboat, longest")
WATCH_SECONDS = 1.0  # before the fault, and after writes have resumed


@contextlib.contextmanager
def running(program: pathlib.Path, is_raft: bool, parent: pathlib.Path) -> Iterator[Service]:
    with contextlib.ExitStack() as stack:
        work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=parent)))
        service = Service(work, [Loopback(work / str(node)) for node in NODES], program=program)
        if is_raft:
            service.options = (f"peers={','.join(map(service.address, NODES))}",)
        else:
            etcd = stack.enter_context(contextlib.closing(Etcd(work, [Loopback(work / "etcd")])))
            etcd.start_all()
            service.options = (f"etcd={etcd.urls[0]}",)
        stack.callback(service.close)
        service.start_three()
        yield service


def choose_victim(service: Service, is_raft: bool, leads: bool, controls: bool) -> int:
    state = service.wait_until_calm()
    leader, controller = int(state["leader"]), int(state["controller"])
    others = [node for node in NODES if node != controller]
    if not is_raft:
        leader = controller if controls else others[0]
        service.let_lead(leader)
    return leader if leads else next(node for node in others if node != leader)


def measure_pause(service: Service, victim: int, is_frozen: bool) -> float:
    survivor = service[victim % len(NODES) + 1]

    def append(number: int) -> str | None:
        result = survivor.ask("append", number)
        return None if result == "not-stored" else result

    with contextlib.ExitStack() as stack:
        client = Client(append, pause=0.001)
        with client:
            time.sleep(WATCH_SECONDS)
            if is_frozen:
                stack.enter_context(service[victim].paused())
            else:
                service[victim].kill()
            client.wait_for_successes(10, service.events)
            time.sleep(WATCH_SECONDS)
    return client.longest_pause()


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--rounds", type=int, default=5, help="of each row; default: 5")
    parser.add_argument("--dir", type=pathlib.Path, default="/var/tmp", help="for the logs; default: /var/tmp")
    parser.add_argument("--program", type=pathlib.Path, help="a node_process; default: that of build/release")


def main(options: argparse.Namespace) -> None:
    if not options.program:
        build("node_process", "test")
    rows: list[list[str]] = []
    with tempfile.TemporaryDirectory() as programs:
        contenders = {False: options.program or ROOT / "build" / "release" / "node_process",
                      True: dragonboat_replica(pathlib.Path(programs) / "dragonboat", "./crashes")}
        for name, (leads, controls, is_frozen) in FAULTS.items():
            pauses: dict[bool, list[float]] = {is_raft: [] for is_raft in contenders}
            for is_raft, program in list(contenders.items()) * options.rounds:
                with running(program, is_raft, options.dir) as service:
                    pauses[is_raft].append(measure_pause(service, choose_victim(service, is_raft, leads, controls), is_frozen))
            keep(rows, [name, *(f"{figure(each) * 1000:.0f}" for each in pauses.values() for figure in (statistics.median, max))])
    report(f"Pause of writes in ms, in {options.rounds} rounds", ["fault", *COLUMNS], rows)
