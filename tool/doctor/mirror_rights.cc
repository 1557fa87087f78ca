#include "tool/doctor/mirror_rights.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "log/status.h"
#include "session/connection.h"
#include "session/wire/messages/describe_groups.h"
#include "session/wire/messages/heartbeat.h"
#include "session/wire/messages/metadata.h"

namespace slipstream {
namespace {

constexpr size_t kTopicsPerRequest = 500;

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

asio::awaitable<absl::Status> AskForRights(ClusterClient& cluster, const std::vector<std::string>& topics,
                                           std::vector<AclOperation> operations, TopicRights& rights) {
  SLIP_CO_ASSIGN_OR_RETURN(const std::shared_ptr<Connection> broker, co_await cluster.AnyBroker());
  for (size_t begin = 0; begin < topics.size(); begin += kTopicsPerRequest) {
    MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.include_topic_authorized_operations = true;
    request.topics.emplace();
    for (size_t i = begin; i < std::min(begin + kTopicsPerRequest, topics.size()); ++i)
      request.topics->push_back({.topic_id = {}, .name = topics[i]});
    MetadataResponse response;
    const absl::Status called = co_await broker->Call(request, response);
    if (!called.ok()) co_return called;
    for (const MetadataResponseTopic& topic : response.topics) Take(topic, operations, rights);
  }
  co_return absl::OkStatus();
}

asio::awaitable<absl::Status> TryToCreate(ClusterCheckup& checkup, ClusterClient& cluster,
                                          const std::vector<CreatableTopic>& topics,
                                          std::vector<CreatableTopicResult>& refused) {
  SLIP_CO_RETURN_IF_ERROR(co_await cluster.Refresh());  // finds the controller
  Admin admin = checkup.MakeAdmin(cluster);
  absl::StatusOr<std::vector<CreatableTopicResult>> results = co_await admin.CreateTopics(topics, /*only_check=*/true);
  admin.Close();
  if (!results.ok()) co_return results.status();
  for (CreatableTopicResult& topic : *results)
    if (topic.error_code != KafkaError::kNone && topic.error_code != KafkaError::kTopicAlreadyExists)
      refused.push_back(std::move(topic));
  co_return absl::OkStatus();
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
