// Copies that must be replaced: their topic was deleted and created again at the source, or the source no longer has
// the next records. GapPolicy decides what happens to them.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>
#include <vector>

#include "fetcher/fetcher_config.h"
#include "fetcher/follow/notice_reporter.h"
#include "fetcher/follow/partition_copy.h"
#include "fetcher/source/repeated_finding.h"
#include "fetcher/source/topic_selection.h"
#include "log/log_manager.h"

namespace slipstream {

// Used on the control thread.
class OldCopies {
 public:
  // Partitions that we copied from a deleted topic. A new topic now has the same name.
  struct Topic {
    Uuid new_topic_id;
    RepeatedFinding new_topic;  // how often the metadata had the new topic
    std::vector<TopicPartition> partitions;
    absl::Status why;  // why the new topic is not copied
  };

  // All arguments outlive it.
  OldCopies(LogManager& logs, const FetcherConfig& config, NoticeReporter& reporter)
      : logs_(logs), config_(config), reporter_(reporter) {}

  // Finds the copies of old topics. Returns false if only a further refresh can show whether a topic is old.
  bool FindIn(const ClusterMetadata& metadata, TopicSelection& topics);
  // Returns the old topic that keeps a partition of the new one from being copied; nullptr: there is none.
  const Topic* InTheWayOf(const TopicPartition& partition, Uuid new_topic_id) const;
  bool Confirmed(const Topic& old) const;

  // Returns the partitions whose copies are to be replaced now, and why.
  std::map<TopicPartition, absl::Status> ToReplace(const PartitionCopies& copies) const;
  // Deletes the copy or sets it aside. After an error it is as it was.
  // REQUIRES: no thread uses its log, and it does not move between log dirs.
  absl::Status Remove(const TopicPartition& partition, const absl::Status& why);
  // Forgets topics of which no copy is left.
  void ForgetRemoved();

 private:
  absl::Status RemoveByPolicy(const TopicPartition& partition, const absl::Status& why);

  LogManager& logs_;
  const FetcherConfig& config_;
  NoticeReporter& reporter_;
  std::map<std::string, Topic> topics_;
};

}  // namespace slipstream
