#include "tools/mirror/plan/topic_rights.h"

#include <utility>

#include "log/base/status.h"

namespace slipstream {
namespace {

void NoteRights(const MetadataResponseTopic& topic, const std::vector<AclOperation>& operations, TopicRights& rights) {
  const std::string name = topic.name.value_or("");
  if (topic.error_code == KafkaError::kTopicAuthorizationFailed) {
    rights.hidden.push_back(name);
  } else if (topic.error_code == KafkaError::kUnknownTopicOrPartition) {
    rights.missing.push_back(name);
  } else if (topic.topic_authorized_operations == kAuthorizedOperationsNotAsked) {
    rights.are_reported = false;
  } else {
    for (const AclOperation operation : operations)  // one bit for each
      if ((topic.topic_authorized_operations >> static_cast<int>(operation) & 1) == 0)
        rights.refused[operation].push_back(name);
  }
}

}  // namespace

asio::awaitable<absl::Status> AskForRights(Admin& cluster, std::vector<std::string> topics,
                                           std::vector<AclOperation> operations, TopicRights& rights) {
  SLIP_CO_ASSIGN_OR_RETURN(const auto described, co_await cluster.DescribeTopicRights(std::move(topics)));
  for (const MetadataResponseTopic& topic : described) NoteRights(topic, operations, rights);
  co_return absl::OkStatus();
}

}  // namespace slipstream
