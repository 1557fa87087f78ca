#include "tools/kraft/requests/share_requests.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>

#include "log/base/async_event.h"
#include "session/api_rights.h"

namespace slipstream {
namespace {

constexpr int32_t kShareWaitMaxMs = 1000;
// A client names its partitions only when it begins a session, and has to look for their leaders now and then.
constexpr int32_t kRequestsOfSession = 60;

}  // namespace

asio::awaitable<void> ShareRequests::Handle(const ShareFetchRequest& request, ClientRights rights,
                                            ShareFetchResponse& response) {
  for (const ShareTopic& topic : request.topics) {
    ShareFetchTopicResponse& answers = response.responses.emplace_back();
    answers.topic_id = topic.topic_id;
    for (const SharePartition& partition : topic.partitions) {
      ShareFetchPartitionData& answer = answers.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      if (!partition.acknowledgement_batches.empty()) answer.acknowledge_error_code = KafkaError::kInvalidRecordState;
      RespondAbout(image_.FindTopic(topic.topic_id), rights, answer);
    }
  }
  if (!request.topics.empty() || request.share_session_epoch <= 0) co_return;
  if (request.share_session_epoch % kRequestsOfSession == 0) response.error_code = KafkaError::kShareSessionNotFound;
  InterruptibleSleep pause(io_.get_executor());
  co_await pause.For(std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kShareWaitMaxMs)));
}

void ShareRequests::RespondAbout(const ClusterTopic* topic, const ClientRights& rights,
                                 ShareFetchPartitionData& answer) {
  if (topic == nullptr) {
    answer.error_code = KafkaError::kUnknownTopicId;
  } else if (!rights.May(RightFor(ApiKey::kFetch), topic->name)) {
    answer.error_code = KafkaError::kTopicAuthorizationFailed;
  } else if (const auto found = topic->partitions.find(answer.partition_index); found == topic->partitions.end()) {
    answer.error_code = KafkaError::kUnknownTopicOrPartition;
  } else if (found->second.leader != self_) {
    answer.error_code = KafkaError::kNotLeaderOrFollower;
  } else {
    // Java's client logs a warning with the partition, and goes on reading the others.
    answer.error_code = KafkaError::kUnknownServerError;
    answer.error_message = absl::StrCat("broker ", self_.value, " serves no share groups: let another broker lead ",
                                        topic->name, "-", answer.partition_index);
    if (told_.insert(topic->name).second)
      notice_(
          absl::StrCat("a share group cannot read ", topic->name, "-", answer.partition_index,
                       " and other partitions of this topic that this broker leads: let Kafka's brokers lead them"));
  }
}

void ShareRequests::Handle(const ShareAcknowledgeRequest& request, ShareAcknowledgeResponse& response) {
  for (const ShareTopic& topic : request.topics) {
    ShareAcknowledgeTopicResponse& answers = response.responses.emplace_back();
    answers.topic_id = topic.topic_id;
    for (const SharePartition& partition : topic.partitions) {
      ShareAcknowledgePartitionData& answer = answers.partitions.emplace_back();
      answer.partition_index = partition.partition_index;
      answer.error_code = KafkaError::kInvalidRecordState;
    }
  }
}

}  // namespace slipstream
