#include "session/producer/partitioner.h"

#include <algorithm>
#include <limits>

#include "log/base/check.h"

namespace slipstream {

int32_t Murmur2(ByteSpan bytes) {
  constexpr uint32_t kSeed = 0x9747b28c, kMultiplier = 0x5bd1e995;
  constexpr int kShift = 24;
  const auto byte = [&](size_t at) { return static_cast<uint32_t>(bytes[at]); };
  uint32_t hash = kSeed ^ static_cast<uint32_t>(bytes.size());
  size_t at = 0;
  for (; at + 4 <= bytes.size(); at += 4) {
    uint32_t word = byte(at) | byte(at + 1) << 8 | byte(at + 2) << 16 | byte(at + 3) << 24;
    word *= kMultiplier;
    word ^= word >> kShift;
    word *= kMultiplier;
    hash = (hash * kMultiplier) ^ word;
  }
  if (at < bytes.size()) {
    for (size_t i = bytes.size(); i > at; --i) hash ^= byte(i - 1) << (8 * (i - 1 - at));
    hash *= kMultiplier;
  }
  hash ^= hash >> 13;
  hash *= kMultiplier;
  hash ^= hash >> 15;
  return static_cast<int32_t>(hash);
}

int32_t PartitionOfKey(ByteSpan key, int32_t partitions) {
  SLIP_CHECK_GT(partitions, 0);
  return (Murmur2(key) & std::numeric_limits<int32_t>::max()) % partitions;
}

int32_t StickyPartition::Add(size_t bytes, const std::vector<int32_t>& candidates) {
  if (std::ranges::find(candidates, partition_) == candidates.end()) Choose(candidates);
  bytes_ += bytes;
  return partition_;
}

bool StickyPartition::MoveOn(size_t share, const std::vector<int32_t>& candidates) {
  if (bytes_ < share || candidates.size() < 2) return false;
  Choose(candidates);
  return true;
}

// Chooses any but the current one.
void StickyPartition::Choose(const std::vector<int32_t>& candidates) {
  SLIP_CHECK(!candidates.empty());
  size_t chosen = random_() % candidates.size();
  if (candidates[chosen] == partition_) chosen = (chosen + 1) % candidates.size();
  partition_ = candidates[chosen];
  bytes_ = 0;
}

}  // namespace slipstream
