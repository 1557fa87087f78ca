// Records that cannot be written as they came: FT-32, FT-36.
#include "tests/fetcher/lane/lane_fixture.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class FetchLaneBadRecordsTest : public LaneFixture {
 protected:
  PartitionHealth Health(const TopicPartition& partition) { return Progress(partition)->health.load(); }
};

// LOG-74
TEST_F(FetchLaneBadRecordsTest, Ft32_Rel49_ADamagedBatchIsAskedForAgainAndHeals) {
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .records = Damaged(Batch(0, 3)), .high_watermark = 3},
          {.partition = kP1, .records = Batch(0, 2)}}});
  EXPECT_EQ(End(kP0), 0);
  EXPECT_EQ(Log(kP0).high_watermark(), Offset{0});
  EXPECT_EQ(End(kP1), 2);
  EXPECT_THAT(events_.notices, ElementsAre(HasSubstr("scripted:9092")));
  PollUntilAskedAt(kP0, 0);
  EXPECT_EQ(AskedAfterEpoch(kP0), -1);
  Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  EXPECT_EQ(End(kP0), 3);
  EXPECT_THAT(events_.failed, IsEmpty());
}

// Damage that persists is reported once and fails the partition, so it is not refetched and logged every second.
TEST_F(FetchLaneBadRecordsTest, Ft32_RecordsThatStayDamagedFailThePartitionUntilTheyAreWhole) {
  StartWith({kP0, kP1});
  const ScriptedFetch damaged{{{.partition = kP0, .records = Damaged(Batch(0, 3)), .high_watermark = 3}}};
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(events_.failed, IsEmpty());
    PollUntilAskedAt(kP0, 0);
    Serve(damaged);
  }
  EXPECT_THAT(events_.notices, SizeIs(1));
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_TRUE(absl::IsDataLoss(events_.failed[0].why)) << events_.failed[0].why;
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  EXPECT_THAT(events_.recovered, IsEmpty());
  PollUntilAskedAt(kP0, 0);
  Serve({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(End(kP0), 3);
  EXPECT_EQ(Health(kP0), PartitionHealth::kFetching);
  EXPECT_THAT(events_.recovered, ElementsAre(kP0));
}

// The batches before a damaged one are intact and must be copied. If the whole response were dropped, damage that
// persists would keep them out of the copy.
TEST_F(FetchLaneBadRecordsTest, GoodRecordsBeforeADamagedBatchAreWritten) {
  StartWith({kP0, kP1});
  std::vector<std::byte> both = Batch(0, 3);
  const std::vector<std::byte> damaged = Damaged(Batch(3, 2));
  both.insert(both.end(), damaged.begin(), damaged.end());
  Serve({{{.partition = kP0, .records = both, .high_watermark = 5}}});
  EXPECT_EQ(End(kP0), 3);
  for (int i = 0; i < 2; ++i) {
    PollUntilAskedAt(kP0, 3);
    Serve({{{.partition = kP0, .records = damaged, .high_watermark = 5}}});
  }
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("records from offset 3 on are still damaged"));
  EXPECT_EQ(Progress(kP0)->LastKnownLag(), 2);
}

// BAD-09, BAD-10
TEST_F(FetchLaneBadRecordsTest, Ft32_Rel49_ABatchBelowTheExpectedOffsetIsRefused) {
  Fill(kP0, Batch(0, 5));
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0,
           .records = MakeBatches({{.base_offset = 5, .leader_epoch = 5}, {.base_offset = 4, .leader_epoch = 5}})}}});
  EXPECT_EQ(End(kP0), 5) << "nothing of the answer is taken";
  EXPECT_THAT(events_.notices, ElementsAre(HasSubstr("batch at offset 4 where 6 was expected")));
  PollUntilAskedAt(kP0, 5);
}

// LOG-75, BAD-09
TEST_F(FetchLaneBadRecordsTest, Ft36_Rel49_WhatComesBeforeABatchOfANewerLeaderIsTaken) {
  StartWith({kP0, kP1});
  const std::vector<std::byte> batches =
      MakeBatches({{.base_offset = 0, .record_count = 3, .leader_epoch = 5}, {.base_offset = 3, .leader_epoch = 6}});
  Serve({{{.partition = kP0, .records = batches}}});
  EXPECT_EQ(End(kP0), 3);
  EXPECT_EQ(Log(kP0).latest_epoch(), LeaderEpoch{5});
  EXPECT_EQ(AskedAt(kP0), 3);
}

TEST_F(FetchLaneBadRecordsTest, Ft36_Rel49_ANewerLeadersBatchInFrontWaitsForTheNews) {
  config_.replica_fetch_backoff = std::chrono::hours(1);
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .records = Batch(0, 3, 6)}}});
  EXPECT_EQ(End(kP0), 0);
  EXPECT_EQ(AskedAt(kP0), -1) << "asking at once would bring the same batch again";
  EXPECT_THAT(events_.in_doubt, ElementsAre(HasSubstr("leader epoch above 5")));
  Add(kP0, 6);
  Serve({});
  Serve({{{.partition = kP0, .records = Batch(0, 3, 6)}}});
  EXPECT_EQ(End(kP0), 3);
}

// A batch in an old format is not damage in transit, so fetching it again cannot help. The partition must fail, or a
// run with `--until caught-up` never ends.
TEST_F(FetchLaneBadRecordsTest, Log26_ABatchOfAnOldFormatFailsThePartitionAndWhatIsBeforeItStays) {
  config_.failed_partition_backoff_max = config_.replica_fetch_backoff = std::chrono::hours(1);
  StartWith({kP0, kP1});
  const std::vector<std::byte> old = MakeOldMessage();
  std::vector<std::byte> both = Batch(0, 1);
  both.insert(both.end(), old.begin(), old.end());
  Serve({{{.partition = kP0, .records = both}}});
  EXPECT_EQ(End(kP0), 1);
  EXPECT_THAT(events_.failed, IsEmpty());
  Serve({{{.partition = kP0, .records = old}}});
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_TRUE(absl::IsUnimplemented(events_.failed[0].why)) << events_.failed[0].why;
  EXPECT_EQ(Health(kP0), PartitionHealth::kFailed);
  EXPECT_EQ(AskedAt(kP0), -1);
}

// Batches that Kafka 4 converts from an old format have no leader epoch. A consumer copies them; a replica fails.
TEST_F(FetchLaneBadRecordsTest, Log70_Log174_ABatchWithoutAnEpochIsForConsumersOnly) {
  StartWith({kP0});
  Serve({{{.partition = kP0, .records = Batch(0, 3, /*epoch=*/-1)}}});
  EXPECT_EQ(End(kP0), 3);
  EXPECT_EQ(AskedAfterEpoch(kP0), -1);
  Serve({{{.partition = kP0, .records = Batch(3, 1)}}});
  Serve({{{.partition = kP0, .records = Batch(4, 1, /*epoch=*/-1)}}});
  EXPECT_EQ(End(kP0), 5);
  EXPECT_EQ(AskedAfterEpoch(kP0), 5) << "the last one known";
  EXPECT_THAT(events_.notices, IsEmpty());

  config_.replica_id = BrokerId{3};
  Serve({{{.partition = kP0, .records = Batch(5, 1, /*epoch=*/-1)}}});
  EXPECT_EQ(End(kP0), 5);
  ASSERT_THAT(events_.failed, SizeIs(1));
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("the batch at offset 5 has no leader epoch"));
}

// One bit that flips in transit can make a batch look like an old format. That must not fail the partition.
TEST_F(FetchLaneBadRecordsTest, Ft32_Log26_ADamagedMagicIsAskedForAgain) {
  StartWith({kP0, kP1});
  std::vector<std::byte> damaged = Batch(0, 3);
  damaged[16] = std::byte{0};
  Serve({{{.partition = kP0, .records = damaged}}});
  EXPECT_THAT(events_.failed, IsEmpty());
  EXPECT_THAT(events_.notices, ElementsAre(HasSubstr("message format 0 (before Kafka 0.11), or damaged")));
  PollUntilAskedAt(kP0, 0);
  Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  EXPECT_EQ(End(kP0), 3);
}

}  // namespace
}  // namespace slipstream
