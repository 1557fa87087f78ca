#include "tools/mirror/settings/topic_configs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

TEST(TopicConfigs, AreReadAsKafkaConfigsReadsThem) {
  EXPECT_THAT(*ParseTopicConfigs("retention.ms=-1, cleanup.policy = [compact,delete] ,min.insync.replicas=2"),
              ElementsAre(Pair("cleanup.policy", "compact,delete"), Pair("min.insync.replicas", "2"),
                          Pair("retention.ms", "-1")));
  EXPECT_THAT(*ParseTopicConfigs(" "), IsEmpty());
}

TEST(TopicConfigs, WrongOnesAreNamed) {
  for (const char* text : {"retention.ms", "=5", "retention.ms,segment.ms=5"})
    EXPECT_THAT(std::string(ParseTopicConfigs(text).status().message()), HasSubstr("is not NAME=VALUE")) << text;
  for (const char* text : {"retention.ms=", "cleanup.policy=[compact]delete"})
    EXPECT_THAT(std::string(ParseTopicConfigs(text).status().message()), HasSubstr("cannot be read")) << text;
  EXPECT_THAT(std::string(ParseTopicConfigs("message.timestamp.type=LogAppendTime").status().message()),
              HasSubstr("always CreateTime"));
}

}  // namespace
}  // namespace slipstream
