// Chooses partitions as the Java producer does, so that records with one key share a partition, whichever client wrote
// them.
#pragma once

#include <cstdint>
#include <random>
#include <vector>

#include "log/base/bytes.h"

namespace slipstream {

// Returns the 32-bit hash that Kafka's clients use for keys.
int32_t Murmur2(ByteSpan bytes);
// Returns the partition of a key. REQUIRES: partitions > 0.
int32_t PartitionOfKey(ByteSpan key, int32_t partitions);

// The partition for records without a key: it stays the same until it has got a batch's worth of bytes, so that batches
// are full, and then another one is chosen at random (KIP-794).
class StickyPartition {
 public:
  explicit StickyPartition(uint32_t seed) : random_(seed) {}

  // Returns the partition for `bytes` more. `candidates`: those that have a leader. REQUIRES: there are some.
  int32_t Add(size_t bytes, const std::vector<int32_t>& candidates);
  // A record does not fit the partition's open batch. Moves to another partition if this one has got `share` bytes.
  // Returns true if it did; the next Add then counts for the new one.
  bool MoveOn(size_t share, const std::vector<int32_t>& candidates);

 private:
  void Choose(const std::vector<int32_t>& candidates);

  std::minstd_rand random_;
  int32_t partition_ = -1;
  size_t bytes_ = 0;  // since it was chosen
};

}  // namespace slipstream
