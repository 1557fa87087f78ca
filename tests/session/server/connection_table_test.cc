#include "session/server/connection_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ConnectionTableTest : public ::testing::Test {
 protected:
  void Limit(const ConnectionLimits& limits, uint64_t open_files_max = 1'000'000) {
    table_ = std::make_unique<ConnectionTable>(limits, open_files_max);
  }
  std::unique_ptr<ConnectionTable::Listener> Listen(const ListenerLimits& limits = {}) {
    return std::make_unique<ConnectionTable::Listener>(*table_, limits);
  }
  // Returns the new connection's number; the one after the last if it is refused.
  size_t Connect(ConnectionTable::Listener& listener, const std::string& ip) {
    now_ += seconds(1);
    const size_t number = places_.size();
    auto place = table_->Admit(
        listener, ip, [this, number] { closed_.push_back(number); }, now_);
    refusal_ = place.status();
    if (place.ok()) places_.push_back(*std::move(place));
    return number;
  }

  std::unique_ptr<ConnectionTable> table_;
  ConnectionTable::TimePoint now_{std::chrono::hours(1)};
  std::vector<size_t> closed_;  // to make room
  absl::Status refusal_;
  std::vector<std::unique_ptr<ConnectionTable::Place>> places_;
};

TEST_F(ConnectionTableTest, OneAddressCannotHoldAllPlaces) {
  Limit({.connections_max = 4});
  const auto listener = Listen();
  const size_t other = Connect(*listener, "10.0.0.2");
  for (int i = 0; i < 3; ++i) Connect(*listener, "10.0.0.1");
  EXPECT_THAT(closed_, ElementsAre());
  Connect(*listener, "10.0.0.3");
  EXPECT_THAT(closed_, ElementsAre(other + 1));  // not `other`, though that one is idle for longer
  Connect(*listener, "10.0.0.1");
  EXPECT_THAT(closed_, ElementsAre(other + 1, other + 2));
  places_.clear();
}

TEST_F(ConnectionTableTest, ABusyConnectionLosesItsPlaceOnlyAfterALongTime) {
  Limit({.connections_max = 2});
  const auto listener = Listen();
  for (int i = 0; i < 2; ++i) places_[Connect(*listener, "10.0.0.1")]->BecomeBusy(now_);
  Connect(*listener, "10.0.0.2");
  EXPECT_THAT(std::string(refusal_.message()),
              HasSubstr("connection from 10.0.0.2 refused: all 2 connections are busy"));
  places_[1]->BecomeIdle(now_);
  Connect(*listener, "10.0.0.2");
  EXPECT_THAT(closed_, ElementsAre(1));
  now_ += seconds(30);
  Connect(*listener, "10.0.0.3");
  EXPECT_THAT(closed_, ElementsAre(1, 0));
  places_.clear();
}

// As in Kafka: replicas go on when clients have taken all places.
TEST_F(ConnectionTableTest, BrokersAreAdmittedBeyondMaxConnections) {
  Limit({.connections_max = 1});
  const auto of_brokers = Listen({.is_of_brokers = true}), of_clients = Listen();
  Connect(*of_clients, "10.0.0.1");
  Connect(*of_brokers, "10.0.0.2");
  EXPECT_THAT(closed_, ElementsAre(0));
  Connect(*of_brokers, "10.0.0.3");
  EXPECT_TRUE(refusal_.ok()) << refusal_;
  Connect(*of_clients, "10.0.0.1");
  EXPECT_FALSE(refusal_.ok());
  EXPECT_THAT(closed_, ElementsAre(0));
  places_.clear();
}

TEST_F(ConnectionTableTest, AListenersLimitConcernsItsOwnConnections) {
  Limit({});
  const auto limited = Listen({.connections_max = 1}), other = Listen();
  Connect(*other, "10.0.0.1");
  Connect(*limited, "10.0.0.1");
  Connect(*limited, "10.0.0.2");
  EXPECT_THAT(closed_, ElementsAre(1));
  places_.clear();
}

TEST_F(ConnectionTableTest, AnAddressMayHaveALimitOfItsOwn) {
  Limit({.per_ip_max = 1, .per_ip_override = {{"10.0.0.2", 2}}});
  const auto listener = Listen();
  Connect(*listener, "10.0.0.1");
  Connect(*listener, "10.0.0.1");
  EXPECT_THAT(std::string(refusal_.message()), HasSubstr("max.connections.per.ip"));
  Connect(*listener, "10.0.0.2");
  Connect(*listener, "10.0.0.2");
  EXPECT_TRUE(refusal_.ok()) << refusal_;
  places_.clear();
  Connect(*listener, "10.0.0.1");
  EXPECT_TRUE(refusal_.ok()) << refusal_;
  places_.clear();
}

TEST_F(ConnectionTableTest, LogsKeepHalfOfTheOpenFiles) {
  Limit({}, 4);
  const auto listener = Listen();
  for (int i = 0; i < 3; ++i) Connect(*listener, "10.0.0.1");
  EXPECT_THAT(closed_, ElementsAre(0));
  places_.clear();
}

TEST_F(ConnectionTableTest, NewConnectionsWaitBeyondTheirRate) {
  Limit({.new_per_second_max = 2});
  const auto listener = Listen({.new_per_second_max = 10});
  Connect(*listener, "10.0.0.1");
  EXPECT_LE(table_->NextAccept(*listener), now_);
  const auto begin = now_;
  for (int i = 0; i < 6; ++i) {
    Connect(*listener, "10.0.0.1");
    now_ = begin;
  }
  EXPECT_GT(table_->NextAccept(*listener), now_ + seconds(1));
  places_.clear();
}

TEST_F(ConnectionTableTest, IdleConnectionsKeepLittleMemoryTogether) {
  Limit({});
  const auto listener = Listen();
  for (int i = 0; i < 5; ++i) Connect(*listener, "10.0.0.1");
  for (int i = 0; i < 4; ++i) EXPECT_TRUE(places_[i]->Keep(8 << 20));
  EXPECT_FALSE(places_[4]->Keep(8 << 20));
  places_[0].reset();
  EXPECT_TRUE(places_[4]->Keep(8 << 20));
  places_.clear();
}

TEST_F(ConnectionTableTest, AnAddressGetsTenRefusalsForEachDelay) {
  Limit({});
  const auto listener = Listen();
  for (int i = 0; i < 31; ++i) Connect(*listener, i < 30 ? "10.0.0.1" : "10.0.0.2");
  const auto refuse = [&](size_t number) {
    return places_[number]->RefuseLogin(std::chrono::milliseconds(100), now_) - now_;
  };
  EXPECT_EQ(refuse(0), std::chrono::milliseconds(100));
  for (size_t i = 1; i < 29; ++i) refuse(i);
  EXPECT_EQ(refuse(29), std::chrono::milliseconds(390));
  EXPECT_EQ(refuse(30), std::chrono::milliseconds(100));
  places_.clear();
}

TEST_F(ConnectionTableTest, ClientsThatReadNothingDoNotFillTheMemory) {
  Limit({});
  const auto listener = Listen();
  for (int i = 0; i < 4; ++i) Connect(*listener, "10.0.0.1");
  for (size_t i = 0; i < 3; ++i) places_[i]->BeginSending(30 << 20, now_);
  EXPECT_THAT(closed_, ElementsAre());
  now_ += seconds(1);
  places_[0]->HasRead(now_);
  places_[3]->BeginSending(30 << 20, now_);
  EXPECT_THAT(closed_, ElementsAre(1, 2));
  places_[0]->EndSending();
  places_.clear();
}

}  // namespace
}  // namespace slipstream
