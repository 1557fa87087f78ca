// How a command that has little room, or none, still learns where the partitions of its Consumer end.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace slipstream {

// A negative Cursor::wanted_bytes is a tighter limit: that many bytes, but at least two batches instead of ten.
constexpr int32_t WantsAtMost(int32_t bytes) { return -bytes; }
// With this one the response names the partition's end. It has one batch only if no partition before it has any.
inline constexpr int32_t kWantsOnlyEnd = WantsAtMost(1);

// With ConsumerConfig::shares_responses, WaitForRoom may return without room after this time. The next fetch then has
// kOnlyEndsBytes as its ResponseMemory::asked_bytes, and brings the ends and at most one batch. A fixed source, whose
// ends do not change, gets no such fetch.
inline constexpr std::chrono::seconds kEndsAgeMax{2};
inline constexpr size_t kOnlyEndsBytes = 1;

}  // namespace slipstream
