"""Encodes and decodes record batches. tests/system/sabotage/reader.py also decodes compressed batches and transactions."""

import gzip
import io
import time
from collections.abc import Sequence

from tests.support.kafka_wire import crc32c, data, int8, int16, int32, int64, varint
from tests.support.log_files import BATCH_HEADER, batches
from tests.support.messages import read_unsigned

GZIP, TRANSACTIONAL, CONTROL = 0x01, 0x10, 0x20  # attributes of a batch
ABORT, COMMIT = int16(0) + int16(0), int16(0) + int16(1)  # keys of control records

Record = tuple[str | None, str | None]  # key and value
RawRecord = tuple[bytes | None, bytes | None]
Producer = tuple[int, int, int]  # id, epoch and sequence


def batch_at(time_ms: int, records: Sequence[RawRecord], offset: int = 0, epoch: int = 0, producer: Producer | None = None,
             attributes: int = 0) -> bytes:
    """Returns a batch whose records all have this timestamp."""
    def field(content: bytes | None) -> bytes:
        return varint(-1) if content is None else varint(len(content)) + content

    encoded = b"".join(field(int8(0) + varint(0) + varint(delta) + field(key) + field(value) + varint(0))
                       for delta, (key, value) in enumerate(records))
    producer_id, producer_epoch, sequence = producer or (-1, -1, -1)

    content = int16(attributes) + int32(len(records) - 1) + 2 * int64(time_ms)
    content += int64(producer_id) + int16(producer_epoch) + int32(sequence) + int32(len(records))
    content += gzip.compress(encoded) if attributes & 0x07 == GZIP else encoded
    return int64(offset) + data(int32(epoch) + int8(2) + crc32c(content).to_bytes(4, "big") + content)


def encode_batch(records: Sequence[RawRecord], age_seconds: float = 60, offset: int = 0, epoch: int = 0, producer: Producer | None = None,
                 codec: int = 0, is_transactional: bool = True) -> bytes:
    """`producer` is that of a transaction, or else an idempotent one."""
    attributes = codec | (TRANSACTIONAL if producer and is_transactional else 0)
    return batch_at(int((time.time() - age_seconds) * 1000), records, offset, epoch, producer, attributes)


def record_batch(records: Sequence[Record], age_ms: int = 0) -> bytes:
    """Returns a batch of texts as a producer sends it."""
    def encoded(text: str | None) -> bytes | None:
        return None if text is None else text.encode()

    return batch_at(time.time_ns() // 1_000_000 - age_ms, [(encoded(key), encoded(value)) for key, value in records], epoch=-1)


def batch_of_one(offset: int, value: bytes, key: bytes = b"", attributes: int = 0, time_ms: int = 1, producer_id: int = 7) -> bytes:
    """Returns a batch as a log file has it. Only those of a transaction have a producer."""
    return batch_at(time_ms, [(key, value)], offset, producer=(producer_id, 0, -1) if attributes else None, attributes=attributes)


def end_of_transaction(offset: int, key: bytes, time_ms: int = 1, producer_id: int = 7) -> bytes:
    return batch_of_one(offset, int16(0) + int32(0), key, TRANSACTIONAL | CONTROL, time_ms, producer_id)


def _read_varint(stream: io.BytesIO) -> int:
    value = read_unsigned(stream)
    return value >> 1 ^ -(value & 1)


def _read_text(stream: io.BytesIO) -> str | None:
    length = _read_varint(stream)
    return None if length < 0 else stream.read(length).decode(errors="replace")


def records_in(log: bytes) -> dict[int, Record]:
    """Returns the records of uncompressed record batches, by offset."""
    found = {}
    for at, base_offset, size in batches(log):
        records = io.BytesIO(log[at + BATCH_HEADER - 4:at + size])
        for _ in range(int.from_bytes(records.read(4), "big")):
            record = io.BytesIO(records.read(_read_varint(records)))
            _attributes, _time, offset = record.read(1), _read_varint(record), base_offset + _read_varint(record)
            assert offset not in found, f"offset {offset} is there twice"
            found[offset] = _read_text(record), _read_text(record)
    return found


def values_in(log: bytes) -> dict[int, str]:
    return {offset: value or "" for offset, (_, value) in records_in(log).items()}
