#include "session/admin/request_parts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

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
