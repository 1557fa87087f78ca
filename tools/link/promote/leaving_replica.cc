#include "tools/link/promote/leaving_replica.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

bool AreAllAmong(const std::vector<BrokerId>& some, const std::vector<BrokerId>& all) {
  return std::ranges::all_of(some, [&all](BrokerId broker) { return absl::c_linear_search(all, broker); });
}

}  // namespace

LeavingReplica LeavingReplica::Of(const ClusterImage& image, const AssignedPartition& partition, BrokerId self,
                                  std::vector<BrokerId> wanted) {
  std::erase_if(wanted, [&image](BrokerId broker) { return !image.brokers().contains(broker); });
  LeavingReplica leaving{self, partition.replicas, partition.isr, {}, wanted, std::move(wanted)};
  std::erase_if(leaving.alive, [&image](BrokerId broker) { return !image.IsAlive(broker); });
  const ClusterTopic& topic = *image.FindTopic(partition.topic_id);
  if (const auto added = topic.adding.find(partition.partition.partition); added != topic.adding.end())
    leaving.adding = added->second;
  if (const auto removed = topic.removing.find(partition.partition.partition); removed != topic.removing.end())
    leaving.removing = removed->second;
  return leaving;
}

std::optional<std::vector<BrokerId>> LeavingReplica::NextReassignment() const {
  if (wanted.empty()) return std::nullopt;
  if (!absl::c_linear_search(replicas, self)) {
    if (!AreAllAmong(replicas, wanted)) return std::nullopt;  // somebody else has reassigned it since
    if (removing.empty()) return wanted;
    // An earlier request has arrived late. Only cancelling it keeps the brokers that it leaves out.
    return AreAllAmong(isr, adding) ? std::nullopt : std::optional(std::vector<BrokerId>());
  }
  // A broker that is down is added only after this one has left: the reassignment would wait for it.
  std::vector<BrokerId> for_now = wanted;
  std::erase_if(for_now, [this](BrokerId broker) {
    return !alive.empty() && !absl::c_linear_search(alive, broker) && !absl::c_linear_search(replicas, broker);
  });
  // Brokers are left out only if that completes at once, so they are missing for a moment.
  const std::vector<BrokerId>& next = !alive.empty() && AreAllAmong(alive, isr) ? alive : for_now;
  // A reassignment that adds nobody still waits for the brokers that the one before it was adding.
  if (!AreAllAmong(next, replicas) || AreAllAmong(adding, next)) return next;
  // Cancelling removes those. If only they are in sync, it would be an unclean election.
  if (AreAllAmong(isr, adding)) return std::nullopt;
  return std::vector<BrokerId>();
}

bool LeavingReplica::is_done() const {
  if (absl::c_linear_search(replicas, self)) return false;
  return !AreAllAmong(replicas, wanted) || (AreAllAmong(wanted, replicas) && removing.empty());
}

}  // namespace slipstream
