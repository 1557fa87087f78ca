#include "tools/kraft/kafka_rules.h"

#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <string>

#include "tests/support/test_data.h"

namespace slipstream {
namespace {

// kafka/test_join_rules.py checks that the file has what a real broker and its jars have.
TEST(KafkaRules, EachIsEnforcedOrCannotMatterOrIsNamed) {
  const std::map<std::string, RuleKind> kinds = {{"topic", RuleKind::kTopicSetting},
                                                 {"broker", RuleKind::kBrokerSetting},
                                                 {"record", RuleKind::kRecord},
                                                 {"feature", RuleKind::kFeature},
                                                 {"quota", RuleKind::kQuota}};
  std::ifstream file(TestData() + "/tools/kraft/kafka_rules.txt");
  int rules = 0;
  for (std::string kind, name; file >> kind >> name; ++rules)
    EXPECT_TRUE(EnforcementOf(kinds.at(kind), name))
        << kind << " " << name << " is in no list of tools/kraft/kafka_rules.cc";
  EXPECT_GT(rules, 400);
}

TEST(KafkaRules, WhatALaterReleaseAddsIsNotEnforced) {
  for (const RuleKind kind :
       {RuleKind::kTopicSetting, RuleKind::kBrokerSetting, RuleKind::kRecord, RuleKind::kFeature, RuleKind::kQuota}) {
    EXPECT_EQ(EnforcementOf(kind, "99"), std::nullopt);
    EXPECT_TRUE(IsIgnoredInMetadata(kind, "99"));
  }
}

}  // namespace
}  // namespace slipstream
