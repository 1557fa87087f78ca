// The batches that wait until their partition has fewer on their way to the target. Joins them when that is faster.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "log/task_group.h"
#include "log/worker_pool.h"
#include "mirror/records/join_choice.h"
#include "mirror/records/outgoing_records.h"

namespace slipstream {

// A partition may have this many batches on their way: a leader recognises only the last five of a producer.
inline constexpr size_t kUnderWayMax = 5;

// What the partitions of a mirror share. Used on one thread.
class JoinWorkers {
 public:
  // Starts the threads when they are first needed. With 0, or if the system refuses them, the caller's thread joins.
  JoinWorkers(asio::io_context& io, size_t threads) : choice(threads), threads_(threads), jobs_(io) {}

  using Done = std::function<void(std::vector<OutgoingRecords>)>;
  // Calls `done` later, on this thread, with what JoinWaiting returns.
  void Join(std::vector<OutgoingRecords> batches, size_t joined_bytes_max, Done done);
  asio::awaitable<void> WaitForAll() { return jobs_.WaitForAll(); }

  JoinChoice choice;

 private:
  asio::awaitable<void> RunJob(std::vector<OutgoingRecords> batches, size_t joined_bytes_max, Done done);

  size_t threads_;
  std::optional<WorkerPool> pool_;
  TaskGroup jobs_;
};

// The waiting batches of one partition.
class WaitingBatches {
 public:
  // `workers` outlives this. `on_joined` is called when Next has a batch again.
  WaitingBatches(JoinWorkers& workers, std::function<void()> on_joined)
      : workers_(workers), on_joined_(std::move(on_joined)) {}
  ~WaitingBatches() { Clear(); }
  WaitingBatches(const WaitingBatches&) = delete;
  WaitingBatches& operator=(const WaitingBatches&) = delete;

  void Add(OutgoingRecords records);
  // Takes the next batch to send. nullopt: there is none, or a worker is joining it.
  std::optional<OutgoingRecords> Next(size_t joined_bytes_max);
  void Clear();

  bool empty() const { return batches_.empty(); }
  size_t bytes() const { return bytes_; }

 private:
  void Replace(size_t count, std::vector<OutgoingRecords> joined);  // the first ones

  JoinWorkers& workers_;
  const std::function<void()> on_joined_;
  std::deque<OutgoingRecords> batches_;  // also those that a worker is joining
  size_t bytes_ = 0;
  std::shared_ptr<WaitingBatches*> job_;  // a worker's result counts while this lives; nullptr: none is joining
};

}  // namespace slipstream
