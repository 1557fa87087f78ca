// A part of <slipstream/slipstream.h>: copies topics of a Kafka cluster into log dirs, or delivers their batches as
// events. A function does what the one of the same name in <slipstream/follower.h> does.
#ifndef SLIPSTREAM_C_FOLLOWER_H
#define SLIPSTREAM_C_FOLLOWER_H

#include "slipstream/c/events.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_follower slipstream_follower;

// No log dirs: batches come as SLIPSTREAM_EVENT_DELIVERY. With SLIPSTREAM_READ_UNCOMMITTED they also have markers.
enum { SLIPSTREAM_DELIVER = 1 };
// A text that is not needed may be NULL.
typedef struct slipstream_follower_options {
  uint32_t size;
  uint32_t flags;
  const char* bootstrap_servers;  // "HOST:PORT,HOST:PORT"
  const char* topics;             // regular expressions for whole topic names: "orders,logs-.*"
  const char* partitions;         // "orders-0,orders-3": of their topics only these are copied
  const char* log_dirs;           // "/data/1,/data/2"
  const char* properties;         // the text of a properties file for `slipstream follow`: "throttle=50MB/s\n"
  const char* accept_keys;        // like `topics`: their partitions lose keys_in_doubt
  // With SLIPSTREAM_DELIVER.
  const char* positions;  // the last stored position of each partition, a line each
  uint64_t buffer_bytes;  // no fetch begins while events that are not freed hold this much; 0: 64 MiB
} slipstream_follower_options;

// Returns once it has found the cluster.
SLIPSTREAM_RESULT slipstream_follower_start(const slipstream_follower_options* options, slipstream_follower** follower,
                                            slipstream_error* error);
// Ends copying, but does not wait for that: a notice SLIPSTREAM_ABOUT_END follows.
SLIPSTREAM_RESULT slipstream_follower_stop(slipstream_follower* follower, slipstream_error* error);
// Stops, and closes the logs. Returns an error if a partition could not be copied. All later calls return
// SLIPSTREAM_CLOSED; poll does so once it has returned the events that are left.
SLIPSTREAM_RESULT slipstream_follower_close(slipstream_follower* follower, slipstream_error* error);
// Closes it if nobody did. NULL has no effect.
void slipstream_follower_free(slipstream_follower* follower);

// As slipstream_replicas_poll and slipstream_replicas_descriptor.
SLIPSTREAM_RESULT slipstream_follower_poll(slipstream_follower* follower, slipstream_event** events, size_t capacity,
                                           int32_t timeout_ms, size_t* count, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_follower_descriptor(slipstream_follower* follower, int* descriptor,
                                                 slipstream_error* error);

// Waits until all that the leaders had at the start is in the log dirs, or in events; -1: without a limit. Deliveries
// stop at buffer_bytes, so a thread that also polls must pass a short timeout. With SLIPSTREAM_DELIVER it also waits
// for transactions that were open at the start, and then asks the source again.
SLIPSTREAM_RESULT slipstream_follower_wait_until_caught_up(slipstream_follower* follower, int32_t timeout_ms,
                                                           slipstream_error* error);
// Reads the log dirs from the batch that holds `offset` up to the last stable offset: at most `bytes_max`, but at least
// one batch if there is one.
SLIPSTREAM_RESULT slipstream_follower_read(slipstream_follower* follower, const slipstream_partition* partition,
                                           int64_t offset, size_t bytes_max, slipstream_batches** batches,
                                           slipstream_error* error);

enum {
  SLIPSTREAM_FETCHING = 0,
  SLIPSTREAM_THROTTLED = 1,        // waits for a rate limit, or for you to free events
  SLIPSTREAM_DELAYED = 2,          // had an error, and is retried after a pause
  SLIPSTREAM_AWAITING_LEADER = 3,  // it has no leader, or the leader does not respond
  SLIPSTREAM_OFFLINE = 4,          // its log dir
  SLIPSTREAM_FAILING = 5,          // an error that rarely goes away by itself; it is still retried
  SLIPSTREAM_STOPPED_BY_GAP = 6    // records are missing at the source, and gap.policy says to stop
};
typedef struct slipstream_progress {
  uint32_t size;
  int32_t state;
  slipstream_partition partition;
  int32_t leader;         // -1: unknown
  int32_t keys_in_doubt;  // 1: the copy may have missed tombstones, and keep deleted keys
  int64_t log_start, log_end;
  int64_t high_watermark, lag;  // -1: unknown
  const char* trouble;          // what holds it up, as in slipstream_notice; "": nothing
} slipstream_progress;
typedef struct slipstream_progress_list {
  size_t count;
  const slipstream_progress* const* items;
} slipstream_progress_list;
SLIPSTREAM_RESULT slipstream_follower_progress(slipstream_follower* follower, slipstream_progress_list** list,
                                               slipstream_error* error);

// What the source knows about the copied topics besides their records. Texts end with NUL.
typedef struct slipstream_source_topic {
  uint32_t size;
  int32_t partitions;
  const char* name;
  uint8_t topic_id[16];    // all 0: the source is older than Kafka 2.8
  const char* properties;  // its settings, for slipstream_replicas_configure
} slipstream_source_topic;
typedef struct slipstream_group_offset {
  uint32_t size;
  uint32_t metadata_length;
  const char* group;
  const char* metadata;
  slipstream_partition partition;
  int64_t offset;  // at most the end of the copy
} slipstream_group_offset;
typedef struct slipstream_source {
  uint32_t size;
  uint32_t reserved;
  const char* cluster_id;
  const slipstream_source_topic* const* topics;
  size_t topic_count;
  const slipstream_group_offset* const* offsets;
  size_t offset_count;
} slipstream_source;
// Asks the source now, and waits for its responses. slipstream_free ends the result.
SLIPSTREAM_RESULT slipstream_follower_describe_source(slipstream_follower* follower, slipstream_source** source,
                                                      slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
