// Takes a restore point at each interval, and passes it to the spool once all its records are there.
#pragma once

#include <absl/status/status.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "fetcher/source/partition_loss.h"
#include "tools/backup/write/restore_point_asker.h"
#include "tools/backup/write/sudden_losses.h"

namespace slipstream {

// Used on one thread.
class RestorePointTaker {
 public:
  struct Sinks {
    Spool& spool;
    PartitionCopier& copier;
    NoticeReporter& reporter;
  };
  // All outlive this. The store of `catalog` tells the time.
  RestorePointTaker(TaskGroup& owner, const BackupConfig& config, SourceTopics& source, Sinks sinks,
                    const Catalog& catalog);

  // Asks the source for restore points until the owner is cancelled. Calls `on_asked` after each.
  // `until_caught_up`: intervals count from the last restore point, so a short run stores one at any time of day.
  asio::awaitable<void> Run(bool until_caught_up, std::function<void()> on_asked);
  // Takes the next restore point now.
  void TakeSoon();
  // Seals the restore points that are complete. Call it often while is_busy().
  // `stored`: how many of the sealed ones the store has.
  void SealComplete(int64_t stored);

  // Returns when the source was asked for the newest whole restore point among the first `stored` ones of this run.
  std::optional<Timestamp> CompleteUntil(int64_t stored) const;
  const CopyLoss& deletion_losses() const { return deletion_losses_; }  // has only `deleted`
  // Call it when the store has lost objects: the restore points so far may need them.
  void DoubtSealed() { whole_.clear(); }

  bool is_busy() const { return wants_restore_point_ || is_asking_ || !pending_.empty(); }
  bool awaits_records() const { return !pending_.empty(); }
  int64_t sealed() const { return sealed_; }
  // Returns sealed() as it was after the last restore point that only keeps deleted records,
  // and does not show the source.
  int64_t sealed_to_last_marks() const { return sealed_to_last_marks_; }
  // Returns sealed() as it was when the last copy that was older than --keep began again.
  int64_t sealed_before_recopy() const { return sealed_before_recopy_; }
  bool has_nothing() const { return has_nothing_; }  // the last restore point had no topics, so it was not sealed
  // For how long the source has not described a whole restore point, and why it did not the last time.
  std::chrono::steady_clock::duration failing_for() const;
  const absl::Status& last_failure() const { return last_failure_; }

 private:
  asio::awaitable<void> AskWithRetries();
  void AddPending(AskedRestorePoint asked);
  void DropRestorePointsBeforeForks();
  void Seal(RestorePoint restore_point);
  void NoteDeletionLosses(const SourceTopics::DeletedTopics& deleted);
  void SealLastMarks(const SourceTopics::DeletedTopics& deleted);
  // Reports the topics that have shrunk since the last restore point,
  // and seals a restore point that keeps their last records.
  void NoteSuddenLosses(const RestorePoint& next);
  // Begins the new copy of one partition at most, since no restore point is complete until it has ended.
  void CopyCompactedAgain(bool is_start);
  void CopyAgain(SourcePartition& partition, const char* why);

  const TaskGroup& owner_;
  const BackupConfig& config_;
  SourceTopics& source_;
  Spool& spool_;
  PartitionCopier& copier_;
  NoticeReporter& reporter_;
  const ObjectStore& store_;
  RestorePointAsker asker_;
  PendingRestorePoints pending_;
  std::optional<RestorePoint> last_;        // the newest that is sealed or stored
  std::set<std::string> ended_;             // topics that were deleted since the source was asked for it
  std::optional<TopicPartition> recopied_;  // the last one, while the copies that are older than --keep take turns
  SuddenLosses losses_;
  CopyLoss deletion_losses_;
  InterruptibleSleep sleep_;
  bool wants_restore_point_ = true, is_asking_ = false, has_nothing_ = false;
  uint64_t forks_ = 0, elections_ = 0;  // as far as pending_ knows
  uint64_t deletions_ = 0;              // as far as the sealed restore points know
  std::map<int64_t, Timestamp> whole_;  // when the last whole ones were asked for, by sealed() after each
  int64_t sealed_ = 0, sealed_to_last_marks_ = 0, sealed_before_recopy_ = 0;
  int64_t stored_ = 0;  // at the last SealComplete
  std::optional<std::chrono::steady_clock::time_point> failing_since_;
  absl::Status last_failure_;
};

}  // namespace slipstream
