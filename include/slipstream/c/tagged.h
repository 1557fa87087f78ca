// A part of <slipstream/slipstream.h>: the calls that wait, in a form that returns at once, for event loops.
//
// slipstream_X_begin_Y copies its arguments, and lets another thread call slipstream_X_Y. If it returns SLIPSTREAM_OK,
// exactly one SLIPSTREAM_EVENT_DONE with `tag` follows, which has the result. Otherwise there is none. The comments
// name the event's pointer to what the call has found; after a failure that is NULL.
#ifndef SLIPSTREAM_C_TAGGED_H
#define SLIPSTREAM_C_TAGGED_H

#include "slipstream/c/follower.h"
#include "slipstream/c/requests.h"

#ifdef __cplusplus
extern "C" {
#endif

// These changes take effect in the order of their calls. Wait for the event before a call that needs the change.
SLIPSTREAM_RESULT slipstream_replicas_begin_set_broker(slipstream_replicas* replicas, uint64_t tag, int32_t broker_id,
                                                       const char* address, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_set_own_epoch(slipstream_replicas* replicas, uint64_t tag, int64_t epoch,
                                                          slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_set_broker_epoch(slipstream_replicas* replicas, uint64_t tag,
                                                             int32_t broker_id, int64_t epoch, slipstream_error* error);
// results: one for each state, also after a failure.
SLIPSTREAM_RESULT slipstream_replicas_begin_become(slipstream_replicas* replicas, uint64_t tag,
                                                   const slipstream_state* states, size_t count,
                                                   slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_stop(slipstream_replicas* replicas, uint64_t tag,
                                                 const slipstream_partition* partition, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_delete(slipstream_replicas* replicas, uint64_t tag,
                                                   const slipstream_partition* partition, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_remove(slipstream_replicas* replicas, uint64_t tag,
                                                   const slipstream_state* state, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_configure(slipstream_replicas* replicas, uint64_t tag, const char* topic,
                                                      const char* properties, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_configure_topic(slipstream_replicas* replicas, uint64_t tag,
                                                            const char* topic, const uint8_t* topic_id,
                                                            const char* properties, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_set_quotas(slipstream_replicas* replicas, uint64_t tag, int64_t leader,
                                                       int64_t follower, slipstream_error* error);

// replica_list
SLIPSTREAM_RESULT slipstream_replicas_begin_list(slipstream_replicas* replicas, uint64_t tag, slipstream_error* error);
// stored_list
SLIPSTREAM_RESULT slipstream_replicas_begin_stored(slipstream_replicas* replicas, uint64_t tag,
                                                   slipstream_error* error);

// These do not queue up with the calls above.
// counters
SLIPSTREAM_RESULT slipstream_replicas_begin_counters(slipstream_replicas* replicas, uint64_t tag,
                                                     slipstream_error* error);
// listed
SLIPSTREAM_RESULT slipstream_replicas_begin_list_offset(slipstream_replicas* replicas, uint64_t tag,
                                                        const slipstream_offset_request* request,
                                                        slipstream_error* error);
// listed: its offset
SLIPSTREAM_RESULT slipstream_replicas_begin_find_offset(slipstream_replicas* replicas, uint64_t tag,
                                                        const slipstream_partition* partition, int64_t timestamp,
                                                        slipstream_error* error);
// listed: its leader_epoch is the one that was found, and its offset is where that ends
SLIPSTREAM_RESULT slipstream_replicas_begin_find_epoch_end(slipstream_replicas* replicas, uint64_t tag,
                                                           const slipstream_partition* partition, int32_t epoch,
                                                           int32_t leader_epoch, slipstream_error* error);
SLIPSTREAM_RESULT slipstream_replicas_begin_delete_records(slipstream_replicas* replicas, uint64_t tag,
                                                           const slipstream_partition* partition, int64_t offset,
                                                           slipstream_error* error);
// producer_list
SLIPSTREAM_RESULT slipstream_replicas_begin_producers(slipstream_replicas* replicas, uint64_t tag,
                                                      const slipstream_partition* partition, slipstream_error* error);

// listed: its offset is the low watermark. Deletions queue up only with each other; the timeout includes that time.
SLIPSTREAM_RESULT slipstream_replicas_begin_delete_records_confirmed(slipstream_replicas* replicas, uint64_t tag,
                                                                     const slipstream_partition* partition,
                                                                     int64_t offset, int32_t timeout_ms,
                                                                     slipstream_error* error);

// Several of these end in the order of their calls.
SLIPSTREAM_RESULT slipstream_follower_begin_wait_until_caught_up(slipstream_follower* follower, uint64_t tag,
                                                                 int32_t timeout_ms, slipstream_error* error);
// batches
SLIPSTREAM_RESULT slipstream_follower_begin_read(slipstream_follower* follower, uint64_t tag,
                                                 const slipstream_partition* partition, int64_t offset,
                                                 size_t bytes_max, slipstream_error* error);
// progress_list
SLIPSTREAM_RESULT slipstream_follower_begin_progress(slipstream_follower* follower, uint64_t tag,
                                                     slipstream_error* error);
// source
SLIPSTREAM_RESULT slipstream_follower_begin_describe_source(slipstream_follower* follower, uint64_t tag,
                                                            slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
