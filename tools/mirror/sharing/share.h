// The partitions of one mirror of a group, in the form in which the members exchange them. Plain data.
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>

#include "log/base/topic_partition.h"

namespace slipstream {

// Stands for a partition: 48 bits of a hash of its topic, plus its index. The coordinator stores all messages of a
// group in one record of 1 MB, which has no room for names. Partitions with the same key stay together.
using ShareKey = uint64_t;
ShareKey ShareKeyOf(const TopicPartition& partition);

// Below this many bytes per second a partition is quiet: it has no load, and is only counted.
inline constexpr int64_t kBusyLoadMin = 16 << 10;

struct SharedPartition {
  int64_t load = 0;     // bytes per second
  bool is_held = true;  // false: the member gets it once another one has handed it over
  bool operator==(const SharedPartition&) const = default;
};
using Share = absl::btree_map<ShareKey, SharedPartition>;

}  // namespace slipstream
