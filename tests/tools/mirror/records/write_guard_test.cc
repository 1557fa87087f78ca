#include "tools/mirror/records/write_guard.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

class WriteGuardTest : public testing::Test {
 protected:
  static WriteGuard::TimePoint At(int second) { return WriteGuard::TimePoint(std::chrono::seconds(1000 + second)); }
  // The source has just responded.
  bool MaySendAt(int second) { return guard_.TakePass(At(second), /*source_heard_at=*/At(second)); }

  WriteGuard guard_{At(0)};
};

TEST_F(WriteGuardTest, ABusyPartitionNeedsNoLook) {
  for (int second = 1; second < 60; second += 4) {
    guard_.OnQueued(At(second));
    EXPECT_TRUE(MaySendAt(second));
    guard_.OnConfirmed(At(second));
  }
}

TEST_F(WriteGuardTest, AQuietPartitionLooksFirst) {
  guard_.OnQueued(At(20));
  EXPECT_FALSE(MaySendAt(20));
  guard_.OnLooked(At(20), 1);
  for (int batch = 0; batch < 3; ++batch) EXPECT_TRUE(MaySendAt(21));
}

TEST_F(WriteGuardTest, WithoutASourceALookCoversOnlyWaitingBatches) {
  guard_.OnQueued(At(4));
  guard_.OnConfirmed(At(4));
  EXPECT_TRUE(guard_.TakePass(At(5), At(1)));
  EXPECT_FALSE(guard_.TakePass(At(6), At(1)));
  guard_.OnLooked(At(6), 2);
  EXPECT_TRUE(guard_.TakePass(At(6), At(1)));
  EXPECT_TRUE(guard_.TakePass(At(6), At(1)));
  EXPECT_FALSE(guard_.TakePass(At(6), At(1)));
}

TEST_F(WriteGuardTest, ALateConfirmationProvesNothingAboutNow) {
  guard_.OnQueued(At(1));
  EXPECT_FALSE(MaySendAt(6));
  guard_.OnConfirmed(At(6));
  guard_.OnConfirmed(At(6));
  EXPECT_FALSE(MaySendAt(7));
}

TEST_F(WriteGuardTest, APauseAfterALookNeedsAnotherLook) {
  guard_.OnLooked(At(10), 5);
  EXPECT_FALSE(MaySendAt(15));
}

}  // namespace
}  // namespace slipstream
