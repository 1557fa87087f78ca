#include "fetcher/follow/partition_trouble.h"

#include <gtest/gtest.h>

#include "fetcher/follow/shown_health.h"

namespace slipstream {
namespace {

constexpr Clock::TimePoint kStart{};

TEST(PartitionTrouble, EachCauseIsNewOnce) {
  PartitionTrouble trouble;
  EXPECT_TRUE(trouble.Add(absl::ResourceExhaustedError("7.log: No space left"), true, kStart));
  EXPECT_FALSE(trouble.Add(absl::ResourceExhaustedError("9.log: No space left"), true, kStart)) << "other numbers";
  EXPECT_TRUE(trouble.Add(absl::DataLossError("damaged"), true, kStart));
  EXPECT_FALSE(trouble.Add(absl::ResourceExhaustedError("7.log: No space left"), true, kStart)) << "in turns";
}

TEST(PartitionTrouble, OneErrorOfSeveralFileOperationsIsOneCause) {
  PartitionTrouble trouble;
  EXPECT_TRUE(trouble.Add(absl::NotFoundError("rename copy/t-1/epochs.tmp: No such file"), false, kStart));
  EXPECT_FALSE(trouble.Add(absl::NotFoundError("open copy/t-1/7.log: No such file"), false, kStart));
  EXPECT_TRUE(trouble.Add(absl::NotFoundError("open copy/t-1/7.log: Permission denied"), false, kStart));
}

TEST(PartitionTrouble, ItsEndIsToldOnceAndMakesCausesNewAgain) {
  PartitionTrouble trouble;
  EXPECT_FALSE(trouble.End());
  trouble.Add(absl::DataLossError("damaged"), true, kStart);
  EXPECT_TRUE(trouble.End());
  EXPECT_FALSE(trouble.any());
  EXPECT_FALSE(trouble.lasting());
  EXPECT_FALSE(trouble.End());
  EXPECT_TRUE(trouble.Add(absl::DataLossError("damaged"), true, kStart));
}

TEST(PartitionTrouble, RetriesThatHelpNothingForHalfAMinuteMakeItLasting) {
  PartitionTrouble trouble;
  const absl::Status fenced = absl::FailedPreconditionError("fenced");
  for (const int seconds : {0, 1, 29}) {
    trouble.Add(fenced, false, kStart + std::chrono::seconds(seconds));
    EXPECT_FALSE(trouble.lasting()) << seconds;
  }
  trouble.Add(fenced, false, kStart + std::chrono::seconds(30));
  EXPECT_TRUE(trouble.lasting());
}

TEST(PartitionTrouble, AFailureIsShownOnceItsCauseIsKnownAndIsNoNewEpoch) {
  const absl::Status fenced = WithKafkaError(absl::FailedPreconditionError("fenced"), KafkaError::kFencedLeaderEpoch);
  struct Case {
    absl::Status why;  // OK: the report is on its way
    bool lasting;
    PartitionHealth shown;
  };
  for (const Case& one : {Case{absl::OkStatus(), false, PartitionHealth::kDelayed},
                          Case{fenced, false, PartitionHealth::kDelayed}, Case{fenced, true, PartitionHealth::kFailed},
                          Case{absl::DataLossError("damaged"), false, PartitionHealth::kFailed}}) {
    PartitionTrouble trouble;
    if (!one.why.ok()) trouble.Add(one.why, one.lasting, kStart);
    EXPECT_EQ(ShownHealth(PartitionHealth::kFailed, trouble), one.shown) << one.why;
    for (const PartitionHealth other : {PartitionHealth::kFetching, PartitionHealth::kDelayed})
      EXPECT_EQ(ShownHealth(other, trouble), other) << one.why;
  }
}

}  // namespace
}  // namespace slipstream
