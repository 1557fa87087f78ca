#include "fetcher/follow/read_replicas.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

const TopicPartition kPartition{"orders", 0};
constexpr BrokerId kPreferredReplica{2}, kOtherReplica{3};

TEST(ReadReplicas, TheNamedReplicaIsUsedUntilItsLeaseEnds) {
  const Clock::TimePoint start{};
  ReadReplicas replicas;
  EXPECT_EQ(replicas.For(kPartition, start), std::nullopt);
  EXPECT_TRUE(replicas.OnNamed(kPartition, kPreferredReplica, start));
  EXPECT_EQ(replicas.For(kPartition, start), kPreferredReplica);
  EXPECT_EQ(replicas.For({"orders", 1}, start), std::nullopt);
  EXPECT_EQ(replicas.For(kPartition, start + kReadReplicaLease), std::nullopt);
  EXPECT_FALSE(replicas.OnNamed(kPartition, kPreferredReplica, start + kReadReplicaLease)) << "no news";
  EXPECT_EQ(replicas.For(kPartition, start + kReadReplicaLease), kPreferredReplica);
  EXPECT_TRUE(replicas.OnNamed(kPartition, kOtherReplica, start));
}

TEST(ReadReplicas, AReplicaInDoubtSendsItsPartitionsBackToTheirLeader) {
  ReadReplicas replicas;
  const Clock::TimePoint now{std::chrono::seconds(1)};
  replicas.OnNamed(kPartition, kPreferredReplica, now);
  replicas.OnInDoubt(kOtherReplica);
  EXPECT_EQ(replicas.For(kPartition, now), kPreferredReplica);
  replicas.OnInDoubt(kPreferredReplica);
  EXPECT_EQ(replicas.For(kPartition, now), std::nullopt);
}

TEST(ReadReplicas, NoneAreWantedForAWhileAfterOneCouldNotBeReached) {
  ReadReplicas replicas;
  const Clock::TimePoint now{std::chrono::seconds(1)};
  replicas.OnNoResponse(kPreferredReplica, now);
  EXPECT_TRUE(replicas.Wanted(now)) << "nothing is read from it";
  replicas.OnNamed(kPartition, kPreferredReplica, now);
  replicas.OnNoResponse(kOtherReplica, now);
  EXPECT_TRUE(replicas.Wanted(now));
  replicas.OnNoResponse(kPreferredReplica, now);
  EXPECT_FALSE(replicas.Wanted(now));
  EXPECT_TRUE(replicas.Wanted(now + kReadReplicaLease));
}

}  // namespace
}  // namespace slipstream
