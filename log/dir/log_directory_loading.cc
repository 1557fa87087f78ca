// LogDirectory: opening the existing logs, several at a time.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/in_parallel.h"
#include "log/base/status.h"
#include "log/dir/log_directory.h"
#include "log/dir/many_logs.h"
#include "log/dir/meta_properties.h"

namespace slipstream {
namespace {

Offset Checkpointed(const OffsetCheckpoint& offsets, const TopicPartition& partition, Offset absent = Offset{0}) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? absent : found->second;
}

}  // namespace

std::pair<LeaderEpoch, Offset> ReachOf(const PartitionLog& log) {
  return {log.latest_epoch().value_or(LeaderEpoch{}), log.log_end_offset()};
}

// Returns what the checkpoint files say about a partition.
LogOpenOptions LogDirectory::OptionsFor(const Found& found) {
  const std::lock_guard serialised(checkpoints_mutex_);  // another log's recovery may raise its point meanwhile
  LogOpenOptions options =
      WithSharedParts({.clean = clean_start_,
                       .begun = recovery_points_.contains(found.partition),
                       .recovery_point = Checkpointed(recovery_points_, found.partition),
                       .log_start_offset = Checkpointed(log_starts_, found.partition),
                       .local_start = Checkpointed(log_starts_, LocalStartKey(found.partition), Offset{}),
                       .start_may_be_remote = config_.log.remote_storage && log_starts_.contains(found.partition),
                       .high_watermark = Checkpointed(high_watermarks_, found.partition),
                       .first_dirty_offset = Checkpointed(first_dirty_offsets_, found.partition, Offset{}),
                       .now = config_.clock->WallTime()});
  // The checkpoints do not mention future logs.
  if (!found.future)
    options.on_recovery_point = [this, &found](Offset offset) { return RaiseRecoveryPoint(found.partition, offset); };
  return options;
}

absl::StatusOr<std::unique_ptr<PartitionLog>> LogDirectory::Load(const Found& found,
                                                                 std::function<absl::Status()> may_go_on) {
  LogOpenOptions options = OptionsFor(found);
  // After a clean stop `may_go_on` is called between logs only: a recovery that was stopped half way must be followed
  // by another one, but the clean-shutdown marker is written again.
  if (!clean_start_) options.may_go_on = std::move(may_go_on);
  return PartitionLog::Open(io_, config_.log_dir / found.name, found.partition, config_.log, options);
}

asio::awaitable<absl::StatusOr<PartitionLog*>> LogDirectory::Reopen(IoQueue& queue, TopicPartition partition) {
  const PartitionLog& failed = *logs_.at(partition);
  std::unique_ptr<PartitionLog> recovered;
  const std::function<absl::Status()> recover = [&]() -> absl::Status {
    SLIP_RETURN_IF_ERROR(ForgetEntries({&failed}));  // recovery may truncate
    const Found found{partition, partition.ToString()};
    LogOpenOptions options = OptionsFor(found);
    options.clean = false;
    options.log_start_offset = std::max(options.log_start_offset, failed.log_start_offset());
    options.start_may_be_remote = failed.log_start_offset() < failed.local_log_start_offset();
    SLIP_ASSIGN_OR_RETURN(recovered,
                          PartitionLog::Open(io_, config_.log_dir / found.name, partition, failed.config(), options));

    // Recovery may have found less than the checkpoints promise. They must be corrected before anything is appended.
    return WriteCheckpoints(std::vector<LogOffsets>{OffsetsOf(*recovered)});
  };
  SLIP_CO_RETURN_IF_ERROR(co_await queue.For(&health()).DoBlocking(recover));

  co_return (logs_.at(partition) = std::move(recovered)).get();
}

absl::Status LogDirectory::LoadAll(const std::vector<Found>& found) {
  std::vector<absl::StatusOr<std::unique_ptr<PartitionLog>>> loaded(found.size());
  std::mutex watching;
  absl::Status stopped;  // guarded by `watching`, like `done`
  size_t done = 0;
  const auto tell = [&](size_t loaded_since) -> absl::Status {
    const std::lock_guard serialised(watching);
    done += loaded_since;
    if (stopped.ok() && config_.on_loaded) stopped = config_.on_loaded({config_.log_dir, done, found.size()});
    return stopped;
  };
  InParallel(found.size(), static_cast<size_t>(config_.num_recovery_threads), [&](size_t i) {
    {
      const std::lock_guard serialised(watching);
      if (!stopped.ok()) return;
    }
    loaded[i] = Load(found[i], [&tell] { return tell(0); });
    (void)tell(1);
  });
  if (!stopped.ok()) {
    // Loading a log that was closed cleanly changes only what the next start would change too.
    if (clean_start_) SLIP_RETURN_IF_ERROR(WriteCleanShutdownMark(io_, config_.log_dir, previous_broker_epoch_));
    return stopped;
  }
  for (size_t i = 0; i < found.size(); ++i) {
    // Once one log has taken the log dir offline, the others fail too. So this returns the first cause.
    if (!loaded[i].ok() && health_->offline())
      return Annotate(health_->cause(), absl::StrCat("cannot load ", config_.log_dir.string()));
    SLIP_RETURN_IF_ERROR(Annotate(loaded[i].status(), absl::StrCat("cannot load ", found[i].name)));
    if (found[i].future) {
      SLIP_RETURN_IF_ERROR(TakeFuture(*std::move(loaded[i])));
    } else {
      logs_[found[i].partition] = *std::move(loaded[i]);
    }
  }
  return absl::OkStatus();
}

// Otherwise the first append to each of these logs would wait for two fsyncs. On a full disk it does.
absl::Status LogDirectory::SaveTrimmedEpochs() {
  std::vector<LeaderEpochCache*> trimmed;
  for (const TopicPartition& partition : partitions())
    if (LeaderEpochCache& epochs = Find(partition)->epochs(); epochs.trimmed()) trimmed.push_back(&epochs);

  if (!SyncsTogether(trimmed.size(), *handle_)) {
    InParallel(trimmed.size(), static_cast<size_t>(config_.num_sync_threads),
               [&](size_t i) { trimmed[i]->Save().IgnoreError(); });
  } else if (!SaveEpochsTogether(trimmed, *handle_).ok()) {
    handle_->SyncFileSystem().IgnoreError();  // for those that have got their names
  }
  return health_->cause();
}

// Keeps the future log that has come furthest and deletes the others. There may be several: one that could not be
// opened after it was created, or one of a move that was given up.
absl::Status LogDirectory::TakeFuture(std::unique_ptr<PartitionLog> future) {
  std::unique_ptr<PartitionLog>& kept = futures_[future->partition()];
  if (kept != nullptr && ReachOf(*kept) > ReachOf(*future)) std::swap(kept, future);
  std::swap(kept, future);
  return future == nullptr ? absl::OkStatus() : MarkDeleted(*future);
}

std::vector<std::string> LogDirectory::LoadNotices() const {
  std::vector<std::string> notices = journal_notices_;
  for (const auto* logs : {&logs_, &futures_})
    for (const auto& [partition, log] : *logs)
      notices.insert(notices.end(), log->load_notices().begin(), log->load_notices().end());
  std::ranges::sort(notices);
  return notices;
}

}  // namespace slipstream
