#include "tools/mirror/records/join_choice.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

class JoinChoiceTest : public ::testing::Test {
 protected:
  JoinChoiceTest() { choice_.CountWaiting(true); }

  // The target confirms closed batches at this rate. Returns the part of the time in which batches are joined.
  double JoinedPart(std::chrono::milliseconds duration, Compression compression, size_t bytes_per_second) {
    int joined = 0;
    for (int64_t i = 0; i < duration.count(); ++i) {
      now_ += std::chrono::milliseconds(1);
      choice_.OnConfirmed(compression, bytes_per_second / 1000, now_);
      joined += choice_.joins(now_) ? 1 : 0;
    }
    return joined / static_cast<double>(duration.count());
  }

  JoinChoice choice_{4};
  JoinChoice::TimePoint now_{std::chrono::hours(1)};
};

TEST_F(JoinChoiceTest, BatchesStayClosedIfJoiningGainsLittle) {
  EXPECT_EQ(JoinedPart(std::chrono::seconds(10), Compression::kZstd, 10'000'000), 0);
  EXPECT_EQ(JoinedPart(std::chrono::seconds(10), Compression::kNone, 200'000'000), 0);
}

TEST_F(JoinChoiceTest, BatchesAreJoinedIfRequestsAreTheLimit) {
  EXPECT_EQ(JoinedPart(std::chrono::milliseconds(500), Compression::kZstd, 250'000), 0);
  EXPECT_GT(JoinedPart(std::chrono::minutes(5), Compression::kZstd, 250'000), 0.98);
}

TEST_F(JoinChoiceTest, ACheapCodecIsJoinedSooner) {
  EXPECT_GT(JoinedPart(std::chrono::minutes(2), Compression::kLz4, 10'000'000), 0.8);
}

TEST_F(JoinChoiceTest, MorePartitionsUseMoreThreads) {
  for (int i = 0; i < 3; ++i) choice_.CountWaiting(true);
  EXPECT_GT(JoinedPart(std::chrono::minutes(2), Compression::kZstd, 10'000'000), 0.8);
}

TEST_F(JoinChoiceTest, BurstsThatTheTargetKeepsUpWithStayClosed) {
  for (int burst = 0; burst < 100; ++burst) {
    EXPECT_EQ(JoinedPart(std::chrono::milliseconds(400), Compression::kGzip, 100'000), 0);
    choice_.CountWaiting(false);
    choice_.CountWaiting(true);
  }
}

TEST_F(JoinChoiceTest, JoiningEndsSoonAfterAPauseOfTheTarget) {
  EXPECT_GT(JoinedPart(std::chrono::milliseconds(600), Compression::kZstd, 0), 0);
  JoinedPart(std::chrono::seconds(4), Compression::kZstd, 50'000'000);
  EXPECT_EQ(JoinedPart(std::chrono::seconds(10), Compression::kZstd, 50'000'000), 0);
}

}  // namespace
}  // namespace slipstream
