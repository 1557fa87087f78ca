// Where a copy begins or goes on if the logs do not tell: what the user says with --start-at.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "log/base/topic_partition.h"

namespace slipstream {

enum class StartPlace : uint8_t {
  kBeginning,
  kEnd,
  kOffset,
  kTime,
  kCommonEnd,  // where both logs are alike last; only an answer to questions
};

struct StartAt {
  std::string name;  // of a partition or topic of the source; "": all
  StartPlace place = StartPlace::kBeginning;
  int64_t value = 0;  // an offset, or milliseconds since 1970
};

// Returns what was said last about where the partition begins, or else about its topic, or else about all; nullptr:
// nothing.
inline const StartAt* FindStart(const std::vector<StartAt>& all, const TopicPartition& partition) {
  for (const std::string& name : {partition.ToString(), partition.topic, std::string()})
    for (auto start = all.rbegin(); start != all.rend(); ++start)
      if (start->name == name && start->place != StartPlace::kCommonEnd) return &*start;
  return nullptr;
}

// Returns the common-end that was said for the partition, its topic or all; nullptr: none was.
inline const StartAt* FindCommonEnd(const std::vector<StartAt>& all, const TopicPartition& partition) {
  for (const StartAt& start : all)
    if (start.place == StartPlace::kCommonEnd &&
        (start.name.empty() || start.name == partition.topic || start.name == partition.ToString()))
      return &start;
  return nullptr;
}

}  // namespace slipstream
