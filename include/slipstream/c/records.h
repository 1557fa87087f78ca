// A part of <slipstream/slipstream.h>: makes a record batch, and reads the records of batches.
#ifndef SLIPSTREAM_C_RECORDS_H
#define SLIPSTREAM_C_RECORDS_H

#include "slipstream/c/base.h"
#include "slipstream/c/events.h"

#ifdef __cplusplus
extern "C" {
#endif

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
SLIPSTREAM_RESULT slipstream_batch_make(const slipstream_record* records, size_t count, slipstream_batches** batch,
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
SLIPSTREAM_RESULT slipstream_batch_make_for(const slipstream_batch_producer* producer, const slipstream_record* records,
                                            size_t count, slipstream_batches** batch, slipstream_error* error);

// For one thread at a time. slipstream_free ends it.
typedef struct slipstream_reader slipstream_reader;
// These two read a result from the offset of its request on, and leave out the records of aborted transactions. The
// result must outlive the reader. `event`: SLIPSTREAM_EVENT_FETCHED without a region, or SLIPSTREAM_EVENT_DELIVERY.
SLIPSTREAM_RESULT slipstream_reader_of_event(const slipstream_event* event, slipstream_reader** reader,
                                             slipstream_error* error);
SLIPSTREAM_RESULT slipstream_reader_of_batches(const slipstream_batches* batches, slipstream_reader** reader,
                                               slipstream_error* error);
// For batches from elsewhere, such as your own storage. Begins with the record at offset `from`, or the first one above
// it. `aborted` may be NULL if the batches have no aborted records.
SLIPSTREAM_RESULT slipstream_reader_new_committed(const void* batches, size_t length, int64_t from,
                                                  const slipstream_aborted_range* aborted, size_t aborted_count,
                                                  slipstream_reader** reader, slipstream_error* error);
// Returns the next record, which is valid until the next call; NULL: the end. Decompresses batches, and skips markers.
// SLIPSTREAM_FAILED: the bytes are corrupt.
SLIPSTREAM_RESULT slipstream_reader_next(slipstream_reader* reader, const slipstream_record** record,
                                         slipstream_error* error);

typedef struct slipstream_records {
  uint32_t size;
  uint32_t count;  // 0: the end
  const slipstream_record* const* items;
  const uint8_t* bytes;  // all their keys, values and headers lie in these
  size_t length;
} slipstream_records;

// Does the same for the next records, about 32 KB of them. It is for languages in which each call of C costs time.
SLIPSTREAM_RESULT slipstream_reader_next_records(slipstream_reader* reader, const slipstream_records** records,
                                                 slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
