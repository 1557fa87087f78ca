"""What a broker keeps beside the records: checkpoints, leader epochs, producer states, aborted transactions."""

import shutil

from tests.system.kafka.kafka_cluster import kafka_script

CLEAN_MARK = ".kafka_cleanshutdown"
CHECKPOINTS = ("recovery-point-offset-checkpoint", "replication-offset-checkpoint", "log-start-offset-checkpoint")


def entries(checkpoint):
    return checkpoint.read_text().splitlines()[2:] if checkpoint.exists() else []


def replace_partitions(broker_dir, copy, names):
    """The broker was stopped cleanly: its partitions of these names go, those of the copy come in their place."""
    for name in names:
        shutil.rmtree(broker_dir / name)
        shutil.copytree(copy / name, broker_dir / name)
    for checkpoint in CHECKPOINTS:
        lines = [line for line in entries(broker_dir / checkpoint) if "-".join(line.split()[:2]) not in names]
        lines += entries(copy / checkpoint)
        (broker_dir / checkpoint).write_text(f"0\n{len(lines)}\n" + "".join(f"{line}\n" for line in lines))


def newest_snapshot(partition_dir):
    return max(partition_dir.glob("*.snapshot"), key=lambda path: int(path.stem), default=None)


def producers(*snapshots):
    """A sorted list for each snapshot, as Kafka's own tool reads them. One call for many: it starts a JVM."""
    text = kafka_script("dump-log", "--files", ",".join(map(str, snapshots)))
    found = {str(snapshot): [] for snapshot in snapshots}
    for line in text.splitlines():
        if line.startswith("Dumping "):
            of_snapshot = found[line.removeprefix("Dumping ")]
        elif line.startswith("producerId"):
            of_snapshot.append(line)
    return [sorted(found[str(snapshot)]) for snapshot in snapshots]


def assert_same_producers(test, names, our_dir, their_dir):
    """The newest snapshots of these partitions have the same offsets and producers in both log dirs."""
    pairs = {name: (newest_snapshot(our_dir / name), newest_snapshot(their_dir / name)) for name in names}
    for name, (ours, theirs) in pairs.items():
        test.assertEqual(ours and ours.name, theirs and theirs.name, name)
    pairs = {name: pair for name, pair in pairs.items() if all(pair)}
    read = producers(*(snapshot for pair in pairs.values() for snapshot in pair))
    for name, ours, theirs in zip(pairs, read[::2], read[1::2]):
        test.assertEqual(ours, theirs, name)


def aborted(partition_dir):
    return b"".join(path.read_bytes() for path in sorted(partition_dir.glob("*.txnindex")))


def epochs(partition_dir, end):
    """(epoch, start offset) of those that have records. A leader notes its own before it has written any."""
    pairs = [tuple(map(int, line.split())) for line in entries(partition_dir / "leader-epoch-checkpoint")]
    return [(epoch, start) for epoch, start in pairs if start < end]
