// Handles partitions that cannot be copied, while all others are still copied (INV-20, INV-23).
#pragma once

#include <absl/status/status.h>

#include <string>

#include "fetcher/fetcher_config.h"
#include "fetcher/follow/log_dir_watch.h"
#include "fetcher/follow/notice_reporter.h"
#include "fetcher/follow/partition_copy.h"
#include "fetcher/lane/offset_reset.h"

namespace slipstream {

// Keeps PartitionCopy::trouble, and reports each cause once. Used on the control thread.
class TroubledCopies {
 public:
  // All arguments outlive it.
  TroubledCopies(PartitionCopies& copies, const LogDirWatch& log_dirs, const FetcherConfig& config,
                 NoticeReporter& reporter)
      : copies_(copies), log_dirs_(log_dirs), config_(config), reporter_(reporter) {}

  // The next refresh of the metadata tries again. REQUIRES: there is a copy; LogDirWatch::Check was called.
  void OnLogNotOpened(const TopicPartition& partition, const absl::Status& why);
  // A fetcher thread reported an error. `for_good`: no retry can succeed. REQUIRES: LogDirWatch::Check was called.
  void OnFailed(const TopicPartition& partition, const absl::Status& why, bool for_good);
  // The source hides the topic of a copy that no fetcher has. REQUIRES: there is a copy.
  void OnForbidden(const TopicPartition& partition, const absl::Status& why);
  void OnRecovered(const TopicPartition& partition);
  // Records are missing at the source. Returns true if the copy is to be replaced by the next refresh.
  bool OnGap(const TopicPartition& partition, const Gap& gap);
  // The source has other records than the copy. Returns the same.
  bool OnOtherRecords(const TopicPartition& partition, const absl::Status& why);
  // The partition no longer exists at the source; its copy is kept.
  void OnDeleted(const TopicPartition& partition, const PartitionCopy& copy, bool until_caught_up);

  // Returns why records are missing from the copy; OK: none are. With `until_caught_up`, a failed partition is a reason
  // too.
  absl::Status WhyIncomplete(bool until_caught_up) const;

 private:
  void Add(const TopicPartition& partition, const absl::Status& why, bool lasting, const NoticeJoiner::Event& event,
           const std::string& detail = "", const std::optional<OffsetRange>& offsets = std::nullopt);

  PartitionCopies& copies_;
  const LogDirWatch& log_dirs_;
  const FetcherConfig& config_;
  NoticeReporter& reporter_;
  absl::Status lost_;  // the first partition that was deleted before all of it was copied
};

}  // namespace slipstream
