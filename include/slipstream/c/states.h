// A part of <slipstream/slipstream.h>: the states of partitions and replicas. <slipstream/replicas/states.h> and
// <slipstream/replicas/options.h> say more about the fields of the same names.
#ifndef SLIPSTREAM_C_STATES_H
#define SLIPSTREAM_C_STATES_H

#include "slipstream/c/base.h"

#ifdef __cplusplus
extern "C" {
#endif

#define SLIPSTREAM_REPLICAS_MAX 32  // of one partition

typedef struct slipstream_ids {
  uint32_t count;
  int32_t ids[SLIPSTREAM_REPLICAS_MAX];  // of brokers
} slipstream_ids;

// A partition as the controller has it. It has no pointers, so it can be copied, and stored or sent as it is.
typedef struct slipstream_state {
  uint32_t size;
  slipstream_partition partition;
  uint8_t topic_id[16];  // not all 0; a topic that is created again gets another one
  int32_t leader;        // its broker id; -1: none
  int32_t leader_epoch, partition_epoch;
  slipstream_ids replicas, isr;
  // For the controller's functions only.
  int32_t min_isr;  // 0: 1
  slipstream_ids eligible, last_eligible;
  int32_t earlier_replicas;  // while a reassignment adds replicas: how many there were; else 0
} slipstream_state;

// A change of the ISR that a leader wants. It has no pointers either.
typedef struct slipstream_isr_change {
  uint32_t size;
  slipstream_partition partition;
  int32_t leader_epoch, partition_epoch;
  slipstream_ids isr;
  int64_t broker_epochs[SLIPSTREAM_REPLICAS_MAX];  // of each member of `isr`; -1: unknown
  uint8_t topic_id[16];  // all 0: it is not checked. Older libraries have a `size` that ends before it
} slipstream_isr_change;

enum { SLIPSTREAM_ROLE_NONE = 0, SLIPSTREAM_ROLE_LEADER = 1, SLIPSTREAM_ROLE_FOLLOWER = 2 };
typedef struct slipstream_replica {
  uint32_t size;
  int32_t role;                   // NONE: stopped, or its log dir is offline
  const slipstream_state* state;  // the last one given, with later changes of the ISR
  int64_t log_start, log_end, high_watermark;
  int64_t follower_ends[SLIPSTREAM_REPLICAS_MAX];  // on the leader, of each of state->replicas; -1: unknown
  // Why it has failed, as in slipstream_notice; "": it has not. Older libraries have a `size` that ends before it.
  const char* trouble;
} slipstream_replica;
typedef struct slipstream_replica_list {
  size_t count;
  const slipstream_replica* const* items;
} slipstream_replica_list;

typedef struct slipstream_epoch_start {
  int64_t leader_epoch, offset;
} slipstream_epoch_start;
// A partition in the log dirs of a broker.
typedef struct slipstream_stored {
  uint32_t size;
  int32_t broker_id;
  slipstream_partition partition;
  uint8_t topic_id[16];
  int64_t log_start, log_end, high_watermark;
  uint64_t bytes;
  const char* log_dir;
  const slipstream_epoch_start* epoch_starts;  // rising
  uint32_t epoch_start_count;
  int32_t leader_epoch;  // of its last record; -1: it has none
} slipstream_stored;
typedef struct slipstream_stored_list {
  size_t count;
  const slipstream_stored* const* items;
} slipstream_stored_list;

typedef struct slipstream_counters {
  uint32_t size;
  uint32_t reserved;
  // Since the replicas were opened.
  uint64_t appends, appended_bytes, failed_appends;
  uint64_t reads, read_bytes, failed_reads;
  uint64_t replication_bytes_in, replication_bytes_out;
  uint64_t isr_shrinks, isr_expansions;
  // Now.
  uint64_t leaders, followers, under_replicated, under_min_isr, failed_replicas;
  uint64_t follower_lag_max;  // in offsets
  uint64_t waiting_appends, waiting_reads;
  // Of a member. An outage begins when no controller has replied for its session timeout.
  uint64_t controller_outages;  // since it was opened
  uint64_t without_controller;  // 1 during an outage
} slipstream_counters;

#ifdef __cplusplus
}
#endif
#endif
