// Decides which brokers get the replicas of new partitions.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/requests/api_error.h"
#include "controller/controller_context.h"

namespace slipstream {

// Returns the replicas of partitions `first` to `end` - 1, the preferred leader first. Each broker leads as many as the
// others, as far as that is possible. REQUIRES: 1 <= `factor` <= number of `brokers`.
// {1, 2, 3}, 0, 2, 2: {2, 3}, {3, 1}
std::vector<std::vector<BrokerId>> SpreadReplicas(const std::vector<BrokerId>& brokers, int32_t first, int32_t end,
                                                  int16_t factor);

// Returns an error unless `replicas` are brokers of `alive`, at least one, and none twice.
ApiError CheckReplicas(const std::vector<BrokerId>& replicas, const std::vector<BrokerId>& alive);

}  // namespace slipstream
