"""The record batches of the cases, and log dirs that are filled with them without a broker."""

import ctypes
import gzip
import itertools
import os
import pathlib
import struct
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from bench.compare.brokers import record_count
from bench.compare.json_batches import CRC_END, crc32c, encode_batch, encode_record, events
from bench.compare.large.cluster import Partition
from tests.support.kafka_wire import int16, int32, int64
from tests.support.log_files import BATCH_HEADER, BATCH_OVERHEAD, LAST_OFFSET_DELTA_AT, last_offset

GZIP, ZSTD, TRANSACTIONAL, CONTROL = 1, 4, 0x10, 0x20  # attributes of a batch
PRODUCER_AT = 43
ZSTD_LEVEL = 3  # Kafka's default
TRANSACTION_RECORDS = 2  # and its marker takes a third offset


def sealed(batch: bytes) -> bytes:
    """Returns a changed batch with the right length and CRC."""
    checked = batch[CRC_END:]
    return bytes(8) + int32(len(batch) - BATCH_OVERHEAD) + batch[BATCH_OVERHEAD:CRC_END - 4] + struct.pack(">I", crc32c(checked)) + checked


def replaced(batch: bytes, at: int, field: bytes) -> bytes:
    return batch[:at] + field + batch[at + len(field):]


def small_batch(records: int = 1) -> bytes:
    return encode_batch([encode_record(number, event) for number, event in enumerate(events()[:records])])


def zstd_frame(content: bytes) -> bytes:
    frame = ctypes.create_string_buffer(len(content) + 1000)
    size = ctypes.CDLL("libzstd.so.1").ZSTD_compress(frame, ctypes.c_size_t(len(frame)), content, ctypes.c_size_t(len(content)), ZSTD_LEVEL)
    return frame.raw[:size]


def compressed(batch: bytes, codec: int) -> bytes:
    records = zstd_frame(batch[BATCH_HEADER:]) if codec == ZSTD else gzip.compress(batch[BATCH_HEADER:], 6)
    return sealed(replaced(batch[:BATCH_HEADER], CRC_END, int16(codec)) + records)


def compacted(batch: bytes) -> bytes:
    """Returns the batch as the cleaner leaves it when it has removed one more record at its end."""
    return sealed(replaced(batch, LAST_OFFSET_DELTA_AT, int32(record_count(batch))))


def transaction(value: bytes) -> list[bytes]:
    """Returns a batch and the marker that commits it."""
    def of_producer(records: Sequence[bytes], attributes: int, sequence: int) -> bytes:
        return sealed(replaced(replaced(encode_batch(records), CRC_END, int16(attributes)), PRODUCER_AT, int64(1) + int16(0) + int32(sequence)))

    return [of_producer([encode_record(number, value) for number in range(TRANSACTION_RECORDS)], TRANSACTIONAL, 0),
            of_producer([encode_record(0, bytes(6), key=int16(0) + int16(1))], TRANSACTIONAL | CONTROL, -1)]


def repeated(batches: Sequence[bytes], size: float) -> list[bytes]:
    """Returns the batches again and again, until they have `size` bytes."""
    found, supply = [], itertools.cycle(batches)
    while size > 0:
        found.append(next(supply))
        size -= len(found[-1])
    return found


class Stored(NamedTuple):
    log_dir: pathlib.Path
    partitions: Sequence[Partition]
    records_each: int  # without markers
    size: int  # of all partitions, in bytes

    def ends(self, prefix: str = "") -> dict[Partition, int]:
        """Returns the end offsets of a mirror's copy."""
        return {(prefix + topic, index): self.records_each for topic, index in self.partitions}

    @property
    def record_bytes(self) -> float:
        return self.size / len(self.partitions) / self.records_each


def store(log_dir: pathlib.Path, partitions: Sequence[Partition], batches: Iterable[bytes]) -> Stored:
    """Writes a log dir for `lead`. All partitions are links to one file, so nothing may be appended to them."""
    segment, offset, records = bytearray(), 0, 0
    for batch in batches:
        segment += int64(offset) + batch[8:]
        offset += last_offset(batch) + 1
        records += 0 if batch[CRC_END + 1] & CONTROL else record_count(batch)
    files = [f"{log_dir}/{topic}-{index}/{0:020}.log" for topic, index in partitions]
    for file in files:
        os.makedirs(os.path.dirname(file))
    pathlib.Path(files[0]).write_bytes(segment)
    for file in files[1:]:
        os.link(files[0], file)
    return Stored(log_dir, partitions, records, len(segment) * len(files))
