"""Writes and reads record batches. Key and value of a record are the same letter, so a log is a word: "ab.d" lacks offset 2."""

import gzip
import io
import pathlib
import struct
import time
import zlib
from collections.abc import Iterator

from tests.support.kafka_wire import crc32c, data, int8, int32, int64
from tests.support.messages import read_unsigned
from tests.support.record_batches import GZIP, TRANSACTIONAL, batch_at

TIMESTAMP = int(time.time() - 60) * 1000  # of all records
PRODUCER = 7  # of transactions
HEADER_BYTES = 61


def batch(offset: int, letters: str, epoch: int = 0, in_transaction: bool = False) -> bytes:
    producer, attributes = ((PRODUCER, 0, 0), TRANSACTIONAL) if in_transaction else (None, 0)
    return batch_at(TIMESTAMP, [(letter.encode(), letter.encode()) for letter in letters], offset, epoch, producer, attributes)


def log(letters: str, epoch: int = 0) -> bytes:
    """Returns one batch for each letter."""
    return b"".join(batch(offset, letter, epoch) for offset, letter in enumerate(letters) if letter != ".")


def old_message(offset: int, letter: str, magic: int, is_compressed: bool) -> bytes:
    def entry(at: int, attributes: int, key_and_value: bytes) -> bytes:
        content = int8(magic) + int8(attributes) + (int64(TIMESTAMP) if magic else b"") + key_and_value
        return int64(at) + data(zlib.crc32(content).to_bytes(4, "big") + content)

    if not is_compressed:
        return entry(offset, 0, 2 * data(letter.encode()))
    inner = entry(0 if magic else offset, 0, 2 * data(letter.encode()))  # format 1 has relative offsets inside
    return entry(offset, GZIP, int32(-1) + data(gzip.compress(inner, mtime=0)))


def split(batches: bytes) -> Iterator[tuple[int, bytes]]:
    """Yields each batch with its base offset. Ends at one that is not complete yet."""
    while len(batches) >= HEADER_BYTES:
        offset, size = struct.unpack_from(">qi", batches)
        one, batches = batches[:12 + size], batches[12 + size:]
        if len(one) < HEADER_BYTES or crc32c(one[21:]).to_bytes(4, "big") != one[17:21]:
            return
        yield offset, one


def last_epoch(batches: bytes) -> int:
    return max(int.from_bytes(one[12:16], "big") for _, one in split(batches))


def letters_of(batches: bytes) -> str:
    """Returns the values of all records. An abort marker is "!"."""
    letters = ""
    for _, one in split(batches):
        stream = io.BytesIO(gzip.decompress(one[HEADER_BYTES:]) if one[22] & GZIP else one[HEADER_BYTES:])
        for _ in range(int.from_bytes(one[HEADER_BYTES - 4:HEADER_BYTES], "big")):
            value = chr(stream.read(read_unsigned(stream) // 2)[-2])  # the last byte counts the headers
            letters += value if value.isalpha() else "!"
    return letters


def letters_in(partition: pathlib.Path) -> str | None:
    """Returns the values in a partition's directory; None: a file was deleted meanwhile."""
    try:
        return "".join(letters_of(segment.read_bytes()) for segment in sorted(partition.glob("*.log")))
    except FileNotFoundError:
        return None
