// Estimates how much a mirror has to copy. Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "tools/mirror/mirror_config.h"
#include "tools/mirror/plan/moved_topic.h"

namespace slipstream {

// Bytes are counted as the source stores them, for one replica.
struct FirstCopy {
  int64_t bytes = 0, offsets = 0;  // at the source
  int64_t bytes_left = 0;          // without those that the target has, or that --start-at leaves out
  size_t partitions_left = 0;
  TopicPartition largest;  // of those
  int64_t largest_bytes = 0;
  size_t estimated_partitions = 0;  // whose size is only known from samples
  size_t unknown_partitions = 0;    // that are not counted
};

FirstCopy MeasureFirstCopy(const std::vector<MovedTopic>& topics, const std::vector<StartAt>& start_at);

}  // namespace slipstream
