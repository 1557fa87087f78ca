// The bounds of the numbers in FetcherConfig and FollowConfig.
#pragma once

#include "log/base/bounded_setting.h"
#include "session/wire/messages/fetch.h"

namespace slipstream::bounded {

inline constexpr BoundedSetting kReplicaId{"replica.id", {-1, INT32_MAX}};
inline constexpr BoundedSetting kNumReplicaFetchers{"num.replica.fetchers", {1, 64}};
inline constexpr BoundedSetting kReplicaFetchMinBytes{"replica.fetch.min.bytes", {0, INT32_MAX}};
inline constexpr BoundedSetting kReplicaFetchMaxBytes{"replica.fetch.max.bytes", {1024, 1 << 30}};
inline constexpr BoundedSetting kReplicaFetchResponseMaxBytes{"replica.fetch.response.max.bytes", {1024, 1 << 30}};
inline constexpr BoundedSetting kReplicaFetchWaitMaxMs{"replica.fetch.wait.max.ms", {0, 5 * SettingBounds::kMinute}};
inline constexpr BoundedSetting kReplicaFetchBackoffMs{"replica.fetch.backoff.ms", {0, 5 * SettingBounds::kMinute}};
inline constexpr BoundedSetting kLogRetentionCheckIntervalMs{"log.retention.check.interval.ms",
                                                             {1, INT64_MAX / 1'000'000}};
inline constexpr BoundedSetting kFailedPartitionBackoffMaxMs{"failed.partition.backoff.max.ms",
                                                             {1, SettingBounds::kHour}};
inline constexpr BoundedSetting kFetchVersionMax{"fetch.version.max",
                                                 {FetchRequest::kVersionMin, FetchRequest::kVersionMax}};
inline constexpr BoundedSetting kNumReplicaAlterLogDirsThreads{"num.replica.alter.log.dirs.threads", {1, 64}};
inline constexpr BoundedSetting kReplicaHighWatermarkCheckpointIntervalMs{
    "replica.high.watermark.checkpoint.interval.ms", {10, SettingBounds::kHour}};

}  // namespace slipstream::bounded
