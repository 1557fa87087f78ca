// Decides which metadata a commit at the target carries, and what the coordinator's refusal of it means. Pure.
#pragma once

#include <absl/strings/escaping.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "session/wire/kafka_error.h"

namespace slipstream {

// Kafka Streams commits the partition's time, in base64: a version of 1 or 2, then milliseconds in eight bytes.
inline bool IsMetadataOfStreams(const std::string& metadata) {
  std::string bytes;
  return absl::Base64Unescape(metadata, &bytes) && bytes.size() >= 9 && (bytes[0] == 1 || bytes[0] == 2) &&
         bytes[1] == bytes[2] && (bytes[1] == '\0' || bytes[1] == '\xff');
}

// Some consumers keep distances from the offset there, so unknown metadata moves only if these stay the same.
inline std::string MetadataAtTarget(const std::string& metadata, bool keeps_distances) {
  return keeps_distances || IsMetadataOfStreams(metadata) ? metadata : "";
}

// Returns 0 for a commit without metadata.
inline uint32_t HashOfMetadata(const std::optional<std::string>& metadata) {
  return !metadata || metadata->empty() ? 0 : static_cast<uint32_t>(std::hash<std::string>()(*metadata));
}

// Returns true if the group has members: only they may commit then.
inline bool IsForMembersOnly(KafkaError error) {
  return error == KafkaError::kUnknownMemberId || error == KafkaError::kIllegalGeneration ||
         error == KafkaError::kRebalanceInProgress;
}

}  // namespace slipstream
