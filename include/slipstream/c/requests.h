// A part of <slipstream/slipstream.h>: what a broker passes on from its clients' requests. The requests have no
// pointers. <slipstream/replicas/requests.h> says more about their fields.
//
// A request with a `tag` returns at once. If it returns SLIPSTREAM_OK, exactly one event with that tag follows, which
// has the result. Otherwise there is none.
#ifndef SLIPSTREAM_C_REQUESTS_H
#define SLIPSTREAM_C_REQUESTS_H

#include "slipstream/c/records.h"
#include "slipstream/c/replicas.h"

#ifdef __cplusplus
extern "C" {
#endif

// The flags of requests. One that a request does not name is an error there.
enum {
  SLIPSTREAM_CHECK_LEADER_EPOCH = 1 << 0,  // compare `leader_epoch` with the broker's (KIP-320), unless it is -1
  SLIPSTREAM_ACKS_LEADER = 1 << 1,         // acks=1; the default is acks=all
  SLIPSTREAM_FLUSH = 1 << 2,               // wait for an fsync of the leader's log, whatever flush.messages says
  SLIPSTREAM_BORROW = 1 << 3,              // do not copy the batch: keep it unchanged until its event
  SLIPSTREAM_CHECK_LAST_EPOCH = 1 << 5,    // compare `last_fetched_epoch` with the log, unless it is -1
  SLIPSTREAM_LEADER_ONLY = 1 << 6,         // a follower responds SLIPSTREAM_NOT_LEADER
  SLIPSTREAM_AS_REGION = 1 << 7,           // return a part of a file, not a copy
  SLIPSTREAM_COMMIT = 1 << 8               // the default is an abort
};

// Produce.
typedef struct slipstream_append_request {
  uint32_t size;
  uint32_t flags;  // CHECK_LEADER_EPOCH, ACKS_LEADER, FLUSH, BORROW
  uint64_t tag;
  slipstream_partition partition;
  int32_t leader_epoch;
  int32_t timeout_ms;  // 0: 30 seconds
  int32_t version;     // of the client's Produce request; 0: 11
  uint32_t reserved;
  uint8_t topic_id[16];  // all 0: it is not checked
} slipstream_append_request;
// Appends a copy of records[i] as requests[i] says, in this order, as Replicas::AppendRecord does. Each record gets its
// own SLIPSTREAM_EVENT_APPENDED, of which only `offset` is set. A timestamp of 0 or less means now. `version` and
// BORROW have no effect. If the call fails, none has begun.
SLIPSTREAM_RESULT slipstream_replicas_append_records(slipstream_replicas* replicas,
                                                     const slipstream_append_request* requests,
                                                     const slipstream_record* records, size_t count,
                                                     slipstream_error* error);

// Appends one record batch, as a producer sends it. `transactional_id`: for a batch of a transaction; else NULL.
SLIPSTREAM_RESULT slipstream_replicas_append(slipstream_replicas* replicas, const slipstream_append_request* request,
                                             const void* batch, size_t length, const char* transactional_id,
                                             slipstream_error* error);
typedef struct slipstream_append_batch {
  const void* bytes;  // may be NULL if `length` is 0
  size_t length;
  const char* transactional_id;  // for a batch of a transaction; else NULL
} slipstream_append_batch;
// Appends batches[i] as requests[i] says, in this order, and wakes each of the leader_threads once. Each request gets
// its own event. The events come in the order of the requests, once all have ended. If the call fails, none has begun.
SLIPSTREAM_RESULT slipstream_replicas_append_all(slipstream_replicas* replicas,
                                                 const slipstream_append_request* requests,
                                                 const slipstream_append_batch* batches, size_t count,
                                                 slipstream_error* error);
// Answers a slipstream_transaction_check. `kafka_error`: the coordinator's; 0: the append may go on.
SLIPSTREAM_RESULT slipstream_replicas_answer(slipstream_replicas* replicas, uint64_t check_id, int32_t kafka_error,
                                             slipstream_error* error);

// WriteTxnMarkers.
typedef struct slipstream_marker_request {
  uint32_t size;
  uint32_t flags;  // COMMIT
  uint64_t tag;
  slipstream_partition partition;
  int64_t producer_id;
  int32_t producer_epoch, coordinator_epoch;
  int32_t transaction_version;
  uint32_t reserved;
} slipstream_marker_request;
SLIPSTREAM_RESULT slipstream_replicas_write_marker(slipstream_replicas* replicas,
                                                   const slipstream_marker_request* request, slipstream_error* error);

// Fetch, on the leader or on a follower.
typedef struct slipstream_read_request {
  uint32_t size;
  uint32_t flags;  // CHECK_LEADER_EPOCH, CHECK_LAST_EPOCH, READ_UNCOMMITTED, LEADER_ONLY, AS_REGION
  uint64_t tag;
  slipstream_partition partition;
  int64_t offset;
  uint32_t bytes_min;  // 0: 1
  uint32_t bytes_max;  // 0: 1 MiB; the first batch may exceed it
  int32_t wait_ms;     // for bytes_min
  int32_t leader_epoch, last_fetched_epoch;
  uint32_t reserved;
  uint8_t topic_id[16];  // all 0: it is not checked
} slipstream_read_request;
SLIPSTREAM_RESULT slipstream_replicas_read(slipstream_replicas* replicas, const slipstream_read_request* request,
                                           slipstream_error* error);
typedef struct slipstream_read_limits {
  uint32_t size;
  uint32_t bytes_min;  // of all partitions together; 0: 1
  uint32_t bytes_max;  // likewise; 0: 50 MiB
  int32_t wait_ms;     // for bytes_min
} slipstream_read_limits;
// Reads many partitions with one wait, as Replicas::ReadAll does. The requests' own bytes_min and wait_ms have no
// effect. Their events come as those of slipstream_replicas_append_all do, also for partitions without records.
SLIPSTREAM_RESULT slipstream_replicas_read_all(slipstream_replicas* replicas, const slipstream_read_request* requests,
                                               size_t count, const slipstream_read_limits* limits,
                                               slipstream_error* error);
// Chooses the partitions that SLIPSTREAM_EVENT_READABLE names, as Replicas::ChooseReadable does. It waits for no
// thread. An array may be NULL if its count is 0.
SLIPSTREAM_RESULT slipstream_replicas_choose_readable(slipstream_replicas* replicas, const slipstream_partition* added,
                                                      size_t added_count, const slipstream_partition* removed,
                                                      size_t removed_count, slipstream_error* error);

// The other requests wait for their result, and need the leader. slipstream/c/tagged.h has forms that do not wait.

// ListOffsets.
enum { SLIPSTREAM_LATEST = -1, SLIPSTREAM_EARLIEST = -2, SLIPSTREAM_MAX_TIMESTAMP = -3 };
typedef struct slipstream_offset_request {
  uint32_t size;
  uint32_t flags;  // CHECK_LEADER_EPOCH, READ_UNCOMMITTED
  slipstream_partition partition;
  int64_t timestamp;  // one of the three above, or milliseconds since 1970
  int32_t leader_epoch;
  uint32_t reserved;
  uint8_t topic_id[16];  // all 0: it is not checked
} slipstream_offset_request;
typedef struct slipstream_listed_offset {
  uint32_t size;  // the caller sets it
  int32_t leader_epoch;
  int64_t offset, timestamp;  // offset -1: there is no such record
} slipstream_listed_offset;
SLIPSTREAM_RESULT slipstream_replicas_list_offset(slipstream_replicas* replicas,
                                                  const slipstream_offset_request* request,
                                                  slipstream_listed_offset* listed, slipstream_error* error);
// Finds the first record at or after `timestamp`, also on a follower. Without one, `offset` is the high watermark.
SLIPSTREAM_RESULT slipstream_replicas_find_offset(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                  int64_t timestamp, int64_t* offset, slipstream_error* error);

// OffsetForLeaderEpoch: finds the highest epoch up to `epoch`, and where it ends. `leader_epoch`: -1, or the current.
SLIPSTREAM_RESULT slipstream_replicas_find_epoch_end(slipstream_replicas* replicas,
                                                     const slipstream_partition* partition, int32_t epoch,
                                                     int32_t leader_epoch, int32_t* found_epoch, int64_t* end_offset,
                                                     slipstream_error* error);

// DeleteRecords: deletes those below `offset`; -1: below the high watermark.
// Succeeds only once all in-sync replicas have stored the new log start; else, after 30 seconds, SLIPSTREAM_TIMEOUT.
SLIPSTREAM_RESULT slipstream_replicas_delete_records(slipstream_replicas* replicas,
                                                     const slipstream_partition* partition, int64_t offset,
                                                     slipstream_error* error);
// Does the same for a client's request. `timeout_ms` 0: 30 seconds. `low_watermark`: for the response.
SLIPSTREAM_RESULT slipstream_replicas_delete_records_confirmed(slipstream_replicas* replicas,
                                                               const slipstream_partition* partition, int64_t offset,
                                                               int32_t timeout_ms, int64_t* low_watermark,
                                                               slipstream_error* error);

// DescribeProducers.
typedef struct slipstream_producer {
  uint32_t size;
  int32_t producer_epoch, last_sequence, coordinator_epoch;
  int64_t producer_id, last_timestamp;
  int64_t transaction_start;  // the first offset of its open transaction; -1: none is open
} slipstream_producer;
typedef struct slipstream_producer_list {
  size_t count;
  const slipstream_producer* const* items;
} slipstream_producer_list;
SLIPSTREAM_RESULT slipstream_replicas_producers(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                slipstream_producer_list** list, slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
