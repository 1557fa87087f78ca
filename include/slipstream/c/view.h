// A part of <slipstream/slipstream.h>: the brokers, topics and partitions of a cluster, as its controller has stored
// them. <slipstream/cluster/view.h> says more. These functions wait for no disk.
#ifndef SLIPSTREAM_C_VIEW_H
#define SLIPSTREAM_C_VIEW_H

#include "slipstream/c/states.h"

#ifdef __cplusplus
extern "C" {
#endif

// Belongs to a cluster or a member, and is valid until that is freed. It always shows their newest state.
typedef struct slipstream_view slipstream_view;

#define SLIPSTREAM_MESSAGE_BYTES_MAX 268435456  // of a report or a reply; a transport should refuse longer ones

// Of a topic, by Kafka's names: {"retention.ms", "3600000"}.
typedef struct slipstream_setting {
  const char* name;
  const char* value;
} slipstream_setting;
typedef struct slipstream_text_list {
  size_t count;
  const char* const* items;
} slipstream_text_list;

typedef struct slipstream_broker {
  uint32_t size;
  int32_t id;
  int64_t epoch;               // of its newest process
  const char* address;         // where followers fetch
  const char* client_address;  // from its slipstream_member_options
  const char* rack;            // likewise
  int32_t is_alive;
  int32_t is_leaving;  // alive, and about to stop
} slipstream_broker;
typedef struct slipstream_broker_list {
  size_t count;
  const slipstream_broker* const* items;
} slipstream_broker_list;

typedef struct slipstream_partition_info {
  uint32_t size;
  slipstream_ids offline;           // replicas whose broker is dead
  slipstream_ids adding, removing;  // replicas, while a reassignment is under way
  const slipstream_state* state;
  slipstream_ids unfit;  // replicas with damage, or whose table does not serve yet
} slipstream_partition_info;
typedef struct slipstream_topic {
  uint32_t size;
  uint32_t reserved;
  const char* name;
  uint8_t id[16];
  const slipstream_setting* settings;  // that were set for it
  size_t setting_count;
  const slipstream_setting* effective_settings;  // those, and the defaults of all others
  size_t effective_setting_count;
  const slipstream_partition_info* const* partitions;  // by index
  size_t partition_count;
} slipstream_topic;

// The version grows with each stored change; 0: nothing is known yet.
SLIPSTREAM_RESULT slipstream_view_version(const slipstream_view* view, int64_t* version, slipstream_error* error);
// Returns all brokers that have ever registered, by id.
SLIPSTREAM_RESULT slipstream_view_brokers(const slipstream_view* view, slipstream_broker_list** list,
                                          slipstream_error* error);
// Returns the names of all topics, sorted.
SLIPSTREAM_RESULT slipstream_view_topics(const slipstream_view* view, slipstream_text_list** list,
                                         slipstream_error* error);
// Free the results of these two with slipstream_free. SLIPSTREAM_NOT_FOUND: it does not exist, or is being deleted.
SLIPSTREAM_RESULT slipstream_view_describe_topic(const slipstream_view* view, const char* name,
                                                 slipstream_topic** topic, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_view_describe_partition(const slipstream_view* view, const slipstream_partition* partition,
                                                     slipstream_partition_info** info, slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
