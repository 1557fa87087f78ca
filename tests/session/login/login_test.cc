#include "session/login/login.h"

#include <absl/strings/escaping.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "session/login/msk_login.h"
#include "session/login/oauth_login.h"
#include "session/security/security_config.h"

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

Login::TimePoint InAMinute() { return std::chrono::steady_clock::now() + std::chrono::minutes(1); }

TEST(Login, AFailedRenewalIsReportedOnceAndThenItsEnd) {
  int fetches = 0;
  std::vector<std::string> notices;
  std::promise<void> renewed;
  Login login(
      {"token", "", [&](const std::atomic<bool>&) -> absl::StatusOr<Credential> {
         if (++fetches == 2 || fetches == 3) return absl::UnavailableError("down");
         return Credential{"token " + std::to_string(fetches), std::chrono::seconds(fetches == 1 ? 1 : 3600), {}};
       }});
  login.SetNoticeSink([&](const LoginNotice& notice) {
    notices.push_back(notice.text);
    if (notice.ends_trouble) renewed.set_value();
  });
  (void)login.Current(InAMinute());
  renewed.get_future().wait();
  EXPECT_THAT(notices, testing::ElementsAre(HasSubstr("cannot renew the login's token: down"), "renewed token 4"));
  EXPECT_EQ(login.Current(InAMinute()).value()->description, "token 4");
}

TEST(Login, AnErrorThatNeedsTheUserIsUnauthenticated) {
  Login login({"keys", "", [](const std::atomic<bool>&) { return absl::UnimplementedError("no library"); }});
  EXPECT_EQ(login.Current(InAMinute()).status(), absl::UnauthenticatedError("no library"));
}

// The signatures are those of AWS's own signer for these keys and this time.
TEST(MskLogin, TheTokenIsThatOfAwsForFixedKeys) {
  const auto url_of = [](const char* session_token) {
    const AwsKeys keys{"AKIDSLIPSTREAM", Secret("fixed/secret+key"), Secret(session_token)};
    std::string url;
    EXPECT_TRUE(absl::WebSafeBase64Unescape(
        MskBearerToken(keys, "eu-west-1", std::chrono::system_clock::from_time_t(1'798'234'980)), &url));
    return url.substr(0, url.find("&User-Agent="));
  };
  const std::string begin =
      "https://kafka.eu-west-1.amazonaws.com/?Action=kafka-cluster%3AConnect&X-Amz-Algorithm=AWS4-HMAC-SHA256&"
      "X-Amz-Credential=AKIDSLIPSTREAM%2F20261225%2Feu-west-1%2Fkafka-cluster%2Faws4_request&"
      "X-Amz-Date=20261225T214300Z&X-Amz-Expires=900&X-Amz-SignedHeaders=host";
  EXPECT_EQ(url_of(""), begin + "&X-Amz-Signature=5239c77bba63c8abfbfbde4f82aa664edc4b569b543fbe3aab6e9ced112c2d7c");
  EXPECT_EQ(url_of("session/token+="),
            begin + "&X-Amz-Security-Token=session%2Ftoken%2B%3D" +
                "&X-Amz-Signature=e9ec3b54453c9f79c37ebebe7315e52b4a5a9c5981b28d2e36844c8e3e1321ae");
}

TEST(MskLogin, TheRegionIsInTheBrokersName) {
  EXPECT_EQ(RegionOfMskHost("b-1.my-east-1.abc.c2.kafka.eu-west-1.amazonaws.com"), "eu-west-1");
  EXPECT_EQ(RegionOfMskHost("boot-x.c1.kafka-serverless.us-gov-west-1.amazonaws.com"), "us-gov-west-1");
  EXPECT_EQ(RegionOfMskHost("kafka-prod-1.example.com"), "");
}

absl::StatusOr<Credential> TokenFrom(const WebResponse& response) {
  OauthClient client;
  client.id = "copy";
  client.secret = Secret("canary");
  client.extensions = {{"logicalCluster", "lkc-1"}};
  return FetchOauthToken(client, [&](const WebRequest&) { return response; });
}

TEST(OauthLogin, ATokenIsShownWithItsExtensions) {
  const Credential token = TokenFrom({200, R"({"access_token": "t", "expires_in": "3599"})"}).value();
  EXPECT_EQ(token.lifetime, std::chrono::seconds(3599));
  EXPECT_EQ(token.begin("broker").value()->First().value(), "n,,\1auth=Bearer t\1logicalCluster=lkc-1\1\1");
  const std::string claims = absl::WebSafeBase64Escape(R"({"iat": 100, "exp": 400})");
  EXPECT_EQ(TokenFrom({200, R"({"access_token": "h.)" + claims + R"(.s"})"})->lifetime, std::chrono::seconds(300));
}

TEST(OauthLogin, ARefusalNamesItsReasonAndNeverTheSecret) {
  const absl::Status refused =
      TokenFrom({401, R"({"error": "invalid_client", "error_description": "not\ncanary"})"}).status();
  EXPECT_THAT(refused.ToString(),
              AllOf(HasSubstr("UNAUTHENTICATED"), HasSubstr("invalid_client not (secret)"), Not(HasSubstr("canary"))));
  EXPECT_TRUE(absl::IsUnavailable(TokenFrom({503, "<html>"}).status()));
  EXPECT_THAT(TokenFrom({200, "<html>"}).status().ToString(), HasSubstr("without an access_token"));
}

// Returns what the login fetches, or the error.
std::string LoginOfFile(std::map<std::string, std::string> properties) {
  properties["security.protocol"] = "SASL_PLAINTEXT";
  const absl::StatusOr<SecurityConfig> config = ParseSecurityConfig(properties);
  return config.ok() ? config->sasl.login->source().kind : std::string(config.status().message());
}

TEST(LoginSettings, TheFilesOfOtherClientsAreUnderstood) {
  const std::pair<std::string, std::string> bearer{"sasl.mechanism", "OAUTHBEARER"};
  const std::string jaas = "sasl.jaas.config", url = "sasl.oauthbearer.token.endpoint.url";
  EXPECT_EQ(LoginOfFile({{jaas, "a.Krb5LoginModule required useTicketCache=true;"}}), "ticket");
  EXPECT_EQ(LoginOfFile({{"sasl.mechanism", "AWS_MSK_IAM"}, {jaas, "a.IAMLoginModule required;"}}), "keys");
  EXPECT_EQ(LoginOfFile({bearer, {"sasl.login.callback.handler.class", "software.amazon.msk.auth.iam.A"}}), "keys");
  EXPECT_EQ(
      LoginOfFile(
          {bearer,
           {jaas,
            R"(A required oauth.client.id="a" oauth.client.secret="b" oauth.token.endpoint.uri="https://h/t";)"}}),
      "token");
  EXPECT_THAT(LoginOfFile({bearer, {url, "https://h/t"}, {"sasl.oauthbearer.client.id", "a"}}),
              HasSubstr("client.secret is missing"));
  EXPECT_THAT(LoginOfFile({bearer, {url, "https://a:canary@h/t"}}),
              AllOf(HasSubstr("contains a user name"), Not(HasSubstr("canary"))));
  EXPECT_THAT(LoginOfFile({{"sasl.kerberos.keytab", "/k"}}), HasSubstr("principal is missing"));
}

}  // namespace
}  // namespace slipstream
