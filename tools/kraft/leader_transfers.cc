#include "tools/kraft/leader_transfers.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <utility>

#include "log/base/topic_partition.h"

namespace slipstream {
namespace {

constexpr size_t kTransfersMax = 2'000;  // in one round: a controller refuses requests that need over 10,000 records

}  // namespace

bool TransferPlanner::MayTakeOver(const AssignedPartition& partition, BrokerId replica,
                                  const ClusterImage& image) const {
  if (replica == self_) return false;
  if (IsInternalTopic(partition.partition.topic)) return KindOf(replica, image, facts_) != BrokerKind::kSlipstream;
  const auto broker = image.brokers().find(replica);
  return broker == image.brokers().end() || !broker->second.is_standby;
}

// Two brokers that reorder a coordinator's partition by different knowledge would undo each other's work for ever.
bool TransferPlanner::MustWait(const AssignedPartition& partition, const ClusterImage& image) const {
  if (!IsInternalTopic(partition.partition.topic)) return false;
  if (partition.leader != self_ && KindOf(partition.leader, image, facts_) == BrokerKind::kSlipstream) return true;

  const auto is_able_kafka = [&](BrokerId replica) {
    return KindOf(replica, image, facts_) == BrokerKind::kKafka && CanLeadNow(partition, replica, image);
  };
  if (partition.leader == self_ && std::ranges::any_of(partition.replicas, is_able_kafka)) return false;
  return std::ranges::any_of(partition.replicas, [&](BrokerId replica) {
    return replica != self_ && image.IsAlive(replica) && KindOf(replica, image, facts_) == BrokerKind::kUnknown;
  });
}

bool TransferPlanner::CanLeadNow(const AssignedPartition& partition, BrokerId replica,
                                 const ClusterImage& image) const {
  return MayTakeOver(partition, replica, image) && image.IsAlive(replica) &&
         absl::c_linear_search(partition.isr, replica);
}

// Its groups or transactions have no coordinator then.
bool TransferPlanner::IsStranded(const AssignedPartition& partition, const ClusterImage& image) const {
  const auto will_take_over = [&](BrokerId replica) {
    return MayTakeOver(partition, replica, image) && image.IsAlive(replica);
  };
  return IsInternalTopic(partition.partition.topic) && partition.leader == self_ &&
         std::ranges::none_of(partition.replicas, will_take_over);
}

std::vector<BrokerId> TransferPlanner::WithKafkaInOwnPlace(const AssignedPartition& partition,
                                                           const ClusterImage& image) const {
  std::vector<BrokerId> others = LiveBrokerIds(image, self_), replicas = partition.replicas;
  std::erase_if(others, [&](BrokerId other) { return KindOf(other, image, facts_) != BrokerKind::kKafka; });
  if (others.empty()) return replicas;

  std::erase(replicas, self_);
  replicas.insert(replicas.begin(), others[static_cast<size_t>(partition.partition.partition) % others.size()]);
  return replicas;
}

std::optional<TopicPartition> TransferPlanner::FindFragile(const ClusterImage& image) const {
  if (facts_.brokers.size() < 2) return std::nullopt;

  for (const auto& [id, topic] : image.topics()) {
    if (!IsInternalTopic(topic.name)) continue;
    for (const auto& numbered : topic.partitions) {
      const AssignedPartition& partition = numbered.second;
      const auto may_take_over = [&](BrokerId replica) { return MayTakeOver(partition, replica, image); };
      const bool is_settled = partition.HasReplica(self_) && !topic.IsReassigned(numbered.first);
      if (is_settled && std::ranges::count_if(partition.replicas, may_take_over) == 1) return partition.partition;
    }
  }
  return std::nullopt;
}

std::vector<BrokerId> TransferPlanner::WantedReplicas(const AssignedPartition& partition, const ClusterImage& image) {
  const bool is_internal = IsInternalTopic(partition.partition.topic), leads = partition.leader == self_;
  const auto may_take_over = [&](BrokerId replica) { return MayTakeOver(partition, replica, image); };
  if (const auto detour = detours_.find(partition.partition); detour != detours_.end() && !leads) {
    if (partition.replicas == detour->second.for_election) return detour->second.afterwards;
    detours_.erase(detour);  // it is over, or somebody else has set the replicas since
  }
  const auto can_lead = [&](BrokerId replica) { return CanLeadNow(partition, replica, image); };
  std::vector<BrokerId> replicas = partition.replicas;
  if (is_internal || replicas.front() == self_) std::ranges::stable_partition(replicas, may_take_over);
  if (!leads || can_lead(replicas.front())) return replicas;
  const auto able = std::ranges::find_if(replicas, can_lead);
  if (able == replicas.end()) return replicas;
  Detour& detour = detours_[partition.partition];
  if (detour.for_election != partition.replicas) detour.afterwards = replicas;
  std::rotate(replicas.begin(), able, able + 1);
  detour.for_election = replicas;
  return replicas;
}

// Returns true until another broker leads and a detour is undone.
bool TransferPlanner::GivesWayAsUnfit(const AssignedPartition& partition, const ClusterImage& image, TimePoint now) {
  const TopicPartition& name = partition.partition;
  const bool leads = partition.leader == self_;
  if (!leads && detours_.contains(name)) return true;

  const auto last = unfit_transfers_.find(name);
  if (last != unfit_transfers_.end()) {
    // Leadership may have gone and come back between two plans.
    UnfitTransfer& transfer = last->second;
    transfer.is_over |= !leads || partition.leader_epoch.value - transfer.leader_epoch.value >= 2;
    return !transfer.is_over;
  }

  const auto can_lead = [&](BrokerId replica) { return CanLeadNow(partition, replica, image); };
  if (!leads || !unfit_.contains(name) || std::ranges::none_of(partition.replicas, can_lead)) return false;
  unfit_transfers_[name] = {.began = now, .leader_epoch = partition.leader_epoch};
  return true;
}

LeaderTransfers TransferPlanner::Plan(const ClusterImage& image, TimePoint now) {
  LeaderTransfers transfers;
  transfers.elect.election_type = ElectionType::kPreferred;
  transfers.elect.topic_partitions.emplace();
  std::map<TopicPartition, TimePoint> stranded_before = std::exchange(stranded_since_, {});
  if (LiveBrokerIds(image, self_).empty()) return transfers;
  std::erase_if(detours_, [&](const auto& detour) { return image.Find(detour.first) == nullptr; });
  std::erase_if(unfit_transfers_, [&](const auto& last) { return now - last.second.began >= kUnfitGivesWayEvery; });
  const bool may_be_unfit = has_unfit() || !unfit_transfers_.empty();
  size_t count = 0;
  for (const auto& [id, topic] : image.topics()) {
    const bool never_leads = is_standby_ || IsInternalTopic(topic.name);
    if (!never_leads && !may_be_unfit) continue;
    ReassignableTopic reassigned{.name = topic.name, .partitions = {}};
    ElectLeadersTopic elected{.topic = topic.name, .partitions = {}};
    for (const auto& [number, partition] : topic.partitions) {
      if (count == kTransfersMax || !partition.HasReplica(self_) || topic.IsReassigned(number)) continue;
      if (MustWait(partition, image) || !(never_leads || GivesWayAsUnfit(partition, image, now))) continue;

      std::vector<BrokerId> wanted = WantedReplicas(partition, image);
      if (IsStranded(partition, image)) {
        const TimePoint since = stranded_before.try_emplace(partition.partition, now).first->second;
        stranded_since_[partition.partition] = since;
        const bool has_kafka = std::ranges::any_of(
            partition.replicas, [&](BrokerId replica) { return MayTakeOver(partition, replica, image); });
        if (has_kafka && now - since < kRestartMax)
          transfers.awaits_kafka = true;
        else if (wanted = WithKafkaInOwnPlace(partition, image); wanted != partition.replicas)
          transfers.given_away.push_back(partition.partition);
      }

      if (wanted != partition.replicas)
        reassigned.partitions.push_back({number, std::move(wanted)});
      else if (partition.leader == self_ && CanLeadNow(partition, partition.replicas.front(), image))
        elected.partitions.push_back(number);
      else
        continue;
      ++count;
    }
    if (!reassigned.partitions.empty()) transfers.reassign.topics.push_back(std::move(reassigned));
    if (!elected.partitions.empty()) transfers.elect.topic_partitions->push_back(std::move(elected));
  }
  return transfers;
}

}  // namespace slipstream
