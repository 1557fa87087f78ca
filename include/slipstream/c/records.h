// A part of <slipstream/slipstream.h>: makes a record batch, and reads the records of batches.
#ifndef SLIPSTREAM_C_RECORDS_H
#define SLIPSTREAM_C_RECORDS_H

#include "slipstream/c/base.h"
#include "slipstream/c/events.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_bytes {
  const void* data;  // NULL: null, which differs from no bytes
  size_t length;
} slipstream_bytes;
typedef struct slipstream_header {
  slipstream_bytes key, value;
} slipstream_header;
typedef struct slipstream_record {
  uint32_t size;
  uint32_t header_count;
  const slipstream_header* headers;
  int64_t offset;
  int64_t timestamp;  // milliseconds since 1970; -1: none
  slipstream_bytes key, value;
} slipstream_record;

// Returns a batch of `count` records, at least one, for slipstream_replicas_append. It ignores their offsets. A
// timestamp of 0 or less means now. The key of a header must not be null.
slipstream_code slipstream_batch_make(const slipstream_record* records, size_t count, slipstream_batches** batch,
                                      slipstream_error* error);

enum { SLIPSTREAM_TRANSACTIONAL = 1 };
typedef struct slipstream_batch_producer {
  uint32_t size;
  uint32_t flags;  // TRANSACTIONAL
  int64_t producer_id;
  int32_t producer_epoch;
  int32_t first_sequence;  // counts the producer's records in this partition and epoch, from 0
} slipstream_batch_producer;
// Returns the batch as an idempotent or transactional producer sends it.
slipstream_code slipstream_batch_make_for(const slipstream_batch_producer* producer, const slipstream_record* records,
                                          size_t count, slipstream_batches** batch, slipstream_error* error);

// For one thread at a time. slipstream_free ends it.
typedef struct slipstream_reader slipstream_reader;
// Begins with the record at offset `from`, or the first one above it. Keeps `batches`, which must outlive the reader.
slipstream_code slipstream_reader_new(const void* batches, size_t length, int64_t from, slipstream_reader** reader,
                                      slipstream_error* error);
// Also leaves out the records of aborted transactions. `aborted`: as in the slipstream_fetched with these batches.
slipstream_code slipstream_reader_new_committed(const void* batches, size_t length, int64_t from,
                                                const slipstream_aborted_range* aborted, size_t aborted_count,
                                                slipstream_reader** reader, slipstream_error* error);
// Returns the next record, which is valid until the next call; NULL: the end. Decompresses batches, and skips markers.
// SLIPSTREAM_FAILED: the bytes are corrupt.
slipstream_code slipstream_reader_next(slipstream_reader* reader, const slipstream_record** record,
                                       slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
