// A part of <slipstream/slipstream.h>: what the poll functions return.
#ifndef SLIPSTREAM_C_EVENTS_H
#define SLIPSTREAM_C_EVENTS_H

#include "slipstream/c/base.h"
#include "slipstream/c/states.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_appended {
  uint32_t size;
  uint32_t invalid_record_count;
  const int32_t* invalid_records;  // the indexes of the records for which the batch was refused
  int64_t offset;                  // of the first record; -1: nothing was appended
  int64_t log_append_time;         // -1: the records keep their own timestamps
  int64_t log_start;
} slipstream_appended;

typedef struct slipstream_fetched {
  uint32_t size;
  // With SLIPSTREAM_AS_REGION the records are `length` bytes at `position` of this file, for sendfile or pread. They
  // may end with a part of a batch. Do not close it, or use its file position. -1: none.
  int32_t descriptor;
  int64_t position;
  const uint8_t* batches;  // otherwise: whole batches; the first may begin below the offset
  size_t length;           // 0: there are no newer records yet
  int64_t next_offset;     // where to read on; not with SLIPSTREAM_AS_REGION
  int64_t log_start, high_watermark, last_stable_offset;
  const slipstream_aborted_range* aborted;  // what a reader must skip; none with SLIPSTREAM_READ_UNCOMMITTED
  uint32_t aborted_count;
  int32_t diverging_epoch;
  int64_t diverging_end_offset;  // 0 or more: the reader has records from there on that this log lacks
  // 1: this broker leads, and all confirmed records lie below high_watermark. A new leader needs fetches of its
  // followers to know that.
  int32_t knows_end;
  uint32_t reserved;
  int64_t offset;  // of the request
} slipstream_fetched;

// Ask the coordinator whether the partition is part of the open transaction, then call slipstream_replicas_answer.
typedef struct slipstream_transaction_check {
  uint32_t size;
  int32_t add;  // 1: the coordinator must add the partition, because from Produce version 12 on clients do not
  uint64_t id;
  slipstream_partition partition;
  const char* transactional_id;
  int64_t producer_id;
  int32_t producer_epoch;
  uint32_t reserved;
} slipstream_transaction_check;

enum { SLIPSTREAM_INFO = 0, SLIPSTREAM_WARNING = 1, SLIPSTREAM_ERROR = 2 };  // ERROR: somebody has to act
enum {
  SLIPSTREAM_ABOUT_OTHER = 0,       // and all notices of replicas
  SLIPSTREAM_ABOUT_LEADER = 1,      // a leader, or the whole cluster, is lost or back
  SLIPSTREAM_ABOUT_PARTITION = 2,   // a partition is not copied any more, or is copied again
  SLIPSTREAM_ABOUT_GAP = 3,         // records were deleted at the source before they were copied
  SLIPSTREAM_ABOUT_TRUNCATION = 4,  // the source has lost records
  SLIPSTREAM_ABOUT_LOG_DIR = 5,
  SLIPSTREAM_ABOUT_MOVE = 6,  // a partition moves between log dirs
  SLIPSTREAM_ABOUT_END = 7    // nothing is copied any more
};
typedef struct slipstream_offsets {
  int64_t from, to;  // `to` is not included
} slipstream_offsets;
typedef struct slipstream_notice {
  uint32_t size;
  int32_t severity, about;
  int32_t leader;                     // its broker id; -1: the notice is about none
  const slipstream_offsets* offsets;  // what each of the event's partitions has lost; or NULL
  // A static text from docs/operate/troubleshooting.md, such as "disk-full"; or "". Older libraries have a `size` that
  // ends before it.
  const char* trouble;
} slipstream_notice;

// The next step of one partition, for a follower without log dirs. See <slipstream/follower_batches.h>.
enum {
  SLIPSTREAM_STEP_RECORDS = 0,
  SLIPSTREAM_STEP_TRUNCATION = 1,  // the source has lost the records from next_offset on
  SLIPSTREAM_STEP_GAP = 2,         // it deleted records below next_offset before they were delivered
  SLIPSTREAM_STEP_NEW_TOPIC = 3    // the partition begins again
};
typedef struct slipstream_delivery {
  uint32_t size;
  int32_t step;
  slipstream_partition partition;
  const uint8_t* batches;
  size_t length;  // 0: only the position is new
  int64_t next_offset;
  int64_t high_watermark;  // -1: unknown
  const char* position;    // one line, which replaces the partition's last one; store it with the batches
  size_t memory_bytes;     // what it counts for buffer_bytes, at most; more than `length`
} slipstream_delivery;

// The kinds, and the fields that each sets. The other pointers are NULL. Skip a kind that you do not know.
enum {
  SLIPSTREAM_EVENT_NOTICE = 1,             // message, notice, partitions; also the lines of log.level=debug
  SLIPSTREAM_EVENT_APPENDED = 2,           // tag, the result, appended
  SLIPSTREAM_EVENT_FETCHED = 3,            // tag, the result, fetched
  SLIPSTREAM_EVENT_MARKER_WRITTEN = 4,     // tag, the result
  SLIPSTREAM_EVENT_ISR_CHANGE = 5,         // isr_change; repeated every second until a new state comes
  SLIPSTREAM_EVENT_TRANSACTION_CHECK = 6,  // check
  SLIPSTREAM_EVENT_READABLE = 7,           // partitions: their high watermark has advanced
  SLIPSTREAM_EVENT_DELIVERY = 8,           // delivery; it counts for buffer_bytes until the event is freed
  SLIPSTREAM_EVENT_DONE = 9,               // tag, the result, and what tagged.h, table.h or node.h names
  SLIPSTREAM_EVENT_REPORT = 10,            // report; only of a member, see slipstream/c/member.h
  SLIPSTREAM_EVENT_CHANGE = 11             // states; likewise
};
typedef struct slipstream_event {
  uint32_t size;
  int32_t kind;
  uint64_t tag;  // of the request
  // The result, as in a slipstream_error. `message` is never NULL.
  slipstream_code code;
  int32_t kafka_error;
  const char* message;
  const slipstream_partition* partitions;
  size_t partition_count;
  const slipstream_notice* notice;
  const slipstream_appended* appended;
  const slipstream_fetched* fetched;
  const slipstream_isr_change* isr_change;
  const slipstream_transaction_check* check;
  const slipstream_delivery* delivery;
  // Of SLIPSTREAM_EVENT_DONE; they are freed with the event. Older libraries have a `size` that ends before them.
  const slipstream_error* results;
  size_t result_count;
  const slipstream_replica_list* replica_list;
  const slipstream_stored_list* stored_list;
  const slipstream_counters* counters;
  const struct slipstream_listed_offset* listed;
  const struct slipstream_producer_list* producer_list;
  const slipstream_batches* batches;
  const struct slipstream_progress_list* progress_list;
  const struct slipstream_source* source;
  // Of a member.
  const uint8_t* report;
  size_t report_length;
  const slipstream_state* const* states;
  size_t state_count;
  const struct slipstream_page* page;  // of a node
} slipstream_event;

// Frees the events of one poll with one call.
void slipstream_events_free(slipstream_event* const* events, size_t count);

#ifdef __cplusplus
}
#endif
#endif
