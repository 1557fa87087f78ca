#include "tools/cli/broker/lead.h"

#include <gtest/gtest.h>

#include <map>

namespace slipstream {
namespace {

TEST(LeadBrokerSettings, HaveTheNamesAndUnitsOfKafka) {
  LeadOptions options;
  options.log.retention_ms = std::chrono::hours(1);
  options.listeners.front().advertise = Endpoint{"broker", 9093};
  std::map<std::string, BrokerSetting> settings;
  for (const BrokerSetting& setting : BrokerSettingsOf(options, {{"127.0.0.1", 4711}}))
    settings[setting.name] = setting;
  EXPECT_EQ(settings.at("log.retention.ms").value, "3600000");
  EXPECT_FALSE(settings.at("log.retention.ms").is_default);
  EXPECT_NE(settings.at("log.retention.ms").documentation, "");
  EXPECT_EQ(settings.at("group.min.session.timeout.ms").value, "6000");
  EXPECT_TRUE(settings.at("group.min.session.timeout.ms").is_default);
  EXPECT_EQ(settings.at("listeners").value, "PLAINTEXT://127.0.0.1:4711");
  EXPECT_EQ(settings.at("advertised.listeners").value, "PLAINTEXT://broker:9093");
}

}  // namespace
}  // namespace slipstream
