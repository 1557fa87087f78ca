// A part of <slipstream/slipstream.h>: errors, partitions and memory. Structs without a `size` never change.
#ifndef SLIPSTREAM_C_BASE_H
#define SLIPSTREAM_C_BASE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef int32_t slipstream_code;
enum {
  SLIPSTREAM_OK = 0,
  SLIPSTREAM_INVALID_ARGUMENT = 1,     // a pointer, a size, an option, a state or a batch is wrong
  SLIPSTREAM_UNAVAILABLE = 2,          // for now: no broker responds, a log dir is offline, or the leader changes
  SLIPSTREAM_REFUSED = 3,              // such as log dirs or positions of another cluster, broker or process
  SLIPSTREAM_NOT_FOUND = 4,            // no such partition here
  SLIPSTREAM_NOT_LEADER = 5,           // this broker has a replica, but does not lead the partition
  SLIPSTREAM_STALE = 6,                // a state or an epoch is older than this broker's
  SLIPSTREAM_NOT_ENOUGH_REPLICAS = 7,  // the ISR is too small, or a transaction check timed out; nothing was appended
  SLIPSTREAM_OUT_OF_RANGE = 8,         // before the log start, or beyond the log end; a gap
  SLIPSTREAM_TIMEOUT = 9,              // of an append: the batch is in this log, but not yet in all in-sync replicas
  SLIPSTREAM_CLOSED = 10,              // the handle was closed
  SLIPSTREAM_FAILED = 11               // anything else, such as a full disk or too little memory
};

// The return type of each function that can fail. The compiler warns if the code is ignored.
#if defined(__cplusplus) ? __cplusplus >= 201703L : __STDC_VERSION__ >= 202311L
#define SLIPSTREAM_RESULT [[nodiscard]] slipstream_code
#else
#define SLIPSTREAM_RESULT __attribute__((warn_unused_result)) slipstream_code
#endif

// A flag of reads, offset requests and followers: also show aborted records, and those of open transactions.
#define SLIPSTREAM_READ_UNCOMMITTED 0x200u

// Needs no initial value.
typedef struct slipstream_error {
  slipstream_code code;
  int32_t kafka_error;  // what a broker sends for this, such as 45 for OUT_OF_ORDER_SEQUENCE_NUMBER; 0 with OK
  char message[1016];   // one line that ends with NUL; names what is wrong, where, and what to do
} slipstream_error;

typedef struct slipstream_partition {
  char topic[252];  // ends with NUL
  int32_t index;
} slipstream_partition;

typedef struct slipstream_bytes {
  const void* data;  // NULL: null, which differs from no bytes
  size_t length;
} slipstream_bytes;

// The producer's records from first_offset up to its next abort marker.
typedef struct slipstream_aborted_range {
  int64_t producer_id, first_offset;
} slipstream_aborted_range;

// Whole record batches in Kafka's format (magic 2).
typedef struct slipstream_batches {
  uint32_t size;
  uint32_t aborted_count;
  const uint8_t* bytes;
  size_t length;
  int64_t next_offset;                      // where to read on
  int64_t offset;                           // of the read; the first batch may begin below it
  const slipstream_aborted_range* aborted;  // what a reader must skip
} slipstream_batches;

// Returns the release of the library, such as "0.1.0". <slipstream/version.h> has that of the headers.
const char* slipstream_version(void);
// Frees an event, a list, a value, batches or a reader, with all that it points to. Not for handles. NULL has no
// effect.
void slipstream_free(void* allocated);

#ifdef __cplusplus
}
#endif
#endif
