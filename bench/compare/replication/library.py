"""Runs the library in the three brokers of examples/go-broker. Their figures include the example's Go code."""

import contextlib
import os
import pathlib
import subprocess
import zlib
from collections.abc import Iterator, Mapping

from bench.compare.comparison import ROOT
from bench.compare.copies import running
from bench.compare.replication.cluster import Cluster, LeftOut, Node, Placement
from bench.compare.replication.loads import Topic
from bench.compare.replication.starters import OWN_SESSION
from tests.support.program_runs import Slipstream, program
from tests.system.kafka.go_cluster import BROKERS, GoCluster

NO_SYNC = 2**63 - 1  # flush.messages=none, as Kafka writes it in a topic's settings


class LibraryCluster(Cluster):
    def _create(self, name: str, placement: Placement, settings: Mapping[str, object]) -> Topic:
        if len(placement[0]) == 1:
            raise LeftOut("the Go example is not measured with one replica, and has no reassignments")
        return super()._create(name, placement, {"flush_messages": NO_SYNC, **settings})

    def _delete(self, name: str) -> None:
        """The example deletes no topics. They stay idle until the case ends."""


def shared_library() -> pathlib.Path:
    """Returns the folder of the library that was built or installed with the program. An installation would need a build of all targets."""
    folder = program().parent
    libraries = [*folder.glob("libslipstream.so"), *folder.parent.glob("lib*/libslipstream.so"), *folder.parent.glob("lib/*/libslipstream.so")]
    if not libraries:
        raise LeftOut(f"{folder} has no libslipstream.so; build the target slipstream_c")
    return libraries[0].parent


def build_in_go(module: pathlib.Path, output: str, *packages: str) -> None:
    # Go's cache does not see a header change, but it sees flags.
    headers = zlib.crc32(b"".join(path.read_bytes() for path in sorted((ROOT / "include").rglob("*.h"))))
    environment = {"PKG_CONFIG": "true", "GOFLAGS": "-mod=readonly -buildvcs=false", "CGO_CFLAGS": f"-O2 -I{ROOT}/include -DHEADERS={headers}",
                   "CGO_LDFLAGS": f"-L{shared_library()} -lslipstream -Wl,-rpath,{shared_library()}"}
    subprocess.run(["go", "build", "-o", output, *packages], cwd=module, env=os.environ | environment, check=True)


def build_example(programs: pathlib.Path) -> None:
    build_in_go(ROOT / "examples" / "go-broker", f"{programs}/", "./broker")


@contextlib.contextmanager
def library_cluster(directory: pathlib.Path, brokers: int) -> Iterator[Cluster]:
    """Keeps the programs beside `directory`, for the next cluster."""
    if brokers != len(BROKERS):
        raise LeftOut("the Go example cannot run as one broker")
    programs = directory.parent / "go-broker"
    build_example(programs)

    with contextlib.ExitStack() as stack:
        def start(*flags: object, command: pathlib.Path) -> Slipstream:
            return stack.enter_context(running(directory, [*OWN_SESSION, command, *flags]))

        go = GoCluster(start, programs, directory)
        yield LibraryCluster(go.address(1), [Node(broker, go.address(broker), go.runs[broker].process.pid, go.log_dir(broker)) for broker in BROKERS])
