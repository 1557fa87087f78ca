#include "tools/kraft/settings/server_security.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

std::string ErrorOf(const std::string& listen, const WrittenSecurity& written) {
  ServerSecurity server;
  return std::string(ReadServerSecurity(listen, written, server).message());
}

// Only SASL_SSL and SASL_PLAINTEXT listeners authenticate users. With any other, the users would protect nothing.
TEST(ServerSecurity, UsersInTheFileNeedAListenerThatAsksForThem) {
  const WrittenSecurity users = {
      {"sasl.jaas.config", "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"canary\";"},
      {"sasl.enabled.mechanisms", "PLAIN"}};
  for (const char* listen : {"0.0.0.0:9092", "PLAINTEXT://0.0.0.0:9092", "INTERNAL://127.0.0.1:9092"})
    EXPECT_THAT(ErrorOf(listen, users),
                AllOf(StartsWith("sasl.jaas.config configures authentication"), HasSubstr("SASL_PLAINTEXT://")));
  EXPECT_THAT(ErrorOf("SSL://0.0.0.0:9092", users), HasSubstr("begin its address with SASL_SSL://"));
  EXPECT_EQ(ErrorOf("SASL_PLAINTEXT://0.0.0.0:9092", users), "");
  EXPECT_THAT(ErrorOf("0.0.0.0:9092", {{"sasl.enabled.mechanisms", "SCRAM-SHA-512"}}),
              StartsWith("sasl.enabled.mechanisms configures authentication"));
}

TEST(ServerSecurity, RequiredCertificatesNeedAListenerWithTls) {
  const WrittenSecurity required = {{"ssl.client.auth", "required"}};
  EXPECT_THAT(ErrorOf("0.0.0.0:9092", required), HasSubstr("begin its address with SSL://"));
  EXPECT_EQ(ErrorOf("0.0.0.0:9092", {{"ssl.client.auth", "none"}}), "");
  EXPECT_EQ(ErrorOf("0.0.0.0:9092", {}), "");
}

TEST(ServerSecurity, AListenerWithLoginNeedsUsers) {
  EXPECT_THAT(ErrorOf("SASL_PLAINTEXT://0.0.0.0:9092", {{"sasl.enabled.mechanisms", "PLAIN"}}),
              AllOf(StartsWith("sasl.jaas.config is missing"), HasSubstr("user_NAME=\"PASSWORD\"")));
}

// `lead` ignores what a broker's file says about other listeners and ACLs, which must not open a door.
TEST(ServerSecurity, IgnoredSettingsOpenNoDoor) {
  const auto error_of = [](const std::string& listen, const std::vector<std::pair<std::string, std::string>>& lines) {
    std::vector<WrittenSetting> ignored;
    for (const auto& [key, value] : lines) ignored.push_back({key, value, "server.properties line 3"});
    return std::string(RefuseIgnoredLogin(listen, ignored).message());
  };
  const std::string open = "PLAINTEXT://0.0.0.0:9092", with_login = "SASL_SSL://0.0.0.0:9092";
  const std::string users = "listener.name.internal.plain.sasl.jaas.config";
  EXPECT_THAT(error_of(open, {{users, "x"}}), AllOf(StartsWith("server.properties line 3: "), HasSubstr("SASL_SSL")));
  EXPECT_EQ(error_of(with_login, {{users, "x"}}), "");

  const std::string certificate = "listener.name.internal.ssl.client.auth";
  EXPECT_THAT(error_of(open, {{certificate, "required"}}), HasSubstr("SSL://"));
  EXPECT_THAT(error_of(open, {{certificate, "reqired"}}), HasSubstr("SSL://"));
  EXPECT_EQ(error_of("SSL://0.0.0.0:9092", {{certificate, "required"}}), "");
  for (const char* asks_nobody : {"none", "requested", ""})
    EXPECT_EQ(error_of(open, {{certificate, asks_nobody}}), "") << asks_nobody;

  EXPECT_THAT(error_of(with_login, {{"authorizer.class.name", "x.StandardAuthorizer"}}), HasSubstr("has no ACLs"));
  EXPECT_EQ(error_of(open, {{"authorizer.class.name", ""}}), "");
  EXPECT_EQ(error_of(open, {{"authorizer.class.name", "x.StandardAuthorizer"}, {"authorizer.class.name", ""}}), "");
  EXPECT_EQ(error_of("127.0.0.1:9092", {{"authorizer.class.name", "x.StandardAuthorizer"}}), "");
  EXPECT_EQ(error_of(open, {{"controller.listener.names", "CONTROLLER"},
                            {"listener.name.controller.sasl.enabled.mechanisms", "PLAIN"}}),
            "");

  EXPECT_THAT(error_of(open, {{"listeners", "SASL_SSL://:9092"}}), HasSubstr("listeners configures authentication"));
  EXPECT_THAT(error_of(open, {{"listeners", "OUT://:9092, CONTROLLER://:9093"},
                              {"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,OUT:SASL_PLAINTEXT"},
                              {"controller.listener.names", "CONTROLLER"}}),
              HasSubstr("listeners configures authentication"));
  EXPECT_EQ(error_of(open, {{"listeners", "PLAINTEXT://:9092,SASL_SSL://:9093"}}), "");
  EXPECT_EQ(error_of(open, {{"listeners", "PLAINTEXT://:9092"},
                            {"listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL"}}),
            "");
}

}  // namespace
}  // namespace slipstream
