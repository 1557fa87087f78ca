// What the tests of throttles share: a replica, a throttled and a free partition, and points in time.
#pragma once

#include <chrono>
#include <cstdint>

#include "log/base/offset.h"
#include "log/base/topic_partition.h"

namespace slipstream {

inline constexpr BrokerId kSelf{1};
inline const TopicPartition kListed{"listed", 0}, kOther{"other", 0};

using TimePoint = std::chrono::steady_clock::time_point;
inline TimePoint At(int64_t ms) { return TimePoint(std::chrono::milliseconds(ms)); }

}  // namespace slipstream
