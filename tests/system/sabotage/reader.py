"""The independent reader: what a cluster, a log dir or a backup has, and what a copy lacks. It never runs the program.

The values of a partition's records are numbers that rise. So the order of two records is that of their values, on any side."""

import contextlib
import functools
import gzip
import io
import itertools
import json
import struct
import time
from dataclasses import dataclass, field
from typing import NamedTuple

from tests.support.client import EARLIEST, LATEST
from tests.support.kafka_wire import crc32c
from tests.support.log_files import BATCH_HEADER, batches, last_offset
from tests.support.messages import read_unsigned
from tests.support.record_batches import GZIP
from tests.support.retrying_client import Refused

CODEC, TRANSACTIONAL, CONTROL = 0x07, 0x10, 0x20  # attributes of a batch
FOREVER = float("inf")
OFFSETS_TOPIC = "__consumer_offsets"
CACHED_BATCHES = 1 << 15  # by their bytes. A wait reads the same ones again and again
# The kinds of findings. The last two do not fail every claim.
LOSS, MORE_PARTITIONS, GROUP_MOVED = "loss", "more partitions", "group moved"


class Record(NamedTuple):
    offset: int
    time_ms: int
    key: bytes | None
    value: bytes | None


@dataclass
class Topic:
    partitions: dict[int, list[Record]]  # the committed records
    settings: dict[str, str] = field(default_factory=dict)  # empty: this side deletes nothing by itself

    def limit(self, name):
        value = int(self.settings.get(name, -1))
        return FOREVER if value < 0 or "delete" not in self.settings["cleanup.policy"] else value

    @property
    def is_compacted(self):
        return "compact" in self.settings.get("cleanup.policy", "")


@dataclass
class Contents:
    topics: dict[str, Topic]
    group: dict[tuple[str, int], int] = field(default_factory=dict)  # its offsets
    group_has_members: bool = False


def whole_batches(log):
    return [log[at:at + size] for at, _, size in batches(log) if size >= BATCH_HEADER and at + size <= len(log)]


@functools.lru_cache(maxsize=CACHED_BATCHES)
def is_intact(batch):
    return int.from_bytes(batch[17:21], "big") == crc32c(batch[21:])


def read_segment(path):
    """Ends before a torn batch, as a broker's recovery does. A writer may have grown the file ahead of the bytes that it writes."""
    return b"".join(itertools.takewhile(is_intact, whole_batches(path.read_bytes())))


@functools.lru_cache(maxsize=CACHED_BATCHES)
def records_of(batch):
    def number(stream):
        value = read_unsigned(stream)
        return value >> 1 ^ -(value & 1)

    def content(stream):
        return None if (size := number(stream)) < 0 else stream.read(size)

    base, attributes, time_ms, count = struct.unpack_from(">q13xh4xq22xi", batch)
    assert attributes & CODEC in (0, GZIP), "the tests write no other codec"
    rest = io.BytesIO(gzip.decompress(batch[BATCH_HEADER:]) if attributes & CODEC else batch[BATCH_HEADER:])
    records = []
    for _ in range(count):
        record = io.BytesIO(content(rest)[1:])
        time_delta, offset_delta = number(record), number(record)
        records.append(Record(base + offset_delta, time_ms + time_delta, content(record), content(record)))
    return tuple(records)


def committed_records(log, start=0, has_markers=True):
    """Leaves out the records of aborted and open transactions, but not the records after them."""
    records, pending = [], {}
    for batch in whole_batches(log):
        attributes, producer = struct.unpack_from(">21xh20xq", batch)
        if attributes & CONTROL:
            ended = pending.pop(producer, [])
            records += ended if any(marker.key[3] == 1 for marker in records_of(batch)) else []
        elif attributes & TRANSACTIONAL and has_markers:
            pending.setdefault(producer, []).extend(records_of(batch))
        else:
            records += records_of(batch)
    return sorted((record for record in records if record.offset >= start), key=lambda record: record.offset)


def offsets_in(records, group):
    """Returns a group's offsets from the records of __consumer_offsets."""
    offsets = {}
    head = struct.pack(">h", len(group)) + group.encode()
    for _, _, key, value in records:
        if key[:2] in (b"\0\0", b"\0\1") and key[2:].startswith(head):
            partition = (key[4 + len(head):-4].decode(), int.from_bytes(key[-4:], "big"))
            offsets[partition] = None if value is None else int.from_bytes(value[2:10], "big")
    return {partition: offset for partition, offset in offsets.items() if offset is not None}


def split_name(partition):
    topic, _, index = partition.rpartition("-")
    return topic, int(index)


def listed_offsets(groups, group):
    return {split_name(partition): commit["offset"] for partition, commit in (groups.get(group) or {}).items() if commit}


def read_partition(client, topic, index):
    start, end = client.offset(topic, index, EARLIEST), client.offset(topic, index, LATEST)
    log, offset = b"", start
    while offset < end:
        try:
            fetched = whole_batches(client.fetch(topic, index, offset))
        except Refused:
            if client.offset(topic, index, EARLIEST) <= offset:
                raise
            return read_partition(client, topic, index)  # retention was faster
        if not fetched:
            break
        log, offset = log + b"".join(fetched), last_offset(fetched[-1]) + 1
    return committed_records(log, start)


def read_cluster(client, topics, group):
    # The group comes first, so the records before its offsets are there.
    contents = Contents({}, client.group_offsets(group), bool(client.members(group)))
    for topic in topics:
        if count := client.partitions(topic):
            contents.topics[topic] = Topic({index: read_partition(client, topic, index) for index in range(count)}, client.all_settings(topic))
    return contents


def read_log_dir(directory, topics, group, has_markers=True):
    checkpoint = directory / "log-start-offset-checkpoint"
    lines = checkpoint.read_text().splitlines()[2:] if checkpoint.exists() else []
    starts = {f"{topic}-{index}": int(start) for topic, index, start in map(str.split, lines)}

    def read(topic):
        found = [path for path in directory.glob(f"{topic}-*") if path.name.removeprefix(f"{topic}-").isdigit()]
        logs = {path.name: b"".join(map(read_segment, sorted(path.glob("*.log")))) for path in found}
        return {split_name(name)[1]: committed_records(log, starts.get(name, 0), has_markers) for name, log in logs.items()}

    contents = Contents({topic: Topic(partitions) for topic in topics if (partitions := read(topic))})
    if (source := directory / "slipstream-source.json").exists():
        contents.group = listed_offsets(json.loads(source.read_text()).get("groups", {}), group)
    for records in read(OFFSETS_TOPIC).values() if group else ():
        contents.group |= offsets_in(records, group)
    return contents


def read_backup(directory, topics, group, content_of=lambda path: path.read_bytes()):
    """Returns the newest restore point, by docs/reference/backup-format.md."""
    files = sorted([*directory.glob("log/[0-9]*"), *directory.glob("state/[0-9]*")], key=lambda path: (path.name, path.parent.name))
    ranges, present, newest = set(), {"marks": {}, "groups": {}}, None
    for path in files:
        entry = json.loads(gzip.decompress(content_of(path)) or "{}")  # empty: its key is lost
        ranges |= {(*one, stored["name"]) for stored in entry.get("objects", []) for one in stored["ranges"]}
        if path.parent.name == "state":
            present = {"marks": {}, "groups": {}}
        present["marks"] = present["marks"] | entry.get("marks", {})
        present["groups"] = present["groups"] | {name: offsets and (present["groups"].get(name) or {}) | offsets
                                                 for name, offsets in entry.get("groups", {}).items()}
        if entry.get("moment"):
            newest = dict(present)

    def read(partition, mark):
        ends = {ancestor["branch"]: ancestor["end"] for ancestor in mark["lineage"]["ancestors"]} | {mark["lineage"]["branch"]: mark["end"]}
        found = {}
        for name, branch, _, end, position, size, _, stored in ranges:
            if name == partition and branch in ends and end > mark["start"]:
                with contextlib.suppress(FileNotFoundError):
                    content = content_of(directory / stored)[position:position + size]
                    whole = whole_batches(content) if len(content) == size else []
                    found |= {last_offset(batch): batch for batch in whole if last_offset(batch) < min(ends[branch], mark["end"])}
        return committed_records(b"".join(found[offset] for offset in sorted(found)), mark["start"])

    contents = Contents({}, listed_offsets(newest["groups"], group) if newest else {})
    for partition, mark in newest["marks"].items() if newest else ():
        topic, index = split_name(partition)
        if mark and topic in topics:
            contents.topics.setdefault(topic, Topic({})).partitions[index] = read(partition, mark)
        elif mark and topic == OFFSETS_TOPIC:
            contents.group |= offsets_in(read(partition, mark), group)
    return contents


def last_values(records):
    return {record.key: record.value for record in records}


def compare_keys(goal, source, copy):
    """A key has the goal's value or a later one. A tombstone counts as the latest value: the table never writes a deleted key again."""
    def rank(value):
        return b"~" if value is None else value

    wanted, newest, has = last_values(goal), last_values(source), last_values(copy)
    if lacking := [key for key, value in wanted.items() if rank(has.get(key)) < rank(value) or not has.get(key) and newest.get(key)]:
        yield f"lacks the last value of {len(lacking)} keys, such as {lacking[0]}"
    if foreign := [key for key, value in has.items() if value and rank(newest.get(key)) < value or key not in newest and value]:
        yield f"has {len(foreign)} values that the source never had, such as that of {foreign[0]}"


def compare_records(goal, source, copy, retention_ms, may_lack_head, steps_back_max):
    values = [record.value or b"" for record in copy]
    if len(set(values)) < len(values) or sum(one > following for one, following in zip(values, values[1:])) > steps_back_max:
        yield "has records twice, or out of order"
    at_source, at_copy = ({(record.key, record.value) for record in side} for side in (source, copy))
    first = source[0].value if source else b"~"
    if foreign := [value for key, value in at_copy - at_source if not value or value >= first]:
        yield f"has {len(foreign)} records that the source lacks, such as {foreign[0] and foreign[0][:20]}"
    oldest_ms = time.time() * 1000 - retention_ms
    needed = [record for record in goal if (record.key, record.value) in at_source and record.time_ms > oldest_ms
              and not (may_lack_head and values and record.value < values[0])]
    if lacking := [record.offset for record in needed if (record.key, record.value) not in at_copy]:
        yield f"lacks {len(lacking)} of {len(needed)} records, from the source's offset {lacking[0]} on"


def compare_group(goal, source, copy):
    """Offsets may differ between the sides. So this compares the last record that the group has read."""
    def read_to(side, topic, index):
        return max((record.value for record in side.topics[topic].partitions[index] if record.offset < side.group[topic, index]), default=b"")

    kind = GROUP_MOVED if copy.group_has_members else LOSS
    for topic, index in goal.group:
        if topic not in copy.topics or index not in copy.topics[topic].partitions:
            continue
        records = source.topics[topic].partitions[index]
        has_holes = records[-1].offset - records[0].offset >= len(records)  # then a translated offset may repeat records
        if (topic, index) not in copy.group:
            yield kind, f"the group has no offset of {topic}-{index}"
        elif read_to(copy, topic, index) > read_to(source, topic, index):
            yield GROUP_MOVED, f"the group would skip records of {topic}-{index}"
        elif read_to(copy, topic, index) < read_to(goal, topic, index) and not has_holes:
            yield kind, f"the group has an old offset of {topic}-{index}"


def compare(goal, source, copy, with_group, retention_ms=FOREVER, steps_back_max=0):
    """Yields (kind, text) for all that keeps the copy from being complete.

    `goal` is what the source had when the work began. `source` was read after `copy`. The user has asked for `retention_ms`.
    `steps_back_max`: how often an older record may follow a newer one in a partition."""
    for name, wanted in goal.topics.items():
        original, copied = source.topics[name], copy.topics.get(name)
        if not copied:
            yield LOSS, f"{name} is missing"
            continue
        retention = min(retention_ms, wanted.limit("retention.ms"), original.limit("retention.ms"))
        if copied.limit("retention.ms") < retention and not original.is_compacted:
            yield LOSS, f"{name} has retention.ms={copied.limit('retention.ms')}"
        if len(copied.partitions) > len(original.partitions):
            yield MORE_PARTITIONS, f"{name} has {len(copied.partitions)} partitions"
        for index, records in wanted.partitions.items():
            sides = (records, original.partitions[index], copied.partitions.get(index, []))
            by_size = original.limit("retention.bytes") < FOREVER
            texts = compare_keys(*sides) if original.is_compacted else compare_records(*sides, retention, by_size, steps_back_max)
            yield from ((LOSS, f"{name}-{index} {text}") for text in texts)
    if with_group:
        yield from compare_group(goal, source, copy)


def deleted_records(before, after):
    """Yields a text for each partition that has lost records or keys. REQUIRES: nothing expires."""
    for name, topic in before.topics.items():
        for index, records in topic.partitions.items():
            left = after.topics[name].partitions[index] if name in after.topics else []
            pairs = last_values(left).items() if topic.is_compacted else {(record.key, record.value) for record in left}
            if lost := [record for record in records if (record.key, record.value) not in pairs]:
                yield f"{name}-{index} has lost {len(lost)} records"
