// The bounds of the numbers in ProducerConfig.
#pragma once

#include "log/base/bounded_setting.h"

namespace slipstream::bounded {

inline constexpr BoundedSetting kMaxInFlightRequestsPerConnection{"max.in.flight.requests.per.connection", {1, 1'000}};
inline constexpr BoundedSetting kRetries{"retries", {0, INT32_MAX}};
inline constexpr BoundedSetting kRetryBackoffMs{"retry.backoff.ms", {0, SettingBounds::kDay}};
inline constexpr BoundedSetting kRetryBackoffMaxMs{"retry.backoff.max.ms", {0, SettingBounds::kDay}};
inline constexpr BoundedSetting kLingerMs{"linger.ms", {0, SettingBounds::kDay}};
inline constexpr BoundedSetting kDeliveryTimeoutMs{"delivery.timeout.ms", {1, 365 * SettingBounds::kDay}};
inline constexpr BoundedSetting kMaxBlockMs{"max.block.ms", {0, 365 * SettingBounds::kDay}};
inline constexpr BoundedSetting kBatchSize{"batch.size", {0, 1 << 30}};
inline constexpr BoundedSetting kMaxRequestSize{"max.request.size", {1, 1 << 30}};
inline constexpr BoundedSetting kBufferMemory{"buffer.memory", {1'024, int64_t{1} << 40}};
inline constexpr BoundedSetting kTransactionTimeoutMs{"transaction.timeout.ms", {1, SettingBounds::kDay}};

}  // namespace slipstream::bounded
