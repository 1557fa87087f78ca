// The declarations of <slipstream/slipstream.h> in 3eb8ffd6, without their comments. This file never changes.
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef int32_t slipstream_code;
enum {
  SLIPSTREAM_OK = 0,
  SLIPSTREAM_INVALID_ARGUMENT = 1,
  SLIPSTREAM_UNAVAILABLE = 2,
  SLIPSTREAM_REFUSED = 3,
  SLIPSTREAM_NOT_FOUND = 4,
  SLIPSTREAM_NOT_LEADER = 5,
  SLIPSTREAM_STALE = 6,
  SLIPSTREAM_NOT_ENOUGH_REPLICAS = 7,
  SLIPSTREAM_OUT_OF_RANGE = 8,
  SLIPSTREAM_TIMEOUT = 9,
  SLIPSTREAM_CLOSED = 10,
  SLIPSTREAM_FAILED = 11
};
typedef struct slipstream_error {
  slipstream_code code;
  int32_t kafka_error;
  char message[1016];
} slipstream_error;
typedef struct slipstream_partition {
  char topic[252];
  int32_t index;
} slipstream_partition;
typedef struct slipstream_batches {
  uint32_t size;
  uint32_t reserved;
  const uint8_t* bytes;
  size_t length;
  int64_t next_offset;
} slipstream_batches;
const char* slipstream_version(void);
void slipstream_free(void* allocated);

#define SLIPSTREAM_REPLICAS_MAX 32
typedef struct slipstream_ids {
  uint32_t count;
  int32_t ids[SLIPSTREAM_REPLICAS_MAX];
} slipstream_ids;
typedef struct slipstream_state {
  uint32_t size;
  slipstream_partition partition;
  uint8_t topic_id[16];
  int32_t leader;
  int32_t leader_epoch, partition_epoch;
  slipstream_ids replicas, isr;
  int32_t min_isr;
  slipstream_ids eligible, last_eligible;
} slipstream_state;
typedef struct slipstream_isr_change {
  uint32_t size;
  slipstream_partition partition;
  int32_t leader_epoch, partition_epoch;
  slipstream_ids isr;
  int64_t broker_epochs[SLIPSTREAM_REPLICAS_MAX];
} slipstream_isr_change;
enum { SLIPSTREAM_ROLE_NONE = 0, SLIPSTREAM_ROLE_LEADER = 1, SLIPSTREAM_ROLE_FOLLOWER = 2 };
typedef struct slipstream_replica {
  uint32_t size;
  int32_t role;
  const slipstream_state* state;
  int64_t log_start, log_end, high_watermark;
  int64_t follower_ends[SLIPSTREAM_REPLICAS_MAX];
} slipstream_replica;
typedef struct slipstream_replica_list {
  size_t count;
  const slipstream_replica* const* items;
} slipstream_replica_list;
typedef struct slipstream_epoch_start {
  int64_t leader_epoch, offset;
} slipstream_epoch_start;
typedef struct slipstream_stored {
  uint32_t size;
  int32_t broker_id;
  slipstream_partition partition;
  uint8_t topic_id[16];
  int64_t log_start, log_end, high_watermark;
  uint64_t bytes;
  const char* log_dir;
  const slipstream_epoch_start* epoch_starts;
  uint32_t epoch_start_count;
  int32_t leader_epoch;
} slipstream_stored;
typedef struct slipstream_stored_list {
  size_t count;
  const slipstream_stored* const* items;
} slipstream_stored_list;
typedef struct slipstream_counters {
  uint32_t size;
  uint32_t reserved;
  uint64_t appends, appended_bytes, failed_appends;
  uint64_t reads, read_bytes, failed_reads;
  uint64_t replication_bytes_in, replication_bytes_out;
  uint64_t isr_shrinks, isr_expansions;
  uint64_t leaders, followers, under_replicated, under_min_isr, failed_replicas;
  uint64_t follower_lag_max;
  uint64_t waiting_appends, waiting_reads;
} slipstream_counters;

slipstream_code slipstream_controller_create(slipstream_state* state, const int32_t* alive, size_t alive_count,
                                             bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_set_min_isr(slipstream_state* state, int32_t min_isr, bool* changed,
                                                  slipstream_error* error);
slipstream_code slipstream_controller_spread_replicas(const int32_t* brokers, size_t broker_count, int32_t partitions,
                                                      int32_t factor, slipstream_ids* replicas,
                                                      slipstream_error* error);
slipstream_code slipstream_controller_accept_isr(slipstream_state* state, const slipstream_isr_change* change,
                                                 const int32_t* alive, const int64_t* alive_epochs, size_t alive_count,
                                                 bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_broker_died(slipstream_state* state, int32_t broker, const int32_t* alive,
                                                  size_t alive_count, bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_broker_started(slipstream_state* state, int32_t broker, bool stopped_cleanly,
                                                     const int32_t* alive, size_t alive_count, bool* changed,
                                                     slipstream_error* error);
slipstream_code slipstream_controller_needs_logs(const slipstream_state* state, bool* needs_logs,
                                                 slipstream_error* error);
slipstream_code slipstream_controller_elect_most_complete(slipstream_state* state, const slipstream_stored* logs,
                                                          size_t log_count, const int32_t* alive, size_t alive_count,
                                                          bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_elect_unclean(slipstream_state* state, const slipstream_stored* logs,
                                                    size_t log_count, const int32_t* alive, size_t alive_count,
                                                    bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_move_leader(slipstream_state* state, int32_t broker, const int32_t* alive,
                                                  size_t alive_count, bool* changed, slipstream_error* error);
slipstream_code slipstream_controller_reassign(slipstream_state* state, const slipstream_ids* replicas,
                                               const int32_t* alive, size_t alive_count, bool* changed,
                                               slipstream_error* error);

typedef struct slipstream_appended {
  uint32_t size;
  uint32_t invalid_record_count;
  const int32_t* invalid_records;
  int64_t offset;
  int64_t log_append_time;
  int64_t log_start;
} slipstream_appended;
typedef struct slipstream_aborted_range {
  int64_t producer_id, first_offset;
} slipstream_aborted_range;
typedef struct slipstream_fetched {
  uint32_t size;
  int32_t descriptor;
  int64_t position;
  const uint8_t* batches;
  size_t length;
  int64_t next_offset;
  int64_t log_start, high_watermark, last_stable_offset;
  const slipstream_aborted_range* aborted;
  uint32_t aborted_count;
  int32_t diverging_epoch;
  int64_t diverging_end_offset;
} slipstream_fetched;
typedef struct slipstream_transaction_check {
  uint32_t size;
  int32_t add;
  uint64_t id;
  slipstream_partition partition;
  const char* transactional_id;
  int64_t producer_id;
  int32_t producer_epoch;
  uint32_t reserved;
} slipstream_transaction_check;
enum { SLIPSTREAM_INFO = 0, SLIPSTREAM_WARNING = 1, SLIPSTREAM_ERROR = 2 };
enum {
  SLIPSTREAM_ABOUT_OTHER = 0,
  SLIPSTREAM_ABOUT_LEADER = 1,
  SLIPSTREAM_ABOUT_PARTITION = 2,
  SLIPSTREAM_ABOUT_GAP = 3,
  SLIPSTREAM_ABOUT_TRUNCATION = 4,
  SLIPSTREAM_ABOUT_LOG_DIR = 5,
  SLIPSTREAM_ABOUT_MOVE = 6,
  SLIPSTREAM_ABOUT_END = 7
};
typedef struct slipstream_offsets {
  int64_t from, to;
} slipstream_offsets;
typedef struct slipstream_notice {
  uint32_t size;
  int32_t severity, about;
  int32_t leader;
  const slipstream_offsets* offsets;
} slipstream_notice;
enum {
  SLIPSTREAM_STEP_RECORDS = 0,
  SLIPSTREAM_STEP_TRUNCATION = 1,
  SLIPSTREAM_STEP_GAP = 2,
  SLIPSTREAM_STEP_NEW_TOPIC = 3
};
typedef struct slipstream_delivery {
  uint32_t size;
  int32_t step;
  slipstream_partition partition;
  const uint8_t* batches;
  size_t length;
  int64_t next_offset;
  int64_t high_watermark;
  const char* position;
  size_t memory_bytes;
} slipstream_delivery;
enum {
  SLIPSTREAM_EVENT_NOTICE = 1,
  SLIPSTREAM_EVENT_APPENDED = 2,
  SLIPSTREAM_EVENT_FETCHED = 3,
  SLIPSTREAM_EVENT_MARKER_WRITTEN = 4,
  SLIPSTREAM_EVENT_ISR_CHANGE = 5,
  SLIPSTREAM_EVENT_TRANSACTION_CHECK = 6,
  SLIPSTREAM_EVENT_READABLE = 7,
  SLIPSTREAM_EVENT_DELIVERY = 8
};
typedef struct slipstream_event {
  uint32_t size;
  int32_t kind;
  uint64_t tag;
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
} slipstream_event;
void slipstream_events_free(slipstream_event* const* events, size_t count);

typedef struct slipstream_follower slipstream_follower;
enum { SLIPSTREAM_DELIVER = 1, SLIPSTREAM_READ_UNCOMMITTED = 2 };
typedef struct slipstream_follower_options {
  uint32_t size;
  uint32_t flags;
  const char* bootstrap_servers;
  const char* topics;
  const char* partitions;
  const char* log_dirs;
  const char* properties;
  const char* accept_keys;
  const char* positions;
  uint64_t buffer_bytes;
} slipstream_follower_options;
slipstream_code slipstream_follower_start(const slipstream_follower_options* options, slipstream_follower** follower,
                                          slipstream_error* error);
slipstream_code slipstream_follower_stop(slipstream_follower* follower, slipstream_error* error);
slipstream_code slipstream_follower_close(slipstream_follower* follower, slipstream_error* error);
void slipstream_follower_free(slipstream_follower* follower);
slipstream_code slipstream_follower_poll(slipstream_follower* follower, slipstream_event** events, size_t capacity,
                                         int32_t timeout_ms, size_t* count, slipstream_error* error);
slipstream_code slipstream_follower_descriptor(slipstream_follower* follower, int* descriptor, slipstream_error* error);
slipstream_code slipstream_follower_wait_until_caught_up(slipstream_follower* follower, int32_t timeout_ms,
                                                         slipstream_error* error);
slipstream_code slipstream_follower_read(slipstream_follower* follower, const slipstream_partition* partition,
                                         int64_t offset, size_t bytes_max, slipstream_batches** batches,
                                         slipstream_error* error);
enum {
  SLIPSTREAM_FETCHING = 0,
  SLIPSTREAM_THROTTLED = 1,
  SLIPSTREAM_DELAYED = 2,
  SLIPSTREAM_AWAITING_LEADER = 3,
  SLIPSTREAM_OFFLINE = 4,
  SLIPSTREAM_FAILING = 5,
  SLIPSTREAM_STOPPED_BY_GAP = 6
};
typedef struct slipstream_progress {
  uint32_t size;
  int32_t state;
  slipstream_partition partition;
  int32_t leader;
  int32_t keys_in_doubt;
  int64_t log_start, log_end;
  int64_t high_watermark, lag;
} slipstream_progress;
typedef struct slipstream_progress_list {
  size_t count;
  const slipstream_progress* const* items;
} slipstream_progress_list;
slipstream_code slipstream_follower_progress(slipstream_follower* follower, slipstream_progress_list** list,
                                             slipstream_error* error);

typedef struct slipstream_bytes {
  const void* data;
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
  int64_t timestamp;
  slipstream_bytes key, value;
} slipstream_record;
slipstream_code slipstream_batch_make(const slipstream_record* records, size_t count, slipstream_batches** batch,
                                      slipstream_error* error);
typedef struct slipstream_reader slipstream_reader;
slipstream_code slipstream_reader_new(const void* batches, size_t length, int64_t from, slipstream_reader** reader,
                                      slipstream_error* error);
slipstream_code slipstream_reader_next(slipstream_reader* reader, const slipstream_record** record,
                                       slipstream_error* error);

typedef struct slipstream_replicas slipstream_replicas;
enum { SLIPSTREAM_WITH_TRANSACTIONS = 1, SLIPSTREAM_WITH_READABLE = 2 };
typedef struct slipstream_replicas_options {
  uint32_t size;
  uint32_t flags;
  int32_t broker_id;
  int32_t leader_threads;
  const char* cluster_id;
  const char* log_dirs;
  const char* listen;
  const char* properties;
} slipstream_replicas_options;
slipstream_code slipstream_replicas_open(const slipstream_replicas_options* options, slipstream_replicas** replicas,
                                         slipstream_error* error);
slipstream_code slipstream_replicas_close(slipstream_replicas* replicas, slipstream_error* error);
void slipstream_replicas_free(slipstream_replicas* replicas);
slipstream_code slipstream_replicas_poll(slipstream_replicas* replicas, slipstream_event** events, size_t capacity,
                                         int32_t timeout_ms, size_t* count, slipstream_error* error);
slipstream_code slipstream_replicas_descriptor(slipstream_replicas* replicas, int* descriptor, slipstream_error* error);
slipstream_code slipstream_replicas_address(slipstream_replicas* replicas, const char** address,
                                            slipstream_error* error);
slipstream_code slipstream_replicas_set_broker(slipstream_replicas* replicas, int32_t broker_id, const char* address,
                                               slipstream_error* error);
slipstream_code slipstream_replicas_clean_stop_epoch(slipstream_replicas* replicas, int64_t* epoch,
                                                     slipstream_error* error);
slipstream_code slipstream_replicas_set_own_epoch(slipstream_replicas* replicas, int64_t epoch,
                                                  slipstream_error* error);
slipstream_code slipstream_replicas_set_broker_epoch(slipstream_replicas* replicas, int32_t broker_id, int64_t epoch,
                                                     slipstream_error* error);
slipstream_code slipstream_replicas_become(slipstream_replicas* replicas, const slipstream_state* states, size_t count,
                                           slipstream_error* results, slipstream_error* error);
slipstream_code slipstream_replicas_stop(slipstream_replicas* replicas, const slipstream_partition* partition,
                                         slipstream_error* error);
slipstream_code slipstream_replicas_delete(slipstream_replicas* replicas, const slipstream_partition* partition,
                                           slipstream_error* error);
slipstream_code slipstream_replicas_configure(slipstream_replicas* replicas, const char* topic, const char* properties,
                                              slipstream_error* error);
slipstream_code slipstream_replicas_set_quotas(slipstream_replicas* replicas, int64_t leader, int64_t follower,
                                               slipstream_error* error);
slipstream_code slipstream_replicas_list(slipstream_replicas* replicas, slipstream_replica_list** list,
                                         slipstream_error* error);
slipstream_code slipstream_replicas_stored(slipstream_replicas* replicas, slipstream_stored_list** list,
                                           slipstream_error* error);
slipstream_code slipstream_replicas_counters(slipstream_replicas* replicas, slipstream_counters* counters,
                                             slipstream_error* error);

enum {
  SLIPSTREAM_CHECK_LEADER_EPOCH = 1 << 0,
  SLIPSTREAM_ACKS_LEADER = 1 << 1,
  SLIPSTREAM_FLUSH = 1 << 2,
  SLIPSTREAM_BORROW = 1 << 3,
  SLIPSTREAM_READ_COMMITTED = 1 << 4,
  SLIPSTREAM_CHECK_LAST_EPOCH = 1 << 5,
  SLIPSTREAM_LEADER_ONLY = 1 << 6,
  SLIPSTREAM_AS_REGION = 1 << 7,
  SLIPSTREAM_COMMIT = 1 << 8
};
typedef struct slipstream_append_request {
  uint32_t size;
  uint32_t flags;
  uint64_t tag;
  slipstream_partition partition;
  int32_t leader_epoch;
  int32_t timeout_ms;
  int32_t version;
  uint32_t reserved;
} slipstream_append_request;
slipstream_code slipstream_replicas_append(slipstream_replicas* replicas, const slipstream_append_request* request,
                                           const void* batch, size_t length, const char* transactional_id,
                                           slipstream_error* error);
slipstream_code slipstream_replicas_answer(slipstream_replicas* replicas, uint64_t check_id, int32_t kafka_error,
                                           slipstream_error* error);
typedef struct slipstream_marker_request {
  uint32_t size;
  uint32_t flags;
  uint64_t tag;
  slipstream_partition partition;
  int64_t producer_id;
  int32_t producer_epoch, coordinator_epoch;
  int32_t transaction_version;
  uint32_t reserved;
} slipstream_marker_request;
slipstream_code slipstream_replicas_write_marker(slipstream_replicas* replicas,
                                                 const slipstream_marker_request* request, slipstream_error* error);
typedef struct slipstream_read_request {
  uint32_t size;
  uint32_t flags;
  uint64_t tag;
  slipstream_partition partition;
  int64_t offset;
  uint32_t bytes_min;
  uint32_t bytes_max;
  int32_t wait_ms;
  int32_t leader_epoch, last_fetched_epoch;
  uint32_t reserved;
} slipstream_read_request;
slipstream_code slipstream_replicas_read(slipstream_replicas* replicas, const slipstream_read_request* request,
                                         slipstream_error* error);
enum { SLIPSTREAM_LATEST = -1, SLIPSTREAM_EARLIEST = -2, SLIPSTREAM_MAX_TIMESTAMP = -3 };
typedef struct slipstream_offset_request {
  uint32_t size;
  uint32_t flags;
  slipstream_partition partition;
  int64_t timestamp;
  int32_t leader_epoch;
  uint32_t reserved;
} slipstream_offset_request;
typedef struct slipstream_listed_offset {
  uint32_t size;
  int32_t leader_epoch;
  int64_t offset, timestamp;
} slipstream_listed_offset;
slipstream_code slipstream_replicas_list_offset(slipstream_replicas* replicas, const slipstream_offset_request* request,
                                                slipstream_listed_offset* listed, slipstream_error* error);
slipstream_code slipstream_replicas_find_offset(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                int64_t timestamp, int64_t* offset, slipstream_error* error);
slipstream_code slipstream_replicas_find_epoch_end(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                   int32_t epoch, int32_t leader_epoch, int32_t* found_epoch,
                                                   int64_t* end_offset, slipstream_error* error);
slipstream_code slipstream_replicas_delete_records(slipstream_replicas* replicas, const slipstream_partition* partition,
                                                   int64_t offset, slipstream_error* error);
typedef struct slipstream_producer {
  uint32_t size;
  int32_t producer_epoch, last_sequence, coordinator_epoch;
  int64_t producer_id, last_timestamp;
  int64_t transaction_start;
} slipstream_producer;
typedef struct slipstream_producer_list {
  size_t count;
  const slipstream_producer* const* items;
} slipstream_producer_list;
slipstream_code slipstream_replicas_producers(slipstream_replicas* replicas, const slipstream_partition* partition,
                                              slipstream_producer_list** list, slipstream_error* error);
