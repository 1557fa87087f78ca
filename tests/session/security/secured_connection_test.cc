// Our client against our server, over TLS and with each SASL mechanism.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include <filesystem>
#include <fstream>

#include "session/client/cluster_client.h"
#include "session/client/connection.h"
#include "session/security/sasl_client.h"
#include "session/server/server.h"
#include "session/wire/messages/api_versions.h"
#include "session/wire/messages/fetch.h"
#include "session/wire/messages/sasl_authenticate.h"
#include "session/wire/messages/sasl_handshake.h"
#include "tests/support/certificates.h"
#include "tests/support/patience.h"

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr size_t kRecordBytes = 300'000;  // many TLS records, the last of them not full

// Knows ApiVersions, and answers a Fetch with records from a file.
class FileHandler final : public RequestHandler {
 public:
  explicit FileHandler(const std::filesystem::path& path) {
    std::string bytes(kRecordBytes, '\0');
    for (size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 7 + i / 256);
    std::ofstream(path) << bytes;
    file_ = SystemFileIo().Open(path, OpenMode::kRead).value();
    content = std::move(bytes);
  }

  asio::awaitable<absl::Status> Handle(RequestHeader header, std::span<std::byte>, WaitingClient&,
                                       ServerResponse& answer) override {
    if (header.api_key == ApiKey::kApiVersions) {
      ApiVersionsResponse response;
      response.api_keys = {{ApiKey::kApiVersions, 0, 4},
                           {ApiKey::kFetch, 4, 12},
                           {ApiKey::kSaslHandshake, 0, 1},
                           {ApiKey::kSaslAuthenticate, 0, 2}};
      co_return EncodeResponseInto(response, header.version, header.correlation_id, answer.frame);
    }
    FetchResponse response;
    response.responses.resize(1);
    response.responses[0].partitions.resize(1);
    response.responses[0].partitions[0].records.external_bytes = kRecordBytes;
    answer.regions.push_back({file_, FilePosition{0}, kRecordBytes});
    co_return EncodeResponseInto(response, header.version, header.correlation_id, answer.frame);
  }

  std::string content;

 private:
  std::shared_ptr<File> file_;
};

class SecuredConnectionTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { files_ = new Certificates; }
  static void TearDownTestSuite() { delete files_; }

  SecuredConnectionTest() : handler_(files_->path() / "records") {
    client_.security.tls.truststore_location = *files_ / "ca.pem";
    client_.security.sasl.username = "alice";
    client_.security.sasl.password = Secret("hidden");
    server_.sasl.users["alice"] = Secret("hidden");
  }

  void UseTls(TlsRole role = TlsRole::kServer, const std::string& name = "server") {
    client_.security.protocol = SecurityProtocol::kSsl;
    server_.tls.emplace();
    server_.tls->certificate_location = *files_ / (name + ".pem");
    server_.tls->key_location = *files_ / (name + ".key");
    server_.tls->truststore_location = *files_ / "ca.pem";
    server_.tls_role = role;
  }
  void UseSasl(SaslMechanism mechanism) {
    client_.security.protocol =
        client_.security.uses_tls() ? SecurityProtocol::kSaslSsl : SecurityProtocol::kSaslPlaintext;
    client_.security.sasl.mechanism = mechanism;
    server_.sasl.mechanisms = {mechanism};
  }
  void ShowCertificate(const std::string& name) {
    client_.security.tls.certificate_location = *files_ / (name + ".pem");
    client_.security.tls.key_location = *files_ / (name + ".key");
  }

  // Opens a connection, fetches the records `fetches` times, and returns the first error.
  absl::Status Fetch(int fetches = 1) {
    ServerConfig config = server_;
    config.on_error = [this](const absl::Status& why) { server_errors_ += why.ToString(); };
    auto server = Server::Bind(io_, {"127.0.0.1", 0}, config, handler_);
    if (!server.ok()) return server.status();
    EXPECT_TRUE((*server)->Start().ok());
    std::optional<absl::Status> result;
    asio::co_spawn(io_, RunFetches({host_, (*server)->endpoint().port}, fetches, **server),
                   [&](std::exception_ptr thrown, absl::Status status) {
                     if (thrown) std::rethrow_exception(thrown);
                     result = std::move(status);
                   });
    io_.restart();
    io_.run_for(kPatience);
    return result.value_or(absl::InternalError("it hangs"));
  }

  asio::awaitable<absl::Status> RunFetches(Endpoint endpoint, int fetches, Server& server) {
    const auto connection = Connection::Create(io_.get_executor(), endpoint, client_);
    absl::Status status = co_await connection->Open();
    for (int i = 0; i < fetches && status.ok(); ++i) {
      FetchRequest request;
      FetchResponse response;
      BufferPool pool(2);
      ReceivedFrame frame;
      status = co_await connection->Call(request, response, pool, frame);
      if (!status.ok()) break;
      EXPECT_EQ(AsText(response.responses.at(0).partitions.at(0).records.bytes), handler_.content);
    }
    connection->Close();
    co_await server.Stop();
    co_return status;
  }

  void ExpectRefused(const std::string& what) {
    const absl::Status status = Fetch();
    EXPECT_TRUE(absl::IsUnauthenticated(status)) << status;
    EXPECT_THAT(std::string(status.message()), AllOf(HasSubstr("broker " + host_), HasSubstr(what)));
    EXPECT_THAT(status.ToString() + server_errors_, Not(HasSubstr("hidden")));
  }

  static inline Certificates* files_ = nullptr;
  asio::io_context io_;
  FileHandler handler_;
  ClientConfig client_;
  ServerConfig server_;
  std::string host_ = "127.0.0.1";
  std::string server_errors_;
};

TEST_F(SecuredConnectionTest, RecordsArriveWholeOverTls) {
  UseTls();
  EXPECT_EQ(Fetch(3), absl::OkStatus());
  host_ = "localhost";
  EXPECT_EQ(Fetch(), absl::OkStatus());
}

TEST_F(SecuredConnectionTest, EachSaslMechanismAuthenticates) {
  for (const SaslMechanism mechanism :
       {SaslMechanism::kPlain, SaslMechanism::kScramSha256, SaslMechanism::kScramSha512}) {
    UseSasl(mechanism);
    EXPECT_EQ(Fetch(), absl::OkStatus()) << SaslMechanismName(mechanism);
  }
  UseTls();
  UseSasl(SaslMechanism::kScramSha512);
  EXPECT_EQ(Fetch(), absl::OkStatus());
}

TEST_F(SecuredConnectionTest, AWrongPasswordIsNamed) {
  for (const SaslMechanism mechanism : {SaslMechanism::kPlain, SaslMechanism::kScramSha256}) {
    UseSasl(mechanism);
    client_.security.sasl.username = "alice";
    client_.security.sasl.password = Secret("another");
    ExpectRefused("it refuses user 'alice'");
    client_.security.sasl.username = "bob";
    ExpectRefused("it refuses user 'bob'");
    EXPECT_THAT(server_errors_, HasSubstr("unknown user 'bob'"));
  }
}

TEST_F(SecuredConnectionTest, AMechanismThatIsNotOfferedIsNamedWithTheOthers) {
  UseSasl(SaslMechanism::kPlain);
  server_.sasl.mechanisms = {SaslMechanism::kScramSha256, SaslMechanism::kScramSha512};
  ExpectRefused("does not offer sasl.mechanism PLAIN; it offers SCRAM-SHA-256, SCRAM-SHA-512");
  server_.sasl.mechanisms = {};
  ExpectRefused("does not use SASL: set security.protocol to PLAINTEXT");
}

TEST_F(SecuredConnectionTest, AClientMustAuthenticateBeforeItFetches) {
  UseSasl(SaslMechanism::kPlain);
  client_.security.protocol = SecurityProtocol::kPlaintext;
  EXPECT_FALSE(Fetch().ok());
  EXPECT_THAT(server_errors_, HasSubstr("Fetch request received before the client has authenticated"));
}

TEST_F(SecuredConnectionTest, ACertificateMustBeTrustedAndForThisHost) {
  UseTls(TlsRole::kServer, "elsewhere");
  ExpectRefused("its certificate is for elsewhere.example, not for 127.0.0.1");
  client_.security.tls.verify_host_name = false;
  EXPECT_EQ(Fetch(), absl::OkStatus());
  client_.security.tls.verify_host_name = true;
  host_ = "localhost";
  UseTls(TlsRole::kServer, "foreign");
  ExpectRefused("from a CA that is not trusted");
}

// As in Java: the one that signed the certificate is enough, without the root above it.
TEST_F(SecuredConnectionTest, TheIssuingCaAloneIsTrusted) {
  UseTls(TlsRole::kServer, "issued");
  ExpectRefused("from a CA that is not trusted");  // the server sends no chain
  client_.security.tls.truststore_location = *files_ / "issuer.pem";
  EXPECT_EQ(Fetch(), absl::OkStatus());
}

// Both settings had no effect.
TEST_F(SecuredConnectionTest, VersionsAndSuitesAreThoseOfTheSettings) {
  UseTls();
  TlsConfig &ours = client_.security.tls, &theirs = *server_.tls;
  theirs.enabled_protocols = "TLSv1.2";
  EXPECT_EQ(Fetch(), absl::OkStatus());
  ours.enabled_protocols = "TLSv1.3";
  EXPECT_FALSE(Fetch().ok());
  EXPECT_THAT(server_errors_, HasSubstr("unsupported protocol"));
  theirs.enabled_protocols = ours.enabled_protocols = "";
  constexpr char kTls12[] = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", kTls13[] = "TLS_AES_128_GCM_SHA256";
  for (const auto& [client, server, agree] : {std::tuple(kTls12, kTls12, true),
                                              {kTls13, kTls13, true},
                                              {kTls12, kTls13, false},
                                              {"", kTls12, true},
                                              {kTls12, "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", false},
                                              {kTls13, "TLS_AES_256_GCM_SHA384", false}}) {
    ours.cipher_suites = client;
    theirs.cipher_suites = server;
    EXPECT_EQ(Fetch().ok(), agree) << client << " and " << server;
  }
}

TEST_F(SecuredConnectionTest, AServerCanWantACertificateOfTheClient) {
  UseTls(TlsRole::kServerWithClientId);
  ShowCertificate("client");
  EXPECT_EQ(Fetch(), absl::OkStatus());
  ShowCertificate("foreign");
  ExpectRefused("it refuses our certificate");
  client_.security.tls.certificate_location = client_.security.tls.key_location = "";
  ExpectRefused("requires a client certificate: set ssl.keystore.location");
}

TEST_F(SecuredConnectionTest, ReplacedCertificateFilesCountForTheNextConnection) {
  UseTls();
  const std::string trusted = *files_ / "trusted.pem";
  client_.security.tls.truststore_location = trusted;
  const auto replace = [&](const char* name) {
    std::filesystem::copy_file(*files_ / name, trusted + ".new");
    std::filesystem::rename(trusted + ".new", trusted);
  };
  replace("foreign.pem");
  ExpectRefused("not trusted");
  replace("ca.pem");
  EXPECT_EQ(Fetch(), absl::OkStatus());
}

TEST_F(SecuredConnectionTest, TheCasInADirectoryAreTrusted) {
  UseTls();
  const std::filesystem::path trusted = *files_ / "trusted";
  client_.security.tls.truststore_location = trusted;
  const auto add = [&](const char* file, const char* name) {
    std::filesystem::create_directories((trusted / name).parent_path());
    std::filesystem::copy_file(*files_ / file, trusted / name);
  };
  add("foreign.pem", "other.pem");
  add("ca.pem", "..earlier/ca.crt");
  add("ca.pem", "ca.txt");
  ExpectRefused("not trusted");
  add("ca.pem", "secret/ca-2026.crt");
  EXPECT_EQ(Fetch(), absl::OkStatus());
  std::filesystem::remove(trusted / "secret/ca-2026.crt");
  ExpectRefused("not trusted");
}

TEST_F(SecuredConnectionTest, APortWithoutTlsIsNamed) {
  client_.security.protocol = SecurityProtocol::kSsl;
  const absl::Status status = Fetch();
  EXPECT_THAT(std::string(status.message()), HasSubstr("does this port speak TLS")) << status;
}

TEST_F(SecuredConnectionTest, ABootstrapEndsAtOnceWhenEveryBrokerRefusesUs) {
  UseSasl(SaslMechanism::kPlain);
  client_.security.sasl.password = Secret("another");
  client_.bootstrap_timeout = std::chrono::hours(1);
  auto server = Server::Bind(io_, {"127.0.0.1", 0}, server_, handler_).value();
  ASSERT_TRUE(server->Start().ok());
  ClusterClient cluster(io_, {server->endpoint()}, client_);
  std::optional<absl::Status> result;
  asio::co_spawn(io_, cluster.Bootstrap(), [&](std::exception_ptr, absl::Status status) {
    result = std::move(status);
    cluster.Close();
    io_.stop();
  });
  io_.run_for(kPatience);
  ASSERT_TRUE(result.has_value()) << "it tries for ever";
  EXPECT_TRUE(absl::IsUnauthenticated(*result)) << *result;
}

// A token is proof enough in OAUTHBEARER; after a refusal the client ends the exchange as RFC 7628 says.
TEST(SaslClientOauth, SendsTheTokenOfItsFile) {
  const TempDir dir;
  const SaslConfig config{.mechanism = SaslMechanism::kOauthBearer,
                          .username = "",
                          .password = Secret(),
                          .token_file = (dir.path() / "token").native()};
  EXPECT_TRUE(absl::IsUnauthenticated(SaslClient(config).First().status()));
  std::ofstream(config.token_file) << "abc.def.\n";
  SaslClient client(config);
  EXPECT_EQ(client.First().value(),
            "n,,\x01"
            "auth=Bearer abc.def.\x01\x01");
  EXPECT_EQ(client.Next("{\"status\":\"invalid_token\"}").value(), "\x01");
  EXPECT_FALSE(client.done());
  EXPECT_EQ(client.Next("").value(), "");
  EXPECT_TRUE(client.done());
}

}  // namespace
}  // namespace slipstream
