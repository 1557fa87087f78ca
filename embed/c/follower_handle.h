// What a slipstream_follower is.
#pragma once

#include <unistd.h>

#include <atomic>
#include <memory>

#include "embed/c/event_queue.h"
#include "embed/c/tagged_calls.h"

struct slipstream_follower {
  slipstream::c::EventQueue events;  // outlives the follower, whose destructor pushes events
  std::unique_ptr<slipstream::Follower> follower;
  std::atomic<bool> is_closed = false;
  const pid_t process = ::getpid();
  slipstream::c::TaggedCalls calls{events};  // last: they use the rest
};
