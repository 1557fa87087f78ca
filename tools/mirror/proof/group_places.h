// The groups of an audit: their offsets at the source, and where these lie in the copy.
#pragma once

#include <absl/status/statusor.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "audit/facts.h"
#include "session/admin/admin.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

struct GroupsAtSource {
  // kNotFound: the user has named the group, and the source has no offsets of it.
  std::map<std::string, absl::StatusOr<std::map<TopicPartition, Offset>>> offsets;
  absl::Status incomplete;      // why groups may be missing
  absl::Status target_failure;  // why hidden groups that only the target shows may be missing

  absl::Status FindRetriableError() const;           // OK: another try would have the same errors
  absl::Status CheckListing(Promise promise) const;  // returns the value for AuditFacts::groups_listed
};

// Reads the groups that the patterns select. One that the source hides has an error, if the user has named it or a
// mirror has carried it into these topics. Creates no topic of offsets. All arguments outlive the call.
asio::awaitable<GroupsAtSource> ReadGroupsAtSource(asio::io_context& io, Admin& source, Admin& target,
                                                   const MirrorConfig& config, const MirroredTopics& topics);
// The last step of ReadGroupsAtSource: adds the named and the hidden groups that `found` lacks, each with its error.
asio::awaitable<void> AddUnlistedGroups(asio::io_context& io, Admin& source, Admin& target, const MirrorConfig& config,
                                        const MirroredTopics& topics, GroupsAtSource& found);

// Adds the groups that have offsets in the partitions of `facts`, or that are named, still without places. Pure.
void AddGroups(const GroupsAtSource& source, const MirrorConfig& config, AuditFacts& facts);

// An offset of a group at the copy that lies within bounds which differ. It points into the facts.
struct OpenPlace {
  const TopicFacts* topic;
  GroupFacts* group;
  AuditedOffset* offset;
  Offset source;
};

// Gives each offset its place by the notes. The copy must have reached what the source had `earlier`, and must not be
// beyond what it had `later`, after the copy was asked. `same_offsets`: topics whose copies have the source's offsets.
// Pure. REQUIRES: AddGroups had `earlier`, and both sides were asked since.
std::vector<OpenPlace> PlaceGroups(const GroupsAtSource& earlier, const GroupsAtSource& later,
                                   const std::set<std::string>& same_offsets, AuditFacts& facts);
// Returns true if a group is after the lower bound of its place, which newer commits at the source may explain.
bool MayBeAhead(const AuditFacts& facts);

}  // namespace slipstream
