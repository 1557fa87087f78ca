// A part of <slipstream/slipstream.h>: the replicas of one broker, and what its controller tells them. A function does
// what the one of the same name in <slipstream/replicas.h> does. slipstream/c/requests.h appends and reads.
#ifndef SLIPSTREAM_C_REPLICAS_H
#define SLIPSTREAM_C_REPLICAS_H

#include "slipstream/c/events.h"
#include "slipstream/c/states.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_replicas slipstream_replicas;

enum {
  SLIPSTREAM_WITH_TRANSACTIONS = 1,  // you answer each SLIPSTREAM_EVENT_TRANSACTION_CHECK; else they are refused
  SLIPSTREAM_WITH_READABLE = 2       // you want SLIPSTREAM_EVENT_READABLE
};
typedef struct slipstream_replicas_options {
  uint32_t size;
  uint32_t flags;
  int32_t broker_id;
  int32_t leader_threads;  // 0: 1
  const char* cluster_id;
  const char* log_dirs;  // "/data/1,/data/2"
  const char*
      listen;  // "HOST:PORT" where followers fetch; port 0: any free one. Beyond loopback it needs security.protocol
  const char* properties;  // the text of a properties file: "security.protocol=SSL\n..."; or NULL
  uint64_t reserved;       // 0; a `size` that ends before it gets changes of the ISR without a topic_id
} slipstream_replicas_options;

SLIPSTREAM_RESULT slipstream_replicas_open(const slipstream_replicas_options* options, slipstream_replicas** replicas,
                                           slipstream_error* error);
// Gives the log dirs of a copy to the broker of `options`, before slipstream_replicas_open.
SLIPSTREAM_RESULT slipstream_replicas_adopt_copy(const slipstream_replicas_options* options,
                                                 const char* source_cluster_id, slipstream_error* error);
// Stops leading and following, and closes the logs. Each request that waits gets its event. All later calls return
// SLIPSTREAM_CLOSED; poll does so once it has returned the events that are left.
SLIPSTREAM_RESULT slipstream_replicas_close(slipstream_replicas* replicas, slipstream_error* error);
// Closes them if nobody did. NULL has no effect.
void slipstream_replicas_free(slipstream_replicas* replicas);

// Takes up to `capacity` events, in order, and waits `timeout_ms` for the first; -1: without a limit. After the timeout
// it returns SLIPSTREAM_OK with a `count` of 0. Free each event. Keep polling: the ISR and transactions wait for you.
SLIPSTREAM_RESULT slipstream_replicas_poll(slipstream_replicas* replicas, slipstream_event** events, size_t capacity,
                                           int32_t timeout_ms, size_t* count, slipstream_error* error);
// Returns a descriptor for poll or epoll. It is readable while events wait, and after closing. Do not read or close it.
SLIPSTREAM_RESULT slipstream_replicas_descriptor(slipstream_replicas* replicas, int* descriptor,
                                                 slipstream_error* error);

// Returns what other brokers pass to slipstream_replicas_set_broker. The text lives as long as the handle. Its host is
// the property advertised.host.name, or else the host of `listen`.
SLIPSTREAM_RESULT slipstream_replicas_address(slipstream_replicas* replicas, const char** address,
                                              slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_set_broker(slipstream_replicas* replicas, int32_t broker_id, const char* address,
                                                 slipstream_error* error);

// Returns the broker epoch with which the last process closed these log dirs; -1: records may be lost.
SLIPSTREAM_RESULT slipstream_replicas_clean_stop_epoch(slipstream_replicas* replicas, int64_t* epoch,
                                                       slipstream_error* error);
// Sets the broker epoch of this process, before its first state.
SLIPSTREAM_RESULT slipstream_replicas_set_own_epoch(slipstream_replicas* replicas, int64_t epoch,
                                                    slipstream_error* error);
// Sets that of another broker; never lowers it.
SLIPSTREAM_RESULT slipstream_replicas_set_broker_epoch(slipstream_replicas* replicas, int32_t broker_id, int64_t epoch,
                                                       slipstream_error* error);

// Becomes the leader or a follower of `count` partitions, and returns when it is. One that fails does not stop the
// others, but a malformed struct refuses all. Returns the first failure. `results`: NULL, or room for `count`; each
// gets that of its state.
SLIPSTREAM_RESULT slipstream_replicas_become(slipstream_replicas* replicas, const slipstream_state* states,
                                             size_t count, slipstream_error* results, slipstream_error* error);
// Neither leads nor follows the partition any more, but keeps its log.
SLIPSTREAM_RESULT slipstream_replicas_stop(slipstream_replicas* replicas, const slipstream_partition* partition,
                                           slipstream_error* error);
// Stops, and deletes the log, whatever its topic id and epochs are. It may make the next stop unclean.
SLIPSTREAM_RESULT slipstream_replicas_delete(slipstream_replicas* replicas, const slipstream_partition* partition,
                                             slipstream_error* error);
// Deletes the replica as of `state`: the first without this broker, or the last of a deleted topic. The call may come
// late or twice. From now on neither that state nor an older one gives this broker a role.
SLIPSTREAM_RESULT slipstream_replicas_remove(slipstream_replicas* replicas, const slipstream_state* state,
                                             slipstream_error* error);

// Replaces a topic's own settings, such as "retention.ms=3600000\n". They are not stored: set them before its states.
// Call it for each new topic, after the last slipstream_replicas_remove of an earlier one with its name.
SLIPSTREAM_RESULT slipstream_replicas_configure(slipstream_replicas* replicas, const char* topic,
                                                const char* properties, slipstream_error* error);
// Replaces them only for the topic with this id, which has 16 bytes. A later topic with its name does not get them.
SLIPSTREAM_RESULT slipstream_replicas_configure_topic(slipstream_replicas* replicas, const char* topic,
                                                      const uint8_t* topic_id, const char* properties,
                                                      slipstream_error* error);
// Replaces the replication quotas, in bytes per second; -1: no limit.
SLIPSTREAM_RESULT slipstream_replicas_set_quotas(slipstream_replicas* replicas, int64_t leader, int64_t follower,
                                                 slipstream_error* error);

// Returns all replicas that a state has named.
SLIPSTREAM_RESULT slipstream_replicas_list(slipstream_replicas* replicas, slipstream_replica_list** list,
                                           slipstream_error* error);
// Returns what the log dirs hold, also what no state has named.
SLIPSTREAM_RESULT slipstream_replicas_stored(slipstream_replicas* replicas, slipstream_stored_list** list,
                                             slipstream_error* error);
typedef struct slipstream_partition_list {
  size_t count;
  const slipstream_partition* const* items;
} slipstream_partition_list;
// Returns the replicas that cannot write, for slipstream_controller_cannot_write. It waits for no thread and no disk,
// so call it for each heartbeat.
SLIPSTREAM_RESULT slipstream_replicas_unwritable(slipstream_replicas* replicas, slipstream_partition_list** list,
                                                 slipstream_error* error);
// Fills in `counters`, whose size the caller has set.
SLIPSTREAM_RESULT slipstream_replicas_counters(slipstream_replicas* replicas, slipstream_counters* counters,
                                               slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
