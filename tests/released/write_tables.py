"""Packs a cluster whose three members have tables on the heap, and one with tables in RocksDB. CLONE has a release, and its libraries in BUILD.

    python3 -m tests.released.write_tables CLONE BUILD ARCHIVE.tar.xz        needs c++ and pkg-config

An archive never changes.

    tables_1.tar.xz    d5425279
"""

import sys
import tarfile
import tempfile
from pathlib import Path

from tests.embed.members.nodes import COMPACTED, IDS, Nodes, build_node, fields
from tests.released.program import CENTURY_MS
from tests.support.program_runs import wait_until

KINDS = ("heap", "rocksdb")
STORED = {f"key-{number}": "new" for number in range(10)}
LONG_KEY = "long-" + "k" * 80_000  # stops the tables of d5425279


def write(nodes: Nodes) -> None:
    """Broker 3 is killed first. Brokers 1 and 2 have two more records in their logs, but not in their tables."""
    nodes.start_all(*COMPACTED, f"delete.retention.ms={CENTURY_MS}", "segment.ms=1")
    for value in ("old", "new"):
        for key in ("key-deleted", *STORED):
            nodes.on_leader("put", key, value)
    nodes.on_leader("delete", "key-deleted")
    for node in IDS:
        wait_until(lambda node=node: fields(nodes[node].ask("peek") or "") == STORED, nodes.events)
        state = nodes.home / f"broker{node}/log/accounts-0/slipstream-tombstones"
        wait_until(lambda state=state: state.exists() and not state.read_text().startswith("bound=0 "), "a compaction")

    nodes[3].kill()
    nodes.on_leader("put", LONG_KEY, "new")
    nodes.on_leader("put", "later", "new")
    for node in (2, 1):
        nodes.leave(node)


def main(clone: str, build: str, archive: str) -> None:
    with tempfile.TemporaryDirectory() as work, tarfile.open(archive, "x:xz") as packed:
        node_program = build_node(Path(clone).resolve(), Path(build).resolve(), Path(work) / "node")
        for kind in KINDS:
            nodes = Nodes(Path(work) / kind, node_program, kind, "log.cleaner.backoff.ms=100", "flush.messages=1")
            try:
                write(nodes)
            finally:
                nodes.close()
            packed.add(nodes.home, kind, filter=lambda entry: None if "/events" in entry.name else entry)


if __name__ == "__main__":
    main(*sys.argv[1:])
