// A part of <slipstream/slipstream.h>: makes a record batch, and reads the records of batches.
#ifndef SLIPSTREAM_C_RECORDS_H
#define SLIPSTREAM_C_RECORDS_H

#include "slipstream/c/base.h"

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

// Returns a batch of `count` records, at least one, for slipstream_replicas_append. It ignores their offsets, and
// refuses headers. A timestamp of 0 or less means now.
slipstream_code slipstream_batch_make(const slipstream_record* records, size_t count, slipstream_batches** batch,
                                      slipstream_error* error);

// For one thread at a time. slipstream_free ends it.
typedef struct slipstream_reader slipstream_reader;
// Begins with the record at offset `from`, or the first one above it. Keeps `batches`, which must outlive the reader.
slipstream_code slipstream_reader_new(const void* batches, size_t length, int64_t from, slipstream_reader** reader,
                                      slipstream_error* error);
// Returns the next record, which is valid until the next call; NULL: the end. Decompresses batches, and skips markers.
// It does not know which transactions were aborted, and returns their records too.
// SLIPSTREAM_FAILED: the bytes are corrupt.
slipstream_code slipstream_reader_next(slipstream_reader* reader, const slipstream_record** record,
                                       slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
