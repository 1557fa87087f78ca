"""Record batches of JSON events of about 200 bytes. The events are the same in each run, and compress as such data does."""

import ctypes
import functools
import json
import random
import struct
import time
from collections.abc import Iterator, Sequence

from bench.compare.brokers import Broker, unique
from tests.support.kafka_wire import varint
from tests.support.log_files import BATCH_HEADER, BATCH_OVERHEAD, batches, read_log

EVENTS = 20_000  # 4 MB: more than a mirror joins into one batch, so a codec never sees an event twice
CRC_END = 21
ACTIONS = ("search", "open", "add-to-cart", "checkout", "return")
CLIENTS = ("shop-android/7.31.2", "shop-ios/7.30.0", "shop-web/2.114.5")
REGIONS = ("eu-central", "eu-west", "us-east", "ap-south")


@functools.cache
def events() -> list[bytes]:
    draw = random.Random(0)
    return [json.dumps({"session": draw.randbytes(8).hex(), "sequence": 5_000_000 + number, "customer": draw.randrange(2_000_000),
                        "action": draw.choice(ACTIONS), "article": f"SKU-{draw.randrange(50_000):05}", "amount_cents": draw.randrange(20_000),
                        "client": draw.choice(CLIENTS), "region": draw.choice(REGIONS), "signed_in": draw.random() < 0.7}).encode()
            for number in range(EVENTS)]


def crc32c(content: bytes) -> int:
    """Uses ISA-L, which the program needs too. Python would take seconds."""
    return ~ctypes.CDLL("libisal.so.2").crc32_iscsi(content, len(content), -1) & 0xFFFFFFFF


def encode_record(offset_delta: int, value: bytes, key: bytes | None = None) -> bytes:
    """Returns a record without headers, with the timestamp of its batch."""
    body = b"\0" + varint(0) + varint(offset_delta) + (varint(-1) if key is None else varint(len(key)) + key) + varint(len(value)) + value + varint(0)
    return varint(len(body)) + body


def encode_batch(records: Sequence[bytes]) -> bytes:
    """Returns an uncompressed batch without a producer id."""
    now_ms = int(time.time() * 1000)
    checked = struct.pack(">hiqqqhii", 0, len(records) - 1, now_ms, now_ms, -1, -1, -1, len(records)) + b"".join(records)
    return struct.pack(">qiibI", 0, CRC_END - BATCH_OVERHEAD + len(checked), 0, 2, crc32c(checked)) + checked


@functools.cache
def json_batches(batch_bytes_max: int) -> list[bytes]:
    """Returns the events in full, uncompressed batches."""
    def full_batches() -> Iterator[bytes]:
        records: list[bytes] = []
        size = BATCH_HEADER
        for event in events():
            if size + len(encode_record(len(records), event)) > batch_bytes_max:
                yield encode_batch(records)
                records, size = [], BATCH_HEADER
            records.append(encode_record(len(records), event))
            size += len(records[-1])

    return list(full_batches())


def compressed_by(kafka: Broker, codec: str, plain: Sequence[bytes]) -> list[bytes]:
    """Lets a Kafka broker compress each batch. It uses the libraries and default levels of Kafka's producer."""
    name = unique(codec)
    kafka.create_topic(name, 1, {"compression.type": codec})
    for batch in plain:
        kafka.produce(name, [batch])
    log = read_log(kafka.log_dir / f"{name}-0")
    return [bytes(8) + log[at + 8:at + size] for at, _, size in batches(log)]  # a producer's base offset is 0
