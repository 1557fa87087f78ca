// Partitions that are deleted, set aside or replaced by their future log.
#include <gmock/gmock.h>

#include <fstream>

#include "tests/log/dir/log_directory_fixture.h"

namespace slipstream {
namespace {

using testing::ElementsAre;
using testing::EndsWith;
using testing::IsEmpty;

TEST_F(LogDirectoryTest, Log34_WhatIsSetAsideIsALogDirOfItsOwnThatNobodyElseSees) {
  Open();
  Append(kOrders, 3);
  const auto kept = directory_->SetAside(kOrders);
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_THAT(kept->filename().native(), ::testing::MatchesRegex("orders-0\\.[0-9a-f]+-stray"));
  EXPECT_EQ(kept->parent_path(), config_.log_dir);
  EXPECT_EQ(directory_->Find(kOrders), nullptr);
  Append(kOrders, 1);
  Open();
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{1});
  config_.log_dir = *kept;
  Open();
  ASSERT_NE(directory_->Find(kOrders), nullptr);
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{3});
}

// What would happen: without a checkpoint it counted as new, and a new copy has no gap.
TEST_F(LogDirectoryTest, Log34_ALogThatCannotBeSetAsideStaysAsItWas) {
  Open();
  Append(kOrders, 3);
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  std::filesystem::remove_all(config_.log_dir / "orders-0");
  EXPECT_FALSE(directory_->SetAside(kOrders).ok());
  EXPECT_THAT(*SystemFileIo().List(config_.log_dir, /*directories=*/true), IsEmpty()) << "it is tried again and again";
  EXPECT_NE(directory_->Find(kOrders), nullptr);
  EXPECT_EQ(Content(kRecoveryPointCheckpoint), "0\n1\norders 0 3\n");
}

TEST_F(LogDirectoryTest, Log59_InterruptedRemovalIsFinished) {
  Open();
  MakeDirectory("orders-0.0123456789abcdef0123456789abcdef-delete");
  Open();
  EXPECT_THAT(directory_->partitions(), IsEmpty());
  ASSERT_TRUE(directory_->RemoveDeleted(Timestamp{0}).ok());
  ASSERT_TRUE(directory_->RemoveDeleted(Timestamp{59'999}).ok());
  EXPECT_TRUE(Has("orders-0.0123456789abcdef0123456789abcdef-delete"));
  ASSERT_TRUE(directory_->RemoveDeleted(Timestamp{60'000}).ok());
  EXPECT_FALSE(Has("orders-0.0123456789abcdef0123456789abcdef-delete"));
}

TEST_F(LogDirectoryTest, Log59_ShortRunsOneAfterTheOtherFinishRemovalsToo) {
  Open();
  Append({"orders", 0}, 1);
  ASSERT_TRUE(directory_->Delete({"orders", 0}).ok());
  const auto entries = [&] { return *SystemFileIo().List(config_.log_dir, /*directories=*/true); };
  ASSERT_TRUE(directory_->Close().ok());
  EXPECT_THAT(entries(), ElementsAre(EndsWith("-delete"))) << "readers have time to finish";
  Open();
  ASSERT_TRUE(directory_->Close().ok());
  EXPECT_THAT(entries(), IsEmpty());
}

TEST_F(LogDirectoryTest, ARemovalThatStopsHalfWayIsFinishedByTheNextRun) {
  Open();
  Append(kOrders, 1);
  ASSERT_TRUE(directory_->Delete(kOrders).ok());
  int files = 0;
  const auto remove = [&](int64_t now) {
    return RunToEnd(directory_->RemoveDeleted(queue_, Timestamp{now}, [&] { return ++files <= 2; }));
  };
  EXPECT_EQ(remove(0), absl::OkStatus());
  EXPECT_EQ(queue_.removals, 0) << "readers have time to finish";
  EXPECT_TRUE(absl::IsCancelled(remove(60'000)));
  EXPECT_EQ(queue_.removals, 1) << "one by one, through the queue";
  const auto entries = [&] { return *SystemFileIo().List(config_.log_dir, /*directories=*/true); };
  EXPECT_THAT(entries(), ElementsAre(EndsWith("-delete")));
  for (int run = 0; run < 2; ++run) {
    Open();
    ASSERT_TRUE(directory_->Close().ok());
  }
  EXPECT_THAT(entries(), IsEmpty());
}

TEST_F(LogDirectoryTest, Log59_DeletedPartitionLeavesNothingBehind) {
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 1);
  ASSERT_TRUE(
      directory_->WriteCheckpoints({OffsetsOf(*directory_->Find(kOrders)), OffsetsOf(*directory_->Find({"orders", 1}))})
          .ok());
  ASSERT_TRUE(directory_->Delete(kOrders).ok());
  RemoveDeleted();
  EXPECT_EQ(directory_->Find(kOrders), nullptr);
  EXPECT_THAT(*SystemFileIo().List(config_.log_dir, /*directories=*/true), ElementsAre("orders-1"));
  EXPECT_EQ(Content(kHighWatermarkCheckpoint), "0\n1\norders 1 0\n");
  EXPECT_TRUE(absl::IsNotFound(directory_->Delete(kOrders)));
  PartitionLog* again = *directory_->GetOrCreate(kOrders, Uuid{5, 6});
  EXPECT_EQ(again->log_end_offset(), Offset{0});
}

TEST_F(LogDirectoryTest, Log34_OverlongNamesAreShortenedForRemoval) {
  Open();
  const TopicPartition longest{std::string(249, 't'), 0};
  Append(longest, 1);
  ASSERT_TRUE(directory_->Delete(longest).ok());
  RemoveDeleted();
  EXPECT_THAT(*SystemFileIo().List(config_.log_dir, /*directories=*/true), IsEmpty());
}

TEST_F(LogDirectoryTest, Log34_Log60_Ad08_AFutureLogTakesThePlaceOfTheCurrentOne) {
  Open();
  PartitionLog* future = *directory_->GetOrCreateFuture(kOrders, kTopicId);
  const std::vector<std::byte> batch = MakeBatch({.record_count = 3});
  ASSERT_TRUE(RunToEnd(future->AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
  EXPECT_THAT(directory_->partitions(), IsEmpty());
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  ASSERT_NE(directory_->FindFuture(kOrders), nullptr) << "found again by its name";
  const auto promoted = directory_->PromoteFuture(kOrders);
  ASSERT_TRUE(promoted.ok()) << promoted.status();
  EXPECT_THAT(*SystemFileIo().List(config_.log_dir, /*directories=*/true), ElementsAre("orders-0"));
  EXPECT_EQ((*promoted)->log_end_offset(), Offset{3});
  EXPECT_EQ((*promoted)->topic_id(), kTopicId);
  const std::vector<std::byte> more = MakeBatch({.base_offset = 3, .leader_epoch = 5});
  ASSERT_TRUE(RunToEnd((*promoted)->AppendAsFollower(queue_, more, WriteHint::kCached)).ok());
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{4});
  EXPECT_EQ(directory_->Find(kOrders)->latest_epoch(), LeaderEpoch{5}) << "later writes went to the new path";
}

}  // namespace
}  // namespace slipstream
