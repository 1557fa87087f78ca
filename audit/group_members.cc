#include "audit/group_members.h"

#include <utility>
#include <vector>

#include "log/base/status.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/request_parts.h"
#include "session/wire/messages/describe_groups.h"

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
  if (unknown.ids.empty()) co_return with_members;
  const auto describe =
      [&](BrokerId broker) -> asio::awaitable<absl::Status> {  // before Kafka 2.6 the list has no states
    SLIP_CO_ASSIGN_OR_RETURN(std::vector<std::string> ids, co_await cluster.ListGroups(broker, lacks_state));
    std::vector<std::vector<std::string>> parts = DivideAmongRequests(std::move(ids));
    for (std::vector<std::string>& some : parts) {
      DescribeGroupsRequest request;
      request.groups = std::move(some);
      DescribeGroupsResponse response;
      SLIP_CO_RETURN_IF_ERROR(co_await CallVia(cluster.ConnectTo(broker), request, response));
      for (const DescribedGroup& group : response.groups) {
        if (!group.members.empty()) with_members.insert(group.group_id);
        if (group.error_code != KafkaError::kGroupIdNotFound)
          SLIP_CO_RETURN_IF_ERROR(cluster.GroupRefusal(group.group_id, "describing a group", group.error_code));
      }
    }
    co_return absl::OkStatus();
  };
  SLIP_CO_RETURN_IF_ERROR(co_await AskAtOnce(cluster.io(), cluster.LiveBrokers(), describe));
  co_return with_members;
}

}  // namespace slipstream
