// Rounds byte counts and file positions to blocks.
#pragma once

#include <cstdint>

namespace slipstream {

constexpr uint64_t RoundDown(uint64_t value, uint64_t to) { return value - value % to; }
constexpr uint64_t RoundUp(uint64_t value, uint64_t to) { return RoundDown(value + to - 1, to); }

}  // namespace slipstream
