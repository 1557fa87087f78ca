#include "tool/doctor/mirror_rights.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "log/status.h"
#include "session/admin/ask_at_once.h"
#include "session/admin/request_parts.h"
#include "session/connection.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {
namespace {

void Take(const MetadataResponseTopic& topic, const std::vector<AclOperation>& operations, TopicRights& rights) {
  const std::string name = topic.name.value_or("");
  if (topic.error_code == KafkaError::kTopicAuthorizationFailed) {
    rights.hidden.push_back(name);
  } else if (topic.error_code == KafkaError::kUnknownTopicOrPartition) {
    rights.missing.push_back(name);
  } else if (topic.topic_authorized_operations == kAuthorizedOperationsNotAsked) {
    rights.are_told = false;
  } else {
    for (const AclOperation operation : operations)  // one bit for each
      if ((topic.topic_authorized_operations >> static_cast<int>(operation) & 1) == 0)
        rights.refused[operation].push_back(name);
  }
}

}  // namespace

asio::awaitable<absl::Status> AskForRights(asio::io_context& io, ClusterClient& cluster,
                                           const std::vector<std::string>& topics, std::vector<AclOperation> operations,
                                           TopicRights& rights) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await cluster.AnyBroker());
  const auto ask = [&](const std::vector<std::string>& some) -> asio::awaitable<absl::Status> {
    MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = true;
    request.topics.emplace();
    for (const std::string& topic : some) request.topics->push_back({.topic_id = {}, .name = topic});
    MetadataResponse response;
    const absl::Status called = co_await broker->Call(request, response);
    for (const MetadataResponseTopic& topic : response.topics) Take(topic, operations, rights);
    co_return called;
  };
  co_return co_await AskAtOnce(io, DivideAmongRequests(topics, kTopicsAtOnce), ask);
}

// Any broker checks the right first, and then says that it is not the group's coordinator, or that we are no member. To
// look the coordinator up would create the topic of offsets in a new cluster.
asio::awaitable<absl::Status> AskForGroups(ClusterClient& cluster, const std::vector<std::string>& groups,
                                           bool describe, std::vector<std::string>& refused) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await cluster.AnyBroker());
  for (const std::string& group : groups) {
    KafkaError error = KafkaError::kNone;
    if (describe) {
      DescribeGroupsRequest request;
      request.groups = {group};
      DescribeGroupsResponse response;
      const absl::Status called = co_await broker->Call(request, response);
      if (!called.ok()) co_return called;
      if (!response.groups.empty()) error = response.groups.front().error_code;
    } else {
      HeartbeatRequest request;
      request.group_id = group;
      request.generation_id = -1;
      request.member_id = "slipstream-doctor";
      HeartbeatResponse response;
      const absl::Status called = co_await broker->Call(request, response);
      if (!called.ok()) co_return called;
      error = response.error_code;
    }
    if (error == KafkaError::kGroupAuthorizationFailed) refused.push_back(group);
  }
  co_return absl::OkStatus();
}

}  // namespace slipstream
