#include "fetcher/source/refresh_schedule.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(RefreshPause, FollowsWhatAskingCosts) {
  struct Row {
    milliseconds doubted, took, pause;
  };
  constexpr Row kRows[] = {
      {milliseconds(0), milliseconds(0), milliseconds(100)},  // cheap: as soon as makes sense
      {milliseconds(0), milliseconds(11), milliseconds(100)},
      {milliseconds(0), milliseconds(20), milliseconds(180)},    // thousands of partitions: a tenth of the time
      {milliseconds(0), milliseconds(500), milliseconds(1000)},  // a far cluster, or a busy one
      {seconds(29), milliseconds(1), milliseconds(100)},
      {seconds(30), milliseconds(1), milliseconds(1000)},  // no election
  };
  for (const Row& row : kRows)
    EXPECT_EQ(RefreshPause(row.doubted, row.took), row.pause) << row.doubted.count() << " " << row.took.count();
}

class RefreshScheduleTest : public testing::Test {
 protected:
  // A refresh that takes a millisecond, and its pause. `doubt`: another is wanted before it ends.
  std::chrono::nanoseconds Refresh(bool succeeds = true, bool doubt = true) {
    other_brokers_ += schedule_.Begin(now_) ? 1 : 0;
    now_ += milliseconds(1);
    if (doubt) schedule_.Want();
    const std::chrono::nanoseconds pause = schedule_.End(succeeds, now_);
    now_ += pause;
    schedule_.EndPause();
    return pause;
  }
  void DoubtForLong() {
    schedule_.Want();
    while (Refresh() < seconds(1)) ASSERT_LT(now_.time_since_epoch(), 2 * kElectionPatience);
  }

  RefreshSchedule schedule_;
  RefreshSchedule::TimePoint now_;
  int other_brokers_ = 0;  // refreshes that asked another broker than the one before
};

TEST_F(RefreshScheduleTest, AnAnswerEndsTheDoubtUnlessItIsSaidAgain) {
  schedule_.Want();
  Refresh(/*succeeds=*/true, /*doubt=*/true);
  EXPECT_TRUE(schedule_.wanted());
  Refresh(/*succeeds=*/true, /*doubt=*/false);
  EXPECT_FALSE(schedule_.wanted());
}

TEST_F(RefreshScheduleTest, OneThatFailedIsTriedAgainLaterAndLater) {
  EXPECT_EQ(Refresh(/*succeeds=*/false, /*doubt=*/false), milliseconds(100));
  EXPECT_TRUE(schedule_.wanted());
  EXPECT_EQ(Refresh(/*succeeds=*/false), milliseconds(200));
  for (int i = 0; i < 3; ++i) Refresh(/*succeeds=*/false);
  EXPECT_EQ(Refresh(/*succeeds=*/false), milliseconds(1000));
  EXPECT_EQ(schedule_.failures(), 6);
  Refresh();
  EXPECT_EQ(schedule_.failures(), 0);
}

TEST_F(RefreshScheduleTest, ADoubtThatLastsIsAskedAboutOnceASecond) {
  DoubtForLong();
  EXPECT_GE(now_.time_since_epoch(), kElectionPatience);
  EXPECT_EQ(Refresh(), seconds(1));
}

TEST_F(RefreshScheduleTest, ALostLeaderIsAskedAboutAtOnceBesidePartitionsWithoutOneForLong) {
  DoubtForLong();
  schedule_.WantAfterNews();
  EXPECT_EQ(Refresh(), milliseconds(100));
}

TEST_F(RefreshScheduleTest, ADoubtAfterAQuietTimeIsANewOne) {
  DoubtForLong();
  Refresh(/*succeeds=*/true, /*doubt=*/false);
  now_ += seconds(300);
  schedule_.Want();
  EXPECT_EQ(Refresh(), milliseconds(100));
}

TEST_F(RefreshScheduleTest, WhenTheWholeClusterWasAwayItsElectionsAreNotLateForIt) {
  schedule_.Want();
  while (now_.time_since_epoch() < 2 * kElectionPatience) Refresh(/*succeeds=*/false);
  EXPECT_EQ(Refresh(), milliseconds(100));
}

// What would happen: a broker that is cut off from those who elect says for ever what it knew before.
TEST_F(RefreshScheduleTest, Inv24_AnotherBrokerIsAskedWhenADoubtLasts) {
  schedule_.Want();
  const RefreshSchedule::TimePoint began = now_;
  while (now_ - began < 2 * kBrokerPatience + seconds(1)) {
    schedule_.WantAfterNews();
    Refresh();
  }
  EXPECT_EQ(other_brokers_, 2);
  Refresh(/*succeeds=*/true, /*doubt=*/false);
  now_ += kBrokerPatience;
  EXPECT_FALSE(schedule_.Begin(now_)) << "no doubt is left";
}

// A reader asks for metadata only after its own backoff, which is longer than the pause between two refreshes.
TEST_F(RefreshScheduleTest, AnotherBrokerIsAskedWhenDoubtsKeepComingBack) {
  for (const auto& [gap, turns] : {std::pair(seconds(1), 2), std::pair(2 * kBrokerPatience, 0)}) {
    schedule_ = {};
    other_brokers_ = 0;
    for (int i = 0; i < 12; ++i, now_ += gap) {
      schedule_.Want();
      Refresh(/*succeeds=*/true, /*doubt=*/false);
    }
    EXPECT_EQ(other_brokers_, turns);
  }
}

TEST_F(RefreshScheduleTest, AnotherBrokerIsAskedUntilOneSendsMetadata) {
  schedule_.Want();
  Refresh();
  now_ += kBrokerPatience;
  Refresh(/*succeeds=*/false);
  Refresh();
  EXPECT_EQ(other_brokers_, 2);
  Refresh();
  EXPECT_EQ(other_brokers_, 2);
}

TEST_F(RefreshScheduleTest, EachStateLeadsToTheNextWithAndWithoutADoubt) {
  EXPECT_EQ(schedule_.state(), RefreshState::kSettled);
  schedule_.Begin(now_);
  EXPECT_EQ(schedule_.state(), RefreshState::kRefreshing);
  schedule_.End(/*succeeded=*/true, now_);
  EXPECT_EQ(schedule_.state(), RefreshState::kPausing);
  schedule_.EndPause();
  EXPECT_EQ(schedule_.state(), RefreshState::kSettled);
  schedule_.Want();
  EXPECT_EQ(schedule_.state(), RefreshState::kDue);
  schedule_.Begin(now_);
  schedule_.Want();
  EXPECT_EQ(schedule_.state(), RefreshState::kRefreshingInDoubt);
  schedule_.End(/*succeeded=*/true, now_);
  EXPECT_EQ(schedule_.state(), RefreshState::kPausingInDoubt);
  schedule_.EndPause();
  EXPECT_EQ(schedule_.state(), RefreshState::kDue);
}

}  // namespace
}  // namespace slipstream
