#include "throttle/leader_throttle.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/throttle/throttle_testing.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;

const TopicPartition kListedToo{"listed", 1};

LeaderThrottle MakeLeaderThrottle(int64_t bound) {
  LeaderThrottle throttle(kSelf, {}, At(0));
  EXPECT_TRUE(throttle.replicas().Update(kListed.topic, "0:1,1:1").ok());
  throttle.quota().set_bound(bound);
  return throttle;
}

struct LeaderCase {
  const char* name;
  FetchingReplica reader;
  bool listed, exceeded, withheld;
};

class WithholdsTest : public ::testing::TestWithParam<LeaderCase> {};

TEST_P(WithholdsTest, Rq08_DecisionTable) {
  const LeaderCase& c = GetParam();
  LeaderThrottle throttle = MakeLeaderThrottle(1000);
  throttle.OnAnswer(kListed, FetchingReplica::kOutOfSync, c.exceeded ? 1001 : 1000, At(0));
  EXPECT_EQ(throttle.Withholds(c.listed ? kListed : kOther, c.reader, At(0)), c.withheld);
}

INSTANTIATE_TEST_SUITE_P(
    Table, WithholdsTest,
    ::testing::Values(LeaderCase{"OutOfSyncListedExceeded", FetchingReplica::kOutOfSync, true, true, true},
                      LeaderCase{"OutOfSyncListedWithin", FetchingReplica::kOutOfSync, true, false, false},
                      LeaderCase{"OutOfSyncOtherExceeded", FetchingReplica::kOutOfSync, false, true, false},
                      LeaderCase{"OutOfSyncOtherWithin", FetchingReplica::kOutOfSync, false, false, false},
                      LeaderCase{"InSyncListedExceeded", FetchingReplica::kInSync, true, true, false},
                      LeaderCase{"InSyncListedWithin", FetchingReplica::kInSync, true, false, false},
                      LeaderCase{"ConsumerListedExceeded", FetchingReplica::kConsumer, true, true, false},
                      LeaderCase{"ConsumerListedWithin", FetchingReplica::kConsumer, true, false, false}),
    [](const auto& test) { return test.param.name; });

TEST(LeaderThrottleTest, Rq08_FromThePartitionOnThatFindsItExceededNothingIsGiven) {
  LeaderThrottle throttle = MakeLeaderThrottle(1000);
  EXPECT_FALSE(throttle.Withholds(kListed, FetchingReplica::kOutOfSync, At(0)));
  // The answer to another follower is built in between.
  throttle.OnAnswer(kListedToo, FetchingReplica::kOutOfSync, 1001, At(0));
  EXPECT_TRUE(throttle.Withholds(kListedToo, FetchingReplica::kOutOfSync, At(0)));
  EXPECT_TRUE(throttle.Withholds(kListed, FetchingReplica::kOutOfSync, At(0)));
}

TEST(LeaderThrottleTest, Rq13_EachThreadMayUseWhatTheOthersLeave) {
  LeaderThrottle first = MakeLeaderThrottle(1000), second = MakeLeaderThrottle(1000);
  const auto sent = std::make_shared<SharedLeaderQuota>(QuotaWindows(), At(0));
  first.Share(sent);
  second.Share(sent);
  first.OnAnswer(kListed, FetchingReplica::kOutOfSync, 1000, At(0));
  second.OnAnswer(kOther, FetchingReplica::kOutOfSync, 1, At(0));
  EXPECT_FALSE(first.Withholds(kListed, FetchingReplica::kOutOfSync, At(0)));

  second.OnAnswer(kListedToo, FetchingReplica::kInSync, 1, At(0));
  EXPECT_TRUE(first.Withholds(kListed, FetchingReplica::kOutOfSync, At(0)));
  EXPECT_TRUE(second.Withholds(kListedToo, FetchingReplica::kOutOfSync, At(0)));
  EXPECT_FALSE(second.Withholds(kOther, FetchingReplica::kOutOfSync, At(0)));
}

TEST(LeaderThrottleTest, Rq08_BytesOfListedPartitionsCountWhateverFollowerTheyGoTo) {
  LeaderThrottle throttle = MakeLeaderThrottle(1000);
  throttle.OnAnswer(kListed, FetchingReplica::kInSync, 100, At(0));
  throttle.OnAnswer(kListedToo, FetchingReplica::kOutOfSync, 20, At(0));
  throttle.OnAnswer(kListed, FetchingReplica::kConsumer, 4000, At(0));
  throttle.OnAnswer(kOther, FetchingReplica::kOutOfSync, 50'000, At(0));
  EXPECT_EQ(throttle.quota().byte_rate(At(0)), 120);
}

}  // namespace
}  // namespace slipstream
