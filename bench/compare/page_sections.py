"""What the performance page shows: the commands that are run, and the rows and columns that each section takes from their output."""

import functools
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from bench.compare.copies import FRANZ_GO
from bench.compare.follow import KAFKA, LOOP
from bench.compare.mirror import LINK, MIRROR, REPLICATION, TOPICS
from bench.compare.replication.curve import MB_PER_SECOND
from bench.compare.targets.verdicts import MET, MISSED
from bench.compare.warm_mirror_maker import MIRROR_MAKER


class Run(NamedTuple):
    command: str  # after scripts/compare
    trial_flags: str  # are added for --trial


CODECS = ("gzip", "zstd", "snappy", "lz4")
RUNS = {
    "curve": Run("replication --only curve --who lead --who join --who kafka --kafka-warm-up 240", "--scale 0.01 --rounds 1"),
    "targets": Run("targets", "--scale 0.01 --rounds 1"),
    "catch-up": Run("follow --brief --gb 2 --rounds 3", "--gb 0.1 --rounds 1"),
    "catch-up-in-memory": Run("follow --brief --gb 2 --rounds 3 --dir /dev/shm", "--gb 0.1 --rounds 1"),
    "idle": Run("idle --seconds 10", "--idle 20 --seconds 2 --warm-up 1 --kafka-warm-up 1"),
    "start": Run("start --rounds 1", "--partitions 20 --mb 0.1"),
    "mirror": Run("mirror --gb 0.8 --single-gb 0.6 --unjoined-gb 0.8 --rounds 3 --link-dir /dev/shm",
                  "--gb 0.4 --single-gb 0.1 --unjoined-gb 0.1 --rounds 1"),
    "far": Run("far --brief --rounds 3", "--mb 300 --rounds 1 --warm-up 1 --seconds 1"),
    "steady": Run("large --only steady --rounds 3", "--scale 0.05 --rounds 1"),
    "partitions": Run("large --only growth --scale 0.4", "--scale 0.02 --idle-seconds 1"),
    "codecs": Run(f"codecs {' '.join(f'--only {codec}-kafka' for codec in CODECS)} --rounds 3", "--mb 60 --rounds 1"),
    "tls": Run("tls --only sasl-ssl --rounds 3", "--mb 300 --rounds 1"),
    "backup": Run("backup --brief --gb 1.5 --rounds 3", "--gb 0.05 --rounds 1"),
    "restore": Run("restore --only cluster --mb 800 --rounds 3", "--mb 50 --rounds 1"),
}
FOLLOW, BACKUP = "slipstream follow", "slipstream backup"
COPIERS = {FOLLOW: "`follow`", BACKUP: "`backup`", MIRROR: "`mirror`", LINK: "link", FRANZ_GO: "franz-go", MIRROR_MAKER: "MirrorMaker 2",
           REPLICATION: "Kafka's replication", "none": "none"}
BROKERS = {"lead": "`lead`", "join": "`join`", "kafka": "Kafka"}
PEERS = (FRANZ_GO, MIRROR_MAKER)
PEAK = "peak RSS MiB"


class Results:
    """The tables in a command's output. The methods raise LookupError if those lack a row or a column."""

    def __init__(self, output: str) -> None:
        self._rows: list[dict[str, str]] = []
        head: list[str] = []
        for line in output.splitlines():
            cells = [cell.strip() for cell in line.strip("|").split("|")]
            if not line.startswith("|"):
                head = []
            elif not head:
                head = cells
            elif not line.startswith("|-"):
                self._rows.append(dict(zip(head, cells)))

    def rows_with(self, column: str, *names: str) -> list[dict[str, str]]:
        """Returns the rows that have this column, and whose first cells are `names`."""
        if rows := [row for row in self._rows if column in row and tuple(row.values())[:len(names)] == names]:
            return rows
        raise LookupError(f"'{column}' of '{', '.join(names)}'")

    def has_only_missed_targets(self) -> bool:
        """Returns true if all targets were measured, and some were missed. That run ends with 1, but the page shows it."""
        return {row["verdict"] for row in self._rows if "verdict" in row} - {MET} == {MISSED}

    def cells(self, columns: Sequence[str], *names: str) -> list[str]:
        return [self.rows_with(column, *names)[0][column] for column in columns]


def section(run: str, caption: str, head: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int = 1) -> str:
    return f"`scripts/compare {RUNS[run].command}`: {caption}\n\n{compact_table(head, rows, text_columns)}"


def compact_table(head: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int = 1) -> str:
    """With two columns of text, the first is empty where it would repeat the row above."""
    def line(cells: Sequence[str]) -> str:
        return "|" + "".join(f" {cell} |" if cell else " |" for cell in cells)

    shown = [["", *row[1:]] if text_columns > 1 and row[0] == above[0] else row for above, row in zip([head, *rows], rows)]
    return "\n".join([line(head), "|" + "---|" * text_columns + "--:|" * (len(head) - text_columns), *map(line, shown)])


def curve(results: Results) -> str:
    rows = [[shape, label, *results.cells(["MB/s", "ack median, ms", "ack p99, ms", "CPU %", "JIT %"], shape, who)]
            for shape in MB_PER_SECOND for who, label in BROKERS.items()]
    return section("curve", "100 partitions,\nbatches of 16 KB, one consumer, median of 3.",
                   ["load", "brokers", "MB/s reached", "median, ms", "p99, ms", "% CPU", "JIT %"], rows, text_columns=2)


TARGETS = {"batch-cpu": "CPU us for a batch, of all brokers", "highest-rate": "MB/s", "fixed-rate-p99": "p99, ms",
           "disturbed-p99": "p99 of a small producer beside other work, ms", "new-replica-rate": "MB/s of catching up",
           "follower-median": "median under a Kafka leader, ms", "follower-p99": "p99 under a Kafka leader, ms"}


def targets(results: Results) -> str:
    rows = []
    for name, label in TARGETS.items():
        for row in results.rows_with("verdict", name):
            ours, kafka = (row[column].split()[-1] for column in ("ours", "peer"))  # as in "lead 46"
            rows.append([label, row["shape"], ours, kafka, row["JIT %"], row["verdict"]])

    return section("targets", "median of 3. Slipstream is `lead`. Under a Kafka leader it is `join`, with 1,000 busy partitions.",
                   ["figure", "case", "Slipstream", "Kafka", "JIT %", "target"], rows, text_columns=2)


def followers(run: str, caption: str, others: Mapping[str, str], results: Results) -> str:
    names = {"`follow`": FOLLOW, "Kafka, 1 fetcher": f"{KAFKA}, 1 fetcher", "Kafka, 2 fetchers": f"{KAFKA}, 2 fetchers", **others}
    return section(run, caption, ["follower", "MB/s", "range", "CPU-s/GB", "peak MiB"],
                   [[label, *results.cells(["MB/s", "range", "CPU-s/GB", PEAK], name)] for label, name in names.items()])


def catch_up(results: Results) -> str:
    return followers("catch-up", "on disk, 8 partitions, batches of 100 KB, median of 3. In the rows with \"synced\", the time of Kafka's\n"
                     "copy includes a `sync` right after it.",
                     {"Kafka, 1 fetcher, synced": f"{KAFKA}, 1 fetcher, synced", "Kafka, 2 fetchers, synced": f"{KAFKA}, 2 fetchers, synced",
                      "bare loop": f"{LOOP}, one connection"}, results)


def catch_up_in_memory(results: Results) -> str:
    return followers("catch-up-in-memory", "the same with all files in memory.", {"bare loop, two connections": f"{LOOP}, two connections"}, results)


def idle(results: Results) -> str:
    columns = ["idle", "median delay, ms", "p99, ms", "leader, % of a core", "follower, % of a core"]
    rows = [[label, *(row[column] for column in columns)]
            for label, name in (("`follow`", FOLLOW), ("Kafka", "Kafka follower")) for row in results.rows_with("idle", name)]
    return section("idle", "one partition gets 1,000 records/s, one run. The delay lasts from the leader's append to the follower's.",
                   ["follower", "idle partitions", "median, ms", "p99, ms", "leader, % CPU", "follower, % CPU"],
                   sorted(rows, key=lambda row: int(row[1])))


def start(results: Results) -> str:
    rows = [[label, shown, *results.cells(["seconds", PEAK], f"{name} after {end}, round 1")]
            for shown, end in (("a clean stop", "a clean stop"), ("a kill", "kill -9"))
            for label, name in (("`join`", "slipstream join"), ("Kafka", "Kafka"))]
    return section("start", "until a broker's 1,000 partitions of 1 MB are in sync again, one run.",
                   ["broker", "after", "seconds", "peak MiB"], rows, text_columns=2)


def mirrors(topic: str, results: Results) -> str:
    names = (MIRROR, FRANZ_GO) if topic == "unjoined" else (MIRROR, *PEERS, LINK, REPLICATION)
    head = ["copier", "MB/s", "CPU-s/GB", "target's CPU-s/GB", "peak MiB"]
    rows = [[COPIERS[name], *results.cells(["MB/s", "CPU-s/GB", "target broker CPU-s/GB", PEAK], name, TOPICS[topic])] for name in names]
    if topic == "large":
        return section("mirror", "8 partitions, median of 3. A rate lasts from the first\n"
                       "byte to the last, or 3 seconds for MirrorMaker 2. With batches of 10 records of 10 KB, which `mirror` joins:", head, rows)
    caption = {"single": "one record of 1 KB, which it joins too", "unjoined": "100 records of 1 KB, which it passes on unopened"}[topic]
    return f"With batches of {caption}:\n\n{compact_table(head, rows)}"


def far(results: Results) -> str:
    cases = (("the source", "far source", (FOLLOW, MIRROR, *PEERS)), ("the target", "far target", (MIRROR, LINK, *PEERS)),
             ("a tuned target, with one partition", "far tuned target, one partition", (MIRROR, *PEERS)))
    rows = [[label, COPIERS[name], *results.cells(["MB/s", "range", "% machine busy"], case, name)] for label, case, names in cases for name in names]
    return section("far", "8 partitions, JSON in batches of 100 KB, median of 3. One copier runs at a time.",
                   ["the far cluster is", "copier", "MB/s", "range", "machine, % busy"], rows, text_columns=2)


def steady(results: Results) -> str:
    def delays(name: str) -> list[str]:
        has_target = name in (MIRROR, LINK, *PEERS)
        return [", ".join(results.cells([f"{kind}, median", f"{kind}, p99"], name)) if has_target else "-" for kind in ("busy", "quiet")]

    rows = [[COPIERS[name], *results.cells(["source broker", "copier itself", "target broker"], name), *delays(name)]
            for name in ("none", FOLLOW, BACKUP, MIRROR, LINK, *PEERS)]
    return section("steady", "one of 2,000 partitions of a Kafka 4.4 broker gets 200 records/s. One copier runs at a time.\n"
                   "CPU time is a median of 3, without the compilers of JVMs. Delays are in ms until a consumer of the target has a record of the\n"
                   "busy partition, or one of 50 records of quiet ones. The link's target is Kafka, and that of the others is `lead`.",
                   ["copier", "source, % CPU", "copier, % CPU", "target, % CPU", "busy: median, p99", "quiet: median, p99"], rows)


def partitions(results: Results) -> str:
    names = {"mirror": "mirror", "verify --complete": "the audit, verify --complete", "backup": "backup", "restore --target": "restore --target"}
    rows = [[f"`{label}`", *results.cells(["seconds", "CPU-seconds", PEAK], name)] for label, name in names.items()]
    few, many = results.rows_with("% of a core")
    text = section("partitions", f"{many['partitions']} partitions and {many['groups']} groups, between brokers of `lead`, one run.",
                   ["command", "seconds", "CPU-seconds", "peak MiB"], rows)
    return (f"{text}\n\nOnce idle, that mirror uses {many['% of a core']} % of a core. "
            f"With a tenth of the partitions and groups it uses {few['% of a core']} %, and {few[PEAK]} MiB.")


def codecs(results: Results) -> str:
    rows = [[codec, COPIERS[name], *results.cells(["MB/s", "range", "CPU-s/GB", "times the bytes"], f"{codec} into Kafka", name)]
            for codec in CODECS for name in (MIRROR, *PEERS)]
    return section("codecs", "into Kafka 4.4, 8 partitions, JSON in\n"
                   "batches of 16 KiB before compression, median of 3. MB and GB are compressed bytes.",
                   ["codec", "copier", "MB/s", "range", "CPU-s/GB", "stored bytes, source = 1"], rows, text_columns=2)


def tls(results: Results) -> str:
    return section("tls", "SASL_SSL with brokers of `lead`, 600 MB, 8 partitions, JSON in batches of 100 KB, median of 3.",
                   ["copier", "MB/s", "CPU-s/GB"],
                   [[COPIERS[name], *results.cells(["MB/s", "CPU-s/GB"], "SASL_SSL", name)] for name in (FOLLOW, MIRROR, *PEERS)])


BACKUPS = {"`backup` to S3Proxy": BACKUP, "`backup` to a directory": f"{BACKUP}, to a directory",
           "`restore --log-dir` from S3Proxy": "slipstream restore"}
RESTORES = {f"`restore --target` from {place}": f"slipstream restore, from {place}" for place in ("S3Proxy", "a directory")}


def programs(run: str, caption: str, names: Mapping[str, str], results: Results) -> str:
    return section(run, caption, ["program", "MB/s", "CPU-s/GB", "peak MiB"],
                   [[label, *results.cells(["MB/s", "CPU-s/GB", PEAK], name)] for label, name in names.items()])


def backups(results: Results) -> str:
    return programs("backup", "8 partitions, batches of 100 KB, median of 3. S3Proxy shares the cores and the disk.", BACKUPS, results)


def restores(results: Results) -> str:
    return programs("restore", "into Kafka 4.4, with all files in memory, 8 partitions, JSON in batches of 100 KB, median of 3.",
                    RESTORES | {"`mirror`, for comparison": MIRROR}, results)


def encryption(backup: Results, restore: Results) -> str:
    """Has no backup to a directory: that is so short that opening the key would be a fifth of it."""
    rows = [[label, *results.cells(["MB/s"], name), *results.cells(["MB/s"], f"{name}, encrypted")]
            for results, names in ((backup, BACKUPS), (restore, RESTORES)) for label, name in names.items() if not name.endswith("to a directory")]
    return f"From the same runs as the last two tables:\n\n{compact_table(['command', 'MB/s', 'with a key'], rows)}"


class Section(NamedTuple):
    runs: Sequence[str]
    text: Callable[..., str]  # gets the Results of each run


SECTIONS = {
    "curve": Section(["curve"], curve),
    "targets": Section(["targets"], targets),
    "catch-up": Section(["catch-up"], catch_up),
    "catch-up-in-memory": Section(["catch-up-in-memory"], catch_up_in_memory),
    "idle": Section(["idle"], idle),
    "start": Section(["start"], start),
    "mirror": Section(["mirror"], functools.partial(mirrors, "large")),
    "mirror-small": Section(["mirror"], functools.partial(mirrors, "single")),
    "mirror-unjoined": Section(["mirror"], functools.partial(mirrors, "unjoined")),
    "far": Section(["far"], far),
    "steady": Section(["steady"], steady),
    "partitions": Section(["partitions"], partitions),
    "codecs": Section(["codecs"], codecs),
    "tls": Section(["tls"], tls),
    "backups": Section(["backup"], backups),
    "restores": Section(["restore"], restores),
    "encryption": Section(["backup", "restore"], encryption),
}
