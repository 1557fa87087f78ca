#include "session/producer/request_size.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

class RequestSizeTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kConfigured = 8 << 20;

  // Sends full requests to a cluster with this limit. Returns how many connections that costs.
  int LossesUntilTaken(uint64_t limit) {
    int losses = 0;
    for (; size_.bytes(now_) > limit && losses < 100; ++losses) size_.OnClosed(size_.bytes(now_), now_);
    size_.OnResponse(size_.bytes(now_));
    return losses;
  }

  RequestSize size_{kConfigured};
  RequestSize::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(RequestSizeTest, TheLimitOfEventHubsCostsTwoConnections) {
  EXPECT_EQ(LossesUntilTaken(1'046'528), 2);
  EXPECT_EQ(size_.bytes(now_), 1'000'000u);
}

TEST_F(RequestSizeTest, ALowerLimitIsFoundByHalving) {
  EXPECT_EQ(LossesUntilTaken(200'000), 8);
  EXPECT_EQ(size_.bytes(now_), 125'000u);
}

TEST_F(RequestSizeTest, OneLostConnectionChangesNothing) {
  EXPECT_FALSE(size_.OnClosed(4 << 20, now_));
  size_.OnResponse(4 << 20);
  EXPECT_FALSE(size_.OnClosed(5 << 20, now_));
  EXPECT_EQ(size_.bytes(now_), kConfigured);
}

TEST_F(RequestSizeTest, ASizeThatWasTakenOutlastsSomeLosses) {
  size_.OnResponse(2 << 20);
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(size_.OnClosed(2 << 20, now_));
  for (int i = 0; i < 5; ++i) size_.OnClosed(3 << 20, now_);
  EXPECT_EQ(size_.bytes(now_), 2u << 20);
}

TEST_F(RequestSizeTest, ALimitThatFallsIsFound) {
  size_.OnResponse(kConfigured);
  EXPECT_EQ(LossesUntilTaken(1'046'528), 10);
}

TEST_F(RequestSizeTest, LossesFarApartChangeNothing) {
  EXPECT_FALSE(size_.OnClosed(40'000, now_));
  EXPECT_FALSE(size_.OnClosed(40'000, now_ + std::chrono::minutes(5)));
}

TEST_F(RequestSizeTest, SmallRequestsAreNeverSuspected) {
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(size_.OnClosed(20'000, now_));
}

TEST_F(RequestSizeTest, LargeRequestsAreTriedAgainAfterAnHour) {
  LossesUntilTaken(1'046'528);
  EXPECT_EQ(size_.bytes(now_ + std::chrono::hours(1)), kConfigured);
}

}  // namespace
}  // namespace slipstream
