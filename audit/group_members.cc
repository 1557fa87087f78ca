#include "audit/group_members.h"

#include "log/status.h"

namespace slipstream {

asio::awaitable<absl::StatusOr<std::set<std::string>>> FindGroupsWithMembers(Admin& cluster,
                                                                             std::set<std::string> groups) {
  std::set<std::string> with_members;
  const Admin::GroupFilter lacks_state = [&](const ListedGroup& group) -> absl::StatusOr<bool> {
    if (!groups.contains(group.group_id)) return false;
    const std::string& state = group.group_state;
    if (!state.empty() && state != "Empty" && state != "Dead") with_members.insert(group.group_id);
    return state.empty() && !group.protocol_type.empty();  // members give it a type
  };
  const GroupsOfCluster unknown = co_await cluster.ListGroups(lacks_state);
  SLIP_CO_RETURN_IF_ERROR(unknown.incomplete);
  for (const std::string& group : unknown.ids) {  // before Kafka 2.6 the list has no states
    SLIP_CO_ASSIGN_OR_RETURN(const bool has_members, co_await cluster.HasMembers(group));
    if (has_members) with_members.insert(group);
  }
  co_return with_members;
}

}  // namespace slipstream
