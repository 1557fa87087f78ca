#include "broker/requests/delete_topics_handler.h"

#include <string>
#include <utility>
#include <vector>

#include "broker/requests/named_once.h"

namespace slipstream {
namespace {

// Returns why the client cannot delete `topic`, which is nullptr if it does not exist. `refusal`: of EachOnce.
ApiError CheckDeletion(const DeleteTopicState& asked, const ApiError& refusal, const HostedTopic* topic,
                       const ClientRights& rights) {
  if (asked.name.has_value() != asked.topic_id.IsZero())
    return {KafkaError::kInvalidRequest, "a topic must be named by its name or by its id, and not by both"};
  const std::string* const name = topic != nullptr ? &topic->name : asked.name ? &*asked.name : nullptr;
  if (name != nullptr && !rights.May(RightFor(ApiKey::kDeleteTopics), *name))
    return {KafkaError::kTopicAuthorizationFailed};
  if (!refusal.ok() || topic != nullptr) return refusal;
  return {asked.name ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId};
}

}  // namespace

std::vector<DeleteTopicState> TopicsToDelete(const DeleteTopicsRequest& request) {
  std::vector<DeleteTopicState> topics = request.topics;
  for (const std::string& name : request.topic_names) topics.push_back({.name = name, .topic_id = {}});
  return topics;
}

asio::awaitable<void> HandleDeleteTopics(const DeleteTopicsRequest& request, ClientRights rights, TopicCatalog& catalog,
                                         DeleteTopicsResponse& response) {
  const std::vector<DeleteTopicState> topics = TopicsToDelete(request);
  for (const auto& [asked, refusal] : EachOnce(topics, TopicKey)) {
    DeletableTopicResult& answer = response.responses.emplace_back(asked.name, asked.topic_id);
    HostedTopic* const topic = asked.name ? catalog.Find(*asked.name) : catalog.Find(asked.topic_id);
    SetError(answer, catalog.delete_topic_enable() ? CheckDeletion(asked, refusal, topic, rights)
                                                   : ApiError{KafkaError::kTopicDeletionDisabled});
    if (answer.error_code != KafkaError::kNone) continue;
    answer.name = topic->name;
    answer.topic_id = topic->id;
    const absl::Status deleted = co_await catalog.Delete(*topic);
    if (!deleted.ok()) SetError(answer, KafkaError::kKafkaStorageError, deleted.message());
  }
}

}  // namespace slipstream
