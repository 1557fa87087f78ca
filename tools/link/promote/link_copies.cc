#include "tools/link/promote/link_copies.h"

#include <absl/algorithm/container.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>

#include "tools/kraft/disks/replica_directories.h"

namespace slipstream {

bool IsLeavingPartition(BrokerId self, const ClusterTopic& topic, const AssignedPartition& partition) {
  const auto removed = topic.removing.find(partition.partition.partition);
  return !partition.HasReplica(self) ||
         (removed != topic.removing.end() && absl::c_linear_search(removed->second, self));
}

std::optional<BrokerId> FindFollowerBehind(const InSyncReplicas& replicas, Offset log_end,
                                           const std::function<bool(BrokerId)>& is_alive) {
  std::optional<BrokerId> behind;
  Offset lowest = log_end;
  for (const auto& [follower, end] : replicas.LogEnds()) {
    if (end >= lowest || !is_alive(follower)) continue;
    behind = follower;
    lowest = end;
  }
  return behind;
}

std::vector<std::string> LinkCopies::Names() const {
  std::vector<std::string> names;
  for (const auto& [name, link] : parts_.linked.topics())
    if (has_(name)) names.push_back(name);
  return names;
}

void LinkCopies::ForEachLed(const std::function<void(const HostedPartition&)>& visit) const {
  for (const auto& [name, link] : parts_.linked.topics())
    if (const HostedTopic* const topic = has_(name) ? parts_.catalog.Find(name) : nullptr)
      for (const auto& [number, partition] : topic->partitions)
        if (!partition->leaving) visit(*partition);
}

size_t LinkCopies::CountLed() const {
  size_t count = 0;
  ForEachLed([&count](const HostedPartition&) { ++count; });
  return count;
}

std::vector<OpenInCopy> LinkCopies::OpenTransactions() const {
  std::vector<OpenInCopy> open;
  ForEachLed([&open](const HostedPartition& partition) {
    for (const auto& [id, producer] : partition.log.producers().producers())
      if (producer.transaction_first_offset)
        open.push_back({partition.log.partition(), id, producer.epoch, std::max(producer.coordinator_epoch, 0)});
  });
  return open;
}

absl::Status LinkCopies::CheckLogDirs() const {
  std::vector<Uuid> online = parts_.logs.directory_ids();
  for (const Uuid& offline : parts_.logs.offline_directory_ids()) std::erase(online, offline);
  const ReplicaDirectories directories(parts_.self, std::move(online));
  const std::optional<TopicPartition> lost = FirstWithout([&](const ClusterTopic&, const AssignedPartition& partition) {
    return partition.leader >= BrokerId{0} || !partition.HasReplica(parts_.self) || !directories.IsLost(partition);
  });
  if (!lost) return absl::OkStatus();
  const std::map<BrokerId, Endpoint> others = parts_.member.OtherBrokers();
  return absl::FailedPreconditionError(absl::StrCat(
      "no broker can lead ", lost->ToString(), ", because the link's log dir with its records is missing or offline. ",
      "Mount the log dir and restart the link, or if the log dir is lost, run kafka-leader-election.sh "
      "--bootstrap-server ",
      others.empty() ? "TARGET" : others.begin()->second.ToString(), " --election-type UNCLEAN --topic ", lost->topic,
      " --partition ", lost->partition));
}

std::optional<std::string> LinkCopies::DescribeFollowerBehind(const TopicPartition& partition) const {
  const HostedPartition* const hosted = link_.Led(partition);
  if (hosted == nullptr) return std::nullopt;
  const std::optional<BrokerId> behind =
      FindFollowerBehind(hosted->replicas, hosted->log.log_end_offset(),
                         [this](BrokerId broker) { return parts_.member.image().IsAlive(broker); });
  if (!behind) return std::nullopt;
  return absl::StrCat("broker ", behind->value, " lacks records of ", partition.ToString(),
                      "; if it cannot catch up, stop that broker");
}

std::optional<TopicPartition> LinkCopies::FirstWithout(
    const std::function<bool(const ClusterTopic&, const AssignedPartition&)>& holds) const {
  for (const auto& [name, link] : parts_.linked.topics()) {
    const ClusterTopic* const topic = parts_.member.image().FindTopic(name);
    if (topic == nullptr || !has_(name)) continue;  // nullptr: deleted at the target
    for (const auto& [number, partition] : topic->partitions)
      if (!holds(*topic, partition)) return partition.partition;
  }
  return std::nullopt;
}

std::optional<TopicPartition> LinkCopies::FirstNotLed() const {
  return FirstWithout([this](const ClusterTopic& topic, const AssignedPartition& partition) {
    return IsLeavingPartition(parts_.self, topic, partition) || link_.Led(partition.partition) != nullptr;
  });
}

// The controller believes whatever ISR a leader names. So this asks what the followers themselves have fetched.
std::optional<TopicPartition> LinkCopies::FirstWithFollowersBehind() const {
  std::optional<TopicPartition> first;
  ForEachLed([&](const HostedPartition& partition) {
    const InSyncReplicas& replicas = partition.replicas;
    const auto is_live_follower = [&](BrokerId replica) {
      return replica != parts_.self && parts_.member.image().IsAlive(replica);
    };
    // Another broker gets the partition then, and leads only once it is in sync.
    if (std::ranges::none_of(replicas.set().replicas, is_live_follower)) return;
    const bool all_in_sync = std::ranges::all_of(replicas.set().replicas, [&](BrokerId replica) {
      return replicas.IsInSync(replica) || !parts_.member.image().IsAlive(replica);
    });
    const bool have_everything = all_in_sync && !replicas.is_changing() && replicas.set().isr.size() > 1 &&
                                 replicas.LowestLogEnd() == partition.log.log_end_offset();
    if (!have_everything && !first) first = partition.log.partition();
  });
  return first;
}

std::optional<TopicPartition> LinkCopies::FirstWithSilentFollower() const {
  std::optional<TopicPartition> first;
  ForEachLed([&](const HostedPartition& partition) {
    for (const auto& [follower, end] : partition.replicas.LogEnds())
      if (!first && end < Offset{0} && parts_.member.image().IsAlive(follower)) first = partition.log.partition();
  });
  return first;
}

std::optional<TopicPartition> LinkCopies::FirstNotLeft() const {
  return FirstWithout(
      [this](const ClusterTopic&, const AssignedPartition& partition) { return !partition.HasReplica(parts_.self); });
}

// After a kill of the link another broker leads although the partition was not reassigned yet.
std::optional<TopicPartition> LinkCopies::FirstNotGivenAway() const {
  return FirstWithout([this](const ClusterTopic& topic, const AssignedPartition& partition) {
    return partition.leader != parts_.self && partition.leader >= BrokerId{0} &&
           IsLeavingPartition(parts_.self, topic, partition);
  });
}

}  // namespace slipstream
