// Keeps flush.messages and flush.ms for the partitions that this broker leads (LOG-96). An append that makes a flush
// due is acknowledged after it, and all that wait for a partition share an fsync. Used on the thread of the logs.
#pragma once

#include <absl/status/status.h>

#include <list>
#include <memory>
#include <optional>

#include "broker/hosted_partition.h"
#include "log/base/async_event.h"
#include "log/io/file_io.h"

namespace slipstream {

struct PendingFlush {
  explicit PendingFlush(const asio::any_io_executor& executor) : ended(executor) {}

  asio::awaitable<absl::Status> Wait();  // returns the result, at once if there is one

  AsyncEvent ended;
  std::optional<absl::Status> result;
};

class LedFlushes {
 public:
  explicit LedFlushes(IoQueue& queue) : queue_(queue) {}  // `queue` outlives this

  // Returns the flush that must succeed before the records below `end` are acknowledged; nullptr: none must. The flush
  // runs beside the caller. Call it before HostedPartition::OnAppended, which would show the records to consumers.
  std::shared_ptr<PendingFlush> FlushFor(HostedPartition& partition, Offset end, const asio::any_io_executor& executor);
  // As FlushFor, for a producer that wants its records on the disk whatever the topic's settings say.
  std::shared_ptr<PendingFlush> FlushNow(HostedPartition& partition, Offset end,
                                         const asio::any_io_executor& executor) {
    return partition.log.recovery_point() >= end ? nullptr : Start(partition, executor);
  }
  // Returns once no flush runs. From then on only FlushFor starts one.
  asio::awaitable<void> Stop();

 private:
  using Running = std::list<std::shared_ptr<PendingFlush>>;

  std::shared_ptr<PendingFlush> Start(HostedPartition& partition, const asio::any_io_executor& executor);
  asio::awaitable<void> Flush(HostedPartition& partition, std::unique_ptr<PartitionUse> use, Running::iterator flush);
  // Flushes at `deadline`, in case no later append does.
  void SetAlarm(HostedPartition& partition, Clock::TimePoint deadline, const asio::any_io_executor& executor);

  IoQueue& queue_;
  Running running_;
  bool stopped_ = false;
};

}  // namespace slipstream
