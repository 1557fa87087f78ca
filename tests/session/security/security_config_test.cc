#include "session/security/security_config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "tests/support/certificates.h"

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

using Properties = std::map<std::string, std::string>;

std::string ReadAll(const std::string& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

std::string ErrorOf(const Properties& properties) {
  const absl::Status status = ParseSecurityConfig(properties).status();
  EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << status;
  return std::string(status.message());
}

class SecurityConfigTest : public ::testing::Test {
 protected:
  // Made once: it takes a second.
  static void SetUpTestSuite() { files_ = new Certificates; }
  static void TearDownTestSuite() { delete files_; }
  static std::string File(const char* name) { return *files_ / name; }

  static inline Certificates* files_ = nullptr;
};

TEST_F(SecurityConfigTest, WithoutSettingsConnectionsArePlain) {
  EXPECT_EQ(ParseSecurityConfig({}).value(), SecurityConfig());
  // Files of other protocols are not read.
  EXPECT_EQ(ParseSecurityConfig({{"ssl.truststore.location", "/none"}, {"group.id", "g"}}).value(), SecurityConfig());
}

TEST_F(SecurityConfigTest, JavaAndLibrdkafkaNamesMeanTheSame) {
  const auto java = ParseSecurityConfig(
      {{"security.protocol", "SASL_SSL"},
       {"ssl.truststore.location", File("ca.pem")},
       {"ssl.endpoint.identification.algorithm", ""},
       {"sasl.mechanism", "SCRAM-SHA-512"},
       {"sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"alice\" password=\"hidden\";"}});
  const auto librdkafka = ParseSecurityConfig({{"security.protocol", "sasl_ssl"},
                                               {"ssl.ca.location", File("ca.pem")},
                                               {"ssl.endpoint.identification.algorithm", "none"},
                                               {"sasl.mechanisms", "SCRAM-SHA-512"},
                                               {"sasl.username", "alice"},
                                               {"sasl.password", "hidden"}});
  ASSERT_TRUE(java.ok()) << java.status();
  ASSERT_TRUE(librdkafka.ok()) << librdkafka.status();
  EXPECT_EQ(*java, *librdkafka);
  EXPECT_FALSE(java->tls.verify_host_name);
  EXPECT_EQ(java->sasl.password.Reveal(), "hidden");
}

TEST_F(SecurityConfigTest, CertificatesOfEveryFormAreRead) {
  const std::string password = ReadAll(File("password"));
  const Properties forms[] = {
      {{"ssl.certificate.location", File("client.pem")}, {"ssl.key.location", File("client.key")}},
      {{"ssl.certificate.location", File("client.pem")},
       {"ssl.key.location", File("client-locked.key")},
       {"ssl.key.password", password}},
      {{"ssl.keystore.location", File("client.p12")}, {"ssl.keystore.password", password}},
      {{"ssl.keystore.certificate.chain", ReadAll(File("client.pem"))},
       {"ssl.keystore.key", ReadAll(File("client.key"))},
       {"ssl.truststore.certificates", ReadAll(File("ca.pem"))}},
  };
  for (Properties properties : forms) {
    properties["security.protocol"] = "SSL";
    EXPECT_EQ(ErrorOf(properties), "");
  }
}

// Java properties files often have a certificate on one line.
TEST_F(SecurityConfigTest, PemTextNeedsNoLineEnds) {
  std::string text = ReadAll(File("ca.pem"));
  std::ranges::replace(text, '\n', ' ');
  EXPECT_EQ(ErrorOf({{"security.protocol", "SSL"}, {"ssl.truststore.certificates", text}}), "");
}

TEST_F(SecurityConfigTest, ErrorsNameTheSettingAndTheRemedy) {
  const auto tls = [](const char* name, const std::string& value) {
    return ErrorOf({{"security.protocol", "SSL"}, {name, value}});
  };
  EXPECT_THAT(ErrorOf({{"security.protocol", "TLS"}}), StartsWith("security.protocol = 'TLS' is none of PLAINTEXT"));
  EXPECT_THAT(tls("ssl.ca.location", "/none"), AllOf(StartsWith("ssl.truststore.location "), HasSubstr("/none")));
  EXPECT_THAT(tls("ssl.ca.location", File("ca.key")), HasSubstr("has no certificate"));
  EXPECT_THAT(tls("ssl.keystore.location", File("client.pem")), HasSubstr("the private key is missing"));
  EXPECT_THAT(tls("ssl.keystore.location", File("client.p12")), HasSubstr("is its password right?"));
  EXPECT_THAT(tls("ssl.keystore.location", File("password")), HasSubstr("neither PEM nor PKCS12"));
  EXPECT_THAT(tls("enable.ssl.certificate.verification", "false"), HasSubstr("ssl.ca.location"));
  EXPECT_THAT(ErrorOf({{"security.protocol", "SSL"},
                       {"ssl.certificate.location", File("client.pem")},
                       {"ssl.key.location", File("server.key")}}),
              HasSubstr("do not belong together"));
  const std::string store = (files_->path() / "old.jks").native();
  std::ofstream(store) << "\xFE\xED\xFE\xED and so on";
  EXPECT_THAT(tls("ssl.truststore.location", store), HasSubstr("keytool -importkeystore"));
}

TEST_F(SecurityConfigTest, SaslSaysWhatIsMissing) {
  Properties properties = {{"security.protocol", "SASL_PLAINTEXT"}};
  EXPECT_THAT(ErrorOf(properties), StartsWith("sasl.mechanism is missing"));
  properties["sasl.mechanism"] = "NTLM";
  EXPECT_THAT(ErrorOf(properties), HasSubstr("'NTLM' is not supported"));
  properties["sasl.mechanism"] = "PLAIN";
  EXPECT_THAT(ErrorOf(properties), StartsWith("sasl.username is missing"));
  properties["sasl.username"] = "alice";
  EXPECT_THAT(ErrorOf(properties), StartsWith("sasl.password is missing"));
  properties["sasl.mechanism"] = "OAUTHBEARER";
  EXPECT_THAT(ErrorOf(properties), HasSubstr("file:///PATH"));
  properties["sasl.oauthbearer.token.endpoint.url"] = "file:///run/token";
  EXPECT_EQ(ParseSecurityConfig(properties).value().sasl.token_file, "/run/token");
}

TEST_F(SecurityConfigTest, MalformedExtensionIsLeftOutBesideATokenFile) {
  std::map<std::string, std::string> properties = {
      {"security.protocol", "SASL_PLAINTEXT"},
      {"sasl.mechanism", "OAUTHBEARER"},
      {"sasl.oauthbearer.token.endpoint.url", "file:///run/token"},
      {"sasl.jaas.config", R"(M required clientId="a" clientSecret="b" extension_pool_1="x" extension_cluster="y";)"}};
  EXPECT_EQ(ParseSecurityConfig(properties).value().sasl.token_extensions,
            (decltype(SaslConfig::token_extensions){{"cluster", "y"}}));
  properties["sasl.oauthbearer.token.endpoint.url"] = "https://localhost/token";
  EXPECT_THAT(ErrorOf(properties), HasSubstr("an extension that brokers refuse"));
}

TEST_F(SecurityConfigTest, NoErrorShowsASecret) {
  for (const char* name : {"sasl.password", "sasl.jaas.config", "ssl.keystore.key", "ssl.key.pem", "ssl.key.password",
                           "ssl.keystore.password", "ssl.truststore.password"}) {
    EXPECT_TRUE(IsSecretSetting(name)) << name;
    const std::string error = ErrorOf({{"security.protocol", "SASL_SSL"},
                                       {"sasl.mechanism", "PLAIN"},
                                       {"ssl.keystore.location", File("client.p12")},
                                       {name, "canary"}});
    EXPECT_NE(error, "") << name;
    EXPECT_THAT(error, Not(HasSubstr("canary"))) << name;
  }
  EXPECT_FALSE(IsSecretSetting("sasl.username"));
}

}  // namespace
}  // namespace slipstream
