#include "tools/kraft/survey/topic_defaults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

constexpr int8_t kOfOneBroker = 2, kOfEveryBroker = 3, kOfBrokersFile = 4, kOfKafka = 5;

TEST(ReadTopicDefaults, TakesTheFinestUnitAndNoDefaultOfAllBrokers) {
  const auto read = [](const std::vector<DescribeConfigsSynonym>& synonyms) {
    DescribeConfigsResult result;
    for (const char* name : {"log.retention.ms", "log.retention.minutes", "log.retention.hours"})
      result.configs.push_back({.name = name, .synonyms = synonyms});
    SurveyedBroker broker;
    ReadTopicDefaults(result, broker);
    return broker.topic_defaults->at("retention.ms");
  };
  const DescribeConfigsSynonym week{"log.retention.hours", "168", kOfKafka};

  EXPECT_EQ(read({week}), "604800000");
  EXPECT_EQ(read({{"log.retention.hours", "-1", kOfBrokersFile}, week}), "-1");
  EXPECT_EQ(read({{"log.retention.minutes", "2", kOfBrokersFile}, week}), "120000");
  EXPECT_EQ(read({{"log.retention.ms", "5", kOfOneBroker}, week}), "5");
  EXPECT_EQ(read({{"log.retention.ms", "5", kOfEveryBroker}, week}), "604800000");
}

TEST(ReadTopicDefaults, TrimsValuesAsKafkaDoes) {
  DescribeConfigsResult result;
  for (const auto& [name, value] : {std::pair("auto.create.topics.enable", "false "),
                                    std::pair("log.message.timestamp.type", "\tLogAppendTime\x01\r")})
    result.configs.push_back({.name = name, .synonyms = {{name, value, kOfBrokersFile}}});
  SurveyedBroker broker;
  ReadTopicDefaults(result, broker);
  EXPECT_FALSE(broker.creation.is_enabled);
  EXPECT_THAT(*broker.topic_defaults, ElementsAre(Pair("message.timestamp.type", "LogAppendTime")));
}

class AdoptedDefaultsTest : public ::testing::Test {
 protected:
  void Register(int32_t id, std::vector<BrokerFeature> features = {}) {
    RegisterBrokerRecord record;
    record.broker_id = BrokerId{id};
    record.endpoints = {{.name = "PLAINTEXT", .host = "broker", .port = 9092}};
    record.features = std::move(features);
    image_.Apply(std::move(record));
  }
  void Respond(int32_t id, std::optional<TopicSettings> defaults) {
    Register(id);
    facts_.brokers[BrokerId{id}].topic_defaults = std::move(defaults);
  }
  bool Update() {
    const bool has_changed = adopted_.Update(image_, facts_);
    adopted_.Warn(image_, facts_, now_);
    return has_changed;
  }
  bool Keeps(const TopicSettings& of_topic) {
    return adopted_.MustKeepRecords(of_topic, ApplyTopicSettings(of_topic, {})->log);
  }

  KraftMemberConfig config_;
  ClusterImage image_{BrokerId{9}};
  KafkaFacts facts_;
  std::chrono::steady_clock::time_point now_;
  std::vector<std::string> notices_;
  AdoptedDefaults adopted_{config_, [this](const std::string& line) { notices_.push_back(line); }};
};

TEST_F(AdoptedDefaultsTest, TheValuesThatKeepMostCount) {
  Respond(1, {{{"retention.ms", "999000000"}, {"cleanup.policy", "compact,delete"}, {"min.insync.replicas", "2"}}});
  Respond(2, {{{"retention.ms", "-1"}, {"cleanup.policy", "compact"}, {"min.insync.replicas", "1"}}});
  EXPECT_TRUE(Update());
  EXPECT_THAT(adopted_.settings(), ElementsAre(Pair("cleanup.policy", "compact"), Pair("min.insync.replicas", "2"),
                                               Pair("retention.ms", "-1")));
  EXPECT_THAT(notices_, Contains(HasSubstr("log.retention.ms is '-1' on this broker, but '999000000' on broker 1")));

  notices_.clear();
  EXPECT_FALSE(Update());
  EXPECT_THAT(notices_, IsEmpty());
}

TEST_F(AdoptedDefaultsTest, NoRetentionGetsShorter) {
  Respond(1, {{{"retention.ms", "5"}, {"retention.bytes", "5"}, {"delete.retention.ms", "5"}}});
  Update();
  EXPECT_THAT(adopted_.settings(), IsEmpty());
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("log.retention.bytes is"), HasSubstr("log.retention.ms is")));
}

TEST_F(AdoptedDefaultsTest, TheOwnFileWinsWithAWarning) {
  config_.file_settings = {{"log.retention.ms", ConfigType::kLong, "604800000", /*is_default=*/false}};
  Respond(1, {{{"retention.ms", "-1"}}});
  Update();
  EXPECT_THAT(adopted_.settings(), IsEmpty());
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("but '-1' on broker 1")));
}

TEST_F(AdoptedDefaultsTest, NoUnsetDefaultDeletesWhileKafkaIsSilent) {
  Register(1);  // fenced
  EXPECT_TRUE(Update());
  EXPECT_TRUE(Keeps({}));
  EXPECT_TRUE(Keeps({{"retention.ms", "5"}})) << "Kafka's brokers may compact instead";
  EXPECT_TRUE(Keeps({{"cleanup.policy", "compact"}}));
  EXPECT_FALSE(Keeps({{"retention.ms", "5"}, {"cleanup.policy", "delete"}}));

  Respond(2, TopicSettings());
  EXPECT_TRUE(Update());
  EXPECT_FALSE(Keeps({}));
}

// A broker is fenced while it starts, and nobody should unregister it then.
TEST_F(AdoptedDefaultsTest, AFencedBrokerIsNamedOnlyAfterAMinute) {
  const auto pass = [&](int seconds) {
    now_ += std::chrono::seconds(seconds);
    Update();
  };
  Register(1);
  pass(3600);
  pass(59);
  image_.Apply(UnfenceBrokerRecord{.broker_id = BrokerId{1}});
  pass(1);
  Register(1);  // it restarts, and gets another minute
  pass(1);
  pass(59);
  EXPECT_THAT(notices_, IsEmpty());

  pass(1);
  pass(60);
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("deletes no records by a default that its file leaves unset, until "
                                              "broker 1 has sent its topic defaults: it is fenced")));
}

TEST_F(AdoptedDefaultsTest, EveryLiveBrokerMayHaveALongerRetention) {
  Respond(1, TopicSettings());
  Register(2);
  image_.Apply(UnfenceBrokerRecord{.broker_id = BrokerId{2}});
  facts_.errors[BrokerId{2}] = "timed out";
  EXPECT_TRUE(Update());
  EXPECT_TRUE(Keeps({}));
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("until broker 2 has sent its topic defaults: timed out")));
}

TEST_F(AdoptedDefaultsTest, DynamicSettingsCountAsDifferences) {
  image_.Apply(ConfigRecord{ConfigRecord::kBroker, "", "log.retention.ms", "5"});
  Respond(1, {{{"retention.ms", "-1"}}});
  Update();
  EXPECT_THAT(notices_, IsEmpty());

  facts_.brokers[BrokerId{1}].dynamic_defaults = {{"retention.ms", "-1"}};
  Update();
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("is '5' on this broker, but '-1' on broker 1")));
}

TEST_F(AdoptedDefaultsTest, ClientsCreateTopicsAsOnKafkasBrokers) {
  config_.num_partitions = 2;
  Respond(1, TopicSettings());
  facts_.brokers[BrokerId{1}].creation = {.is_enabled = false, .partitions = 12, .replication_factor = 3};
  Update();
  EXPECT_FALSE(adopted_.creation().is_enabled);
  EXPECT_EQ(adopted_.creation().partitions, 2);
  EXPECT_EQ(adopted_.creation().replication_factor, 3);

  config_.file_settings = {{"auto.create.topics.enable", ConfigType::kBoolean, "true", /*is_default=*/false}};
  Update();
  EXPECT_TRUE(adopted_.creation().is_enabled);
}

TEST_F(AdoptedDefaultsTest, BrokersWithDifferentPoliciesLeaveNone) {
  Respond(1, {{{"cleanup.policy", "delete"}}});
  Respond(2, {{{"cleanup.policy", "compact"}}});
  Update();
  EXPECT_THAT(adopted_.settings(), ElementsAre(Pair("cleanup.policy", "")));
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("is empty, which keeps all records, on this broker, but 'delete'")));
}

TEST_F(AdoptedDefaultsTest, WithoutKafkasBrokersTheFileDecides) {
  Register(1, {{kSlipstreamFeature, 0, 1}});
  EXPECT_FALSE(Update());
  EXPECT_FALSE(Keeps({}));
  EXPECT_THAT(notices_, IsEmpty());
}

TEST_F(AdoptedDefaultsTest, ARefusalNamesTheAcl) {
  Respond(1, std::nullopt);
  Update();
  EXPECT_TRUE(adopted_.are_refused());
  EXPECT_FALSE(Keeps({}));
  EXPECT_THAT(notices_, ElementsAre(HasSubstr("DescribeConfigs on the cluster")));
}

TEST_F(AdoptedDefaultsTest, TheyOutlastKafkasLastBroker) {
  Respond(1, {{{"retention.ms", "-1"}}});
  Update();
  Register(1, {{kSlipstreamFeature, 0, 1}});
  facts_.brokers.clear();
  Update();
  EXPECT_THAT(adopted_.settings(), ElementsAre(Pair("retention.ms", "-1")));
  EXPECT_THAT(notices_.back(), HasSubstr("before a restart"));
}

}  // namespace
}  // namespace slipstream
