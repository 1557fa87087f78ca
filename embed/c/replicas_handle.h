// What a slipstream_replicas is.
#pragma once

#include <unistd.h>

#include <atomic>
#include <functional>
#include <memory>
#include <shared_mutex>
#include <string>

#include "embed/c/event_queue.h"
#include "embed/c/table_handles.h"
#include "embed/c/tagged_calls.h"
#include "embed/c/view_handle.h"
#include "slipstream/member.h"

struct slipstream_replicas {
  void Attach(slipstream::Replicas& opened, int32_t id) {
    replicas = &opened;
    address = opened.address();
    broker_id = id;
    if (!is_of_node()) events.RunCallbacksOf(opened);
  }
  bool is_of_node() const { return standalone == nullptr && member == nullptr; }
  // Ends the calls, the tables and the events around `close`, which closes `replicas`. REQUIRES: `is_closed`.
  slipstream::Replicas::Status EndAround(const std::function<slipstream::Replicas::Status()>& close);

  slipstream::c::EventQueue events;  // outlives the replicas, whose destructor pushes events
  std::unique_ptr<slipstream::Replicas> standalone;
  std::unique_ptr<slipstream::controller::Member> member;
  slipstream::Replicas* replicas = nullptr;  // `standalone`, or those of `member` or of a node
  slipstream_view view;                      // of `member`
  slipstream::c::TableHandles tables;
  std::string address;
  int32_t broker_id = 0;
  std::atomic<bool> is_closed = false;
  // Shared while a request with a tag begins. Closing waits for that, so that the request's event comes before the end.
  std::shared_mutex beginning;
  const pid_t process = ::getpid();
  slipstream::c::TaggedCalls calls{events};  // last: they use the rest
};

namespace slipstream::c {

// The callbacks of the result push to `events`.
Replicas::Options ReadReplicasOptions(const slipstream_replicas_options& given, EventQueue& events);

// These return such callbacks.
decltype(Replicas::Options::on_readable) PushReadable(EventQueue& events);
decltype(Replicas::Options::on_transaction_check) PushTransactionChecks(EventQueue& events);
decltype(controller::Member::Options::on_change) PushChanges(EventQueue& events);

inline Replicas& ReplicasOf(slipstream_replicas* handle) { return *NeedOpen(handle, "replicas").replicas; }

}  // namespace slipstream::c
