// A part of <slipstream/slipstream.h>: replicas that lead, follow and delete what a slipstream_cluster decides. A
// function does what the one of the same name in <slipstream/member.h> does.
//
// A member is a slipstream_replicas: poll it, append, read, close and free it as any other. Leave roles, brokers,
// epochs, topic settings and quotas to it. It has no SLIPSTREAM_EVENT_ISR_CHANGE, but two other events:
// - SLIPSTREAM_EVENT_REPORT: send it to the controller, or drop it if none can be reached. Reports are also the
//   heartbeats, so a broker that stops polling is declared dead.
// - SLIPSTREAM_EVENT_CHANGE: the states that its replicas have just taken; none if only the phase has changed. A
//   replica that was stopped or deleted, or whose log cannot be used, has leader -1.
#ifndef SLIPSTREAM_C_MEMBER_H
#define SLIPSTREAM_C_MEMBER_H

#include "slipstream/c/replicas.h"
#include "slipstream/c/view.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct slipstream_member_options {
  uint32_t size;
  int32_t heartbeat_interval_ms;  // 0: 500
  const char* client_address;     // any text, for slipstream_broker; or NULL
  const char* rack;               // likewise; the replicas of a new partition are spread over racks
} slipstream_member_options;

// The other functions refuse replicas that were not opened by this one.
SLIPSTREAM_RESULT slipstream_member_open(const slipstream_replicas_options* replicas_options,
                                         const slipstream_member_options* options, slipstream_replicas** member,
                                         slipstream_error* error);
// The view has the last reply, and may be ahead of the roles of the replicas.
SLIPSTREAM_RESULT slipstream_member_view(slipstream_replicas* member, const slipstream_view** view,
                                         slipstream_error* error);

// Takes a reply of the controller, and returns at once. After an error try another controller.
SLIPSTREAM_RESULT slipstream_member_apply(slipstream_replicas* member, const void* reply, size_t length,
                                          slipstream_error* error);
// Asks for a report before the next heartbeat. Call it when a new connection is ready.
SLIPSTREAM_RESULT slipstream_member_report_now(slipstream_replicas* member, slipstream_error* error);

enum {
  SLIPSTREAM_PHASE_JOINING = 0,  // has no roles yet
  SLIPSTREAM_PHASE_ACTIVE = 1,   // keeps its roles also while no controller responds
  SLIPSTREAM_PHASE_LEAVING = 2,
  SLIPSTREAM_PHASE_LEFT = 3,     // others lead all that they can: close it
  SLIPSTREAM_PHASE_REFUSED = 4,  // the controller's store has gone back; has no roles until the right one responds
  SLIPSTREAM_PHASE_REPLACED = 5  // a newer process has its broker id; has no roles for good
};
SLIPSTREAM_RESULT slipstream_member_phase(slipstream_replicas* member, int32_t* phase, slipstream_error* error);
// Asks the controller to let others lead, and waits for SLIPSTREAM_PHASE_LEFT; else SLIPSTREAM_TIMEOUT. Another thread
// must poll meanwhile. An event loop passes 0, which does not wait, and looks at the phase after each change.
SLIPSTREAM_RESULT slipstream_member_leave(slipstream_replicas* member, int32_t timeout_ms, slipstream_error* error);

#ifdef __cplusplus
}
#endif
#endif
