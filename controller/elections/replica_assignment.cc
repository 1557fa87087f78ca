#include "controller/elections/replica_assignment.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

namespace slipstream {

std::vector<std::vector<BrokerId>> SpreadReplicas(const std::vector<BrokerId>& brokers, int32_t first, int32_t end,
                                                  int16_t factor) {
  std::vector<std::vector<BrokerId>> assignments;
  for (int32_t partition = first; partition < end; ++partition) {
    std::vector<BrokerId>& replicas = assignments.emplace_back();
    for (int16_t i = 0; i < factor; ++i)
      replicas.push_back(brokers[static_cast<size_t>(partition + i + 1) % brokers.size()]);
  }
  return assignments;
}

ApiError CheckReplicas(const std::vector<BrokerId>& replicas, const std::vector<BrokerId>& alive) {
  constexpr KafkaError kInvalid = KafkaError::kInvalidReplicaAssignment;
  if (replicas.empty()) return {kInvalid, "a partition needs a replica"};
  if (std::set<BrokerId>(replicas.begin(), replicas.end()).size() != replicas.size())
    return {kInvalid, "a broker is named twice"};
  for (const BrokerId broker : replicas)
    if (std::ranges::find(alive, broker) == alive.end())
      return {kInvalid, absl::StrCat("broker ", broker.value, " is not alive")};
  return {};
}

}  // namespace slipstream
