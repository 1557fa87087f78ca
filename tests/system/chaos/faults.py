"""The faults. A new one is a function here, and a line in the list of its victim."""

import contextlib
import functools
import os
import random
import signal
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from tests.support.tcp_proxy import TcpProxy
from tests.system.chaos.brokers import BROKERS, LINK_BROKER, Cluster
from tests.system.chaos.services import Service
from tests.system.chaos.store import Store
from tests.system.chaos.watch import PASSING, Watch
from tests.tools.backup.faulty_proxy import FAULTS as STORE_FAULTS

STOPS = {"killed": signal.SIGKILL, "stopped": signal.SIGTERM}
lasting = contextlib.contextmanager


class Fault(NamedTuple):
    name: str
    turns: Sequence[threading.Lock]  # the faults of one victim follow each other
    during: Callable[[], contextlib.AbstractContextManager[object]]

    def strike(self, watch: Watch, seconds: float, deadline: float = float("inf")) -> None:
        """Is left out if its turn comes after the deadline."""
        with contextlib.ExitStack() as stack:
            for turn in self.turns:
                stack.enter_context(turn)
            if time.monotonic() < deadline and not watch.is_over.is_set():
                watch.note(f"{self.name} for {seconds:.1f} s")
                with self.during():
                    watch.sleep(seconds)


def draw_seconds(chance: random.Random) -> float:
    """Some faults outlast the session of a broker, or that of a mirror."""
    return chance.uniform(0, 2) if chance.random() < 0.7 else chance.uniform(2, 11)


@lasting
def down(services: Sequence[Service], how: signal.Signals, is_broker: bool = False) -> Iterator[None]:
    for service in services:
        service.stop(how)
    yield
    for service in services:
        service.start()
    if is_broker:  # before the next broker may fail
        services[0].await_output("joined cluster")


def of_processes(*services: Service) -> list[Fault]:
    name, turns = " and ".join(service.name for service in services), [service.turn for service in services]
    faults = [Fault(f"{name} {word}", turns, functools.partial(down, services, how)) for word, how in STOPS.items()]
    return faults + [Fault(f"{service.name} paused", [service.turn], service.paused) for service in services if len(services) == 1]


def of_brokers(cluster: Cluster, brokers: Sequence[int] = BROKERS[1:]) -> list[Fault]:
    faults = []
    for service in (cluster.joined[broker] for broker in brokers):
        faults += [Fault(f"{service.name} {word}", [cluster.turn], functools.partial(down, [service], how, True)) for word, how in STOPS.items()]
        faults.append(Fault(f"{service.name} paused", [cluster.turn], service.paused))
    return faults


def of_controller(cluster: Cluster, may_kill: bool) -> list[Fault]:
    """It is broker 1 too, and coordinates all groups and transactions. Its start costs 10 CPU seconds."""
    @lasting
    def paused() -> Iterator[None]:
        os.kill(pid := cluster.kafka.pid(1), signal.SIGSTOP)
        try:
            yield
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGCONT)

    @lasting
    def killed() -> Iterator[None]:
        cluster.kafka.kill(1)
        yield
        cluster.kafka.start_broker(1)

    name = f"Kafka, the controller of {cluster.name},"
    return [Fault(f"{name} paused", [cluster.turn], paused), *[Fault(f"{name} killed", [cluster.turn], killed)] * may_kill]


def of_leaders(cluster: Cluster, prefix: str) -> list[Fault]:
    def move() -> contextlib.AbstractContextManager[None]:
        with contextlib.suppress(*PASSING):
            for topic in cluster.topics(prefix):
                cluster.move_leaders(topic)
        return contextlib.nullcontext()

    return [Fault(f"the leaders of {prefix}* move in {cluster.name}", [], move)]


@functools.cache
def turn_of(_proxy: TcpProxy) -> threading.Lock:
    return threading.Lock()


@lasting
def stalled(proxy: TcpProxy, with_requests: bool, ends_in_cut: bool) -> Iterator[None]:
    """Without the cut, all that has waited arrives late, also the requests of a process that was killed meanwhile."""
    gates = [proxy.passes_responses, *[proxy.passes_requests] * with_requests]
    for gate in gates:
        gate.clear()
    try:
        yield
    finally:
        if ends_in_cut:
            proxy.cut()
        for gate in gates:
            gate.set()


@lasting
def slowed(proxy: TcpProxy) -> Iterator[None]:
    proxy.delay = 0.1
    proxy.cut()
    yield
    proxy.delay = 0
    proxy.cut()


def of_network(cluster: Cluster, has_link: bool = False) -> list[Fault]:
    """Brokers reach each other through the same proxies."""
    proxies = {f"{cluster.name}-{broker}": cluster.proxies[broker] for broker in BROKERS}
    if has_link:
        proxies |= {"the link": cluster.proxies[LINK_BROKER], "the link's controller": cluster.controller_proxy}
    ways: dict[str, Callable[[TcpProxy], contextlib.AbstractContextManager[None]]] = {
        "is cut, and slow": slowed,
        "is silent": lambda proxy: stalled(proxy, with_requests=True, ends_in_cut=False),
        "is a black hole": lambda proxy: stalled(proxy, with_requests=True, ends_in_cut=True),
        "loses responses": lambda proxy: stalled(proxy, with_requests=False, ends_in_cut=True)}
    return [Fault(f"the way to {name} {words}", [turn_of(proxy)], functools.partial(way, proxy))
            for name, proxy in proxies.items() for words, way in ways.items()]


def of_store(store: Store) -> list[Fault]:
    @lasting
    def failing(rates: dict[str, float]) -> Iterator[None]:
        before, store.proxy.rates = store.proxy.rates, rates
        yield
        store.proxy.rates = before

    mixes = {"all ways": dict.fromkeys(STORE_FAULTS, 0.15)} | {fault: {fault: 1.0} for fault in STORE_FAULTS}
    return [Fault(f"the store fails ({name})", [store.turn], functools.partial(failing, rates)) for name, rates in mixes.items()]


def deal(chance: random.Random, families: Sequence[Sequence[Fault]]) -> Iterator[Fault]:
    """Yields a fault of each family, and then again. A fault comes a second time only after all others of its family."""
    decks: list[list[Fault]] = [[] for _ in families]
    while True:
        for number in chance.sample(range(len(families)), len(families)):
            decks[number] = decks[number] or chance.sample(families[number], len(families[number]))
            yield decks[number].pop()
