// Offsets that a group has at the copy, for partitions of which it has none at the source. Somebody has deleted them
// there, or they have expired. A consumer that would begin again at the source would then skip records at the copy.
//
// Call these in their order, when the other facts are complete. All arguments outlive the calls.
#pragma once

#include <set>
#include <string>
#include <utility>

#include "audit/audited_cluster.h"
#include "audit/facts.h"
#include "session/admin/admin.h"
#include "tools/mirror/proof/group_places.h"

namespace slipstream {

struct GroupsAtCopy {
  GroupsAtSource groups;
  // Offsets that a consumer may have committed at the copy. They count only if the source has their group too.
  std::set<std::pair<std::string, TopicPartition>> of_consumers;
};

asio::awaitable<GroupsAtCopy> ReadGroupsAtCopy(AuditedCluster& copy, const Admin::GroupFilter& is_wanted);
// Pure.
std::set<std::string> FindGroupsWithLeftovers(const GroupsAtCopy& at_copy, const AuditFacts& facts);
// Reads these groups at the source, since a first commit may have been copied meanwhile. The result has no offsets for
// a group that the source lacks, and leaves out one that it forbids.
asio::awaitable<GroupsAtSource> ReadGroupsAgain(AuditedCluster& source, const std::set<std::string>& names);
// Adds the leftovers of the groups in `at_source`. Returns the groups that this adds although the source has no offset
// of them in any topic. Pure.
std::set<std::string> AddLeftovers(const GroupsAtCopy& at_copy, const GroupsAtSource& at_source, AuditFacts& facts);

}  // namespace slipstream
