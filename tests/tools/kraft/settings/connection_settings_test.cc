#include "tools/kraft/settings/connection_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Pair;

class ConnectionSettingsTest : public ::testing::Test {
 protected:
  ConnectionSettingsTest() { AddConnectionProperties(table_, settings_); }
  absl::Status Read(const std::vector<std::string>& lines) {
    const absl::Status read = table_.ApplyFlags(lines);
    return read.ok() ? table_.CheckBounds() : read;
  }
  ServerConfig OfListener(const std::string& name) const {
    ServerConfig server;
    LimitConnections(settings_, name, nullptr, server);
    return server;
  }

  ConnectionSettings settings_;
  PropertyTable table_;
};

TEST_F(ConnectionSettingsTest, HaveKafkasDefaults) {
  EXPECT_EQ(settings_.request_bytes_max, 104'857'600);
  EXPECT_EQ(settings_.login_bytes_max, 524'288);
  EXPECT_EQ(settings_.idle_max, std::chrono::minutes(10));
  EXPECT_EQ(settings_.failed_login_delay, std::chrono::milliseconds(100));
  EXPECT_EQ(settings_.limits.connections_max, 2'147'483'647);
  EXPECT_EQ(Read({}), absl::OkStatus());
}

TEST_F(ConnectionSettingsTest, AListenersOwnWinOverThoseForAll) {
  ASSERT_EQ(Read({"max.connections=100", "listener.name.internal.max.connections=7", "socket.request.max.bytes=2000000",
                  "listener.name.internal.max.connection.creation.rate=3", "connections.max.idle.ms=-1"}),
            absl::OkStatus());
  EXPECT_EQ(settings_.limits.connections_max, 100);
  const ServerConfig internal = OfListener("INTERNAL"), other = OfListener("PLAINTEXT");
  EXPECT_EQ(internal.connections_max, 7u);
  EXPECT_EQ(internal.new_connections_per_second_max, 3);
  EXPECT_EQ(other.connections_max, 2'147'483'647u);
  EXPECT_EQ(other.request_bytes_max, 2'000'000);
  EXPECT_GT(other.idle_max, std::chrono::hours(24 * 365));
}

TEST_F(ConnectionSettingsTest, SingleAddressesMayHaveMoreConnections) {
  ASSERT_EQ(Read({"max.connections.per.ip=5", "max.connections.per.ip.overrides=127.0.0.1:200, ::1:300"}),
            absl::OkStatus());
  EXPECT_THAT(settings_.limits.per_ip_override, ElementsAre(Pair("0:0:0:0:0:0:0:1", 300), Pair("127.0.0.1", 200)));
}

TEST_F(ConnectionSettingsTest, LimitsThatLetNobodyInAreTold) {
  ASSERT_EQ(Read({"max.connections.per.ip=0"}), absl::OkStatus());
  EXPECT_THAT(WarnIfNoClientCanConnect(settings_), HasSubstr("max.connections.per.ip = 0 lets no client connect"));
  ASSERT_EQ(Read({"max.connections.per.ip.overrides=127.0.0.1:2"}), absl::OkStatus());
  EXPECT_EQ(WarnIfNoClientCanConnect(settings_), "");
  ASSERT_EQ(Read({"max.connections=0"}), absl::OkStatus());
  EXPECT_THAT(WarnIfNoClientCanConnect(settings_), HasSubstr("max.connections = 0 lets no client connect"));
}

TEST_F(ConnectionSettingsTest, AnInvalidNumberOfNetworkThreadsOnlyWarns) {
  EXPECT_EQ(NetworkThreadsOf(settings_), std::nullopt);
  EXPECT_EQ(WarnOfNetworkThreads(settings_), "");
  ASSERT_EQ(Read({"num.network.threads=3"}), absl::OkStatus());
  EXPECT_EQ(NetworkThreadsOf(settings_), 3u);

  for (const std::string invalid : {"0", "-1", "257", "many"}) {
    ASSERT_EQ(Read({"num.network.threads=" + invalid}), absl::OkStatus());
    EXPECT_EQ(NetworkThreadsOf(settings_), std::nullopt);
    EXPECT_THAT(WarnOfNetworkThreads(settings_), HasSubstr(invalid + " is ignored"));
  }
}

TEST_F(ConnectionSettingsTest, WrongValuesAreNamed) {
  EXPECT_THAT(std::string(Read({"max.connections.per.ip.overrides=127.0.0.1"}).message()),
              HasSubstr("'127.0.0.1' is not ADDRESS:NUMBER"));
  EXPECT_THAT(std::string(Read({"max.connections=many"}).message()), HasSubstr("neither a whole number"));
  EXPECT_THAT(std::string(Read({"listener.name.a.max.connections=-1"}).message()),
              HasSubstr("listener.name.a.max.connections = -1, must be 0 to"));
}

}  // namespace
}  // namespace slipstream
