"""What the performance page shows: the commands that are run, and the rows and columns that each section takes from their output."""

import functools
import shlex
from collections.abc import Callable, Sequence
from typing import NamedTuple

from bench.compare import appends, crashes, mirror_lag
from bench.compare.appends import replicas
from bench.compare.copies import FRANZ_GO
from bench.compare.failover.transitions import ELECTION, KILL, RETURN, STEADY, shape_of
from bench.compare.far import RATE_CASES
from bench.compare.follow import KAFKA, LOOP
from bench.compare.mirror import LINK, MIRROR, REPLICATION, TOPICS
from bench.compare.mirror_lag import turns
from bench.compare.replication import embedders, floor, java, synced
from bench.compare.replication.curve import MB_PER_SECOND
from bench.compare.replication.fetchers import FETCHERS
from bench.compare.replication.results import LONGEST, P99, P99_RANGE, STALLED
from bench.compare.replication.sustained import DELETED, DISK_SHARE, HALF, HIGHEST, HIGHEST_SECONDS
from bench.compare.warm_mirror_maker import MIRROR_MAKER, TUNING


class Run(NamedTuple):
    command: str  # after scripts/compare, with a shell's quoting
    trial_flags: str  # are added for --trial


def only(*cases: str) -> str:
    return " ".join(f"--only {shlex.quote(case)}" for case in cases)


# Kafka is left out: a JVM is cold after each restart, and on two cores its warm-up would be most of what is measured.
TRANSITIONS = (STEADY, ELECTION, KILL, RETURN)
RUNS = {
    "appends": Run("appends", "--scale 0.01 --rounds 1"),
    "languages": Run("appends --languages", "--scale 0.01 --rounds 1"),
    "crashes": Run("crashes --rounds 3", "--rounds 1"),
    "embedders": Run("replication --only c-broker --only go-broker", "--scale 0.01 --rounds 1"),
    "clients": Run("replication --only java --who lead --who library --who kafka --kafka-warm-up 45", "--scale 0.01 --rounds 1"),
    "synced": Run("replication --only synced --kafka-warm-up 45", "--scale 0.01 --rounds 1"),
    "floor": Run("replication --only floor --who bare --who lead", "--scale 0.01 --rounds 1"),
    # The first warm-up is short because `sustained` has one of its own, and itself warms Kafka up for the curve.
    "replication": Run("replication --only sustained --only curve --who lead --who kafka --kafka-warm-up 45", "--scale 0.01 --rounds 1"),
    "failover": Run(f"failover --partitions 300 --who lead --who join {only(*TRANSITIONS)}", "--scale 0.1 --rounds 1"),
    "catch-up": Run("follow --brief --gb 2 --rounds 3", "--gb 0.1 --rounds 1"),
    "mirror": Run("mirror --gb 0.8 --single-gb 0.6 --unjoined-gb 0.8 --rounds 3 --link-dir /dev/shm", "--rounds 1"),
    "mirror-lag": Run("mirror-lag", "--mb-per-second 2 --seconds 2 --warm-up 1"),
    "far": Run("far --brief --rounds 3", "--mb 300 --rounds 1 --warm-up 1 --seconds 1"),
    "idle": Run("idle --seconds 3 --windows 3", "--idle 20 --seconds 1 --warm-up 1 --kafka-warm-up 1"),
    "codecs": Run("codecs --only zstd-kafka --only lz4-kafka --rounds 3", "--mb 60 --rounds 1"),
    "tls": Run("tls --only sasl-ssl --rounds 3", "--mb 300 --rounds 1"),
    "partitions": Run("large --only growth --scale 0.4", "--scale 0.02 --idle-seconds 1"),
    "backup": Run("backup --brief --gb 1.5 --rounds 3", "--gb 0.05 --rounds 1"),
}
LIBRARY_RUNS = {"appends", "languages", "embedders"}  # their peers need less installed than those of the others
FOLLOW, BACKUP = "slipstream follow", "slipstream backup"
COPIERS = {FOLLOW: "`follow`", MIRROR: "`mirror`", LINK: "link", FRANZ_GO: "franz-go", MIRROR_MAKER: "MirrorMaker 2",
           REPLICATION: "Kafka's replication"}
BROKERS = {"lead": "`lead`", "join": "`join`", "library": "the library", "kafka": "Kafka", "bare": "bare"}
LOADED_BROKERS = ("lead", "kafka")  # in the run "replication"
PEERS = (FRANZ_GO, MIRROR_MAKER)
PEAK = "peak RSS MiB"
LATENCIES = ("median, ms", "p99, ms", "range of p99")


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

    def cells(self, columns: Sequence[str], *names: str) -> list[str]:
        return [self.rows_with(column, *names)[0][column] for column in columns]


def section(run: str, caption: str, head: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int = 1) -> str:
    return f"`scripts/compare {RUNS[run].command}`:\n{caption}\n\n{compact_table(head, rows, text_columns)}"


def compact_table(head: Sequence[str], rows: Sequence[Sequence[str]], text_columns: int = 1) -> str:
    """With two columns of text, the first is empty where it would repeat the row above."""
    def line(cells: Sequence[str]) -> str:
        return "|" + "".join(f" {cell} |" if cell else " |" for cell in cells)

    shown = [["", *row[1:]] if text_columns > 1 and row[0] == above[0] else row for above, row in zip([head, *rows], rows)]
    return "\n".join([line(head), "|" + "---|" * text_columns + "--:|" * (len(head) - text_columns), *map(line, shown)])


def copier(results: Results, name: str, case: str) -> str:
    """Returns the label of a row. MirrorMaker 2's label names the tuning that was the fastest in this case."""
    return f"{COPIERS[name]}: {results.cells([TUNING], case)[0]}" if name == MIRROR_MAKER else COPIERS[name]


def brokers(results: Results, shape: str, who: str) -> str:
    """Returns the label of a row. Kafka's label names the number of fetchers that was the best for this load."""
    [number] = results.cells([FETCHERS], shape, who)
    return BROKERS[who] if number == "-" else f"{BROKERS[who]}, {number} fetcher{'' if number == '1' else 's'}"


def latencies(results: Results, *names: str) -> list[str]:
    """Returns the cells of LATENCIES."""
    lowest, highest = results.cells(P99_RANGE, *names)
    return [*results.cells(["ack median, ms", P99], *names), "-" if lowest == "-" else f"{lowest}-{highest}"]


def beside_dragonboat(results: Results) -> str:
    def row(shape: str) -> list[str]:
        ours, theirs = (results.cells([replicas.RATE, replicas.P99, replicas.CPU], shape, who) for who in ("library", appends.DRAGONBOAT))
        rates = [float(ours[0]), float(theirs[0])]
        return [shape, *(f"{rate:,.0f}" for rate in rates), f"{rates[0] / rates[1]:.1f}", ours[1], theirs[1], ours[2], theirs[2]]

    caption = (f"each figure covers {replicas.WINDOW_SECONDS} seconds, or {replicas.WINDOW_SECONDS * replicas.PAYLOAD_BYTES_PER_SECOND / 1e6:.0f} MB "
               f"of writes if that is sooner; median of {appends.CASE.rounds} runs in turns.")
    return section("appends", caption, ["load", "writes/s", "dragonboat", "ratio", "p99, µs", "dragonboat", "CPU for a write, µs", "dragonboat"],
                   [row(shape) for shape in appends.CASE.shapes])


def pauses_after_crashes(results: Results) -> str:
    rows = [[fault, *results.cells(crashes.COLUMNS, fault)] for fault in crashes.FAULTS]
    return section("crashes", "the pause in ms.", ["fault", *crashes.COLUMNS], rows)


def languages(results: Results) -> str:
    labels = {"library": "C++", appends.IN_C: "C", appends.IN_RUST: "Rust", appends.IN_GO: "Go", appends.DRAGONBOAT: "dragonboat",
              appends.GO_GOROUTINES: "Go, goroutines", appends.DRAGONBOAT_GOROUTINES: "dragonboat, goroutines"}
    rows = [[shape, *(f"{float(results.cells([replicas.RATE], shape, who)[0]):,.0f}" for who in labels)] for shape in appends.LANGUAGES.shapes]
    return section("languages", f"writes/s in the same windows; median of {appends.LANGUAGES.rounds}.", ["load", *labels.values()], rows)


def beside_lead(results: Results) -> str:
    rows = []
    for language, case in ("C", embedders.IN_C), ("Go", embedders.IN_GO):
        for shape in case.shapes:
            # Both cases have a row of `lead` for 1,000 partitions. The case for C is printed first.
            lead = results.rows_with(embedders.CPU, shape, "lead")[0 if case is embedders.IN_C else -1][embedders.CPU]
            [embedder] = results.cells([embedders.CPU], shape, case.contenders[-1])
            rows.append([language, shape, embedder, lead, f"{float(embedder) / float(lead):.2f}"])

    caption = f"each figure covers {embedders.LOCKSTEP_SECONDS} seconds, or {embedders.JAVA_SECONDS} with Java clients; median of 3."
    return section("embedders", caption, ["the broker is in", "load", "CPU for a record, µs", "with `lead`, µs", "ratio"], rows, text_columns=2)


def clients(results: Results) -> str:
    rows = [[brokers(results, java.SHAPE, who), *latencies(results, java.SHAPE, who),
             *results.cells(["consumer p99, ms", "CPU %", "JIT %"], java.SHAPE, who)] for who in ("lead", "library", "kafka")]
    text = section("clients", f"{java.SHAPE}. Each p99 covers {java.SECONDS} seconds; median of 3.",
                   ["brokers", *LATENCIES, "p99 to the consumer, ms", "% CPU", "JIT %"], rows)

    share = float(results.cells([java.CORES_SHARE], java.SHAPE, "kafka")[0])
    warning = " So they are short of CPU time, and may do better on a larger machine." if share > java.CORES_SHARE_MAX else ""
    return f"{text}\n\nKafka's brokers use {share:.0f} % of the cores.{warning}"


def synced_rates(results: Results) -> str:
    rows = [[shape, brokers(results, shape, who), *results.cells(["MB/s", "CPU %", "CPU us/batch", "JIT %"], shape, who)]
            for shape in synced.CASE.shapes for who in LOADED_BROKERS]
    caption = f"{synced.PARTITIONS} partitions, four producers. Each rate covers {synced.SECONDS} seconds; median of {synced.CASE.rounds}."
    return section("synced", caption, ["load", "brokers", "MB/s", "% CPU", "CPU for a batch, µs", "JIT %"], rows, text_columns=2)


def beside_bare(results: Results) -> str:
    def ratio(figure: str, shape: str) -> str:
        lead, bare = (float(results.cells([figure], shape, who)[0]) for who in ("lead", "bare"))
        return f"{lead / bare:.1f}"

    rows = [[shape, BROKERS[who], *results.cells(["MB/s"], shape, who), *latencies(results, shape, who),
             *results.cells([STALLED, "CPU %", "CPU us/batch", floor.DISK_BYTES], shape, who)] for shape in floor.SHAPES for who in ("lead", "bare")]
    caption = (f"24 partitions and batches of 16 KB unless named, four producers, one consumer. Each p99 covers {floor.SECONDS} seconds; "
               f"median of {floor.CASE.rounds} runs in turns.\n"
               f"\"Busy\" is the rate at which `lead` uses about {floor.BUSY_PERCENT} % of a core. "
               "At a roll, both kinds sync the full segment, and delete the segment before it.")
    text = section("floor", caption, ["load", "brokers", "MB/s", *LATENCIES, STALLED, "% CPU", "CPU for a batch, µs", floor.DISK_BYTES], rows,
                   text_columns=2)
    return (f"{text}\n\nBusy and with rolls, `lead` has {ratio(P99, floor.BUSY)} times the p99 of the bare brokers. "
            f"At half that rate it needs {ratio('CPU us/batch', floor.HALF)} times their CPU time.")


def sustained(results: Results) -> str:
    rows = [[shape, brokers(results, shape, who), *results.cells(["MB/s", DISK_SHARE, DELETED], shape, who), *latencies(results, shape, who),
             *results.cells(["CPU %", "JIT %"], shape, who)] for shape in (HIGHEST, HALF) for who in LOADED_BROKERS]
    caption = f"24 partitions, batches of 16 KB, four producers. The highest rate covers {HIGHEST_SECONDS} seconds, and each p99 60; median of 3."
    return section("replication", caption, ["load", "brokers", "MB/s", DISK_SHARE, DELETED, *LATENCIES, "% CPU", "JIT %"], rows, text_columns=2)


def curve(results: Results) -> str:
    rows = [[shape, brokers(results, shape, who), *results.cells(["MB/s"], shape, who), *latencies(results, shape, who),
             *results.cells(["CPU %", "JIT %"], shape, who)] for shape in MB_PER_SECOND for who in LOADED_BROKERS]
    head = ["load", "brokers", "MB/s reached", *LATENCIES, "% CPU", "JIT %"]
    return ("From the same run: 100 partitions, batches of 16 KB, one producer and one consumer. Each rate and p99 covers 4 seconds; median of 3.\n\n"
            + compact_table(head, rows, text_columns=2))


def failover(results: Results) -> str:
    rows = [[name, BROKERS[who], *results.cells([LONGEST], shape_of(name, 300), who), *latencies(results, shape_of(name, 300), who)]
            for name in TRANSITIONS for who in ("lead", "join")]
    return section("failover", "300 partitions. Each figure covers the event and the second after it; median of 3.",
                   ["event", "brokers", "longest wait, ms", *LATENCIES], rows, text_columns=2)


def catch_up(results: Results) -> str:
    def row(label: str, name: str) -> list[str]:
        is_kafka = name.startswith(KAFKA)
        synced = results.cells(["MB/s", "range", "seconds"], f"{name}, synced" if is_kafka else name)
        unsynced, *costs = results.cells(["MB/s", "CPU-s/GB", PEAK], name)
        return [label, *synced, unsynced if is_kafka else "-", *costs]

    names = {"`follow`": FOLLOW, "Kafka, 1 fetcher": f"{KAFKA}, 1 fetcher", "Kafka, 2 fetchers": f"{KAFKA}, 2 fetchers",
             "bare loop": f"{LOOP}, one connection"}
    return section("catch-up", "8 partitions, batches of 100 KB. Each rate covers a whole copy of 2 GB, which takes the given seconds; median of 3.",
                   ["follower", "MB/s, synced", "range", "seconds", "MB/s before the sync", "CPU-s/GB", "peak MiB"],
                   [row(label, name) for label, name in names.items()])


def mirrors(topic: str, results: Results) -> str:
    names = (MIRROR, *PEERS) if topic == "unjoined" else (MIRROR, *PEERS, LINK, REPLICATION)
    head = ["copier", "MB/s", "CPU-s/GB", "target's CPU-s/GB", "peak MiB"]
    rows = [[copier(results, name, TOPICS[topic]), *results.cells(["MB/s", "CPU-s/GB", "target broker CPU-s/GB", PEAK], name, TOPICS[topic])]
            for name in names]
    batches, size = {"large": ("10 records of 10 KB, which `mirror` merges", 800), "single": ("one record of 1 KB, which `mirror` merges", 600),
                     "unjoined": ("100 records of 1 KB, which `mirror` passes on unchanged", 800)}[topic]
    rates = [float(row[1]) for name, row in zip(names, rows) if name != MIRROR_MAKER]
    caption = (f"8 partitions, batches of {batches}; median of 3.\nEach rate covers a whole copy of {size} MB, which takes "
               f"{size / max(rates):.1f} to {size / min(rates):.1f} seconds. MirrorMaker 2's rate covers up to 3 seconds of a copy.")
    return section("mirror", caption, head, rows) if topic == "large" else f"From the same run: {caption}\n\n{compact_table(head, rows)}"


def lags(results: Results) -> str:
    labels = {mirror_lag.NEAR: "near", mirror_lag.FAR: f"{mirror_lag.ROUND_TRIP_MS} ms away"}
    columns = [turns.MEDIAN, turns.P99, turns.CPU, turns.BROKERS_CPU, turns.JIT]
    rows = [[label, "none: the limit" if name == mirror_lag.LIMIT else copier(results, name, case), *results.cells(columns, case, name)]
            for case, label in labels.items() for name in (MIRROR, LINK, MIRROR_MAKER, mirror_lag.LIMIT)]
    return section("mirror-lag", f"{turns.MB_PER_SECOND} MB/s to {turns.SHAPE}. Each figure covers {turns.SECONDS} seconds; one run.",
                   ["the source is", "copier", "median, ms", "p99, ms", "% CPU", "brokers, % CPU", "JIT %"], rows, text_columns=2)


def far(results: Results) -> str:
    labels = {"source": "the source, 8 partitions", "target": "the target, 8 partitions", "wide": "the target, 64 partitions",
              "busy": "a tuned target, one partition"}
    rows = []
    for case, label in labels.items():
        title = RATE_CASES[case].title
        for name in (FOLLOW, MIRROR, *PEERS) if case == "source" else (MIRROR, *PEERS):
            rows.append([label, copier(results, name, title), *results.cells(["MB/s", "range", "CPU-s/GB"], title, name)])

    return section("far", "JSON in batches of 100 KB. Each rate covers 2 seconds, or up to 10 if a copy advances in few steps.\n"
                   "Before that, the copy runs for 10 seconds. Median of 3.",
                   ["the far cluster is", "copier", "MB/s", "range", "CPU-s/GB"], rows, text_columns=2)


def idle(results: Results) -> str:
    columns = ["idle", "median delay, ms", "p99, ms", "leader, % of a core", "follower, % of a core"]
    rows = [[label, *(row[column] for column in columns)]
            for label, name in (("`follow`", FOLLOW), ("Kafka", "Kafka follower")) for row in results.rows_with("idle", name)]
    return section("idle", "one partition gets 1,000 records/s. Each figure covers 3 seconds; median of 3 consecutive windows.",
                   ["follower", "idle partitions", "median, ms", "p99, ms", "leader, % CPU", "follower, % CPU"],
                   sorted(rows, key=lambda row: int(row[1])))


def partitions(results: Results) -> str:
    names = {"mirror": "mirror", "verify --complete": "the audit, verify --complete", "backup": "backup", "restore --target": "restore --target"}
    rows = [[f"`{label}`", *results.cells(["seconds", "CPU-seconds", PEAK], name)] for label, name in names.items()]
    few, many = results.rows_with("% of a core")
    text = section("partitions", f"{many['partitions']} partitions and {many['groups']} groups, between brokers of `lead`. Whole commands, one run.",
                   ["command", "seconds", "CPU-seconds", "peak MiB"], rows)
    return (f"{text}\n\nOver 15 idle seconds, that mirror uses {many['% of a core']} % of a core. "
            f"With a tenth of the partitions and groups it uses {few['% of a core']} %, and {few[PEAK]} MiB.")


def codecs(results: Results) -> str:
    rows = [[codec, copier(results, name, f"{codec} into Kafka"),
             *results.cells(["MB/s", "range", "CPU-s/GB", "times the bytes"], f"{codec} into Kafka", name)]
            for codec in ("zstd", "lz4") for name in (MIRROR, *PEERS)]
    return section("codecs", "8 partitions, JSON in batches of 16 KiB before compression. MB and GB are compressed bytes.\n"
                   "Each rate covers about one second, after 0.3 seconds of the copy; median of 3.",
                   ["codec", "copier", "MB/s", "range", "CPU-s/GB", "stored bytes, source = 1"], rows, text_columns=2)


def tls(results: Results) -> str:
    return section("tls", "8 partitions, JSON in batches of 100 KB; median of 3. Slipstream's rates cover a whole copy of 600 MB,\n"
                   "including the program's start. The peers' rates cover about one second, after 0.3 seconds of the copy.",
                   ["copier", "MB/s", "CPU-s/GB"],
                   [[copier(results, name, "SASL_SSL"), *results.cells(["MB/s", "CPU-s/GB"], "SASL_SSL", name)] for name in (FOLLOW, MIRROR, *PEERS)])


def backups(results: Results) -> str:
    names = {"`backup` to S3Proxy": BACKUP, "`backup` to a directory": f"{BACKUP}, to a directory",
             "`restore --log-dir` from S3Proxy": "slipstream restore"}
    rows = [[label, *results.cells(["MB/s", "CPU-s/GB", PEAK], name)] for label, name in names.items()]
    rates = [float(row[1]) for row in rows]
    return section("backup", "8 partitions, batches of 100 KB; median of 3. "
                   f"Each rate covers a whole copy of 1.5 GB, which takes {1500 / max(rates):.0f} to {1500 / min(rates):.0f} seconds.",
                   ["program", "MB/s", "CPU-s/GB", "peak MiB"], rows)


class Section(NamedTuple):
    run: str
    text: Callable[[Results], str]


SECTIONS = {
    "appends": Section("appends", beside_dragonboat),
    "languages": Section("languages", languages),
    "crashes": Section("crashes", pauses_after_crashes),
    "embedders": Section("embedders", beside_lead),
    "clients": Section("clients", clients),
    "synced": Section("synced", synced_rates),
    "floor": Section("floor", beside_bare),
    "sustained": Section("replication", sustained),
    "curve": Section("replication", curve),
    "failover": Section("failover", failover),
    "catch-up": Section("catch-up", catch_up),
    "mirror": Section("mirror", functools.partial(mirrors, "large")),
    "mirror-small": Section("mirror", functools.partial(mirrors, "single")),
    "mirror-unjoined": Section("mirror", functools.partial(mirrors, "unjoined")),
    "mirror-lag": Section("mirror-lag", lags),
    "far": Section("far", far),
    "idle": Section("idle", idle),
    "codecs": Section("codecs", codecs),
    "tls": Section("tls", tls),
    "partitions": Section("partitions", partitions),
    "backups": Section("backup", backups),
}
