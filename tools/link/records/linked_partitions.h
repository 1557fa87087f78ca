// The partitions that a link copies or has copied, and what happens when one needs help.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tools/link/copy_leadership.h"
#include "tools/link/linked_partition.h"
#include "tools/link/topics/link_target.h"
#include "tools/mirror/mirror_totals.h"

namespace slipstream {

// Used on the thread of the catalog. Partitions have the source's names.
class LinkedPartitions {
 public:
  using Map = std::map<TopicPartition, std::unique_ptr<LinkedPartition>>;

  // All outlive this. `failback`: see LinkConfig. `on_given_back` is called when a topic has turned out to be no copy.
  LinkedPartitions(const CopyLeadership& leadership, LinkTarget& target, bool failback,
                   const std::function<void(const FollowNotice&)>& notice, std::function<void()> on_given_back);

  const Map& all() const { return partitions_; }
  // Returns the partition, which is added if it is new. An empty `target_topic`: its topic gets no name there.
  LinkedPartition& FindOrAdd(const TopicPartition& source, const std::string& target_topic);
  bool HasChanged(const std::string& topic) const;  // true: this run has written to its copy
  MirrorTotals Totals() const;
  // Returns the troubles of the linked topics. A noted one stays until all partitions of its topic are copied again.
  LinkedTopics::Troubles FindTroubles(const LinkedTopics& linked) const;

  // Copies the partition no more, and tells the user. In a failback, a diverged topic that this run has not written to
  // goes back to its brokers.
  void Stop(LinkedPartition& partition, MirrorState state, absl::Status why);
  void GiveBack(const std::string& target_topic);  // which was taken over, and has turned out to be no copy
  // Returns the error with the advice to delete the topic at the target.
  absl::Status AdviseNewCopy(const std::string& target_topic, const absl::Status& why) const;
  void ForgetPromoted(const LinkedTopics& linked);  // except partitions that a task still uses

 private:
  const CopyLeadership& leadership_;
  LinkTarget& target_;
  const bool failback_;
  const std::function<void(const FollowNotice&)>& notice_;
  const std::function<void()> on_given_back_;
  Map partitions_;
  MirrorTotals promoted_totals_;  // what this run has copied of partitions that it has forgotten
};

}  // namespace slipstream
