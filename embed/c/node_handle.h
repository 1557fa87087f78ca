// What a slipstream_node is.
#pragma once

#include <atomic>
#include <memory>
#include <shared_mutex>

#include "embed/c/event_queue.h"
#include "embed/c/replicas_handle.h"
#include "embed/c/view_handle.h"
#include "slipstream/node.h"

namespace slipstream::c {

// Its transactions keep it, so that they may outlive the handle.
struct SharedNode {
  EventQueue events;
  std::unique_ptr<slipstream_replicas> replicas;  // nullptr: the user does not want them
  std::unique_ptr<Node> node;
  std::shared_mutex beginning;  // shared while a call with a tag begins, so that its event precedes the queue's end
  std::atomic<bool> is_closed{false};
  const pid_t process = ::getpid();
};

}  // namespace slipstream::c

struct slipstream_node {
  std::shared_ptr<slipstream::c::SharedNode> shared = std::make_shared<slipstream::c::SharedNode>();
  slipstream_view view;
};

namespace slipstream::c {

inline SharedNode& NeedNode(slipstream_node* node) { return NeedOpen(Need(node, "node").shared.get(), "node"); }

}  // namespace slipstream::c
