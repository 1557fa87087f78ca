#include "fetcher/follow/leader_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using ::testing::Optional;

// One about the leader, or about the whole cluster.
auto Notice(NoticeSeverity severity, std::optional<BrokerId> leader, const char* text) {
  return AllOf(Field(&FollowNotice::kind, NoticeKind::kLeader), Field(&FollowNotice::severity, severity),
               Field(&FollowNotice::leader, leader), Field(&FollowNotice::text, text));
}

constexpr BrokerId kFirstLeader{1}, kSecondLeader{2};
const Endpoint kAddress{"here", 9092};
const absl::Status kRefused = absl::UnavailableError("broker here:9092: cannot connect: Connection refused");

TEST(LeaderWatch, ALostLeaderIsToldOnceAndOnceWhenItIsBack) {
  LeaderWatch watch;
  EXPECT_EQ(watch.OnReached(kFirstLeader, kAddress), std::nullopt) << "was never lost";
  EXPECT_THAT(watch.OnLost(kFirstLeader, 8, kRefused),
              Optional(Notice(NoticeSeverity::kWarning, kFirstLeader,
                              "leader 1 is lost (8 partitions): broker here:9092: cannot connect: Connection refused; "
                              "trying again")));
  EXPECT_EQ(watch.OnLost(kFirstLeader, 8, kRefused), std::nullopt) << "another fetcher of the same leader";
  EXPECT_EQ(watch.OnReached(kSecondLeader, kAddress), std::nullopt);
  EXPECT_THAT(watch.OnReached(kFirstLeader, kAddress),
              Optional(Notice(NoticeSeverity::kInfo, kFirstLeader, "leader 1 is back: broker here:9092 responds")));
  EXPECT_EQ(watch.OnReached(kFirstLeader, kAddress), std::nullopt);
  EXPECT_NE(watch.OnLost(kFirstLeader, 1, kRefused), std::nullopt) << "lost again";
}

TEST(LeaderWatch, PartitionsHaveTheTroubleOfTheirLostLeader) {
  LeaderWatch watch;
  watch.OnLost(kFirstLeader, 8, absl::UnauthenticatedError("wrong password"));
  watch.OnLost(kSecondLeader, 8, kRefused);
  EXPECT_EQ(watch.TroubleAt(kFirstLeader), TroubleKind::kAuthentication);
  EXPECT_EQ(watch.TroubleAt(kSecondLeader), std::nullopt);
  watch.OnReached(kFirstLeader, kAddress);
  EXPECT_EQ(watch.TroubleAt(kFirstLeader), std::nullopt);
  watch.OnMetadata(1, absl::FailedPreconditionError("another cluster"));
  EXPECT_EQ(watch.TroubleAt(kFirstLeader), TroubleKind::kOtherCluster);
}

TEST(LeaderWatch, ALeaderThatLeadsNothingOfOursIsNotMissed) {
  LeaderWatch watch;
  EXPECT_EQ(watch.OnLost(kFirstLeader, 0, kRefused), std::nullopt);
}

TEST(LeaderWatch, ALostLeaderIsDoneWithOnceOthersLead) {
  LeaderWatch watch;
  watch.OnLost(kFirstLeader, 8, kRefused);
  EXPECT_THAT(watch.OnLeadersChanged({kFirstLeader, kSecondLeader}), IsEmpty());
  EXPECT_THAT(watch.OnLeadersChanged({kSecondLeader}),
              ElementsAre(Notice(NoticeSeverity::kInfo, kFirstLeader,
                                 "other brokers lead the partitions of lost leader 1 now")));
  EXPECT_THAT(watch.OnLeadersChanged({kSecondLeader}), IsEmpty());
  EXPECT_EQ(watch.OnReached(kFirstLeader, kAddress), std::nullopt);
}

TEST(LeaderWatch, AClusterThatIsGoneIsToldUnlessItsLeadersAre) {
  LeaderWatch watch;
  EXPECT_EQ(watch.OnMetadata(0, {}), std::nullopt);
  EXPECT_EQ(watch.OnMetadata(3, kRefused), std::nullopt) << "the next broker may answer";
  EXPECT_THAT(watch.OnMetadata(4, kRefused),
              Optional(Notice(NoticeSeverity::kWarning, std::nullopt,
                              "no broker sends the cluster's metadata: broker here:9092: cannot connect: Connection "
                              "refused; trying again")));
  EXPECT_EQ(watch.OnMetadata(5, kRefused), std::nullopt);
  EXPECT_THAT(watch.OnMetadata(0, {}),
              Optional(Notice(NoticeSeverity::kInfo, std::nullopt, "the cluster sends its metadata again")));
  EXPECT_EQ(watch.OnMetadata(0, {}), std::nullopt);
  watch.OnLost(kFirstLeader, 1, kRefused);
  EXPECT_EQ(watch.OnMetadata(4, kRefused), std::nullopt) << "that was told";
}

TEST(LeaderWatch, ABrokerOfAnotherClusterIsToldAtOnceAndOnce) {
  const absl::Status other = absl::FailedPreconditionError("broker here:9092 belongs to cluster B now");
  LeaderWatch watch;
  watch.OnLost(kFirstLeader, 1, kRefused);
  EXPECT_THAT(watch.OnMetadata(1, other), Optional(Notice(NoticeSeverity::kError, std::nullopt,
                                                          "broker here:9092 belongs to cluster B now; trying again")));
  EXPECT_EQ(watch.OnMetadata(2, other), std::nullopt);
  EXPECT_EQ(watch.OnMetadata(3, kRefused), std::nullopt);
  EXPECT_THAT(watch.OnMetadata(0, {}),
              Optional(Notice(NoticeSeverity::kInfo, std::nullopt, "the cluster sends its metadata again")));
  EXPECT_NE(watch.OnMetadata(1, other), std::nullopt);
}

}  // namespace
}  // namespace slipstream
