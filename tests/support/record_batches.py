"""Encodes and decodes record batches."""


from tests.support.kafka_wire import crc32c, int8, int16, int32, int64, varint

TRANSACTIONAL, CONTROL = 0x10, 0x20  # attributes of a batch
ABORT, COMMIT = int16(0) + int16(0), int16(0) + int16(1)  # keys of control records


def batch_of_one(offset, value, key=b"", attributes=0, time_ms=1, producer_id=7):
    """As a log file has it. Only those of a transaction have a producer."""
    record = int8(0) + varint(0) + varint(0) + varint(len(key)) + key + varint(len(value)) + value + varint(0)
    producer = int64(producer_id) + int16(0) if attributes else int64(-1) + int16(-1)
    content = int16(attributes) + int32(0) + 2 * int64(time_ms) + producer + int32(-1) + int32(1) + varint(len(record)) + record
    return int64(offset) + int32(9 + len(content)) + int32(0) + int8(2) + crc32c(content).to_bytes(4, "big") + content


def end_of_transaction(offset, key, time_ms=1, producer_id=7):
    return batch_of_one(offset, int16(0) + int32(0), key, TRANSACTIONAL | CONTROL, time_ms, producer_id)
