// What clients may hold of a server: connections, handshakes, memory before the login.
#include "tests/session/server/server_fixture.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

TEST_F(ServerTest, ANewConnectionTakesThePlaceOfTheLongestIdle) {
  Start({.connections_max = 2});
  const auto test = [](ServerTest& t, Server& server) -> asio::awaitable<void> {
    tcp::socket silent = co_await t.Connect();
    while (server.connection_count() < 1) co_await asio::post(asio::use_awaitable);
    std::vector<tcp::socket> others;
    for (const int32_t client : {1, 2}) {
      others.push_back(co_await t.Connect());
      co_await t.Write(others.back(), Frame(client));
      const int32_t id = co_await t.ReadCorrelationId(others.back());
      EXPECT_EQ(id, client);
    }
    const bool closed = co_await t.ClosedByServer(silent);
    EXPECT_TRUE(closed);
  };
  Run(test(*this, *server_));
  EXPECT_TRUE(errors_.empty());
}

TEST_F(ServerTest, AConnectionIsRefusedWhileAllOthersAreBusy) {
  Start({.connections_max = 1});
  handler_.scripts[1].parked = true;
  const auto test = [](ServerTest& t, ScriptedHandler& handler) -> asio::awaitable<void> {
    tcp::socket busy = co_await t.Connect();
    co_await t.Write(busy, Frame(1));
    while (handler.running == 0) co_await asio::post(asio::use_awaitable);
    tcp::socket second = co_await t.Connect();
    const bool closed = co_await t.ClosedByServer(second);
    EXPECT_TRUE(closed);
    handler.Release(1);
    const int32_t id = co_await t.ReadCorrelationId(busy);
    EXPECT_EQ(id, 1);
  };
  Run(test(*this, handler_));
  ASSERT_EQ(errors_.size(), 1u);
  EXPECT_TRUE(absl::IsResourceExhausted(errors_[0])) << errors_[0];
}

TEST_F(ServerTest, ASilentClientDoesNotKeepTheTlsHandshakeOpen) {
  static const Certificates files;
  ServerConfig config{.login_max = std::chrono::milliseconds(20)};
  config.tls.emplace();
  config.tls->certificate_location = files / "server.pem";
  config.tls->key_location = files / "server.key";
  Start(std::move(config));
  const auto test = [](ServerTest& t) -> asio::awaitable<void> {
    tcp::socket socket = co_await t.Connect();
    const bool closed = co_await t.ClosedByServer(socket);
    EXPECT_TRUE(closed);
  };
  Run(test(*this));
}

TEST_F(ServerTest, ALargeRequestBeforeTheLoginEndsTheConnection) {
  ServerConfig config;
  config.sasl.mechanisms = {SaslMechanism::kPlain};
  Start(std::move(config));
  const auto test = [](ServerTest& t) -> asio::awaitable<void> {
    std::vector<std::byte> size;
    AppendBigEndian(size, (512 << 10) + 1);
    co_await t.ExpectRefused(size);
  };
  Run(test(*this));
  ASSERT_EQ(errors_.size(), 1u);
  EXPECT_THAT(std::string(errors_[0].message()), HasSubstr("8 to 524288 allowed before the login"));
}

TEST_F(ServerTest, ManyBrokenRequestsMakeFewLines) {
  Start();
  const auto test = [](ServerTest& t) -> asio::awaitable<void> {
    for (int i = 0; i < 100; ++i) {
      const std::vector<std::byte> garbage(4, std::byte{0x7f});
      co_await t.ExpectRefused(garbage);
    }
  };
  Run(test(*this));
  EXPECT_EQ(errors_.size(), 20u);
}

TEST_F(ServerTest, AnIdleConnectionIsClosedButNotOneWhoseRequestWaits) {
  Start({.idle_max = std::chrono::milliseconds(20)});
  handler_.scripts[1].parked = true;
  const auto test = [](ServerTest& t, ScriptedHandler& handler) -> asio::awaitable<void> {
    tcp::socket waiting = co_await t.Connect();
    co_await t.Write(waiting, Frame(1));
    tcp::socket idle = co_await t.Connect();
    const bool closed = co_await t.ClosedByServer(idle);
    EXPECT_TRUE(closed);
    handler.Release(1);
    const int32_t id = co_await t.ReadCorrelationId(waiting);
    EXPECT_EQ(id, 1);
  };
  Run(test(*this, handler_));
}

}  // namespace
}  // namespace slipstream
