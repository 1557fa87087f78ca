#include "fetcher/lane/log_maintenance.h"

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

constexpr size_t kCompactionChecksMax = 32;  // logs that are checked for compaction between two fetches
// Between two fetches, so that records do not wait for long.
constexpr std::chrono::milliseconds kMaintenancePerTurn{2};
// An idle lane comes here twice a second only, and may have thousands of logs. It takes more turns, between which the
// other lanes of the thread have theirs.
constexpr std::chrono::milliseconds kMaintenancePerIdleRound{100};
constexpr std::chrono::milliseconds kFlushCheckInterval{100};  // for logs with a flush.ms

}  // namespace

FollowedPartition* LogMaintenance::PopNext(std::vector<TopicPartition>& names) {
  FollowedPartition* const partition = partitions_.Find(names.back());
  names.pop_back();
  return partition;
}

asio::awaitable<void> LogMaintenance::MaintainSomeLogs() {
  const TimePoint began = config_.clock->Now();
  if (to_maintain_.empty()) {
    next_maintenance_ = began + config_.retention_check_interval;
    to_maintain_ = partitions_.SortedNames();
  }
  const auto at_most = partitions_.kind() == LaneKind::kIdle ? kMaintenancePerIdleRound : kMaintenancePerTurn;
  TimePoint turn_began = began;
  while (!to_maintain_.empty() && !run_.over()) {
    if (FollowedPartition* const partition = PopNext(to_maintain_)) Maintain(*partition);
    const TimePoint now = config_.clock->Now();
    if (now - began > at_most) break;
    if (now - turn_began <= kMaintenancePerTurn) continue;
    co_await run_.Yield();
    turn_began = config_.clock->Now();
  }
}

void LogMaintenance::Maintain(FollowedPartition& partition) {
  partition.maintained_at = config_.clock->Now();
  PartitionLog& log = partition.log();
  const Timestamp time = config_.clock->WallTime();
  const absl::Status maintained = log.Maintain(time);
  if (!maintained.ok() && !partition.fetch.failed) partitions_.MarkFailed(partition, maintained);
  deleter_.Start(log, log.TakeDeletedFiles(time));
  partitions_.Publish(partition);
  partitions_.UpdateLogStart(partition);
}

FollowedPartition* LogMaintenance::BeingCompacted() {
  const PartitionLog* const log = cleaner_.log();
  if (log == nullptr) return nullptr;
  FollowedPartition* const partition = partitions_.Find(log->partition());
  return partition != nullptr && &partition->log() == log ? partition : nullptr;
}

bool LogMaintenance::PollCompaction() {
  FollowedPartition* const partition = BeingCompacted();
  // If swapping in the new segment fails, the old files get their names back: none of them may be deleted meanwhile.
  if (partition == nullptr || deleter_.HasFilesOf(partition->log())) return false;
  // A failed compaction does not end the fetching of the partition.
  if (const absl::Status polled = cleaner_.Poll(); !polled.ok()) events_.OnNotice(std::string(polled.message()));
  if (cleaner_.log() != nullptr) return false;
  partitions_.Publish(*partition);
  UpdateTombstones(*partition);
  return true;
}

std::optional<Offset> LogMaintenance::UpdateTombstones(FollowedPartition& partition) {
  if (config_.role() != FetcherRole::kFollower || !partition.log().compacted()) return std::nullopt;

  partitions_.tombstones().Update(partition);
  partitions_.UpdateLogStart(partition);
  if (partition.log().FlushDue()) flushed_by_time_.insert(partition.name());
  return partition.log().saved_tombstone_bound();
}

bool LogMaintenance::StartCompaction() {
  if (cleaner_.log() != nullptr) return false;
  const TimePoint now = config_.clock->Now();
  if (to_compact_.empty()) {
    if (now < next_compaction_) return false;
    next_compaction_ = now + config_.compaction.backoff;
    to_compact_ = partitions_.SortedNames();
  }
  for (size_t i = 0; i < kCompactionChecksMax && !to_compact_.empty() && cleaner_.log() == nullptr; ++i) {
    FollowedPartition* const partition = PopNext(to_compact_);
    if (partition == nullptr || partition->fetch.failed) continue;
    partition->compaction_looked_at = now;
    const std::optional<Offset> bound = UpdateTombstones(*partition);
    const absl::Status started = cleaner_.Start(partition->log(), config_.clock->WallTime(), bound);
    if (!started.ok()) events_.OnNotice(std::string(started.message()));
  }
  return cleaner_.log() != nullptr;
}

bool LogMaintenance::IsFlushing(const PartitionLog& log) const {
  return std::ranges::find(flushing_, &log) != flushing_.end();
}

bool LogMaintenance::WatchFlushTime(const FollowedPartition& partition) {
  if (partition.flush_retry != FlushRetry::kNone && partition.log().failure().ok()) {
    flushed_by_time_.insert(partition.name());
    return partition.flush_retry == FlushRetry::kDue;
  }

  const TimePoint deadline = partition.log().FlushDeadline(partition.log().log_end_offset());
  if (deadline == TimePoint::max() || deadline == TimePoint::min()) return false;
  flushed_by_time_.insert(partition.name());
  return deadline <= config_.clock->Now() + kFlushCheckInterval + config_.replica_fetch_wait_max;
}

void LogMaintenance::StartTimedFlushes(const FlushEnded& ended) {
  next_flush_check_ = config_.clock->Now() + kFlushCheckInterval;
  for (const TopicPartition& name : std::exchange(flushed_by_time_, {})) {
    FollowedPartition* const partition = partitions_.Find(name);
    if (partition == nullptr) continue;
    if (partition->flush_retry == FlushRetry::kAfterWrite) {
      WatchFlushTime(*partition);
    } else if (partition->flush_retry == FlushRetry::kDue || !partition->fetch.failed) {
      FlushIfDue(*partition, ended);
    }
  }
}

// A running fsync may miss the newest records. The next write checks again whether they need a flush.
void LogMaintenance::FlushIfDue(FollowedPartition& partition, FlushEnded ended) {
  PartitionLog& log = partition.log();
  if (config_.flush_mode == FlushMode::kDurable) return;
  const bool is_due = WatchFlushTime(partition) || log.FlushDue();
  if (!is_due || IsFlushing(log)) return;
  flushing_.push_back(&log);
  const auto flushed = std::make_shared<absl::Status>();
  run_.Spawn(Flush(log, flushed), [this, name = partition.name(), &log, flushed, ended = std::move(ended)] {
    std::erase(flushing_, &log);
    try {
      ended(name, &log, *flushed);
    } catch (...) {
      run_.Fail(std::current_exception());
    }
  });
}

asio::awaitable<void> LogMaintenance::Flush(PartitionLog& log, std::shared_ptr<absl::Status> flushed) {
  const TimePoint began = config_.clock->Now();
  *flushed = co_await log.Flush(queue_);
  if (flushed->ok()) log.NoteFlushed(began);
}

void LogMaintenance::OnFlushed(FollowedPartition& partition, const absl::Status& flushed) {
  const bool was_retry = partition.flush_retry == FlushRetry::kDue;
  partition.flush_retry = flushed.ok() ? FlushRetry::kNone : FlushRetry::kAfterWrite;
  if (!flushed.ok()) {
    if (was_retry || !partition.fetch.failed) partitions_.MarkFailed(partition, flushed);
    WatchFlushTime(partition);
  } else if (was_retry) {
    partitions_.MarkCopied(partition);
  }
  partitions_.Publish(partition);
}

void LogMaintenance::OnTransferred(const FollowedPartition& partition) {
  WatchFlushTime(partition);
  const TimePoint now = config_.clock->Now();
  if (now - partition.maintained_at >= config_.retention_check_interval) to_maintain_.push_back(partition.name());
  if (now - partition.compaction_looked_at >= config_.compaction.backoff) to_compact_.push_back(partition.name());
}

void LogMaintenance::ReleaseFromCleaner(const PartitionLog& log) {
  if (cleaner_.log() == &log) cleaner_.Stop();
}

void LogMaintenance::StopCompacting() {
  if (BeingCompacted() != nullptr) cleaner_.Stop();
}

}  // namespace slipstream
