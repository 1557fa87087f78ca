// What every restore does around its writing: it chooses the restore point and the partitions, prints the plan, warns
// of what the backup lacks, and prints its progress. Errors carry their exit codes.
#pragma once

#include <absl/status/statusor.h>

#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "audit/audit_report.h"
#include "backup/restore.h"
#include "mirror/restore/restore_order.h"
#include "tool/backup/opened_backup.h"
#include "tool/backup/restore_command.h"
#include "tool/output/copy_figures.h"
#include "tool/output/eta.h"

namespace slipstream {

// Returns the patterns of a flag that may be repeated. Without any they match all names.
absl::StatusOr<TopicPatterns> ParsePatternFlag(const char* flag, const std::vector<std::string>& texts);

// Returns the patterns of --exclude. Without any they match no name.
absl::StatusOr<TopicPatterns> ParseExcludeFlag(const RestoreFlags& flags);

// Names each range that is lost, once. Any thread.
class LostRangeReporter {
 public:
  void Report(const PlannedRange& range, const absl::Status& why);
  size_t count() const;

 private:
  mutable std::mutex mutex_;
  std::set<std::pair<const TopicPartition*, Offset>> reported_;
};

struct PlannedRestore {
  RestorePlan plan;
  RestoreCosts costs;
  PartitionRanges ranges;  // of all partitions; empty: they are restored whole
  std::shared_ptr<LostRangeReporter> lost = std::make_shared<LostRangeReporter>();  // that a reader has passed

  // `noted`: the restore point that an earlier run with the same --at has chosen; nullptr: there is none.
  // `noted_ranges`: what that run has made of the same flags for a range.
  static absl::StatusOr<PlannedRestore> Make(const OpenedBackup& backup, const RestoreFlags& flags,
                                             const RestorePointSummary* noted,
                                             const PartitionRanges& noted_ranges = {});
  // The same for a caller that has chosen the restore point and the ranges.
  static absl::StatusOr<PlannedRestore> OfRanges(const OpenedBackup& backup, const RestoreFlags& flags,
                                                 const RestorePointSummary& restore_point, PartitionRanges ranges,
                                                 bool resumes);
  size_t partitions() const;  // without Kafka's internal topics
};

// Fails as `restore --check` does if the newest restore point lacks a topic of --topic, or records of these topics.
// Reads only the catalog. REQUIRES: the flags have no --at.
absl::Status CheckNewestIsComplete(const OpenedBackup& backup, const RestoreFlags& flags);

// Prints the audit's warnings, and returns its error.
absl::Status ConcludeRestore(const AuditReport& report);

// Prints a line each second, unless the format is JSON.
class RestoreProgress {
 public:
  RestoreProgress(const RestoreFlags& flags, uint64_t bytes) : is_json_(flags.backup.format == "json"), bytes_(bytes) {}

  bool is_due() const { return !is_json_ && rates_.seconds() >= printed_seconds_ + 1; }
  void Print(uint64_t bytes, uint64_t kept_bytes = 0);  // of this run, and of earlier ones
  double seconds() const { return rates_.seconds(); }

 private:
  const bool is_json_;
  const uint64_t bytes_;
  CopyRates rates_;
  EtaEstimator eta_;
  int printed_seconds_ = 0;
};

}  // namespace slipstream
