"""The record batches that the loads send. They are encoded once, and have no producer id."""

import ctypes
import functools
import struct

from bench.compare.json_batches import crc32c, encode_batch, encode_record, events
from tests.support.kafka_wire import data, int16, int64
from tests.support.log_files import BATCH_HEADER

ZSTD, ZSTD_LEVEL = 4, 3
ATTRIBUTES_END = 23


@functools.cache
def batch_of(records: int, record_bytes: int = 1000) -> bytes:
    """Returns an uncompressed batch whose values are JSON text."""
    text = b"".join(events())
    return encode_batch([encode_record(number, text[number * record_bytes:(number + 1) * record_bytes]) for number in range(records)])


def with_zstd(batch: bytes) -> bytes:
    plain = batch[BATCH_HEADER:]
    packed = ctypes.create_string_buffer(2 * len(plain))
    size = ctypes.CDLL("libzstd.so.1").ZSTD_compress(packed, ctypes.c_size_t(len(packed)), plain, ctypes.c_size_t(len(plain)), ZSTD_LEVEL)

    checked = int16(ZSTD) + batch[ATTRIBUTES_END:BATCH_HEADER] + packed.raw[:size]
    return int64(0) + data(struct.pack(">ibI", 0, 2, crc32c(checked)) + checked)
