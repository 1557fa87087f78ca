// One call of Replicas::Append, or the calls of AppendRecord that share a batch, from the caller's thread to a shard,
// and on to the thread of `done`. Calls travel in lists, so that many of them cost one hand-over.
#pragma once

#include <boost/intrusive/list.hpp>

#include <functional>
#include <memory>
#include <utility>

#include "broker/partition/batch_append.h"
#include "broker/partition/timing_wheel.h"
#include "embed/replicas/embedder_calls.h"
#include "embed/replicas/record_pack.h"
#include "slipstream/replicas.h"

namespace slipstream {

class LedAppends;

class AppendCall final : public BatchAppend, public TimingWheel::Timer {
 public:
  using Done = std::function<void(const Replicas::Status&, const Replicas::Appended&)>;

  AppendCall(Replicas::AppendRequest&& asked, Done&& on_done);

  void FinishPack();  // makes its records the batch
  size_t callers() const { return pack == nullptr ? 1 : pack->size(); }

  Replicas::AppendRequest request;
  PartitionProduceResponse response;
  Replicas::Status status;
  Done done;                         // may be empty
  std::unique_ptr<RecordPack> pack;  // in place of `done`; nullptr: a call of Append
  // True for a `done` of the library, which neither waits nor throws. Any thread calls that at once.
  bool reports_at_once = false;
  Replicas::AppendResult* result = nullptr;  // if set, it is filled before `done`
  LedAppends* shard = nullptr;
  boost::intrusive::list_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>> in_calls;

 private:
  void OnStage(Stage before) override;
  void OnDeadline() override { GiveUp(); }
};

// Owns its calls. A call that joins one list leaves the other.
class AppendCalls {
 public:
  AppendCalls() = default;
  AppendCalls(AppendCalls&&) noexcept = default;
  AppendCalls& operator=(AppendCalls&&) = delete;
  ~AppendCalls() { calls_.clear_and_dispose(std::default_delete<AppendCall>()); }

  AppendCall& Add(Replicas::AppendRequest&& request, AppendCall::Done&& done) {
    calls_.push_back(*new AppendCall(std::move(request), std::move(done)));
    return calls_.back();
  }
  void Take(AppendCall& call) {
    call.in_calls.unlink();
    calls_.push_back(call);
  }
  void TakeFirst(AppendCall& call) {
    call.in_calls.unlink();
    calls_.push_front(call);
  }
  void TakeAll(AppendCalls& other) { calls_.splice(calls_.end(), other.calls_); }
  // Has the `done` of each call called with its status, in their order. After an exception the others stay in the list.
  void Report(EmbedderCalls& embedder);

  bool empty() const { return calls_.empty(); }
  AppendCall& front() { return calls_.front(); }
  auto begin() { return calls_.begin(); }
  auto end() { return calls_.end(); }

 private:
  void PostFirst(size_t count, EmbedderCalls& embedder);

  using Hook = boost::intrusive::member_hook<AppendCall, decltype(AppendCall::in_calls), &AppendCall::in_calls>;
  boost::intrusive::list<AppendCall, Hook, boost::intrusive::constant_time_size<false>> calls_;
};

}  // namespace slipstream
