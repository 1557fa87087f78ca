#include "session/admin/request_parts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/base/topic_partition.h"

namespace slipstream {
namespace {

TEST(DivideAmongRequests, NoRequestCreatesMoreThanAThousand) {
  const std::vector<CreatableTopic> topics = {{.name = "a", .num_partitions = 600},
                                              {.name = "b", .num_partitions = 300},
                                              {.name = "c", .num_partitions = 200},
                                              {.name = "d", .num_partitions = 5000}};
  std::vector<std::string> requests;
  for (const std::vector<CreatableTopic>& request : DivideAmongRequests(topics)) {
    requests.emplace_back();
    for (const CreatableTopic& topic : request) requests.back() += topic.name;
  }
  EXPECT_THAT(requests, ::testing::ElementsAre("ab", "c", "d"));
  EXPECT_TRUE(DivideAmongRequests(std::vector<CreatableTopic>()).empty());
}

template <class Item>
size_t LargestRequest(size_t count, const Item& item) {
  size_t largest = 0, all = 0;
  for (const std::vector<Item>& request : DivideAmongRequests(std::vector<Item>(count, item))) {
    largest = std::max(largest, request.size());
    all += request.size();
  }
  EXPECT_EQ(all, count);
  return largest;
}

TEST(DivideAmongRequests, EachRecordOfTheControllerCounts) {
  EXPECT_EQ(LargestRequest(10'200, TopicPartition{"orders", 0}), 1'000U);
  CreatableTopic created{.name = "orders", .num_partitions = 1};
  created.configs.resize(23);
  EXPECT_EQ(LargestRequest(500, created), 40U);
  IncrementalAlterConfigsResource changed;
  changed.configs.resize(4);
  EXPECT_EQ(LargestRequest(2'000, changed), 200U);
}

TEST(OwnSettingsAfter, NamesTheSettingsThatDoNotChange) {
  const auto own = static_cast<int8_t>(ConfigSource::kTopic), inherited = static_cast<int8_t>(ConfigSource::kDefault);
  const DescribeConfigsResult topic{.configs = {{.name = "retention.ms", .value = "-1", .config_source = own},
                                                {.name = "segment.ms", .value = "1", .config_source = own},
                                                {.name = "flush.ms", .value = "2", .config_source = own},
                                                {.name = "segment.bytes", .value = "3", .config_source = inherited}}};
  std::vector<std::string> settings;
  for (const AlterableConfig& setting : OwnSettingsAfter(
           topic, {{"segment.ms", ConfigOperation::kSet, "9"}, {"flush.ms", ConfigOperation::kDelete, std::nullopt}}))
    settings.push_back(setting.name + "=" + *setting.value);
  EXPECT_THAT(settings, ::testing::ElementsAre("retention.ms=-1", "segment.ms=9"));
}

}  // namespace
}  // namespace slipstream
