#include "tools/kraft/requests/client_requests.h"

#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/support/metadata_requests.h"

namespace slipstream {
namespace {

using ::testing::SizeIs;

constexpr Uuid kClicksId{7, 7};

// Else a request of a few megabytes could ask for a response that no frame holds.
TEST(DescribeClusterTest, ATopicIsDescribedOnceHoweverOftenItIsNamed) {
  ClusterImage image(BrokerId{2});
  TopicRecord topic;
  topic.name = "clicks";
  topic.topic_id = kClicksId;
  image.Apply(topic);
  PartitionRecord partition;
  partition.topic_id = kClicksId;
  image.Apply(partition);
  MetadataResponse response;
  DescribeCluster(image, BrokerId{2}, "CLIENTS", {}, NameThreeTimes("clicks", kClicksId), 12, response);
  ASSERT_THAT(response.topics, SizeIs(3));
  for (const size_t known : {0, 1}) EXPECT_THAT(response.topics[known].partitions, SizeIs(1));
  EXPECT_EQ(response.topics[2].error_code, KafkaError::kUnknownTopicOrPartition);
}

// A consumer group that heard different racks from different brokers would rebalance each time.
TEST(DescribeClusterTest, BrokersHaveTheirRacks) {
  ClusterImage image(BrokerId{2});
  RegisterBrokerRecord broker;
  broker.broker_id = BrokerId{1};
  broker.fenced = false;
  broker.rack = "north";
  broker.endpoints = {{.name = "CLIENTS", .host = "h", .port = 1}};
  image.Apply(broker);
  MetadataResponse metadata;
  DescribeCluster(image, BrokerId{2}, "CLIENTS", {}, MetadataRequest(), 12, metadata);
  EXPECT_EQ(metadata.brokers.at(0).rack, "north");
  DescribeClusterResponse described;
  DescribeCluster(image, BrokerId{2}, "CLIENTS", DescribeClusterRequest(), described);
  EXPECT_EQ(described.brokers.at(0).rack, "north");
}

class FindCoordinatorsTest : public ::testing::Test {
 protected:
  static constexpr Uuid kOffsetsId{7, 8};

  FindCoordinatorsTest() {
    for (const int32_t id : {1, 2}) {
      RegisterBrokerRecord broker;
      broker.broker_id = BrokerId{id};
      broker.fenced = false;
      broker.endpoints = {{.name = "BROKERS", .host = "inside", .port = 1},
                          {.name = "CLIENTS", .host = absl::StrCat("broker", id), .port = 9092}};
      image_.Apply(std::move(broker));
    }
    image_.Apply(TopicRecord{.name = "__consumer_offsets", .topic_id = kOffsetsId});
    for (const int32_t number : {0, 1}) {
      PartitionRecord partition;
      partition.topic_id = kOffsetsId;
      partition.partition = number;
      partition.leader = BrokerId{1 + number};
      image_.Apply(partition);
    }
  }

  Coordinator Find(const std::string& key, int8_t key_type = 0) {
    FindCoordinatorRequest request;
    request.key_type = key_type;
    request.coordinator_keys = {key, key};
    FindCoordinatorResponse response;
    FindCoordinators(image_, BrokerId{2}, "CLIENTS", {}, request, 4, response);
    EXPECT_THAT(response.coordinators, SizeIs(1)) << "once, however often it is named";
    return response.coordinators.at(0);
  }

  ClusterImage image_{BrokerId{2}};
};

// The hash of "b" is 98, that of "a" 97.
TEST_F(FindCoordinatorsTest, ItIsTheLeaderOfTheGroupsPartitionAtTheClientsListener) {
  const Coordinator found = Find("b");
  EXPECT_EQ(found.error_code, KafkaError::kNone);
  EXPECT_EQ(found.node_id, BrokerId{1});
  EXPECT_EQ(found.host, "broker1");
  EXPECT_EQ(found.port, 9092);
}

TEST_F(FindCoordinatorsTest, WithoutOneClientsAskAgain) {
  EXPECT_EQ(Find("a").error_code, KafkaError::kCoordinatorNotAvailable) << "this broker leads it for a moment";
  EXPECT_EQ(Find("b", 1).error_code, KafkaError::kCoordinatorNotAvailable) << "no transactions yet";
  EXPECT_EQ(Find("b", 3).error_code, KafkaError::kInvalidRequest);
}

TEST_F(FindCoordinatorsTest, BrokersFindThatOfASharePartition) {
  EXPECT_EQ(Find("b", 2).error_code, KafkaError::kCoordinatorNotAvailable);
  PartitionRecord partition;
  partition.topic_id = Uuid{9, 9};
  partition.partition = 0;
  partition.leader = BrokerId{1};
  image_.Apply(TopicRecord{.name = "__share_group_state", .topic_id = partition.topic_id});
  image_.Apply(partition);
  EXPECT_EQ(Find("a", 2).node_id, BrokerId{1});
}

}  // namespace
}  // namespace slipstream
