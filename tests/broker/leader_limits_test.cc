// What one client's requests may cost the others.
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/post.hpp>

#include "broker/topic_settings_file.h"
#include "session/wire/messages/alter_configs.h"
#include "session/wire/messages/create_partitions.h"
#include "session/wire/messages/create_topics.h"
#include "session/wire/messages/delete_records.h"
#include "session/wire/messages/delete_topics.h"
#include "session/wire/messages/describe_configs.h"
#include "session/wire/messages/incremental_alter_configs.h"
#include "session/wire/messages/metadata.h"
#include "tests/broker/leader_fixture.h"

namespace slipstream {
namespace {

using ::testing::Each;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

// PARTITION:BROKER pairs, from partition `first` on: 20,000 bytes and more.
std::string PairsFrom(int32_t first) {
  std::vector<std::string> pairs;
  for (int32_t partition = first; partition < first + 2'500; ++partition)
    pairs.push_back(absl::StrCat(partition, ":1"));
  return absl::StrJoin(pairs, ",");
}

class LeaderLimitsTest : public LeaderTest {
 protected:
  AlterConfigsResourceResponse Change(ConfigOperation operation, std::optional<std::string> value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {.resource_type = ConfigResourceType::kTopic,
         .resource_name = "t",
         .configs = {{.name = kLeaderThrottledReplicas, .config_operation = operation, .value = std::move(value)}}});
    return Call(request, 1)->responses.at(0);
  }
  DescribeConfigsResponse Describe(const std::vector<std::string>& topics) {
    DescribeConfigsRequest request;
    for (const std::string& topic : topics)
      request.resources.push_back(
          {.resource_type = ConfigResourceType::kTopic, .resource_name = topic, .configuration_keys = std::nullopt});
    return *Call(request, 4);
  }
};

// DescribeConfigs must be able to encode every stored value, and a string holds at most 32,767 bytes.
TEST_F(LeaderLimitsTest, ASettingGrowsNoLongerThanAResponseHolds) {
  Create("t");
  EXPECT_EQ(Change(ConfigOperation::kAppend, PairsFrom(10'000)).error_code, KafkaError::kNone);
  const AlterConfigsResourceResponse refused = Change(ConfigOperation::kAppend, PairsFrom(20'000));
  EXPECT_EQ(refused.error_code, KafkaError::kInvalidConfig);
  EXPECT_THAT(refused.error_message.value_or(""), HasSubstr("32767"));
  EXPECT_EQ(Describe({"t"}).results.at(0).error_code, KafkaError::kNone);
}

TEST_F(LeaderLimitsTest, AStoredValueThatNoResponseHoldsIsAnErrorOfItsTopic) {
  const Uuid id = Create("t").id;
  Create("other");
  const std::string value = absl::StrCat(PairsFrom(10'000), ",", PairsFrom(20'000));
  const TopicSettingsById stored = {{id, {"t", {{kLeaderThrottledReplicas, value}, {"retention.ms", "5"}}}}};
  Close();
  ASSERT_TRUE(WriteTopicSettings(SystemFileIo(), dir_.path(), stored).ok());
  Open();
  const DescribeConfigsResponse described = Describe({"t", "other"});
  EXPECT_EQ(described.results.at(0).error_code, KafkaError::kInvalidConfig);
  EXPECT_THAT(described.results.at(0).error_message.value_or(""), HasSubstr(kLeaderThrottledReplicas));
  EXPECT_EQ(described.results.at(1).error_code, KafkaError::kNone);
  EXPECT_EQ(Change(ConfigOperation::kDelete, std::nullopt).error_code, KafkaError::kNone);
  EXPECT_EQ(Describe({"t"}).results.at(0).error_code, KafkaError::kNone);
}

// Repeating a name in a request must not multiply the memory that the response takes.
TEST_F(LeaderLimitsTest, WhatIsNamedTwiceIsDescribedOnce) {
  Create("t");
  EXPECT_THAT(Describe(std::vector<std::string>(1'000, "t")).results, SizeIs(1));
  DeleteRecordsRequest deletion;
  deletion.topics.push_back({.name = "t", .partitions = {{.offset = Offset{0}}, {.offset = Offset{0}}}});
  EXPECT_THAT(Call(deletion, 2)->topics.at(0).partitions, SizeIs(1));
}

// As in Kafka, so that no client can have a topic changed a thousand times by one request.
TEST_F(LeaderLimitsTest, WhatIsNamedTwiceIsNotChanged) {
  Create("t");
  const auto is_refused = [](auto field) { return Each(Field(field, KafkaError::kInvalidRequest)); };
  AlterConfigsRequest settings;
  settings.resources.assign(
      1'000,
      {.resource_type = ConfigResourceType::kTopic, .resource_name = "t", .configs = {{"retention.ms", "5000"}}});
  const auto altered = Call(settings, 2)->responses;
  EXPECT_THAT(altered, SizeIs(1));
  EXPECT_THAT(altered, is_refused(&AlterConfigsResourceResponse::error_code));
  settings.resources.resize(1);
  settings.resources[0].configs.push_back(settings.resources[0].configs[0]);
  EXPECT_THAT(Call(settings, 2)->responses, is_refused(&AlterConfigsResourceResponse::error_code));
  EXPECT_THAT(catalog_->Find("t")->settings, IsEmpty());
  CreatePartitionsRequest partitions;
  partitions.topics.assign(2, {.name = "t", .count = 2, .assignments = std::nullopt});
  EXPECT_THAT(Call(partitions, 3)->results, is_refused(&CreatePartitionsTopicResult::error_code));
  DeleteTopicsRequest deletion;
  deletion.topics.assign(2, {.name = "t", .topic_id = {}});
  EXPECT_THAT(Call(deletion, 6)->responses, is_refused(&DeletableTopicResult::error_code));
  EXPECT_EQ(catalog_->Find("t")->partitions.size(), 1u);
}

// Creating many topics takes seconds, so it must give the thread to other clients in between.
TEST_F(LeaderLimitsTest, OthersAreServedWhileTopicsAreCreated) {
  std::vector<NewTopic> wanted;
  for (int i = 0; i < 100; ++i) wanted.push_back({.name = absl::StrCat("t", i)});
  int turns = 0;
  bool created = false;
  std::function<void()> other = [&] {
    ++turns;
    if (!created) asio::post(io_, other);
  };
  asio::post(io_, other);
  const auto results = Await(catalog_->Create(wanted, queue_));
  created = true;
  for (const absl::StatusOr<Uuid>& result : results) EXPECT_TRUE(result.ok()) << result.status();
  EXPECT_GT(turns, 20);
  EXPECT_EQ(catalog_->topics().size(), wanted.size());
  io_.restart();
  io_.poll();
}

// Two consumers that start together ask for the same new topic.
TEST_F(LeaderLimitsTest, AClientWaitsForATopicThatIsBeingCreated) {
  MetadataRequest request;
  request.topics = {{{.topic_id = {}, .name = "t"}}};
  const MetadataConfig config{.advertised = {"127.0.0.1", 9092}, .auto_create = true};
  MetadataResponse responses[2];
  int done = 0;
  for (MetadataResponse& response : responses)
    asio::co_spawn(io_, HandleMetadata(request, 12, config, {}, *catalog_, queue_, response),
                   [&](const std::exception_ptr& error) {
                     EXPECT_EQ(error, nullptr);
                     ++done;
                   });
  RunUntil(io_, [&] { return done == 2; });
  for (const MetadataResponse& response : responses) EXPECT_THAT(response.topics.at(0).partitions, SizeIs(1));
}

}  // namespace
}  // namespace slipstream
