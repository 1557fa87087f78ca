// A part of <slipstream/slipstream.h>: one node of a replicated service. Every call works on every node. A function
// does what the one of the same name in <slipstream/node.h> does. A `timeout_ms` of 0 means 30 seconds.
//
// After SLIPSTREAM_TIMEOUT a write may be stored, once at most. After any other error it is not stored.
// A function with `begin` returns at once. If it returns SLIPSTREAM_OK, exactly one event with its `tag` follows.
#ifndef SLIPSTREAM_C_NODE_H
#define SLIPSTREAM_C_NODE_H

#include "slipstream/c/cluster.h"
#include "slipstream/c/replicas.h"
#include "slipstream/c/table.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_node slipstream_node;

// Paths of PEM files, or NULL.
typedef struct slipstream_tls {
  const char* ca;
  const char* certificate;
  const char* key;
} slipstream_tls;

enum {
  SLIPSTREAM_WITH_NOTICES = 2,  // notices are events, so poll them; else warnings and errors go to stderr
  SLIPSTREAM_WITH_REPLICAS = 4  // you serve Kafka's protocol from slipstream_node_replicas
};
typedef struct slipstream_node_options {
  uint32_t size;
  uint32_t flags;  // ON_ROCKSDB, WITH_NOTICES, WITH_REPLICAS
  int32_t id;
  int32_t session_timeout_ms;  // 0: 6 seconds
  const char* directory;
  const char* listen;  // "HOST:PORT"; the texts below may be NULL
  slipstream_tls tls;
  // With neither `etcd` nor `controller` this node is a cluster of one.
  const char* etcd;  // URLs, with commas
  slipstream_tls etcd_tls;
  const char* etcd_user;
  const char* etcd_password;
  const char* controller;  // "ID@HOST:PORT"
  const char* cluster_id;
  const char* properties;  // the text of a properties file
  const char* client_address;
  const char* rack;
  size_t cache_bytes;  // of all tables on RocksDB; 0: 64 MiB
} slipstream_node_options;
SLIPSTREAM_RESULT slipstream_node_open(const slipstream_node_options* options, slipstream_node** node,
                                       slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_move_to_etcd(const slipstream_node_options* options, slipstream_error* error);
// Lets other nodes lead, and ends all calls. Their events can still be polled.
SLIPSTREAM_RESULT slipstream_node_close(slipstream_node* node, slipstream_error* error);
// Closes it if nobody did. NULL has no effect.
void slipstream_node_free(slipstream_node* node);

// As slipstream_replicas_poll and slipstream_replicas_descriptor. A node works also if nobody polls it.
SLIPSTREAM_RESULT slipstream_node_poll(slipstream_node* node, slipstream_event** events, size_t capacity,
                                       int32_t timeout_ms, size_t* count, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_descriptor(slipstream_node* node, int* descriptor, slipstream_error* error);

SLIPSTREAM_RESULT slipstream_node_create_log(slipstream_node* node, const char* name, int32_t timeout_ms,
                                             slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_create_table(slipstream_node* node, const char* name, int32_t timeout_ms,
                                               slipstream_error* error);

SLIPSTREAM_RESULT slipstream_node_append(slipstream_node* node, const slipstream_partition* partition,
                                         const slipstream_record* record, int32_t timeout_ms, int64_t* offset,
                                         slipstream_error* error);
// Its event is a SLIPSTREAM_EVENT_APPENDED.
SLIPSTREAM_RESULT slipstream_node_begin_append(slipstream_node* node, uint64_t tag,
                                               const slipstream_partition* partition, const slipstream_record* record,
                                               int32_t timeout_ms, slipstream_error* error);
// Returns about 1 MiB of batches from `offset` on; none if no record has come within `wait_ms`.
SLIPSTREAM_RESULT slipstream_node_read(slipstream_node* node, const slipstream_partition* partition, int64_t offset,
                                       int32_t wait_ms, int32_t timeout_ms, slipstream_batches** batches,
                                       slipstream_error* error);
// Its event, and those of the functions below, is a SLIPSTREAM_EVENT_DONE. After a success it has `batches`.
SLIPSTREAM_RESULT slipstream_node_begin_read(slipstream_node* node, uint64_t tag, const slipstream_partition* partition,
                                             int64_t offset, int32_t wait_ms, int32_t timeout_ms,
                                             slipstream_error* error);

typedef struct slipstream_page {
  uint32_t size;
  int32_t has_more;  // 1: the next page begins at the last key plus a zero byte
  const slipstream_entry* entries;
  size_t count;
} slipstream_page;
// `*value` is NULL if the key has none. Free the results with slipstream_free.
SLIPSTREAM_RESULT slipstream_node_get(slipstream_node* node, const slipstream_partition* table, const char* key,
                                      size_t key_length, int32_t timeout_ms, slipstream_bytes** value,
                                      slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_scan(slipstream_node* node, const slipstream_partition* table,
                                       const slipstream_key_range* range, int32_t timeout_ms, slipstream_page** page,
                                       slipstream_error* error);
// After a success their events have a `page`. That of a get has the value as its only entry, or no entry.
SLIPSTREAM_RESULT slipstream_node_begin_get(slipstream_node* node, uint64_t tag, const slipstream_partition* table,
                                            const char* key, size_t key_length, int32_t timeout_ms,
                                            slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_begin_scan(slipstream_node* node, uint64_t tag, const slipstream_partition* table,
                                             const slipstream_key_range* range, int32_t timeout_ms,
                                             slipstream_error* error);

// For one thread at a time. slipstream_free ends it, also after its node was freed. An update is this loop:
//
//   do {
//     ... slipstream_transaction_get and slipstream_transaction_set ...
//     code = slipstream_transaction_commit(transaction, &error);
//   } while (code == SLIPSTREAM_STALE);
typedef struct slipstream_transaction slipstream_transaction;
SLIPSTREAM_RESULT slipstream_transaction_new(slipstream_node* node, const slipstream_partition* table,
                                             int32_t timeout_ms, slipstream_transaction** transaction,
                                             slipstream_error* error);
// The value may be old, which the commit finds out. If another node is needed and fails, the commit fails too.
SLIPSTREAM_RESULT slipstream_transaction_get(slipstream_transaction* transaction, const char* key, size_t key_length,
                                             slipstream_bytes** value, slipstream_error* error);
// Does the same without waiting. If `*is_known` is false another node is needed: call the next function.
SLIPSTREAM_RESULT slipstream_transaction_try_get(slipstream_transaction* transaction, const char* key,
                                                 size_t key_length, bool* is_known, slipstream_bytes** value,
                                                 slipstream_error* error);
SLIPSTREAM_RESULT slipstream_transaction_begin_get(slipstream_transaction* transaction, uint64_t tag, const char* key,
                                                   size_t key_length, slipstream_error* error);
// A `value` that is NULL deletes the key.
SLIPSTREAM_RESULT slipstream_transaction_set(slipstream_transaction* transaction, const char* key, size_t key_length,
                                             const char* value, size_t value_length, slipstream_error* error);
// Before you act on a refusal, such as "too poor", drop the writes and commit: that confirms the reads.
SLIPSTREAM_RESULT slipstream_transaction_drop_writes(slipstream_transaction* transaction, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_transaction_commit(slipstream_transaction* transaction, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_transaction_begin_commit(slipstream_transaction* transaction, uint64_t tag,
                                                      slipstream_error* error);

// These take what those of slipstream/c/cluster.h do, and wait until the change is stored.
SLIPSTREAM_RESULT slipstream_node_create_topic(slipstream_node* node, const slipstream_new_topic* topic,
                                               int32_t timeout_ms, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_alter_topic(slipstream_node* node, const char* topic,
                                              const slipstream_setting* settings, size_t setting_count,
                                              int32_t timeout_ms, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_widen_topic(slipstream_node* node, const char* topic, int32_t partitions,
                                              int32_t timeout_ms, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_delete_topic(slipstream_node* node, const char* topic, int32_t timeout_ms,
                                               slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_reassign(slipstream_node* node, const slipstream_partition* partition,
                                           const slipstream_ids* replicas, int64_t throttle, int32_t timeout_ms,
                                           slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_elect(slipstream_node* node, const slipstream_partition* partition, int32_t election,
                                        int32_t timeout_ms, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_adopt(slipstream_node* node, const slipstream_adoption* adoption, int32_t timeout_ms,
                                        slipstream_adopted_list** list, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_replace(slipstream_node* node, int32_t old_id, int32_t new_id, int32_t timeout_ms,
                                          slipstream_error* error);

typedef struct slipstream_health {
  uint32_t size;
  int32_t is_ready, may_restart;       // 0 or 1
  int32_t controller, essential_node;  // -1: there is none
  uint32_t problem_count;
  const char* const* problems;
} slipstream_health;
SLIPSTREAM_RESULT slipstream_node_health(slipstream_node* node, slipstream_health** health, slipstream_error* error);
// Returns Prometheus' text format.
SLIPSTREAM_RESULT slipstream_node_metrics(slipstream_node* node, slipstream_bytes** text, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_node_view(slipstream_node* node, const slipstream_view** view, slipstream_error* error);
// Needs SLIPSTREAM_WITH_REPLICAS. The node closes and frees the replicas. Poll them as a member that has
// SLIPSTREAM_WITH_TRANSACTIONS and SLIPSTREAM_WITH_READABLE; they have no reports and no notices.
SLIPSTREAM_RESULT slipstream_node_replicas(slipstream_node* node, slipstream_replicas** replicas,
                                           slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
