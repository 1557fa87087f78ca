// Slipstream for C99, and for every language that can call C. Link with `pkg-config --libs slipstream`.
// docs/develop/c-interface.md has more. These rules hold for all parts:
//
// - A function that can fail returns a slipstream_code (SLIPSTREAM_RESULT), and describes it in `error` unless that is
// NULL. On failure a
//   pointer that it would have returned is NULL.
// - Fill a struct with zeros, then set `size` to its sizeof. A field that stays 0 has its default. Later releases add
//   fields at the end. In an array the first `size` is the distance between all elements.
// - The library keeps no pointer of yours after a call has returned, except where a function says so. It never calls
//   you back: results wait in a queue, which has a descriptor for your event loop.
// - Events, lists and batches are read-only and valid until slipstream_free, also after their source was freed. Their
//   `size` is that of the library's release: set it again in a copy that you pass in.
// - Several threads may call functions at the same time, also with the same handle. No call may run with, or follow,
//   the function that frees the handle.
// - A handle belongs to the process that made it. After fork, the child gets SLIPSTREAM_REFUSED, and frees nothing.
#ifndef SLIPSTREAM_SLIPSTREAM_H
#define SLIPSTREAM_SLIPSTREAM_H

#include "slipstream/c/base.h"        // errors, partitions, memory
#include "slipstream/c/cluster.h"     // a controller, without its store and transport
#include "slipstream/c/controller.h"  // single decisions, for a controller of your own
#include "slipstream/c/events.h"      // what the poll functions return
#include "slipstream/c/follower.h"    // copies topics of a Kafka cluster
#include "slipstream/c/member.h"      // replicas that obey a slipstream_cluster
#include "slipstream/c/node.h"        // a whole replicated service
#include "slipstream/c/records.h"     // records in batches
#include "slipstream/c/replicas.h"    // leads and follows partitions for a broker
#include "slipstream/c/requests.h"    // passes its clients' requests on
#include "slipstream/c/states.h"      // the states of partitions and replicas
#include "slipstream/c/table.h"       // the last value of each key
#include "slipstream/c/tagged.h"      // the calls that wait, for event loops
#include "slipstream/c/view.h"        // describes brokers, topics and partitions
#include "slipstream/version.h"

#endif
