// A part of <slipstream/slipstream.h>: the controller for the brokers of slipstream/c/member.h. You supply a store, a
// transport and the time. A function does what the one of the same name in <slipstream/cluster.h> does. None waits.
//
// A call that fails changes nothing, except with SLIPSTREAM_FAILED: then free the cluster, and load it again.
#ifndef SLIPSTREAM_C_CLUSTER_H
#define SLIPSTREAM_C_CLUSTER_H

#include "slipstream/c/records.h"
#include "slipstream/c/view.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_cluster slipstream_cluster;

typedef struct slipstream_cluster_options {
  uint32_t size;
  int32_t session_timeout_ms;  // a broker that is silent for longer is dead; 0: 6 seconds
  const char* cluster_id;
  const slipstream_setting* topic_defaults;  // that the brokers' properties set; for checks and descriptions only
  size_t topic_default_count;
  size_t piece_bytes_max;  // 0: 512 KiB
} slipstream_cluster_options;

// Continues from all pieces in the store, in the order of their numbers; without any, begins a cluster. Call it only
// while you hold the lock or lease that makes this process the controller.
SLIPSTREAM_RESULT slipstream_cluster_load(const slipstream_cluster_options* options, const slipstream_bytes* pieces,
                                          size_t piece_count, slipstream_cluster** cluster, slipstream_error* error);
// NULL has no effect.
void slipstream_cluster_free(slipstream_cluster* cluster);
SLIPSTREAM_RESULT slipstream_cluster_view(slipstream_cluster* cluster, const slipstream_view** view,
                                          slipstream_error* error);

// Takes a member's report. `peer`: any number that tells you where to reply, such as a connection's.
SLIPSTREAM_RESULT slipstream_cluster_on_report(slipstream_cluster* cluster, uint64_t peer, const void* report,
                                               size_t length, slipstream_error* error);

// Declares a broker dead at once, because its port refuses connections. `was_open`: you have reached it before.
SLIPSTREAM_RESULT slipstream_cluster_on_port_refuses(slipstream_cluster* cluster, int32_t broker_id, bool was_open,
                                                     slipstream_error* error);

// To append a piece, do this atomically and durably: check that the last number in the store is `number` - 1 (0 if it
// is empty), and add the piece.
typedef struct slipstream_piece {
  uint32_t size;
  uint32_t reserved;
  int64_t number;
  int64_t keep_from;  // once this piece is stored, those with lower numbers may be deleted
  slipstream_bytes bytes;
} slipstream_piece;
typedef struct slipstream_piece_list {
  size_t count;
  const slipstream_piece* const* items;
} slipstream_piece_list;
// Returns all that has changed. Call it after each group of other calls, and at least ten times in each session
// timeout. If the store refuses a piece, or the outcome is unknown, free the cluster. `now_ms`: of a monotonic clock.
SLIPSTREAM_RESULT slipstream_cluster_take_change(slipstream_cluster* cluster, int64_t now_ms,
                                                 slipstream_piece_list** list, slipstream_error* error);

typedef struct slipstream_reply {
  uint32_t size;
  int32_t broker_id;
  uint64_t peer;           // of that member's last report
  slipstream_bytes bytes;  // for slipstream_member_apply
} slipstream_reply;
typedef struct slipstream_reply_list {
  size_t count;
  const slipstream_reply* const* items;
} slipstream_reply_list;
// Call it once those pieces are stored, also if there were none. Returns the replies to send.
SLIPSTREAM_RESULT slipstream_cluster_on_stored(slipstream_cluster* cluster, int64_t now_ms,
                                               slipstream_reply_list** list, slipstream_error* error);

// Returns the lines for the operator since the last call.
SLIPSTREAM_RESULT slipstream_cluster_take_notices(slipstream_cluster* cluster, slipstream_text_list** list,
                                                  slipstream_error* error);
// Sets `is_applied` if every live broker acts on this slipstream_view_version, or a later one.
SLIPSTREAM_RESULT slipstream_cluster_is_applied(slipstream_cluster* cluster, int64_t version, bool* is_applied,
                                                slipstream_error* error);

// The calls below take effect with the next change: confirm them to a client once that is stored.

enum { SLIPSTREAM_VALIDATE_ONLY = 1 };
typedef struct slipstream_new_topic {
  uint32_t size;
  uint32_t flags;
  const char* name;
  int32_t partitions;          // 0: 1
  int32_t replication_factor;  // 0 or -1: 3
  const slipstream_setting* settings;
  size_t setting_count;
  const slipstream_ids* replicas;  // of each partition, the preferred leader first; they replace the two numbers
  size_t replicas_count;
} slipstream_new_topic;
SLIPSTREAM_RESULT slipstream_cluster_create_topic(slipstream_cluster* cluster, const slipstream_new_topic* topic,
                                                  slipstream_error* error);
// Changes the settings that it names, and keeps the others. A setting whose value is NULL gets its default again.
SLIPSTREAM_RESULT slipstream_cluster_alter_topic(slipstream_cluster* cluster, const char* topic,
                                                 const slipstream_setting* settings, size_t setting_count,
                                                 slipstream_error* error);
// `partitions`: how many it gets in all.
SLIPSTREAM_RESULT slipstream_cluster_widen_topic(slipstream_cluster* cluster, const char* topic, int32_t partitions,
                                                 slipstream_error* error);
SLIPSTREAM_RESULT slipstream_cluster_delete_topic(slipstream_cluster* cluster, const char* topic,
                                                  slipstream_error* error);
// Gives a partition other replicas; none: cancels that. Old and new ones together must not exceed
// SLIPSTREAM_REPLICAS_MAX. `throttle`: in bytes per second; -1: no limit.
SLIPSTREAM_RESULT slipstream_cluster_reassign(slipstream_cluster* cluster, const slipstream_partition* partition,
                                              const slipstream_ids* replicas, int64_t throttle,
                                              slipstream_error* error);
enum {
  SLIPSTREAM_ELECT_PREFERRED = 0,  // the first replica leads, if it is alive and in sync
  SLIPSTREAM_ELECT_UNCLEAN = 1     // the best live replica replaces a missing or cut-off leader; may lose records
};
SLIPSTREAM_RESULT slipstream_cluster_elect(slipstream_cluster* cluster, const slipstream_partition* partition,
                                           int32_t election, slipstream_error* error);

typedef struct slipstream_topic_from {
  const char* topic;
  int32_t broker_id;
} slipstream_topic_from;
typedef struct slipstream_adoption {
  uint32_t size;
  uint32_t flags;          // SLIPSTREAM_VALIDATE_ONLY: only shows the result, and stops no broker
  const int32_t* brokers;  // whose logs count
  size_t broker_count;
  // For a topic whose logs have several topic ids, or may have forked: a broker that has the right ones.
  const slipstream_topic_from* topics_from;
  size_t topics_from_count;
} slipstream_adoption;
typedef struct slipstream_adopted {
  uint32_t size;
  int32_t most_complete;  // the broker whose log will lead; -1: none has a log, so it begins empty
  int64_t log_end;        // of that log
  slipstream_partition partition;
  uint8_t topic_id[16];
  slipstream_ids replicas;
  slipstream_ids set_aside;  // brokers whose log is of another topic, or may have forked from that log
} slipstream_adopted;
typedef struct slipstream_adopted_list {
  size_t count;
  const slipstream_adopted* const* items;
} slipstream_adopted_list;
// Replaces all topics by the logs that the brokers have. SLIPSTREAM_UNAVAILABLE: they have not all reported yet, so
// call it again, at least once in each session timeout.
SLIPSTREAM_RESULT slipstream_cluster_adopt(slipstream_cluster* cluster, const slipstream_adoption* adoption,
                                           slipstream_adopted_list** list, slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
