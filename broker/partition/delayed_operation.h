// Requests that wait: a fetch for records, a Produce request with acks=all for the in-sync replicas, DeleteRecords for
// the low watermark. Used on the thread of the logs.
#pragma once

#include <algorithm>
#include <chrono>
#include <deque>
#include <forward_list>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "broker/partition/high_watermark_waits.h"
#include "broker/partition/partition_watchers.h"
#include "broker/partition/timing_wheel.h"
#include "log/base/asio.h"
#include "log/base/clock.h"
#include "session/server/server.h"

namespace slipstream {

class DelayedOperations;

// Why an operation has completed.
enum class Completion { kDone, kDeadline, kClientLeft, kStopped };

// Completes once, for the reason that comes first (PG-01).
class DelayedOperation final : private TimingWheel::Timer {
 public:
  // `is_done` is called at the start, with an empty change, and for each change of a watched partition. Once it returns
  // true, the operation is complete.
  explicit DelayedOperation(std::function<bool(const PartitionChange&)> is_done) : is_done_(std::move(is_done)) {}

  // `withheld`: the replication quota holds the partition's records back, so appended ones do not complete the
  // operation.
  void Watch(PartitionWatchers& partition, bool withheld = false) {
    partition.Add(watches_.emplace_front(*this, withheld));
  }
  void OnChange(const PartitionChange& change) {
    if (!completion_ && is_done_(change)) Complete(Completion::kDone);
  }
  // Returns false if the operation was complete already. The coroutine that waits runs later, not within this call.
  bool Complete(Completion completion);

 private:
  friend class DelayedOperations;
  // The coroutine's own handler. An any_completion_handler would allocate three times for each wake-up.
  using Resume = asio::async_result<asio::use_awaitable_t<>, void()>::handler_type;
  class Watcher final : public PartitionWatcher {
   public:
    Watcher(DelayedOperation& operation, bool withheld) : operation_(operation), withheld_(withheld) {}
    void OnChange(const PartitionChange& change) override { operation_.OnChange(change.ForParkedFetch(withheld_)); }

   private:
    DelayedOperation& operation_;
    bool withheld_;
  };
  void OnDeadline() override;

  std::function<bool(const PartitionChange&)> is_done_;
  std::forward_list<Watcher> watches_;
  std::optional<Completion> completion_;
  DelayedOperations* waits_in_ = nullptr;
  std::optional<Resume> resume_;  // set while a coroutine waits
};

// All operations that wait.
class DelayedOperations {
 public:
  // `clock` outlives this.
  explicit DelayedOperations(Clock& clock = SystemClock()) : clock_(clock), wheel_(clock.Now()) {}
  // Destroys the coroutines that still wait. What they use must be alive.
  ~DelayedOperations();

  // Waits until the operation is complete: by itself, at `deadline`, when the client closes its connection, or by Stop.
  asio::awaitable<Completion> Wait(DelayedOperation& operation, Clock::TimePoint deadline, WaitingClient& client);
  // Calls `timer` at `deadline` or by Stop, for a wait without a coroutine. False: that time has come already.
  bool Add(TimingWheel::Timer& timer, Clock::TimePoint now, Clock::TimePoint deadline,
           const asio::any_io_executor& executor);
  // Completes all operations, and later ones at once.
  void Stop();

  bool stopped() const { return stopped_; }
  Clock& clock() const { return clock_; }

 private:
  friend class DelayedOperation;
  void SetAlarm();

  Clock& clock_;
  TimingWheel wheel_;
  std::unique_ptr<Alarm> alarm_;  // nullptr until something waits
  Clock::TimePoint rings_at_ = Clock::TimePoint::max();
  bool stopped_ = false, ended_ = false;
};

// Waits until each write is replicated or its partition has another leader, `timeout` at most. `PendingWrite` has
//   partition        the HostedPartition
//   use              the PartitionUse that keeps it
//   IsReplicated()
//   Settle()         writes its part of the response
// Settles each as soon as it is replicated, and releases its partition at once. A change of leader waits for that
// release, and must not wait for the other partitions of the request. All outlive the call.
template <class PendingWrite>
asio::awaitable<void> WaitForReplicas(std::vector<PendingWrite>& writes, std::chrono::milliseconds timeout,
                                      DelayedOperations& delayed, WaitingClient& client) {
  const auto settle = [](PendingWrite& write) {
    write.Settle();
    write.use.reset();
  };
  const auto all_are_settled = [&](const PartitionChange&) {
    bool all = true;
    for (PendingWrite& write : writes) {
      if (write.use != nullptr && (write.partition->leaving || write.IsReplicated())) settle(write);
      all = all && write.use == nullptr;
    }
    return all;
  };
  DelayedOperation replication(all_are_settled);
  for (const PendingWrite& write : writes) replication.Watch(write.partition->watchers);
  co_await delayed.Wait(replication, delayed.clock().Now() + timeout, client);
  for (PendingWrite& write : writes)
    if (write.use != nullptr) settle(write);
}

// As WaitForReplicas, for writes that are replicated once the high watermark is at their `end`. A change of a partition
// costs only what it settles, however many requests wait, and however many partitions they have.
template <class PendingWrite>
asio::awaitable<void> WaitForHighWatermark(std::vector<PendingWrite>& writes, std::chrono::milliseconds timeout,
                                           DelayedOperations& delayed, WaitingClient& client) {
  size_t unsettled = writes.size();
  DelayedOperation replication([&unsettled](const PartitionChange&) { return unsettled == 0; });
  class Wait final : public HighWatermarkWait {
   public:
    Wait(PendingWrite& write, size_t& unsettled_writes, DelayedOperation& operation)
        : HighWatermarkWait(write.end), write_(write), unsettled_(unsettled_writes), operation_(operation) {}
    void OnReached() override {
      write_.Settle();
      write_.use.reset();
      if (--unsettled_ == 0) operation_.Complete(Completion::kDone);
    }

   private:
    PendingWrite& write_;
    size_t& unsettled_;
    DelayedOperation& operation_;
  };
  std::vector<Wait> waits;
  waits.reserve(writes.size());  // they stay where they are
  for (PendingWrite& write : writes) {
    Wait& wait = waits.emplace_back(write, unsettled, replication);
    if (write.partition->leaving || write.IsReplicated()) {
      wait.OnReached();
    } else {
      write.partition->high_watermark_waits.Add(wait);
    }
  }
  co_await delayed.Wait(replication, delayed.clock().Now() + timeout, client);
  waits.clear();
  for (PendingWrite& write : writes) {
    if (write.use == nullptr) continue;
    write.Settle();
    write.use.reset();
  }
}

}  // namespace slipstream
