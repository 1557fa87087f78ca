// The status of a running follower.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <utility>

#include "fetcher/topic_follower.h"
#include "tools/cli/status/run_status.h"

namespace slipstream {

// Returns the state, leader, offsets and lag of a partition that is followed.
PartitionStatus StatusOf(const PartitionSnapshot& partition);

class FollowStatus final : public StatusSource {
 public:
  // `follower` and `audits` outlive this. nullptr: nobody audits it while it runs.
  FollowStatus(CopiedClusters clusters, TopicFollower& follower, const AuditWatch* audits = nullptr)
      : clusters_(std::move(clusters)), follower_(follower), audits_(audits) {}

  RunStatus Status() override;
  RunStatus Summary() const override;
  // Notes the reason of a partition's trouble, or its end.
  void Note(const FollowNotice& notice);
  // Notes which partitions changed their state, or fell behind. Call it about once a second: that is how exact their
  // times are.
  void NoteChanges() { NoteStates(follower_.PartitionSnapshots(), std::chrono::system_clock::now()); }

 private:
  struct Seen {
    PartitionState state = PartitionState::kFetching;
    std::chrono::system_clock::time_point since;
    std::optional<std::chrono::system_clock::time_point> had_all;  // when it was last seen to lack nothing
  };
  void NoteStates(const std::vector<PartitionSnapshot>& partitions, std::chrono::system_clock::time_point now);

  const CopiedClusters clusters_;
  TopicFollower& follower_;
  const AuditWatch* const audits_;
  absl::flat_hash_map<TopicPartition, Seen> seen_;
  absl::flat_hash_map<TopicPartition, std::string> reasons_;  // of partitions in trouble
};

}  // namespace slipstream
