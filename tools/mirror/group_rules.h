// Decides which groups of the source a mirror copies. Pure.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/match.h>

#include "log/base/status.h"
#include "session/wire/messages/list_groups.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/position/checkpoint_store.h"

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

}  // namespace slipstream
