// How TopicPlacement takes this broker off partitions while other replicas may be down.
#include <absl/algorithm/container.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "log/base/status.h"
#include "tools/link/promote/leaving_replica.h"
#include "tools/link/topics/topic_placement.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kLateReassignmentMax{10};

}  // namespace

std::vector<BrokerId> TopicPlacement::ReplicasAfterLeaving(const ReplicaPlacer& placer, const ClusterTopic& topic,
                                                           const AssignedPartition& partition) const {
  std::vector<BrokerId> wanted = partition.replicas;
  if (const auto noted = linked_.wanted_replicas().find(partition.partition); noted != linked_.wanted_replicas().end())
    wanted = noted->second;
  else if (const auto removed = topic.removing.find(partition.partition.partition); removed != topic.removing.end())
    std::erase_if(wanted, [&removed](BrokerId replica) { return absl::c_linear_search(removed->second, replica); });
  wanted = placer.WithoutLinks(std::move(wanted));
  if (!placer.HasLiveHost() || std::ranges::any_of(wanted, [this](BrokerId each) { return image_.IsAlive(each); }))
    return wanted;
  // Somebody has to lead, so a live broker replaces one that is down: the last one of its own rack, if there is one.
  const size_t count = std::max<size_t>(wanted.size(), 1), turn = ReplicaPlacer::TurnOf(partition.partition);
  if (wanted.empty()) return placer.Fill(std::move(wanted), count, turn);
  const BrokerId live = placer.Fill({wanted.begin(), wanted.end() - 1}, count, turn).back();
  const auto shares_rack = [&](BrokerId each) {
    return image_.brokers().at(each).rack == image_.brokers().at(live).rack;
  };
  const auto neighbor = std::find_if(wanted.rbegin(), wanted.rend(), shares_rack);
  (neighbor == wanted.rend() ? wanted.back() : *neighbor) = live;
  return wanted;
}

absl::Status TopicPlacement::NoteMissingReplicas(const ReplicaPlacer& placer) {
  LinkedTopics::WantedReplicas noted = linked_.wanted_replicas();
  for (const auto& [first, wanted] : linked_.wanted_replicas()) {
    const ClusterTopic* const topic = first.partition == 0 ? image_.FindTopic(first.topic) : nullptr;
    if (topic == nullptr) continue;
    for (const auto& [number, partition] : topic->partitions) {
      if (partition.replicas.size() >= wanted.size() || topic->IsReassigned(number)) continue;
      std::vector<BrokerId> filled = placer.Fill(placer.WithoutLinks(partition.replicas), wanted.size(),
                                                 ReplicaPlacer::TurnOf(partition.partition));
      if (filled.size() > partition.replicas.size()) noted.try_emplace(partition.partition, std::move(filled));
    }
  }
  return linked_.SetWantedReplicas(std::move(noted));
}

asio::awaitable<absl::Status> TopicPlacement::Leave(LinkedTopics::WantedReplicas targets) {
  for (const auto& [name, wanted] : linked_.wanted_replicas()) {
    const AssignedPartition* const partition = image_.Find(name);
    // A copy may have been on its way before a restart.
    if (partition != nullptr && (!partition->HasReplica(self_) || linked_.HasCutOverBegun(name.topic)))
      targets.emplace(name, wanted);
  }
  LinkedTopics::WantedReplicas noted, next;
  std::vector<TopicPartition> done;
  for (const auto& [name, wanted] : targets) {
    if (wanted.empty()) {
      next[name] = wanted;
      continue;
    }
    const LeavingReplica leaving = LeavingReplica::Of(image_, *image_.Find(name), self_, wanted);
    std::optional<std::vector<BrokerId>> replicas = leaving.NextReassignment();
    if (linked_.wanted_replicas().contains(name) || (replicas && *replicas != leaving.wanted)) noted[name] = wanted;
    if (leaving.is_done()) done.push_back(name);
    if (replicas) next[name] = *std::move(replicas);
  }
  // First: afterwards only this file knows the brokers that were left out.
  SLIP_CO_RETURN_IF_ERROR(linked_.SetWantedReplicas(noted));
  const absl::StatusOr<std::set<std::string>> refused = co_await Reassign(std::move(next));
  const auto now = std::chrono::steady_clock::now();
  if (!refused.ok()) unconfirmed_at_ = now;
  // A late request would leave these brokers out again.
  if (unconfirmed_at_ && now - *unconfirmed_at_ < kLateReassignmentMax) co_return refused.status();
  for (const TopicPartition& name : done)
    if (!refused->contains(name.topic)) noted.erase(name);
  co_return linked_.SetWantedReplicas(std::move(noted));
}

}  // namespace slipstream
