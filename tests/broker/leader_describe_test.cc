// What admin clients learn of a broker that is alone.
#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "session/wire/messages/describe_cluster.h"
#include "session/wire/messages/describe_producers.h"
#include "session/wire/messages/describe_topic_partitions.h"
#include "session/wire/messages/list_config_resources.h"
#include "tests/broker/leader_fixture.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class LeaderDescribeTest : public LeaderTest {
 protected:
  // Returns the partitions of each page, such as "a-0 a-1 ".
  std::vector<std::string> Pages(DescribeTopicPartitionsRequest request) {
    std::vector<std::string> pages;
    do {
      const DescribeTopicPartitionsResponse response = Call(request, 0).value();
      pages.emplace_back();
      for (const DescribeTopicPartitionsTopic& topic : response.topics)
        for (const DescribeTopicPartitionsPartition& partition : topic.partitions)
          absl::StrAppend(&pages.back(), *topic.name, "-", partition.partition_index, " ");
      request.cursor = response.next_cursor;
    } while (request.cursor && pages.size() < 10);
    return pages;
  }
  void OpenSettings(std::vector<BrokerSetting> settings) {
    const absl::Status opened =
        service_->broker_settings().Open(kLeaderBrokerId, std::move(settings), SystemFileIo(), queue_, dir_.path());
    ASSERT_TRUE(opened.ok()) << opened;
  }

  DescribeConfigsResult SettingsOfBroker(const std::string& name, std::optional<std::vector<std::string>> keys = {}) {
    DescribeConfigsRequest request;
    request.resources = {{ConfigResourceType::kBroker, name, std::move(keys)}};
    return Call(request, DescribeConfigsRequest::kVersionMax).value().results.at(0);
  }
};

TEST_F(LeaderDescribeTest, DescribeClusterNamesThisBroker) {
  const DescribeClusterResponse response = Call(DescribeClusterRequest{}, 2).value();
  EXPECT_EQ(response.cluster_id, catalog_->cluster_id());
  EXPECT_EQ(response.controller_id, kLeaderBrokerId);
  EXPECT_THAT(response.brokers, ElementsAre(DescribeClusterBroker{kLeaderBrokerId, "127.0.0.1", 9092, std::nullopt}));
  EXPECT_EQ(Call(DescribeClusterRequest{.endpoint_type = EndpointType::kControllers}, 2)->error_code,
            KafkaError::kMismatchedEndpointType);
}

TEST_F(LeaderDescribeTest, PartitionsComeInPagesSortedByTopic) {
  Create("b", 1);
  Create("a", 3);
  Create("c", 1);
  EXPECT_THAT(Pages({}), ElementsAre("a-0 a-1 a-2 b-0 c-0 "));
  EXPECT_THAT(Pages({.response_partition_limit = 2}), ElementsAre("a-0 a-1 ", "a-2 b-0 ", "c-0 "));
  EXPECT_THAT(Pages({.topics = {{"c"}, {"a"}, {"c"}}, .response_partition_limit = 3}),
              ElementsAre("a-0 a-1 a-2 ", "c-0 "));
  EXPECT_THAT(Pages({.topics = {{"b"}}, .response_partition_limit = -1}), ElementsAre("b-0 "));
}

TEST_F(LeaderDescribeTest, UnknownTopicsAndWrongCursorsGetErrors) {
  Create("a");
  const auto error_of = [this](const DescribeTopicPartitionsRequest& request) {
    return Call(request, 0).value().topics.at(0).error_code;
  };
  EXPECT_EQ(error_of({.topics = {{"absent"}}}), KafkaError::kUnknownTopicOrPartition);
  EXPECT_EQ(error_of({.topics = {{"a"}}, .cursor = PartitionCursor{"b", 0}}), KafkaError::kInvalidRequest);
  EXPECT_EQ(error_of({.topics = {{"a"}}, .cursor = PartitionCursor{"a", -1}}), KafkaError::kInvalidRequest);
}

TEST_F(LeaderDescribeTest, TopicsAndBrokersAreConfigResources) {
  Create("a");
  const ListedConfigResource broker{"1", ConfigResourceType::kBroker}, topic{"a", ConfigResourceType::kTopic};
  EXPECT_THAT(Call(ListConfigResourcesRequest{}, 1)->config_resources, ElementsAre(broker, topic));
  EXPECT_THAT(Call(ListConfigResourcesRequest{{ConfigResourceType::kTopic}}, 1)->config_resources, ElementsAre(topic));
  EXPECT_THAT(Call(ListConfigResourcesRequest{}, 0)->config_resources, IsEmpty()) << "asks for client metrics";
  EXPECT_EQ(Call(ListConfigResourcesRequest{{ConfigResourceType{3}}}, 1)->error_code, KafkaError::kUnsupportedVersion);
}

TEST_F(LeaderDescribeTest, ABrokerShowsOnlyItsOwnSettings) {
  OpenSettings({{"log.dirs", ConfigType::kList, "/data"}, {"num.partitions", ConfigType::kInt, "1", true}});
  const DescribeConfigsResult all = SettingsOfBroker("1");
  ASSERT_EQ(all.configs.size(), 2u);
  EXPECT_EQ(all.configs[0].value, "/data");
  EXPECT_TRUE(all.configs[0].read_only);
  EXPECT_EQ(all.configs[0].config_source, 4) << "STATIC_BROKER_CONFIG";
  EXPECT_EQ(all.configs[1].config_source, static_cast<int8_t>(ConfigSource::kDefault));
  EXPECT_THAT(SettingsOfBroker("1", std::vector<std::string>{"num.partitions"}).configs, ElementsAre(all.configs[1]));
  EXPECT_THAT(SettingsOfBroker("").configs, IsEmpty());
  EXPECT_EQ(SettingsOfBroker("2").error_code, KafkaError::kInvalidRequest);
}

TEST_F(LeaderDescribeTest, AChangedBrokerSettingCountsAndOutlastsARestart) {
  int64_t pause = 0;
  const std::vector<BrokerSetting> settings = {
      {"log.cleaner.backoff.ms", ConfigType::kLong, "15000", true, "", [&](int64_t ms) { pause = ms; }},
      {"log.retention.ms", ConfigType::kLong, "-1", true}};
  const auto alter = [&](std::string name, ConfigOperation operation, std::string value) {
    IncrementalAlterConfigsRequest request;
    request.resources.push_back({ConfigResourceType::kBroker, "1", {{std::move(name), operation, std::move(value)}}});
    return Call(request, 1)->responses.at(0).error_code;
  };
  OpenSettings(settings);
  EXPECT_EQ(alter("log.cleaner.backoff.ms", ConfigOperation::kSet, "200"), KafkaError::kNone);
  EXPECT_EQ(alter("log.cleaner.backoff.ms", ConfigOperation::kSet, "soon"), KafkaError::kInvalidRequest);
  EXPECT_EQ(alter("log.retention.ms", ConfigOperation::kSet, "1"), KafkaError::kInvalidRequest);
  EXPECT_EQ(std::exchange(pause, 0), 200);
  OpenSettings(settings);
  EXPECT_EQ(pause, 200);
  EXPECT_EQ(SettingsOfBroker("1").configs.at(0).value, "200");
  EXPECT_EQ(SettingsOfBroker("1").configs.at(0).config_source, 2) << "DYNAMIC_BROKER_CONFIG";
  EXPECT_EQ(alter("log.cleaner.backoff.ms", ConfigOperation::kDelete, ""), KafkaError::kNone);
  EXPECT_EQ(pause, 15'000);
  EXPECT_EQ(alter("cleanup.policy", ConfigOperation::kSet, "compact"), KafkaError::kNone);
  EXPECT_EQ(SettingsOfBroker("1").configs.back().name, "cleanup.policy");
}

TEST_F(LeaderDescribeTest, BrokerSettingThatIsNamedTwiceIsRefused) {
  int64_t pause = 0;
  OpenSettings({{"log.cleaner.backoff.ms", ConfigType::kLong, "15000", true, "", [&](int64_t ms) { pause = ms; }}});
  AlterConfigsRequest replace;
  replace.resources.push_back(
      {ConfigResourceType::kBroker, "1", {{"log.cleaner.backoff.ms", "1"}, {"log.cleaner.backoff.ms", "2"}}});
  EXPECT_EQ(Call(replace, 2)->responses.at(0).error_code, KafkaError::kInvalidRequest);
  const IncrementalAlterableConfig set{"log.cleaner.backoff.ms", ConfigOperation::kSet, "1"};
  IncrementalAlterConfigsRequest change;
  change.resources.push_back({ConfigResourceType::kBroker, "1", {set, set}});
  EXPECT_EQ(Call(change, 1)->responses.at(0).error_code, KafkaError::kInvalidRequest);
  EXPECT_EQ(pause, 15'000);
}

TEST_F(LeaderDescribeTest, ClientsThatAskLearnTheirAuthorizedOperations) {
  Create("a");
  MetadataRequest request;
  request.topics.reset();
  EXPECT_EQ(Call(request, 10)->topics.at(0).topic_authorized_operations, kAuthorizedOperationsNotAsked);
  request.include_topic_authorized_operations = request.include_cluster_authorized_operations = true;
  const MetadataResponse response = Call(request, 10).value();
  EXPECT_EQ(response.topics.at(0).topic_authorized_operations, 0b1101'1111'1000);
  EXPECT_EQ(response.cluster_authorized_operations, 0b1'1111'1010'0000);
  const DescribeGroupsRequest groups{.groups = {"readers"}, .include_authorized_operations = true};
  EXPECT_EQ(Call(groups, 5)->groups.at(0).authorized_operations, 0b1101'0100'1000);
}

TEST_F(LeaderDescribeTest, DescribeProducersNamesAnIdempotentProducer) {
  const std::vector<std::byte> batch =
      MakeBatch({.record_count = 3, .producer_id = 7, .producer_epoch = 0, .base_sequence = 0});
  ProduceRequest produce;
  produce.acks = -1;
  produce.topic_data.push_back(
      {.name = "a", .topic_id = Create("a").id, .partition_data = {{.index = 0, .records = {.bytes = batch}}}});
  ASSERT_TRUE(Call(produce, ProduceRequest::kVersionMax));
  const std::vector<DescribeProducersPartition> partitions =
      Call(DescribeProducersRequest{{{"a", {0, 1}}}}, 0).value().topics.at(0).partitions;
  EXPECT_EQ(partitions.at(0).active_producers.at(0).producer_id, 7);
  EXPECT_EQ(partitions.at(0).active_producers.at(0).last_sequence, 2);
  EXPECT_EQ(partitions.at(1).error_code, KafkaError::kUnknownTopicOrPartition);
}

}  // namespace
}  // namespace slipstream
