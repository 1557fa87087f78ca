// How some of a link's copies stand at the target: who leads them, and what their logs and followers have.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/link/link.h"

namespace slipstream {

struct OpenInCopy {
  TopicPartition partition;
  int64_t producer_id;
  int16_t producer_epoch;
  int32_t coordinator_epoch;
};

// Returns true if `self` is no replica of the partition, or a reassignment is removing it. Pure.
bool IsLeavingPartition(BrokerId self, const ClusterTopic& topic, const AssignedPartition& partition);
// Returns the live follower with the shortest log, if that ends below `log_end`. Pure.
std::optional<BrokerId> FindFollowerBehind(const InSyncReplicas& replicas, Offset log_end,
                                           const std::function<bool(BrokerId)>& is_alive);

// A view: each call looks at the present state. Used on the thread of the catalog.
class LinkCopies {
 public:
  // `parts` and `link` outlive this. `has` gets the target's name of each linked topic.
  LinkCopies(const LinkParts& parts, const Link& link, std::function<bool(const std::string&)> has)
      : parts_(parts), link_(link), has_(std::move(has)) {}

  bool Has(const std::string& copy) const { return link_.IsLinked(copy) && has_(copy); }
  std::vector<std::string> Names() const;
  // Calls `visit` for each partition that this broker leads.
  void ForEachLed(const std::function<void(const HostedPartition&)>& visit) const;
  size_t CountLed() const;
  std::vector<OpenInCopy> OpenTransactions() const;
  // Returns an error if nobody can lead a copy, because only this broker was in sync, and its log dir is gone.
  absl::Status CheckLogDirs() const;
  // Names the live follower that lacks the most records of a partition; nullopt: none lacks any.
  std::optional<std::string> DescribeFollowerBehind(const TopicPartition& partition) const;

  // These return the first partition for which something is not true yet; nullopt: it is true for all.
  std::optional<TopicPartition> FirstNotLed() const;
  std::optional<TopicPartition> FirstWithFollowersBehind() const;  // of those that are alive
  std::optional<TopicPartition> FirstWithSilentFollower()
      const;  // which is alive, and has not fetched from this leader
  std::optional<TopicPartition> FirstNotGivenAway() const;
  std::optional<TopicPartition> FirstNotLeft() const;  // this broker is still a replica

 private:
  // `holds`: whatever the cluster's metadata says.
  std::optional<TopicPartition> FirstWithout(
      const std::function<bool(const ClusterTopic&, const AssignedPartition&)>& holds) const;

  const LinkParts& parts_;
  const Link& link_;
  const std::function<bool(const std::string&)> has_;
};

}  // namespace slipstream
