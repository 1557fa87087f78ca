"""Topics that roll and delete segments at any rate."""

import contextlib

from bench.compare.copies import MB
from bench.compare.replication.cluster import Cluster
from bench.compare.replication.loads import Topic

ROLL_SECONDS = 12
SEGMENT_BYTES_MIN = 1 << 20  # as Kafka demands
# A log keeps one segment beside the active one. So it deletes its first one after two rolls, and the brokers check every 5 seconds.
UNLINKED_AFTER_ROLLS = 4


def rolling_settings(mb_per_second: float, partitions: int, roll_seconds: float = ROLL_SECONDS) -> dict[str, int]:
    segment_bytes = max(int(mb_per_second * MB * roll_seconds / partitions), SEGMENT_BYTES_MIN)
    return {"segment_bytes": segment_bytes, "retention_bytes": segment_bytes, "file_delete_delay_ms": 1000}


def stored_bytes(cluster: Cluster, topic: Topic) -> int:
    """Returns the size of the topic's segments on all brokers, including those that wait to be unlinked."""
    size = 0
    for node in cluster.nodes.values():
        for path in node.log_dir.glob(f"{topic.name}-*/*.log*"):
            with contextlib.suppress(FileNotFoundError):  # retention goes on
                size += path.stat().st_size
    return size


def check_unlinked(cluster: Cluster, topic: Topic, seconds: float, roll_seconds: float = ROLL_SECONDS) -> None:
    """Fails unless each broker has unlinked a segment as a leader and as a follower, during a load of `seconds`.

    A shorter load only shows that the case runs.
    """
    if seconds < UNLINKED_AFTER_ROLLS * roll_seconds:
        return

    for node in cluster.nodes.values():
        for role, leads in ("leader", True), ("follower", False):
            logs = [node.log_dir / f"{topic.name}-{partition}" for partition, leader in topic.leaders.items() if (leader == node.address) == leads]
            if all(any(log.glob(f"{0:020}.log*")) for log in logs):
                raise RuntimeError(f"broker {node.id} has unlinked no segment as a {role} in {seconds:.0f} s, so the figures leave out deletions")
