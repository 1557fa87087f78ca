#include "kraft/coordinator_moves.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "log/topic_partition.h"

namespace slipstream {
namespace {

bool CanLead(const AssignedPartition& partition, BrokerId replica, const ClusterImage& image) {
  return image.IsAlive(replica) && std::ranges::find(partition.isr, replica) != partition.isr.end();
}

// Returns the order of replicas in which this broker is last, and one that can lead now is first. If this broker is the
// only replica, another one takes its place.
std::vector<BrokerId> WithOthersFirst(const AssignedPartition& partition, BrokerId self, const ClusterImage& image,
                                      const std::vector<BrokerId>& others) {
  if (partition.replicas.size() == 1)
    return {others[static_cast<size_t>(partition.partition.partition) % others.size()]};
  std::vector<BrokerId> replicas = partition.replicas;
  std::ranges::stable_partition(replicas, [self](BrokerId replica) { return replica != self; });
  const auto can_lead = [&](BrokerId replica) { return replica != self && CanLead(partition, replica, image); };
  if (partition.leader == self && !can_lead(replicas.front()))
    if (const auto able = std::ranges::find_if(replicas, can_lead); able != replicas.end())
      std::rotate(replicas.begin(), able, able + 1);
  return replicas;
}

}  // namespace

CoordinatorMoves MoveCoordinators(const ClusterImage& image, BrokerId self) {
  CoordinatorMoves moves;
  moves.elect.election_type = ElectionType::kPreferred;
  moves.elect.topic_partitions.emplace();
  const std::vector<BrokerId> others = LiveBrokerIds(image, self);
  if (others.empty()) return moves;
  for (const auto& [id, topic] : image.topics()) {
    if (!IsInternalTopic(topic.name)) continue;
    ReassignableTopic reassigned{.name = topic.name, .partitions = {}};
    ElectLeadersTopic elected{.topic = topic.name, .partitions = {}};
    for (const auto& [number, partition] : topic.partitions) {
      if (!partition.HasReplica(self) || topic.IsReassigned(number)) continue;
      if (std::vector<BrokerId> wanted = WithOthersFirst(partition, self, image, others); wanted != partition.replicas)
        reassigned.partitions.push_back({number, std::move(wanted)});
      else if (partition.leader == self && CanLead(partition, partition.replicas.front(), image))
        elected.partitions.push_back(number);
    }
    if (!reassigned.partitions.empty()) moves.reassign.topics.push_back(std::move(reassigned));
    if (!elected.partitions.empty()) moves.elect.topic_partitions->push_back(std::move(elected));
  }
  return moves;
}

}  // namespace slipstream
