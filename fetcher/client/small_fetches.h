// How a command without room still learns where the partitions of its Consumer end.
#pragma once

#include <chrono>
#include <cstddef>

namespace slipstream {

// With ConsumerConfig::shares_responses, WaitForRoom may return without room after this time. The next fetch then has
// kOnlyEndsBytes as its ResponseMemory::asked_bytes, and brings the ends and at most one batch. A fixed source, whose
// ends do not change, gets no such fetch.
inline constexpr std::chrono::seconds kEndsAgeMax{2};
inline constexpr size_t kOnlyEndsBytes = 1;

}  // namespace slipstream
