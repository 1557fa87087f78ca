#include "tools/link/topics/source_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/link/topics/stored_settings.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;

// A topic that is compacted by a setting of the source's brokers must not be deleted by time after the cut-over.
TEST(SettingsAfterCutOver, DeleteNoMoreThanTheSourceDid) {
  const auto of_brokers = [](const char* value) { return DescribedSetting{.value = value, .inherited = value}; };
  const auto own = [](const char* value, const char* inherited) {
    return DescribedSetting{.value = value, .is_own = true, .is_dynamic = true, .inherited = inherited};
  };
  const auto set = [](const char* name, const char* value) {
    return IncrementalAlterableConfig{name, ConfigOperation::kSet, value};
  };
  const auto remove = [](const char* name) {
    return IncrementalAlterableConfig{name, ConfigOperation::kDelete, std::nullopt};
  };
  EXPECT_THAT(SettingsAfterCutOver({{"cleanup.policy", of_brokers("compact")},
                                    {"min.insync.replicas", own("2", "1")},
                                    {"retention.bytes", of_brokers("-1")},
                                    {"retention.ms", of_brokers("86400000")}},
                                   {{"cleanup.policy", own("delete", "delete")},
                                    {"min.insync.replicas", own("1", "1")},
                                    {"retention.bytes", own("-1", "-1")},
                                    {"retention.ms", own("-1", "3600000")}}),
              ElementsAre(set("cleanup.policy", "compact"), set("min.insync.replicas", "2"), remove("retention.bytes"),
                          set("retention.ms", "86400000")));
}

TEST(SettingsForCompaction, AreTheCleanersButNoRetentionAndNoSegmentSize) {
  const auto topic = [](const char* policy, const char* number) {
    DescribedSettings settings = {{"cleanup.policy", {.value = policy}}};
    for (const char* name : {"min.compaction.lag.ms", "retention.bytes", "retention.ms", "segment.bytes", "segment.ms"})
      settings[name].value = number;
    return settings;
  };
  const auto set = [](const char* name, const char* value) {
    return IncrementalAlterableConfig{name, ConfigOperation::kSet, value};
  };
  EXPECT_THAT(SettingsForCompaction(topic("delete, compact", "5"), topic("delete", "9")),
              ElementsAre(set("cleanup.policy", "compact"), set("min.compaction.lag.ms", "5"), set("segment.ms", "5")));
  EXPECT_THAT(SettingsForCompaction(topic("compact", "5"), topic("compact", "5")), ElementsAre());
  EXPECT_THAT(SettingsForCompaction(topic("delete", "5"), topic("delete", "9")), ElementsAre());
  EXPECT_THAT(SettingsForCompaction(topic("delete", "5"), topic("compact", "5")),
              ElementsAre(set("cleanup.policy", "delete")));
}

// Otherwise a failover would leave them as settings of the topic itself.
TEST(StoredSettings, IncludeInheritedOnesThatACompactedCopyGets) {
  const DescribedSettings source = {{"flush.ms", {.value = "1"}}, {"segment.ms", {.value = "5"}}};
  const DescribedSettings copy = {{"segment.ms", {.value = "5", .is_own = true, .inherited = "9"}}};
  EXPECT_THAT(SettingsAfterCutOver(ParseStoredSettings(PrintStoredSettings(source)), copy),
              ElementsAre(IncrementalAlterableConfig{"segment.ms", ConfigOperation::kDelete, std::nullopt}));
}

TEST(SettingsAfterCutOver, KeepTheDefaultsThatProducersRelyOn) {
  struct Row {
    const char *name, *at_source, *at_target;
    bool is_set;
  };
  for (const Row& row :
       {Row{"max.message.bytes", "9000000", "1048588", true}, Row{"max.message.bytes", "1048588", "9000000", false},
        Row{"message.timestamp.type", "LogAppendTime", "CreateTime", true},
        Row{"message.timestamp.type", "CreateTime", "LogAppendTime", true},
        Row{"message.timestamp.type", "CreateTime", "CreateTime", false}}) {
    DescribedSettings source, copy;
    source[row.name].value = row.at_source;
    copy[row.name].value = copy[row.name].inherited = row.at_target;
    std::vector<IncrementalAlterableConfig> expected;
    if (row.is_set) expected.push_back({row.name, ConfigOperation::kSet, row.at_source});
    EXPECT_EQ(SettingsAfterCutOver(ParseStoredSettings(PrintStoredSettings(source)), copy), expected) << row.at_source;
  }
}

TEST(SettingsAfterCutOver, LeaveNoProtectionButLimitsIfTheSourceSaysNothing) {
  DescribedSettings copy;
  for (const auto& [name, value] : SettingsOfCopies()) copy[name] = {.value = value, .is_own = true, .inherited = "2"};
  const IncrementalAlterableConfig in_sync{"min.insync.replicas", ConfigOperation::kDelete, std::nullopt};
  EXPECT_THAT(
      SettingsAfterCutOver({}, copy),
      ElementsAre(in_sync, IncrementalAlterableConfig{kUncleanElections, ConfigOperation::kDelete, std::nullopt}));
  EXPECT_THAT(SettingsAfterCutOver({{kUncleanElections, {.value = "true", .is_own = true}}}, copy),
              ElementsAre(IncrementalAlterableConfig{kUncleanElections, ConfigOperation::kSet, "true"}, in_sync));
}

TEST(SettingsToPutBack, CompleteTheCopyOfAnEarlierRelease) {
  TopicSettings own = SettingsOfCopies();
  own.erase(kUncleanElections);
  EXPECT_TRUE(LooksLikeCopy(own));
  EXPECT_THAT(SettingsToPutBack(own, nullptr),
              ElementsAre(IncrementalAlterableConfig{kUncleanElections, ConfigOperation::kSet, "false"}));
}

TEST(SettingsToPutBack, AreThoseThatWereChangedOrRemoved) {
  EXPECT_THAT(SettingsToPutBack(SettingsOfCopies(), nullptr), ElementsAre());
  for (const auto& [name, value] : SettingsOfCopies()) {
    const DescribedSettings source = {{"cleanup.policy", {.value = "delete"}}};
    const IncrementalAlterableConfig set{name, ConfigOperation::kSet, value};
    TopicSettings own = SettingsOfCopies();
    own[name] = name == "cleanup.policy" ? "compact" : "2";
    EXPECT_THAT(SettingsToPutBack(own, &source), ElementsAre(set));
    own.erase(name);
    EXPECT_THAT(SettingsToPutBack(own, &source), ElementsAre(set));
  }
}

TEST(SettingsToPutBack, LeaveTheCopyOfACompactedTopicCompacted) {
  TopicSettings own = SettingsOfCopies();
  own["cleanup.policy"] = "compact";
  const DescribedSettings source = {{"cleanup.policy", {.value = "compact,delete"}}};
  EXPECT_THAT(SettingsToPutBack(own, &source), ElementsAre());
  EXPECT_THAT(SettingsToPutBack(own, nullptr), ElementsAre());
}

}  // namespace
}  // namespace slipstream
