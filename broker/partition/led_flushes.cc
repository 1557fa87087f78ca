#include "broker/partition/led_flushes.h"

#include <boost/asio/co_spawn.hpp>

#include <utility>

namespace slipstream {

asio::awaitable<absl::Status> PendingFlush::Wait() {
  while (!result) co_await ended.Wait();
  co_return *result;
}

std::shared_ptr<PendingFlush> LedFlushes::FlushFor(HostedPartition& partition, Offset end,
                                                   const asio::any_io_executor& executor) {
  const Clock::TimePoint deadline = partition.log.FlushDeadline(end);
  if (deadline == Clock::TimePoint::max()) return nullptr;
  if (deadline <= partition.clock.Now()) return Start(partition, executor);
  SetAlarm(partition, deadline, executor);
  return nullptr;
}

std::shared_ptr<PendingFlush> LedFlushes::Start(HostedPartition& partition, const asio::any_io_executor& executor) {
  auto flush = std::make_shared<PendingFlush>(executor);
  ++partition.awaited_flushes;
  asio::co_spawn(
      executor,
      Flush(partition, std::make_unique<PartitionUse>(partition.users), running_.insert(running_.end(), flush)),
      RethrowException{});
  return flush;
}

asio::awaitable<void> LedFlushes::Flush(HostedPartition& partition, std::unique_ptr<PartitionUse> use,
                                        Running::iterator flush) {
  const Clock::TimePoint began = partition.clock.Now();
  const absl::Status flushed = co_await partition.log.FlushUpTo(queue_, partition.log.log_end_offset());
  if (flushed.ok()) partition.log.NoteFlushed(began);
  --partition.awaited_flushes;
  if (flushed.ok() && !partition.leaving && partition.RaiseHighWatermark())
    partition.watchers.Notify({.committed = true});
  use.reset();
  (*flush)->result = flushed;
  (*flush)->ended.NotifyAll();
  running_.erase(flush);
}

void LedFlushes::SetAlarm(HostedPartition& partition, Clock::TimePoint deadline,
                          const asio::any_io_executor& executor) {
  if (std::exchange(partition.flush_alarm_at, deadline) == deadline) return;
  if (partition.flush_alarm == nullptr) partition.flush_alarm = partition.clock.MakeAlarm(executor);
  // If this flush fails, the maintenance of the log tries again and reports it.
  partition.flush_alarm->Set(deadline, [this, &partition, executor] {
    partition.flush_alarm_at = Clock::TimePoint::max();
    if (!stopped_ && !partition.leaving) FlushFor(partition, partition.log.log_end_offset(), executor);
  });
}

asio::awaitable<void> LedFlushes::Stop() {
  stopped_ = true;
  while (!running_.empty()) {
    const std::shared_ptr<PendingFlush> flush = running_.front();
    (co_await flush->Wait()).IgnoreError();
  }
}

}  // namespace slipstream
