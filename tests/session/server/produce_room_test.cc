#include "session/server/produce_room.h"

#include <gtest/gtest.h>

#include "log/dir/directory_health.h"

namespace slipstream {
namespace {

class ProduceRoomTest : public ::testing::Test {
 protected:
  // Later than the real time, so that no request is late unless the test says so.
  const ProduceRoom::TimePoint now_ = std::chrono::steady_clock::now() + std::chrono::hours(1);
  asio::io_context io_;
  const std::shared_ptr<ProduceRoom> room_ = std::make_shared<ProduceRoom>(100);
  ProduceRoom::Share first_{room_}, second_{room_}, third_{room_};
};

TEST_F(ProduceRoomTest, AnEmptyRoomTakesAnyRequest) {
  EXPECT_TRUE(first_.Take(5'000, now_));
  EXPECT_FALSE(second_.Take(1, now_));
}

TEST_F(ProduceRoomTest, ASmallRequestDoesNotOvertakeALargeOne) {
  ASSERT_TRUE(first_.Take(60, now_));
  EXPECT_FALSE(second_.Take(60, now_));
  EXPECT_FALSE(third_.Take(10, now_));

  second_.Release();  // its client has left
  EXPECT_TRUE(third_.Take(10, now_));
}

TEST_F(ProduceRoomTest, AWrittenRequestWakesTheNext) {
  const auto wake = std::make_shared<asio::steady_timer>(io_, now_);
  bool is_woken = false;
  wake->async_wait([&](const boost::system::error_code&) { is_woken = true; });
  ASSERT_TRUE(first_.Take(60, now_));
  ASSERT_FALSE(second_.Take(60, now_, wake));

  first_.Release();
  io_.poll();
  EXPECT_TRUE(is_woken);
  EXPECT_TRUE(second_.Take(60, now_));
}

TEST_F(ProduceRoomTest, AStalledLogDirStopsOnlyItsOwnProducers) {
  const DirectoryHealth stalled, sound;
  first_.MoveTo(&stalled);
  second_.MoveTo(&stalled);
  third_.MoveTo(&sound);
  first_.OnArrived(100);

  EXPECT_FALSE(second_.Take(1, now_ + std::chrono::hours(1)));
  EXPECT_TRUE(third_.Take(100, now_));
}

TEST_F(ProduceRoomTest, ALateRequestCountsAgainOnceItHasArrived) {
  const ProduceRoom::TimePoint later = now_ + ProduceRoom::kArrivalMax;
  ASSERT_TRUE(first_.Take(100, now_));
  EXPECT_FALSE(second_.Take(10, now_));
  EXPECT_TRUE(second_.Take(10, later));

  first_.OnArrived(100);
  EXPECT_FALSE(third_.Take(10, later));
}

}  // namespace
}  // namespace slipstream
