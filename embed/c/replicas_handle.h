// What a slipstream_replicas is.
#pragma once

#include <unistd.h>

#include <atomic>
#include <memory>
#include <shared_mutex>
#include <string>

#include "embed/c/event_queue.h"
#include "embed/c/tagged_calls.h"

struct slipstream_replicas {
  slipstream::c::EventQueue events;  // outlives the replicas, whose destructor pushes events
  std::unique_ptr<slipstream::Replicas> replicas;
  std::string address;
  int32_t broker_id = 0;
  std::atomic<bool> is_closed = false;
  // Shared while a request with a tag begins. Closing waits for that, so that the request's event comes before the end.
  std::shared_mutex beginning;
  const pid_t process = ::getpid();
  slipstream::c::TaggedCalls calls{events};  // last: they use the rest
};

namespace slipstream::c {

inline Replicas& ReplicasOf(slipstream_replicas* handle) { return *NeedOpen(handle, "replicas").replicas; }

}  // namespace slipstream::c
