#include "session/server/produce_room.h"

#include <gtest/gtest.h>

#include <deque>
#include <random>

#include "log/dir/directory_health.h"

namespace slipstream {
namespace {

// The parts of the room have 20, 40, 10 and 10 bytes.
class ProduceRoomTest : public ::testing::Test {
 protected:
  static constexpr size_t kRoomBytes = 80;

  bool NewcomerGets(const ProduceRoom::Request& request) {
    return crowd_.emplace_back(room_).Grow(request, request.bytes, now_);
  }

  const ProduceRoom::TimePoint now_ = std::chrono::steady_clock::now() + std::chrono::hours(1);
  asio::io_context io_;
  const std::shared_ptr<ProduceRoom> room_ = std::make_shared<ProduceRoom>(kRoomBytes);
  ProduceRoom::Share first_{room_}, second_{room_}, third_{room_};
  std::deque<ProduceRoom::Share> crowd_;
};

TEST_F(ProduceRoomTest, ARequestCountsWithWhatItHoldsHoweverLong) {
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(crowd_.emplace_back(room_).Grow({.bytes = 5'000}, 1, now_));
  EXPECT_TRUE(first_.Take(5'000, now_)) << "the oldest may have any size";
  EXPECT_FALSE(second_.Take(1, now_ + std::chrono::hours(1)));
}

TEST_F(ProduceRoomTest, ASmallRequestDoesNotOvertakeALargeOne) {
  ASSERT_TRUE(NewcomerGets({.bytes = 20}));
  ASSERT_TRUE(first_.Take(30, now_));
  EXPECT_FALSE(second_.Take(30, now_));
  EXPECT_FALSE(third_.Take(10, now_));

  second_.Release();  // its client has left
  EXPECT_TRUE(third_.Take(10, now_));
}

TEST_F(ProduceRoomTest, EachPaceHasRoomThatSlowerOnesCannotFill) {
  using enum ArrivalPace;
  ASSERT_TRUE(first_.Take(40, now_));
  ASSERT_FALSE(second_.Take(40, now_));

  for (const auto& [pace, expected] : {std::pair(kSlow, 0), {kUnknown, 4}, {kPrompt, 2}, {kComplete, 2}}) {
    int admitted = 0;
    for (int i = 0; i < 100; ++i) admitted += NewcomerGets({.bytes = 5, .pace = pace}) ? 1 : 0;
    EXPECT_EQ(admitted, expected);
  }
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
  ASSERT_TRUE(first_.Take(100, now_));
  first_.OnArrived(100);

  EXPECT_FALSE(second_.Take(100, now_));
  EXPECT_TRUE(third_.Take(100, now_));
  second_.Release();
  EXPECT_TRUE(second_.Grow({.bytes = 100, .is_produce = false}, 100, now_));
}

TEST_F(ProduceRoomTest, OtherRequestsCountUntilTheyHaveArrived) {
  const ProduceRoom::Request fetch{.bytes = 40, .is_produce = false};
  ASSERT_TRUE(first_.Grow(fetch, 40, now_));
  EXPECT_FALSE(second_.Grow(fetch, 40, now_));

  first_.OnArrived(40);
  EXPECT_TRUE(second_.Grow(fetch, 40, now_));
}

TEST_F(ProduceRoomTest, OnlyARequestThatIsReadKeepsOthersWaiting) {
  ASSERT_TRUE(first_.Take(40, now_));
  ASSERT_TRUE(second_.Grow({.bytes = 40}, 10, now_));
  EXPECT_FALSE(first_.KeepsOthersWaiting());

  ASSERT_FALSE(second_.Take(40, now_));
  EXPECT_TRUE(first_.KeepsOthersWaiting());
  EXPECT_FALSE(second_.KeepsOthersWaiting());
}

TEST_F(ProduceRoomTest, AWaitIsReportedOnceAMinute) {
  ASSERT_TRUE(first_.Take(40, now_));
  ASSERT_FALSE(second_.Take(40, now_));
  for (const int waited : {0, 1, 2, 60, 61})
    EXPECT_EQ(second_.ShouldReportWait(now_ + std::chrono::seconds(waited)), waited % 60 == 1) << waited;
}

TEST_F(ProduceRoomTest, AllRequestsOfACrowdFinishWithinTheRoom) {
  constexpr size_t kClients = 100;
  std::mt19937 random(1);
  std::vector<ProduceRoom::Request> requests;
  for (size_t i = 0; i < kClients; ++i) {
    crowd_.emplace_back(room_);
    requests.push_back({.bytes = 1 + random() % 40, .pace = static_cast<ArrivalPace>(random() % 4)});
  }

  std::vector<size_t> arrived(kClients);
  for (size_t finished = 0, held = 0; finished < kClients;) {
    bool has_progress = false;
    for (size_t i = 0; i < kClients; ++i) {
      if (arrived[i] == requests[i].bytes || !crowd_[i].Grow(requests[i], arrived[i] + 1, now_)) continue;
      has_progress = true;
      ASSERT_LE(++held, kRoomBytes);
      if (++arrived[i] < requests[i].bytes) continue;

      crowd_[i].Release();
      held -= arrived[i];
      ++finished;
    }
    ASSERT_TRUE(has_progress);
  }
}

}  // namespace
}  // namespace slipstream
