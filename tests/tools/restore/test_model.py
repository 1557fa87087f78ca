"""Each kind of restore, and `consume`, against a model: seeded histories, and many requests for each.

SLIPSTREAM_RESTORE_HISTORIES says how many histories run. Each has 40 requests, and its number is its seed.
"""

import collections
import copy
import dataclasses
import itertools
import json
import os
import random
import time

from tests.support.log_files import read_log
from tests.support.program_runs import EXIT_CANNOT_START, EXIT_DONE, ProgramTestCase
from tests.support.record_batches import batch_at, values_in

HISTORIES = int(os.environ.get("SLIPSTREAM_RESTORE_HISTORIES", "5"))
TOPICS, PARTITIONS, STEPS = ("a", "b", "c"), (0, 1), 7
KINDS = ["target"] * 17 + ["consume"] * 8 + ["append"] * 8 + ["log-dir"] * 4  # and one append into each of TOPICS itself
BEGIN_MS, MINUTE_MS = (int(time.time()) - 3600) * 1000, 60_000

Record = collections.namedtuple("Record", "offset minute value")
Topic = collections.namedtuple("Topic", "life logs")  # a restore point has them by name


@dataclasses.dataclass
class Request:
    kind: str
    topics: list
    partitions: tuple
    at: int | None = None       # the index of a restore point
    start: tuple | None = None  # a field of Record, and its value
    end: tuple | None = None


# The model

def within(records, request):
    def is_before(bound):
        return lambda record: getattr(record, bound[0]) < bound[1]

    records = itertools.dropwhile(is_before(request.start), records) if request.start else records
    return list(itertools.takewhile(is_before(request.end), records) if request.end else records)


def expect(points, request, name, reaches):
    """Returns the values that each partition of a topic gets. The last restore point is the cluster as it is now."""
    seen = points if request.at is None else points[:request.at + 1]
    lives = [seen[-1][name].life] if name in seen[-1] else []
    if request.kind in ("append", "in-place") and request.at is None:  # these also find a topic that was deleted
        lives = [point[name].life for point in reversed(seen) if name in point][:None if request.kind == "in-place" else 1]
    for life in lives:
        sources = [point[name] for point in (seen if reaches else seen[-1:]) if name in point and point[name].life == life]
        values = {}
        for number in request.partitions:
            records = {record for topic in sources for record in topic.logs[number]}
            if request.kind == "in-place":
                records -= set(points[-1][name].logs[number])
            if chosen := within(sorted(records), request):
                values[name, number] = [record.value for record in chosen]
        if values:
            return values
    return {}


def reaches_back(request):
    return request.kind in ("append", "in-place") or (request.start is not None and request.at is None)


# The program

def text_of(bound):
    return bound[1] if bound[0] == "offset" else time.strftime("%Y-%m-%d %H:%M:%SZ", time.gmtime((BEGIN_MS + bound[1] * MINUTE_MS) // 1000))


class ModelTest(ProgramTestCase):
    def test_each_request_gets_the_records_of_the_model(self):
        self.numbers, self.seen = itertools.count(), collections.Counter()
        for seed in range(HISTORIES):
            self.random, self.backup = random.Random(seed), self.work / f"backup{seed}"
            lead = self.lead(f"cluster{seed}")
            self.cluster = lead.client
            self.make_history(pruned_step=self.random.randint(1, STEPS - 3) if seed % 2 else None)
            requests = [self.make_request(kind) for kind in KINDS]
            requests += [dataclasses.replace(self.make_request("in-place"), topics=[name]) if name in self.points[-1]
                         else self.make_request("append") for name in TOPICS]
            for request in requests:
                with self.subTest(seed=seed, request=request):
                    self.check_request(request)
            lead.kill()
        self.assertEqual(set(+self.seen), {*KINDS, "in-place", "prune", "reached back", "left out"})

    def make_history(self, pruned_step):
        self.points, self.times, topics = [], [], {}
        for step in range(STEPS):
            for name in TOPICS:
                self.change_topic(topics, name, step)
            run = self.check(EXIT_DONE, "backup", "--bootstrap-server", self.cluster.address, "--to", self.backup, "--until", "caught-up",
                             "--format", "json")
            self.points.append(copy.deepcopy(topics))
            self.times.append(self.lines(run, "end")[0]["newest_moment"])
            if step == pruned_step:
                time.sleep(1.1)  # the shortest --keep then leaves only the last restore point
                self.check(EXIT_DONE, "backup", "prune", self.backup, "--keep", "1s", "--grace", "0")
                del self.points[:-1], self.times[:-1]
                self.seen["prune"] += 1

    def change_topic(self, topics, name, step):
        chance = self.random.random
        if name in topics and chance() < 0.15:
            self.cluster.delete(name)
            del topics[name]
        if name not in topics and (name == TOPICS[0] or chance() < 0.7):
            self.cluster.create(name, len(PARTITIONS))
            topics[name] = Topic(step, [[] for _ in PARTITIONS])
        for number, log in enumerate(topics[name].logs if name in topics else ()):
            if log and chance() < 0.6:  # as a retention does, or a mistake
                count = self.random.randint(1, len(log))
                self.cluster.delete_records(name, number, log[count - 1].offset + 1)
                del log[:count]
            for _ in range(self.random.randrange(3)):
                minute = step - 3 * (chance() < 0.1)  # a late record
                values = [f"record {next(self.numbers)}" for _ in range(self.random.randint(1, 4))]
                first = self.cluster.put_batch(name, number, batch_at(BEGIN_MS + minute * MINUTE_MS, [(b"key", each.encode()) for each in values]))
                log += [Record(offset, minute, value) for offset, value in enumerate(values, first)]

    def make_request(self, kind):
        pick = self.random.choice
        at = pick((None, None, self.random.randrange(len(self.points))))
        names = sorted(self.points[-1 if at is None else at])
        if kind == "append" and at is None:
            names = sorted(set().union(*self.points))
        topics = self.random.sample(names, 1 if kind == "consume" else self.random.randint(1, len(names)))
        request = Request(kind, topics, pick((PARTITIONS, PARTITIONS, (0,), (1,))), at)
        if kind == "log-dir":
            return request
        offset, minute = pick((0, self.random.randrange(10))), self.random.randrange(STEPS)
        request.start = pick((None, ("offset", offset), ("minute", minute)))
        if kind == "consume":
            return dataclasses.replace(request, partitions=request.partitions[:1]) if request.start == ("offset", offset) else request
        request.end = pick((None, None, ("offset", offset + self.random.randint(1, 12)), ("minute", minute + self.random.randint(1, 4))))
        if kind != "target" and not request.start and not request.end:
            request.start = ("offset", 0)
        return request

    def check_request(self, request):
        def model(reaches, names=request.topics):
            return {key: values for name in names for key, values in expect(self.points, request, name, reaches).items()}

        expected, has_range = model(reaches_back(request)), bool(request.start or request.end)
        run, got = self.deliver(request)
        self.assertEqual({key: values for key, values in got.items() if values}, expected, str(run))
        is_refused = has_range and not expected and request.kind != "consume"
        self.assertEqual(run.wait(), EXIT_CANNOT_START if is_refused else EXIT_DONE, str(run))
        self.seen.update({request.kind: bool(expected), "reached back": expected != model(False)})

        for name in request.topics if has_range else ():
            lacks_some = any(values[0] not in expected.get(key, ()) for key, values in model(True, [name]).items())
            self.assertEqual(f"topic {name} has up to" in run.stderr, lacks_some, str(run))
            self.seen["left out"] += lacks_some

    def deliver(self, request):
        """Returns the finished run, and the values that it has delivered."""
        keys, prefix = list(itertools.product(request.topics, PARTITIONS)), f"copy{next(self.numbers)}."
        flags = [self.backup, "--topic", ",".join(request.topics)]
        flags += ["--at", self.times[request.at]] if request.at is not None else []
        flags += ["--partition", *request.partitions] if request.partitions != PARTITIONS else []
        if request.kind == "consume":
            run = self.check(EXIT_DONE, "consume", *flags, "--format", "json", *(("--offset", text_of(request.start)) if request.start else ()))
            lines = [json.loads(line) for line in run.stdout.splitlines()]
            return run, {key: [line["value"] for line in lines if line["partition"] == key[1]] for key in keys}
        if request.kind == "log-dir":
            run = self.check(EXIT_DONE, "restore", *flags, "--log-dir", self.work / prefix)
            return run, self.read_log_dir(self.work / prefix, keys)

        for word, bound in (("from", request.start), ("to", request.end)):
            flags += [f"--{word}-{bound[0].replace('minute', 'time')}", text_of(bound)] if bound else []
        for name in request.topics if request.kind == "append" else ():
            self.cluster.create(prefix + name, len(PARTITIONS))
        prefix = "" if request.kind == "in-place" else prefix
        before = self.read_cluster(prefix, keys)
        run = self.start("restore", *flags, "--target", self.cluster.address, *(("--topic-prefix", prefix) if prefix else ()),
                         *(() if request.kind == "target" else ("--append",)))
        run.wait()
        return run, {key: values[len(before.get(key, ())):] for key, values in self.read_cluster(prefix, keys).items()}

    def read_cluster(self, prefix, keys):
        present = self.cluster.topics()
        return {(name, number): list(self.cluster.read(prefix + name, number).values()) for name, number in keys if prefix + name in present}

    def read_log_dir(self, log_dir, keys):
        checkpoint = log_dir / "log-start-offset-checkpoint"
        lines = checkpoint.read_text().splitlines()[2:] if checkpoint.exists() else []
        starts = {(name, int(number)): int(start) for name, number, start in map(str.split, lines)}
        logs = {key: values_in(read_log(path)) for key in keys if (path := log_dir / f"{key[0]}-{key[1]}").exists()}
        return {key: [value for offset, value in log.items() if offset >= starts.get(key, 0)] for key, log in logs.items()}
