// The name of a partition, and the directory names made of it (LOG-33, LOG-34).
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <compare>
#include <cstdint>
#include <string>
#include <utility>

namespace slipstream {

struct TopicPartition {
  std::string topic;
  int32_t partition = 0;

  auto operator<=>(const TopicPartition&) const = default;
  // Returns "topic-partition", which is also the name of the partition's directory.
  std::string ToString() const;

  template <typename H>
  friend H AbslHashValue(H h, const TopicPartition& tp) {
    return H::combine(std::move(h), tp.topic, tp.partition);
  }
};

// Checks a topic name by Kafka's rule: 1-249 characters of [A-Za-z0-9._-], and neither "." nor "..". Call it for every
// name from a peer before you use it in a path.
absl::Status ValidateTopicName(absl::string_view topic);

// Returns true for Kafka's own topics, which hold the state of groups, transactions and share groups.
bool IsInternalTopic(absl::string_view topic);

// Parses a directory name; splits it at the last hyphen. kInvalidArgument names the directory and what is wrong.
absl::StatusOr<TopicPartition> ParsePartitionDirectoryName(absl::string_view name);

}  // namespace slipstream
