// Decides which groups of the source a mirror copies, whether the metadata of a committed offset is still true at other
// offsets, and what a coordinator means when it refuses a commit. Pure.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/escaping.h>
#include <absl/strings/match.h>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "log/status.h"
#include "mirror/mirror_config.h"
#include "mirror/position/checkpoint_store.h"
#include "session/wire/kafka_error.h"
#include "session/wire/messages/list_groups.h"

namespace slipstream {

// Returns false for groups that have no committed offsets, such as share groups and the workers of Kafka Connect.
inline bool CommitsOffsets(const ListedGroup& group) {
  return group.protocol_type.empty() || group.protocol_type == "consumer" || group.protocol_type == "streams";
}
// Each cluster has its own.
inline bool IsGroupOfMirrors(const ListedGroup& group) { return absl::StartsWith(group.group_id, kMirrorGroups); }

// Returns true for a group of consumers. It is copied if the patterns select it too.
inline bool MayBeCopied(const ListedGroup& group) { return CommitsOffsets(group) && !IsGroupOfMirrors(group); }

// Errors are those of TopicPatterns::Matches.
inline absl::StatusOr<bool> IsCopiedGroup(const ListedGroup& group, const MirrorConfig& config) {
  if (!MayBeCopied(group)) return false;
  SLIP_ASSIGN_OR_RETURN(const bool is_included, config.groups.Matches(group.group_id));
  SLIP_ASSIGN_OR_RETURN(const bool is_excluded, config.groups_exclude.Matches(group.group_id));
  return is_included && !is_excluded;
}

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
