// What every restore does before it writes: it chooses the restore point and the partitions, reports the plan, and
// warns of what the backup lacks. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/backup/restore.h"
#include "tools/common/opened_backup.h"
#include "tools/restore/cluster/restore_order.h"
#include "tools/restore/restore_events.h"
#include "tools/restore/restore_request.h"

namespace slipstream {

// Returns the patterns of a flag that may be repeated. Without any they match all names.
absl::StatusOr<TopicPatterns> ParsePatternFlag(const char* flag, const std::vector<std::string>& texts);

// Returns the patterns of --exclude. Without any they match no name.
absl::StatusOr<TopicPatterns> ParseExcludeFlag(const RestoreRequest& request);

// Returns the topics whose ranges OpenedBackup should index for this request; nullptr: it needs only one plan.
absl::StatusOr<TopicChooser> TopicsToIndex(const RestoreRequest& request);

// Returns why the restore must not begin, if a pattern of --topic matches none of `known`. Otherwise warns of terms
// that select nothing, and of dots that match other characters.
absl::StatusOr<std::vector<std::string>> CheckTopicPatterns(const TopicPatterns& topics, const TopicPatterns& exclude,
                                                            const std::vector<std::string>& known,
                                                            const WarningSink& warn);

// Names each range that is lost, once. Any thread.
class LostRangeReporter {
 public:
  explicit LostRangeReporter(WarningSink warn) : warn_(std::move(warn)) {}

  void Report(const PlannedRange& range, const absl::Status& why);
  size_t count() const;

 private:
  const WarningSink warn_;
  mutable std::mutex mutex_;
  std::set<std::pair<const TopicPartition*, Offset>> reported_;
};

struct PlannedRestore {
  RestorePlan plan;
  RestoreCosts costs;
  PartitionRanges ranges;                   // of all partitions; empty: they are restored whole
  std::shared_ptr<LostRangeReporter> lost;  // that a reader has passed
  std::vector<std::string> archived = {};   // the objects of the plan that must be retrieved first

  // `noted`: the restore point that an earlier run with the same --at has chosen; nullptr: there is none.
  // `noted_ranges`: what that run has made of the same flags for a range. `begun`: the topics that it has begun.
  static absl::StatusOr<PlannedRestore> Make(const OpenedBackup& backup, const RestoreRequest& request,
                                             RestoreEvents& events, const RestorePointSummary* noted,
                                             const PartitionRanges& noted_ranges = {},
                                             const std::set<std::string>& begun = {});
  // The same for a caller that has chosen the restore point and the ranges.
  static absl::StatusOr<PlannedRestore> OfRanges(const OpenedBackup& backup, const RestoreRequest& request,
                                                 RestoreEvents& events, const RestorePointSummary& restore_point,
                                                 PartitionRanges ranges, bool resumes);
  size_t partitions() const;  // without Kafka's internal topics
};

// Fails as `restore --check` does if the newest restore point lacks a topic of --topic, or records of these topics.
// Reads only the catalog. REQUIRES: the flags have no --at.
absl::Status CheckNewestIsComplete(const OpenedBackup& backup, const RestoreRequest& request);

// Warns that the restore point has a newer topic of this name than an earlier one has, or none any more.
void WarnOfDeletedTopic(const OpenedBackup& backup, const RestorePointSummary& restore_point, const std::string& topic,
                        const BackupEvent& deletion, bool exists);

}  // namespace slipstream
