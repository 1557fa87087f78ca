// Error codes of a partition in a fetch response, and full disks: FT-31..FT-33, FT-39.
#include "tests/fetcher/lane/lane_fixture.h"

namespace slipstream {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class FetchLaneErrorsTest : public LaneFixture {
 protected:
  PartitionHealth Health(const TopicPartition& partition) { return Progress(partition)->health.load(); }
  uint64_t errors() const { return counters_.fetch_errors.load(); }
};

class ErrorThatDelays : public FetchLaneErrorsTest, public ::testing::WithParamInterface<KafkaError> {};

TEST_P(ErrorThatDelays, Ft31_Rel20_OnlyItsOwnPartition) {
  config_.replica_fetch_backoff = std::chrono::hours(1);
  StartWith({kP0, kP1});
  Serve(
      {{{.partition = kP0, .records = Batch(0, 9), .error = GetParam()}, {.partition = kP1, .records = Batch(0, 3)}}});
  EXPECT_EQ(End(kP0), 0);
  EXPECT_EQ(AskedAt(kP0), -1) << "out of the session while it waits";
  EXPECT_EQ(Health(kP0), PartitionHealth::kDelayed);
  EXPECT_EQ(errors(), 1u);
  Serve({{{.partition = kP1, .records = Batch(3, 3)}}});
  EXPECT_EQ(End(kP1), 6);
  EXPECT_EQ(events_.in_doubt.empty(), !NeedsMetadataRefresh(GetParam()));
}

INSTANTIATE_TEST_SUITE_P(Codes, ErrorThatDelays,
                         ::testing::Values(KafkaError::kNotLeaderOrFollower, KafkaError::kUnknownTopicOrPartition,
                                           KafkaError::kKafkaStorageError, KafkaError::kCorruptMessage,
                                           KafkaError::kTopicAuthorizationFailed, KafkaError::kUnknownServerError),
                         [](const auto& test) { return KafkaErrorName(test.param); });

// What is only in remote storage is for whoever can read that: the partition waits and says so.
TEST_F(FetchLaneErrorsTest, Ts03_WithoutRemoteStorageThePartitionFailsAndTellsWhatIsMissing) {
  TryOnlyOnce();
  Fill(kP0, Batch(0, 5));
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kOffsetMovedToTieredStorage},
          {.partition = kP1, .records = Batch(0, 3)}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_THAT(std::string(events_.failed[0].why.message()),
              AllOf(HasSubstr("OFFSET_MOVED_TO_TIERED_STORAGE"), HasSubstr("offset 5 in remote storage only"),
                    HasSubstr("remote.log.storage.dir")));
  EXPECT_EQ(End(kP0), 5) << "nothing of the copy is touched";
  Serve({{{.partition = kP1, .records = Batch(3, 3)}}});
  EXPECT_EQ(End(kP1), 6);
}

// PF-27
TEST_F(FetchLaneErrorsTest, Ft07_Ft34_ADelayedPartitionIsFetchedAgainAtItsOldOffset) {
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  Serve({{{.partition = kP0, .error = KafkaError::kUnknownLeaderEpoch}}});
  ASSERT_EQ(AskedAt(kP0), -1);
  PollUntilAskedAt(kP0, 3);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFetching);
  EXPECT_THAT(events_.in_doubt, IsEmpty()) << "our view is the newer one";
}

TEST_F(FetchLaneErrorsTest, Ft05_WithNothingToFetchTheLaneSleepsUntilAPartitionIsDue) {
  config_.replica_fetch_backoff = std::chrono::milliseconds(20);
  StartWith({kP0});
  leader_.Say({{{.partition = kP0, .error = KafkaError::kNotLeaderOrFollower}}});
  const auto begin = std::chrono::steady_clock::now();
  RunUntilAskedAt(kP0, 0);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(20));
  ASSERT_THAT(leader_.fetches, SizeIs(3)) << "it was not asked for anything meanwhile";
  EXPECT_THAT(leader_.fetches[1].told, IsEmpty());
  EXPECT_THAT(leader_.fetches[1].forgotten, ElementsAre(kP0));
  EXPECT_EQ(leader_.fetches[2].told.at(kP0).fetch_offset, Offset{0});
}

TEST_F(FetchLaneErrorsTest, Ft08_Ft33_Rel21_AFencedPartitionFailsUntilItIsAddedAgain) {
  TryOnlyOnce();
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kFencedLeaderEpoch}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("FENCED_LEADER_EPOCH"));
  EXPECT_THAT(events_.in_doubt, SizeIs(1));
  Serve({{{.partition = kP1, .records = Batch(0, 1)}}});
  EXPECT_EQ(End(kP1), 1) << "FT-08: the others go on";
  Add(kP0, 6);
  Serve({});
  EXPECT_EQ(AskedAt(kP0), 0);
  EXPECT_EQ(leader_.Asked(kP0)->current_leader_epoch, LeaderEpoch{6});
}

TEST_F(FetchLaneErrorsTest, Fm05_Rel21_AddingAFailedPartitionAgainHealsItAtOnce) {
  TryOnlyOnce();
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kFencedLeaderEpoch}}});
  Add(kP0);
  Serve({});
  EXPECT_EQ(AskedAt(kP0), 0);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFetching);
}

TEST_F(FetchLaneErrorsTest, Ft32_Rel21_AFullDiskFailsThePartitionAndHealsByTime) {
  StartWith({kP0});
  queue_.write_bytes_left = 10;
  leader_.Say({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 3}}});
  leader_.Say({});  // to the fetch that left ahead of the write
  RunUntilAskedAt(kP0, 0);
  EXPECT_EQ(End(kP0), 0);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_TRUE(absl::IsResourceExhausted(events_.failed[0].why)) << events_.failed[0].why;
  EXPECT_EQ(Progress(kP0)->log_end_offset.load(), 0);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed) << "until records of it are written";
  queue_.write_bytes_left = 1 << 20;
  Serve({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(End(kP0), 3);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFetching);
}

// Otherwise the high watermark rises over records that the leader no longer has and that were never committed.
TEST_F(FetchLaneErrorsTest, TheLogStartFollowsTheLeaderOnAFullDiskToo) {
  StartWith({kP0});
  Serve({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 0}}});
  queue_.write_bytes_left = 10;
  leader_.Say({{{.partition = kP0, .records = Batch(3, 3), .high_watermark = 6, .log_start_offset = 3}}});
  leader_.Say({});  // to the fetch that left ahead of the write
  RunUntilAskedAt(kP0, 3);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_EQ(Log(kP0).high_watermark(), Offset{3});
  EXPECT_EQ(Log(kP0).log_start_offset(), Offset{3});
}

// Fetching again cannot repair our own log, so its damage must not be mistaken for a damaged response.
TEST_F(FetchLaneErrorsTest, Ft32_DamageOfOurOwnLogFailsThePartition) {
  StartWith({kP0});
  queue_.full = absl::DataLossError("the index is damaged");
  queue_.write_bytes_left = 10;
  leader_.Say({{{.partition = kP0, .records = Batch(0, 3)}}});
  leader_.Say({});  // to the fetch that left ahead of the write
  RunUntilAskedAt(kP0, 0);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("the index is damaged"));
  EXPECT_THAT(events_.notices, IsEmpty()) << "the leader is not to blame";
}

// Such a response has no records and comes at once, so only the back-off prevents a busy loop of fetches.
TEST_F(FetchLaneErrorsTest, ALeaderThatNamesAReadReplicaIsAskedAgainAfterABackOff) {
  config_.replica_fetch_backoff = std::chrono::hours(1);
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .high_watermark = 100, .preferred_read_replica = BrokerId{2}}}});
  EXPECT_THAT(events_.read_replicas, ElementsAre(std::pair(kP0, BrokerId{2})));
  EXPECT_EQ(AskedAt(kP0), -1);
  EXPECT_EQ(AskedAt(kP1), 0);
}

// Without permission to read, the copy makes no progress, and the user must learn why.
TEST_F(FetchLaneErrorsTest, Ft31_AnErrorThatWaitingDoesNotEndIsTold) {
  config_.replica_fetch_backoff = std::chrono::hours(1);
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kTopicAuthorizationFailed}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kDelayed);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_EQ(events_.failed[0].partition, kP0);
  EXPECT_FALSE(events_.failed[0].for_good);
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("TOPIC_AUTHORIZATION_FAILED"));
}

// A quiet partition gets no records that could clear its failure, and a failed partition is not compacted.
TEST_F(FetchLaneErrorsTest, Ft39_AGoodAnswerWithoutRecordsForgetsEarlierFailures) {
  config_.replica_fetch_backoff = std::chrono::milliseconds(1);
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kFencedLeaderEpoch}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  PollUntilAskedAt(kP0, 0);
  Serve({{{.partition = kP0, .high_watermark = 0}}});
  TryOnlyOnce();
  Serve({{{.partition = kP0, .error = KafkaError::kNotLeaderOrFollower}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kDelayed) << "an ordinary pause";
}

// When other partitions fill the response, nothing shows that the fault is gone, so the longer pauses must stay.
TEST_F(FetchLaneErrorsTest, Ft39_Rel21_AnAnswerThatHadNoRoomForItForgetsNoFailures) {
  config_.replica_fetch_backoff = std::chrono::milliseconds(1);
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .error = KafkaError::kFencedLeaderEpoch}}});
  PollUntilAskedAt(kP0, 0);
  Serve({{{.partition = kP0, .high_watermark = 3}}});
  Serve({{{.partition = kP0, .error = KafkaError::kNotLeaderOrFollower}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
}

// A damaged response leads to no write, so it does not show that a full disk has room again.
TEST_F(FetchLaneErrorsTest, Ft39_ADamagedResponseEndsNoFailure) {
  config_.replica_fetch_backoff = std::chrono::milliseconds(1);
  StartWith({kP0});
  queue_.write_bytes_left = 10;
  Serve({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  PollUntilAskedAt(kP0, 0);
  Serve({{{.partition = kP0, .records = Damaged(Batch(0, 3)), .high_watermark = 3}}});
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  PollUntilAskedAt(kP0, 0);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed) << "nothing was written";
}

TEST_F(FetchLaneErrorsTest, Fm10_Rel21_ADiskThatStaysFullIsTriedLessAndLessOften) {
  config_.replica_fetch_backoff = std::chrono::milliseconds(20);
  StartWith({kP0});
  queue_.write_bytes_left = 10;
  const auto begin = std::chrono::steady_clock::now();
  for (int i = 0; i < 3; ++i) {
    leader_.Say({{{.partition = kP0, .records = Batch(0, 3)}}});
    leader_.Say({});
    RunUntil([&] { return leader_.waiting() && events_.failed.size() == static_cast<size_t>(i) + 1; });
  }
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(20 + 40 + 80));
}

}  // namespace
}  // namespace slipstream
