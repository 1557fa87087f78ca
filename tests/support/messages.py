"""Decodes the messages that the client reads or a proxy changes into dictionaries, and encodes them again.

A layout is a list of (name, type), or (name, type, first version[, last version]). A type is a format of `struct`, TEXT, BYTES,
a layout for a list of structures, or (type,) for a list of values."""

import io
import struct
from typing import Any

from tests.support.api_keys import (
    ALTER_CONFIGS,
    API_VERSIONS,
    CREATE_PARTITIONS,
    CREATE_TOPICS,
    DESCRIBE_CONFIGS,
    FETCH,
    INCREMENTAL_ALTER_CONFIGS,
    INIT_PRODUCER_ID,
    LIST_GROUPS,
    LIST_OFFSETS,
    METADATA,
    OFFSET_FETCH,
    OFFSET_FOR_LEADER_EPOCH,
    PRODUCE,
    SASL_AUTHENTICATE,
    SASL_HANDSHAKE,
)

TEXT, BYTES, UUID = "text", "bytes", "16s"
Message = dict[str, Any]
Layout = list[tuple[Any, ...]]

# The layouts below describe the versions up to these.
VERSIONS_MAX = {PRODUCE: 7, FETCH: 13, LIST_OFFSETS: 5, METADATA: 12, SASL_HANDSHAKE: 1, API_VERSIONS: 3, OFFSET_FOR_LEADER_EPOCH: 3,
                SASL_AUTHENTICATE: 1, LIST_GROUPS: 2, CREATE_TOPICS: 4, DESCRIBE_CONFIGS: 2, INCREMENTAL_ALTER_CONFIGS: 0, ALTER_CONFIGS: 1,
                CREATE_PARTITIONS: 1, OFFSET_FETCH: 9}
FLEXIBLE_FROM = {FETCH: 12, METADATA: 9, API_VERSIONS: 3, OFFSET_FETCH: 6}

FETCHED_TOPIC: Layout = [("name", TEXT, 0, 12), ("id", UUID, 13)]
COMMITTED_TOPIC: Layout = [("name", TEXT), ("partitions", [("index", "i"), ("offset", "q"), ("epoch", "i", 5), ("text", TEXT), ("error", "h")])]
REQUESTS: dict[int, Layout] = {
    PRODUCE: [("transactional_id", TEXT), ("acks", "h"), ("timeout_ms", "i"),
              ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("records", BYTES)])])],
    FETCH: [("replica", "i"), ("wait_ms", "i"), ("bytes_min", "i"), ("bytes_max", "i"), ("isolation", "b"),
            ("session", "i", 7), ("session_epoch", "i", 7),
            ("topics", [*FETCHED_TOPIC, ("partitions", [
                ("index", "i"), ("epoch", "i", 9), ("offset", "q"), ("last_epoch", "i", 12), ("log_start", "q", 5), ("bytes_max", "i")])]),
            ("forgotten", [*FETCHED_TOPIC, ("partitions", ("i",))], 7), ("rack", TEXT, 11)],
    METADATA: [("topics", [("id", UUID, 10), ("name", TEXT)]), ("creates", "?", 4), ("cluster_rights", "?", 8, 10), ("topic_rights", "?", 8)],
    CREATE_TOPICS: [("topics", [("name", TEXT), ("partitions", "i"), ("replicas", "h"), ("assigned", [("index", "i"), ("brokers", ("i",))]),
                                ("settings", [("name", TEXT), ("value", TEXT)])]), ("timeout_ms", "i"), ("only_checks", "?", 1)],
    INCREMENTAL_ALTER_CONFIGS: [("topics", [("type", "b"), ("name", TEXT), ("settings", [("name", TEXT), ("operation", "b"), ("value", TEXT)])]),
                                ("only_checks", "?")],
    ALTER_CONFIGS: [("topics", [("type", "b"), ("name", TEXT), ("settings", [("name", TEXT), ("value", TEXT)])]), ("only_checks", "?")],
    SASL_HANDSHAKE: [("mechanism", TEXT)],
    SASL_AUTHENTICATE: [("token", BYTES)],
}
RESPONSES: dict[int, Layout] = {
    PRODUCE: [("topics", [("name", TEXT), ("partitions", [("index", "i"), ("error", "h"), ("offset", "q"), ("time", "q"), ("log_start", "q", 5)])]),
              ("throttle_ms", "i")],
    FETCH: [("throttle_ms", "i"), ("error", "h", 7), ("session", "i", 7),
            ("topics", [*FETCHED_TOPIC, ("partitions", [
                ("index", "i"), ("error", "h"), ("high_watermark", "q"), ("last_stable", "q"), ("log_start", "q", 5),
                ("aborted", [("producer", "q"), ("offset", "q")]), ("read_replica", "i", 11), ("records", BYTES)])])],
    LIST_OFFSETS: [("throttle_ms", "i", 2),
                   ("topics", [("name", TEXT), ("partitions", [("index", "i"), ("error", "h"), ("time", "q"), ("offset", "q"), ("epoch", "i", 4)])])],
    METADATA: [("throttle_ms", "i", 3), ("brokers", [("id", "i"), ("host", TEXT), ("port", "i"), ("rack", TEXT, 1)]),
               ("cluster", TEXT, 2), ("controller", "i", 1),
               ("topics", [("error", "h"), ("name", TEXT), ("id", UUID, 10), ("is_internal", "?", 1),
                           ("partitions", [("error", "h"), ("index", "i"), ("leader", "i"), ("epoch", "i", 7),
                                           ("replicas", ("i",)), ("isr", ("i",)), ("offline", ("i",), 5)]),
                           ("rights", "i", 8)]),
               ("rights", "i", 8, 10)],
    LIST_GROUPS: [("throttle_ms", "i", 1), ("error", "h"), ("groups", [("name", TEXT), ("type", TEXT)])],
    CREATE_TOPICS: [("throttle_ms", "i", 2), ("topics", [("name", TEXT), ("error", "h"), ("reason", TEXT, 1)])],
    DESCRIBE_CONFIGS: [("throttle_ms", "i"), ("topics", [
        ("error", "h"), ("reason", TEXT), ("type", "b"), ("name", TEXT),
        ("settings", [("name", TEXT), ("value", TEXT), ("is_read_only", "?"), ("source", "b"), ("is_sensitive", "?"),
                      ("synonyms", [("name", TEXT), ("value", TEXT), ("source", "b")], 1)])])],
    INCREMENTAL_ALTER_CONFIGS: [("throttle_ms", "i"), ("topics", [("error", "h"), ("reason", TEXT), ("type", "b"), ("name", TEXT)])],
    ALTER_CONFIGS: [("throttle_ms", "i"), ("topics", [("error", "h"), ("reason", TEXT), ("type", "b"), ("name", TEXT)])],
    CREATE_PARTITIONS: [("throttle_ms", "i"), ("topics", [("name", TEXT), ("error", "h"), ("reason", TEXT)])],
    OFFSET_FETCH: [("throttle_ms", "i", 3), ("topics", COMMITTED_TOPIC, 0, 7), ("error", "h", 2, 7),
                   ("groups", [("name", TEXT), ("topics", COMMITTED_TOPIC), ("error", "h")], 8)],
    INIT_PRODUCER_ID: [("throttle_ms", "i"), ("error", "h"), ("producer", "q"), ("epoch", "h")],  # up to version 1
    SASL_HANDSHAKE: [("error", "h"), ("mechanisms", (TEXT,))],
    API_VERSIONS: [("error", "h"), ("apis", [("key", "h"), ("min", "h"), ("max", "h")]), ("throttle_ms", "i", 1)],
    OFFSET_FOR_LEADER_EPOCH: [("throttle_ms", "i"),
                              ("topics", [("name", TEXT), ("partitions", [("error", "h"), ("index", "i"), ("epoch", "i"), ("offset", "q")])])],
    SASL_AUTHENTICATE: [("error", "h"), ("reason", TEXT), ("token", BYTES), ("lifetime_ms", "q", 1)],
}


def partitions_of(message: Message) -> list[Message]:
    return [partition for topic in message["topics"] for partition in topic["partitions"]]


def read_unsigned(stream: io.BytesIO) -> int:
    byte = stream.read(1)[0]
    return byte if byte < 128 else byte - 128 + 128 * read_unsigned(stream)


def unsigned(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value % 128 + 128]) + unsigned(value // 128)


class Codec:
    """For one version of one API. Tagged fields are kept as bytes."""

    def __init__(self, api: int, version: int) -> None:
        self.version = version
        self.is_flexible = api in FLEXIBLE_FROM and version >= FLEXIBLE_FROM[api]

    def decode(self, layout: Layout, stream: io.BytesIO) -> Message:
        message = {name: self._read(kind, stream) for name, kind in self._fields(layout)}
        if self.is_flexible:
            message["tags"] = [(read_unsigned(stream), stream.read(read_unsigned(stream))) for _ in range(read_unsigned(stream))]
        return message

    def encode(self, layout: Layout, message: Message) -> bytes:
        parts = [self._write(kind, message[name]) for name, kind in self._fields(layout)]
        if self.is_flexible:
            tags = message.get("tags", [])
            parts += [unsigned(len(tags)), *(unsigned(tag) + unsigned(len(value)) + value for tag, value in tags)]
        return b"".join(parts)

    def _fields(self, layout: Layout) -> Layout:
        def is_present(first: int = 0, last: int = self.version) -> bool:
            return first <= self.version <= last

        return [(name, kind) for name, kind, *versions in layout if is_present(*versions)]

    def _read(self, kind: Any, stream: io.BytesIO) -> Any:
        if isinstance(kind, str) and kind not in (TEXT, BYTES):
            return struct.unpack(f">{kind}", stream.read(struct.calcsize(kind)))[0]
        size = read_unsigned(stream) - 1 if self.is_flexible else self._read("h" if kind == TEXT else "i", stream)
        if size < 0:
            return None
        if isinstance(kind, str):
            return stream.read(size).decode() if kind == TEXT else stream.read(size)
        return [self.decode(kind, stream) if isinstance(kind, list) else self._read(kind[0], stream) for _ in range(size)]

    def _write(self, kind: Any, value: Any) -> bytes:
        if isinstance(kind, str) and kind not in (TEXT, BYTES):
            return struct.pack(f">{kind}", value)
        if isinstance(value, str):
            value = value.encode()
        size = -1 if value is None else len(value)
        head = unsigned(size + 1) if self.is_flexible else self._write("h" if kind == TEXT else "i", size)
        if size <= 0 or isinstance(kind, str):
            return head + (value or b"")
        return head + b"".join(self.encode(kind, item) if isinstance(kind, list) else self._write(kind[0], item) for item in value)
