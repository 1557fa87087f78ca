"""What one case runs on: a directory, the delay line, clusters and the programs."""

import argparse
import contextlib
import pathlib
import shutil
import traceback
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field

from bench.compare.brokers import LOCAL, Broker, KafkaSetup, kafka_brokers, unique
from bench.compare.comparison import LASTING_COMPILERS, OTHER, note
from bench.compare.copies import programs, running
from bench.compare.figures import Figures
from bench.compare.large.cluster import PATIENCE_SECONDS, Cluster, Partition
from bench.compare.large.job import Cost, Job
from bench.compare.large.records import Stored, store
from tests.support.delay_line import DelayLine
from tests.support.ports import free_port_range
from tests.support.program_runs import WITHOUT_SYNC, program, wait_until
from tests.system.kafka.harness import write_config

SOURCE_HOST, TARGET_HOST = 2, 3  # on the delay line
ROUND_TRIP_MS = 80
TOPIC_PARTITIONS = 10
UNTIL_CAUGHT_UP = ("--until", "caught-up")
THIS_LABEL, OTHER_LABEL = "", f", {OTHER}"  # as in programs()
SMALL_INDEXES = "log.index.size.max.bytes=65536"
STORE_ENVIRONMENT = {"AWS_ACCESS_KEY_ID": "compare", "AWS_SECRET_ACCESS_KEY": "compare", "no_proxy": "*"}


def mirror(source: Cluster, target: Cluster, *flags: object, topics: str = "t.*") -> list[object]:
    return ["mirror", "--source", source.address, "--target", target.address, "--topic", topics, "--replication-factor", 1, *flags]


def backup(source: Cluster, place: object, *flags: object) -> list[object]:
    return ["backup", "--bootstrap-server", source.address, "--topic", "t.*", "--to", place, *flags]


@dataclass
class Testbed:
    options: argparse.Namespace
    directory: pathlib.Path
    line: DelayLine
    tables: dict[str, Figures] = field(default_factory=dict)  # by what they show
    failures: list[str] = field(default_factory=list)

    @contextlib.contextmanager
    def part(self, name: str) -> Iterator[None]:
        """Notes an error of the block, so that the other parts still run."""
        try:
            yield
        except (Exception, SystemExit) as error:
            self.failures.append(name)
            note(f"{name} has failed: {error if isinstance(error, AssertionError) else traceback.format_exc()}")

    def table(self, what: str, names: Sequence[str], columns: dict[str, str], has_rounds: bool = False) -> Figures:
        """Returns a table that is printed when the case has ended, also if it has failed."""
        figures = self.tables[f"{what}, {f'median of {self.options.rounds}' if has_rounds else 'one run'}"] = Figures(names, columns, has_rounds)
        return figures

    def heal_line(self) -> None:
        for host in (SOURCE_HOST, TARGET_HOST):
            for reset in (self.line.set_round_trip, self.line.set_rate, self.line.set_loss):
                reset(host, 0)

    def scaled(self, count: float) -> int:
        return max(1, round(count * self.options.scale))

    def path(self, word: str) -> pathlib.Path:
        return self.directory / unique(word)

    def store(self, partitions: Sequence[Partition], batches: Iterable[bytes]) -> Stored:
        empty = Stored(self.path("source"), [], 0, 0)
        with self.lead(empty):
            pass  # it has written meta.properties
        return store(empty.log_dir, partitions, batches)

    @property
    def labels(self) -> list[str]:
        """Of the programs, for the cases to which --beside applies."""
        return list(programs(self.options))

    @contextlib.contextmanager
    def start(self, words: Sequence[object], label: str = THIS_LABEL) -> Iterator[Job]:
        """Runs a command of a measured program, and kills it at the end of the block."""
        slipstream, *flags = programs(self.options)[label]
        with self.start_any([slipstream, *words, "--format", "json", *flags], STORE_ENVIRONMENT) as job:
            yield job

    @contextlib.contextmanager
    def start_any(self, command: Sequence[object], environment: Mapping[str, str] | None = None) -> Iterator[Job]:
        with running(self.directory, command, environment) as run:
            yield Job(run, self.options.patience)

    def run(self, words: Sequence[object], label: str = THIS_LABEL) -> Cost:
        with self.start(words, label) as job:
            return job.finish()

    def start_link(self, source: Cluster, target: Cluster) -> AbstractContextManager[Job]:
        config = write_config(self.directory, unique("link"), f"{LOCAL}:{target.port - 1}", 9)
        return self.start(["mirror", "--mode", "link", "--source", source.address, "--target-config", config, "--topic", "t.*"])

    @contextlib.contextmanager
    def lead(self, stored: Stored | None = None, hosts: Sequence[str] = (LOCAL,), tls: tuple[int, pathlib.Path] | None = None) -> Iterator[Cluster]:
        """Runs a `lead` for each of the hosts by which programs reach them. `tls`: the port and the settings of a second listener."""
        first = free_port_range(len(hosts))
        with contextlib.ExitStack() as stack:
            for broker, host in enumerate(hosts, 1):
                log_dir, port = stored.log_dir if stored else self.path("lead"), first + broker - 1
                if not stored:
                    stack.callback(shutil.rmtree, log_dir, ignore_errors=True)
                listen, advertise, flags = f"{LOCAL}:{port}", f"{host}:{port}", list[object]()
                if tls:
                    listen, advertise, flags = f"{listen},SASL_SSL://{LOCAL}:{tls[0]}", f"{advertise},{host}:{tls[0]}", ["--config", tls[1]]
                if len(hosts) > 1:
                    flags += ["--controller"] if broker == 1 else ["--join", f"{LOCAL}:{first}", "--broker-id", broker]
                run = stack.enter_context(running(self.directory, [self.options.lead or program(), "lead", "--log-dir", log_dir,
                                                                   "--listen", listen, "--advertise", advertise, *WITHOUT_SYNC, *flags]))
                if broker == 1:
                    run.wait_for_output("listening on", PATIENCE_SECONDS)
                    cluster = stack.enter_context(contextlib.closing(Cluster(host, port, run.process.pid)))
            wait_until(lambda: len(cluster.read_metadata()) == len(hosts), f"{len(hosts)} brokers", PATIENCE_SECONDS)
            yield cluster

    @contextlib.contextmanager
    def kafka(self) -> Iterator[Cluster]:
        with (kafka_brokers(self.directory, KafkaSetup(LOCAL, [SMALL_INDEXES], [LASTING_COMPILERS])) as (broker,),
              contextlib.closing(Cluster(LOCAL, broker.port, broker.pid)) as cluster):
            yield cluster

    def as_broker(self, cluster: Cluster) -> AbstractContextManager[Broker]:
        """Returns a near cluster as the other comparisons describe it."""
        return contextlib.closing(Broker(LOCAL, cluster.port, self.directory, cluster.pid))
