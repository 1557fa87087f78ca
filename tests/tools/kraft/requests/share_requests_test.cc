#include "tools/kraft/requests/share_requests.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/support/run.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr BrokerId kJoinedBroker{5}, kKafkasBroker{1};
constexpr Uuid kSharedId{7, 7};

class ShareRequestsTest : public ::testing::Test {
 protected:
  ShareRequestsTest() {
    image_.Apply(TopicRecord{.name = "orders", .topic_id = kSharedId});
    for (const int32_t number : {0, 1}) {
      PartitionRecord partition;
      partition.topic_id = kSharedId;
      partition.partition = number;
      partition.leader = number == 0 ? kKafkasBroker : kJoinedBroker;
      image_.Apply(partition);
    }
  }
  ShareFetchResponse Fetch(int32_t epoch, std::vector<ShareTopic> topics) {
    ShareFetchRequest request;
    request.share_session_epoch = epoch;
    request.max_wait_ms = 1;
    request.topics = std::move(topics);
    ShareFetchResponse response;
    bool done = false;
    asio::co_spawn(io_, share_.Handle(request, {}, response), [&](const std::exception_ptr&) { done = true; });
    RunUntil(io_, [&] { return done; });
    return response;
  }

  asio::io_context io_;
  ClusterImage image_{kJoinedBroker};
  std::vector<std::string> notices_;
  ShareRequests share_{io_, image_, kJoinedBroker, [this](const std::string& line) { notices_.push_back(line); }};
};

// An error that its client does not expect would end the consumer.
TEST_F(ShareRequestsTest, NamesAnErrorForEachPartition) {
  const ShareFetchResponse response =
      Fetch(0, {{kSharedId, {{.partition_index = 0}, {.partition_index = 1}, {.partition_index = 2}}},
                {{9, 9}, {{.partition_index = 0}}}});
  EXPECT_EQ(response.error_code, KafkaError::kNone);
  std::vector<KafkaError> errors;
  for (const ShareFetchTopicResponse& topic : response.responses)
    for (const ShareFetchPartitionData& partition : topic.partitions) errors.push_back(partition.error_code);
  EXPECT_THAT(errors, ElementsAre(KafkaError::kNotLeaderOrFollower, KafkaError::kUnknownServerError,
                                  KafkaError::kUnknownTopicOrPartition, KafkaError::kUnknownTopicId));
  EXPECT_THAT(*response.responses[0].partitions[1].error_message, HasSubstr("orders-1"));
  Fetch(0, {{kSharedId, {{.partition_index = 1}}}});
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("orders-1")));  // once
}

// Otherwise it would never hear that another broker leads its partitions now.
TEST_F(ShareRequestsTest, AClientHasToNameItsPartitionsAgainNowAndThen) {
  int renewed = 0;
  for (int32_t epoch = 1; epoch <= 120; ++epoch)
    if (Fetch(epoch, {}).error_code == KafkaError::kShareSessionNotFound) ++renewed;
  EXPECT_EQ(renewed, 2);
}

}  // namespace
}  // namespace slipstream
