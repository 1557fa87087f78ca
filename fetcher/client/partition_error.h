// Errors that name their partition. The name and the rest are also attached as values, so that a caller can add the
// name only once, or word it in its own way.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/cord.h>
#include <absl/strings/str_cat.h>

#include <string>

#include "log/base/topic_partition.h"
#include "log/base/trouble.h"
#include "session/wire/error_status.h"

namespace slipstream {

// Returns the key of the payload that has the message without this partition's name.
inline std::string PartitionPayloadOf(const TopicPartition& partition) {
  return absl::StrCat("slipstream/partition/", partition.ToString());
}

// Puts the partition's name in front, unless an earlier call has: "orders-0: wrong CRC". OK stays OK.
inline absl::Status NamePartition(const absl::Status& error, const TopicPartition& partition,
                                  absl::string_view separator = ": ") {
  if (error.ok() || error.GetPayload(PartitionPayloadOf(partition))) return error;

  absl::Status named = Restate(error, error.code(), absl::StrCat(partition.ToString(), separator, error.message()));
  named.SetPayload(PartitionPayloadOf(partition), absl::Cord(error.message()));
  return named;
}

// Returns the code and the message that NamePartition was given, without payloads. Other errors stay as they are.
inline absl::Status WithoutPartition(const absl::Status& error, const TopicPartition& partition) {
  const auto bare = error.GetPayload(PartitionPayloadOf(partition));
  return bare ? absl::Status(error.code(), std::string(*bare)) : error;
}

// Returns true if a PartitionReader has failed because the offset has left the log, as after retention.
inline bool IsOutsideLog(const absl::Status& read) { return KafkaErrorOf(read) == KafkaError::kOffsetOutOfRange; }

}  // namespace slipstream
