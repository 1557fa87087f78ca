// Kafka's numbers as separate types, so that an offset cannot be confused with a file position or an epoch.
#pragma once

#include <compare>
#include <cstdint>
#include <utility>

namespace slipstream {

// A record's offset in a partition. -1: unknown.
struct Offset {
  int64_t value = -1;
  auto operator<=>(const Offset&) const = default;
  friend Offset operator+(Offset offset, int64_t count) { return {offset.value + count}; }
  friend int64_t operator-(Offset left, Offset right) { return left.value - right.value; }
};

// The number of a partition's leader election; grows with each. -1: unknown.
struct LeaderEpoch {
  int32_t value = -1;
  auto operator<=>(const LeaderEpoch&) const = default;
};

// A position in a file, in bytes.
struct FilePosition {
  uint64_t value = 0;
  auto operator<=>(const FilePosition&) const = default;
  friend FilePosition operator+(FilePosition position, uint64_t bytes) { return {position.value + bytes}; }
};

// Milliseconds since 1970, as in records. -1: none.
struct Timestamp {
  int64_t value = -1;
  auto operator<=>(const Timestamp&) const = default;
};

// A broker's id. -1: none.
struct BrokerId {
  int32_t value = -1;
  auto operator<=>(const BrokerId&) const = default;
  template <typename H>
  friend H AbslHashValue(H h, const BrokerId& id) {
    return H::combine(std::move(h), id.value);
  }
};

// A leader epoch and where it ends (or, in the leader epoch cache, starts).
struct EpochEndOffset {
  LeaderEpoch leader_epoch;
  Offset end_offset;
  auto operator<=>(const EpochEndOffset&) const = default;
};

}  // namespace slipstream
