// The metrics of the fetchers as JSON.
#pragma once

#include <nlohmann/json.hpp>

#include "fetcher/fetcher_metrics.h"
#include "fetcher/follow_notice.h"
#include "fetcher/partition_snapshot.h"

namespace slipstream {

nlohmann::json ToJson(const FetcherMetrics& metrics);
nlohmann::json ToJson(const FollowNotice& notice);
nlohmann::json ToJson(const PartitionSnapshot& partition);
// Null if the lag of some partition is unknown: 0 would say that all have caught up.
nlohmann::json LagToJson(int64_t lag, size_t unknown);

}  // namespace slipstream
