#include "mirror/groups/group_members.h"

#include <vector>

#include "log/status.h"
#include "session/reopening_connection.h"
#include "session/wire/messages/describe_groups.h"

namespace slipstream {
namespace {

// For brokers before Kafka 2.6, whose list of groups has no states.
asio::awaitable<absl::StatusOr<bool>> HasMembers(Admin& admin, std::string group) {
  DescribeGroupsRequest request;
  request.groups.push_back(group);
  DescribeGroupsResponse response;
  SLIP_CO_RETURN_IF_ERROR(co_await CallVia(admin.CoordinatorOf(group), request, response));
  co_return !response.groups.empty() && !response.groups.front().members.empty();
}

}  // namespace

asio::awaitable<absl::StatusOr<std::set<std::string>>> FindGroupsWithMembers(Admin& cluster,
                                                                             std::set<std::string> groups) {
  std::set<std::string> with_members;
  const Admin::GroupFilter lacks_state = [&](const ListedGroup& group) -> absl::StatusOr<bool> {
    if (!groups.contains(group.group_id)) return false;
    const std::string& state = group.group_state;
    if (!state.empty() && state != "Empty" && state != "Dead") with_members.insert(group.group_id);
    return state.empty();
  };
  const std::vector<BrokerId> brokers = cluster.LiveBrokers();
  for (const BrokerId broker : brokers) {
    SLIP_CO_ASSIGN_OR_RETURN(const auto unknown, co_await cluster.ListGroups(broker, lacks_state));
    for (const std::string& group : unknown) {
      SLIP_CO_ASSIGN_OR_RETURN(const bool has_members, co_await HasMembers(cluster, group));
      if (has_members) with_members.insert(group);
    }
  }
  co_return with_members;
}

}  // namespace slipstream
