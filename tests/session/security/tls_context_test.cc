#include "session/security/tls_context.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "tests/support/certificates.h"

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class TlsContextTest : public ::testing::Test {
 protected:
  TlsContextTest() {
    server_.certificate_location = files_ / "server.pem";
    server_.key_location = files_ / "server.key";
  }
  std::string ErrorOf(const TlsConfig& config, TlsRole role = TlsRole::kServer) {
    const absl::Status status = TlsContextFor(config, role).status();
    EXPECT_TRUE(status.ok() || absl::IsInvalidArgument(status)) << status;
    return std::string(status.message());
  }
  // As a program does that renews certificates: there is never half a file.
  void Replace(const char* name, const char* with) const {
    std::filesystem::copy_file(files_ / with, files_ / "new");
    std::filesystem::rename(files_ / "new", files_ / name);
  }

  Certificates files_;
  TlsConfig server_;
};

// Between the replacement of the certificate and that of its key, clients were refused.
TEST_F(TlsContextTest, AServerGoesOnWhileItsFilesDoNotMatch) {
  const TlsContext before = TlsContextFor(server_, TlsRole::kServer).value();
  std::vector<std::string> troubles;
  const auto next = [&] {
    return TlsContextOfServer(server_, TlsRole::kServer,
                              [&](const absl::Status& why) { troubles.emplace_back(why.message()); });
  };
  Replace("server.pem", "client.pem");
  for (int connections = 0; connections < 3; ++connections) EXPECT_EQ(next().value(), before);
  EXPECT_THAT(troubles, ElementsAre(AllOf(StartsWith("connections keep using the previous certificate: "),
                                          HasSubstr("certificate and key do not belong together"))));
  Replace("server.key", "client.key");
  EXPECT_NE(next().value(), before);
  EXPECT_EQ(troubles.size(), 1U);
}

// Anybody gets a certificate of a public CA.
TEST_F(TlsContextTest, AServerThatWantsCertificatesNeedsATruststore) {
  for (const TlsRole role : {TlsRole::kServerWithClientId, TlsRole::kServerRequesting})
    EXPECT_THAT(ErrorOf(server_, role), StartsWith("ssl.truststore.location is missing"));
}

TEST_F(TlsContextTest, OnlyWhatCanBeHonouredIsAccepted) {
  const auto protocols = [&](const char* value) {
    TlsConfig config = server_;
    config.enabled_protocols = value;
    return ErrorOf(config);
  };
  EXPECT_EQ(protocols("TLSv1.2"), "");
  EXPECT_EQ(protocols(" TLSv1.3 , TLSv1.2,TLSv1.1,TLSv1"), "");
  EXPECT_THAT(protocols("TLSv1.1,TLSv1"), HasSubstr("older ones are unsafe"));
  EXPECT_THAT(protocols("TLSv1.4"), AllOf(StartsWith("ssl.enabled.protocols = 'TLSv1.4'"), HasSubstr("neither")));
  const auto suites = [&](const char* value, const char* versions = "") {
    TlsConfig config = server_;
    config.cipher_suites = value;
    config.enabled_protocols = versions;
    return ErrorOf(config);
  };
  EXPECT_EQ(suites("TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"), "");
  EXPECT_EQ(suites("TLS_AES_256_GCM_SHA384, SSL_RSA_WITH_RC4_128_SHA,TLS_EMPTY_RENEGOTIATION_INFO_SCSV"), "");
  EXPECT_EQ(suites("ECDHE-ECDSA-AES256-GCM-SHA384:ECDHE+CHACHA20"), "") << "librdkafka's form";
  EXPECT_THAT(suites("TLS_AES_256_GCM_SHA384,TLS_AES_265_GCM_SHA384"), HasSubstr("no suite 'TLS_AES_265_GCM_SHA384'"));
  EXPECT_THAT(suites("SSL_RSA_WITH_RC4_128_SHA"), HasSubstr("has no suite for the versions"));
  EXPECT_THAT(suites("TLS_AES_256_GCM_SHA384", "TLSv1.2"), HasSubstr("has no suite for the versions"));
  EXPECT_THAT(suites("strong"), HasSubstr("names no cipher suite"));
}

}  // namespace
}  // namespace slipstream
