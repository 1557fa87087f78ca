"""The programs that `scripts/compare far` runs between two brokers, of which one is far away."""

import contextlib
import functools
import itertools
import math
import pathlib
import shutil
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from typing import NamedTuple

from bench.compare.brokers import LOCAL, Broker, Topic, unique
from bench.compare.copies import Copy, franz_go_command, mirror_command, running, target_topic
from bench.compare.warm_mirror_maker import WarmMirrorMaker
from tests.support.delay_line import DelayLine, ProcessTraffic
from tests.support.ports import free_port_range
from tests.system.kafka.harness import write_config

KERNEL_TUNED = -1

_link_ids = itertools.count(9)  # a link with an empty log dir is a new broker


class Contender(NamedTuple):
    name: str
    start: Callable[[], AbstractContextManager[Copy]]


def contender(name: str, start: Callable[..., AbstractContextManager[Copy]], *arguments: object) -> Contender:
    return Contender(name, functools.partial(start, *arguments))


@dataclass(frozen=True)
class Route:
    """Each method runs one copy of the topic. Its progress is the bytes that the process exchanges with the far broker.

    Counting at the target would not do: over a slow connection one request or response takes seconds.
    `slipstream` is a program, and then any flags for its command."""

    directory: pathlib.Path
    line: DelayLine
    source: Broker
    target: Broker
    topic: Topic
    far: Broker  # the source or the target

    @contextlib.contextmanager
    def to_files(self, command: str, slipstream: Sequence[object], environment: Mapping[str, str] | None = None) -> Iterator[Copy]:
        """Runs `follow` or `backup`."""
        files = self.directory / unique(command)
        words = [slipstream[0], command, "--bootstrap-server", self.source.address, "--topic", self.topic.name,
                 "--log-dir" if command == "follow" else "--to", files, *slipstream[1:]]
        with running(self.directory, words, environment) as run:
            yield self._copy(run.process.pid, self.topic.size)
        shutil.rmtree(files, ignore_errors=True)

    @contextlib.contextmanager
    def mirror(self, slipstream: Sequence[object], environment: Mapping[str, str] | None = None) -> Iterator[Copy]:
        with (target_topic(self.target, self.topic) as prefix,
              running(self.directory, mirror_command(slipstream, self.source, self.target, self.topic, prefix), environment) as run):
            yield self._copy(run.process.pid, self.topic.size)

    @contextlib.contextmanager
    def link(self, slipstream: Sequence[object]) -> Iterator[Copy]:
        """The target's broker fetches from the link over the same delay. Stopping the link with SIGTERM gets it fenced at once."""
        name, port = unique("link"), free_port_range(1)
        config = write_config(self.directory, name, f"{self._far_host()}:{self.target.port - 1}", next(_link_ids),
                              listeners=f"PLAINTEXT://{LOCAL}:{port}", advertised_listeners=f"PLAINTEXT://{self._far_host()}:{port}")
        words = [slipstream[0], "mirror", "--mode", "link", "--source", self.source.address, "--target-config", config,
                 "--topic", self.topic.name, "--topic-prefix", f"{name}.", *slipstream[1:]]
        with running(self.directory, words) as run:
            yield self._copy(run.process.pid, self.topic.size)
            run.terminate()
        self.target.delete_topic(f"{name}.{self.topic.name}")
        shutil.rmtree(self.directory / name)

    @contextlib.contextmanager
    def franz_go(self) -> Iterator[Copy]:
        with (target_topic(self.target, self.topic) as prefix,
              running(self.directory, franz_go_command(self.source, self.target, self.topic, prefix)) as run):
            yield self._copy(run.process.pid, self.topic.size)

    @contextlib.contextmanager
    def mirror_maker(self, prepared: WarmMirrorMaker) -> Iterator[Copy]:
        with prepared.turn() as copy:
            yield self._copy(copy.pid, copy.size)

    @contextlib.contextmanager
    def bare_stream(self, far_buffer: int) -> Iterator[Copy]:
        """`far_buffer` is the socket buffer at the far end. The kernel tunes the one at this end."""
        buffers = (far_buffer, KERNEL_TUNED) if self.far is self.source else (KERNEL_TUNED, far_buffer)
        with running(self.directory, [sys.executable, pathlib.Path(__file__).with_name("bare_stream.py"), self._far_host(), *buffers]) as run:
            yield self._copy(run.process.pid, math.inf)

    def _far_host(self) -> str:
        return self.far.address.partition(":")[0]

    def _copy(self, pid: int, size: float) -> Copy:
        traffic = ProcessTraffic(self.line, pid)
        return Copy(pid, traffic.received if self.far is self.source else traffic.sent, size)
