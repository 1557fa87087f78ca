// What a log dir keeps in its checkpoint files, and what a start makes of them.
#include <gmock/gmock.h>

#include <fstream>
#include "log/segment/segment_name.h"

#include "log/compaction/compaction.h"
#include "tests/log/dir/log_directory_fixture.h"

namespace slipstream {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST_F(LogDirectoryTest, ANewLogHasBegunOnceALeaderHadItsOffsetAlsoAfterARestart) {
  Open();
  PartitionLog* log = *directory_->GetOrCreate(kOrders, kTopicId);
  EXPECT_FALSE(log->begun());
  ASSERT_TRUE(directory_->Close().ok());
  Open();
  log = directory_->Find(kOrders);
  EXPECT_FALSE(log->begun()) << "that it was made says nothing";
  log->MarkBegun();
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*log)}).ok());
  directory_.reset();
  Open();
  EXPECT_TRUE(directory_->Find(kOrders)->begun());
}

TEST_F(LogDirectoryTest, Log52_LogStartIsCheckpointedOnlyInsideASegment) {
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 5);
  PartitionLog* log = directory_->Find(kOrders);
  log->UpdateHighWatermark(Offset{4});
  ASSERT_TRUE(log->MaybeIncrementLogStartOffset(Offset{2}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*log), OffsetsOf(*directory_->Find({"orders", 1}))}).ok());
  EXPECT_EQ(Content(kLogStartCheckpoint), "0\n1\norders 0 2\n");
  EXPECT_EQ(Content(kHighWatermarkCheckpoint), "0\n2\norders 0 4\norders 1 0\n");
  directory_.reset();
  Open();
  EXPECT_EQ(directory_->Find(kOrders)->log_start_offset(), Offset{2});
  EXPECT_EQ(directory_->Find(kOrders)->high_watermark(), Offset{4});
}

// A power cut may bring the removed segments back.
TEST_F(LogDirectoryTest, LogStartIsCheckpointedUntilRemovalsAreFlushed) {
  config_.log.segment_bytes = 100;
  Open();
  Append(kOrders, 5);
  PartitionLog& log = *directory_->Find(kOrders);
  log.UpdateHighWatermark(Offset{5});
  ASSERT_TRUE(log.MaybeIncrementLogStartOffset(Offset{2}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(log)}).ok());
  EXPECT_EQ(Content(kLogStartCheckpoint), "0\n1\norders 0 2\n");
  ASSERT_TRUE(RunToEnd(log.Flush(queue_)).ok());
  EXPECT_FALSE(log.log_start_needs_checkpoint());
}

TEST_F(LogDirectoryTest, Log52_Log103_TheFirstDirtyOffsetIsCheckpointedOnceItIsKnownAndFallsWithATruncation) {
  config_.log.cleanup_compact = true;
  config_.log.segment_bytes = 100;
  config_.log.min_cleanable_dirty_ratio = 0;
  Open();
  Append(kOrders, 5);
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*directory_->Find(kOrders))}).ok());
  EXPECT_FALSE(Has(kCleanerCheckpoint));
  PartitionLog* log = directory_->Find(kOrders);
  ASSERT_TRUE(RunToEnd(log->Flush(queue_)).ok());
  log->UpdateHighWatermark(log->log_end_offset());
  const auto compacted = log->Compact(Timestamp{0}, {});
  ASSERT_TRUE(compacted.ok() && compacted->has_value()) << compacted.status();
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*log)}).ok());
  EXPECT_EQ(Content(kCleanerCheckpoint), "0\n1\norders 0 4\n");
  ASSERT_TRUE(directory_->Close().ok());
  config_.log.cleanup_compact = false;  // another owner may not compact: what it knows of it is kept all the same
  Open();
  log = directory_->Find(kOrders);
  EXPECT_EQ(log->first_dirty_offset(), Offset{4});
  ASSERT_TRUE(log->TruncateTo(Offset{3}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*log)}).ok());
  EXPECT_EQ(Content(kCleanerCheckpoint), absl::StrCat("0\n1\norders 0 ", log->log_end_offset().value, "\n"));
  ASSERT_TRUE(directory_->Delete(kOrders).ok());
  EXPECT_EQ(Content(kCleanerCheckpoint), "0\n0\n");
}

TEST_F(LogDirectoryTest, Log103_WhatIsCheckpointedForACutIsTrueOnBothSidesOfIt) {
  Open();
  Append(kOrders, 8);
  PartitionLog& log = *directory_->Find(kOrders);
  ASSERT_TRUE(RunToEnd(log.Flush(queue_)).ok());
  log.UpdateHighWatermark(Offset{8});
  ASSERT_TRUE(log.MaybeIncrementLogStartOffset(Offset{6}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsForCut(log, Offset{4})}).ok());
  EXPECT_EQ(Content(kRecoveryPointCheckpoint), "0\n1\norders 0 0\n") << "the base of the segment that is cut";
  EXPECT_EQ(Content(kHighWatermarkCheckpoint), "0\n1\norders 0 4\n");
  EXPECT_EQ(Content(kLogStartCheckpoint), "0\n1\norders 0 4\n");
  ASSERT_TRUE(log.TruncateTo(Offset{4}).ok());
  Open();  // a crash right behind the cut
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{4}) << "and not the log start of before";
}

// After a power cut only the checkpoint has the log start offset. Without it the log would end at 0.
TEST_F(LogDirectoryTest, Inv18_ALogStartedAnewKeepsItsStartWhenItsOnlySegmentIsLost) {
  Open();
  PartitionLog& log = **directory_->GetOrCreate(kOrders, kTopicId);
  ASSERT_TRUE(log.TruncateFullyAndStartAt(Offset{6}).ok());
  Append(kOrders, 2);
  ASSERT_TRUE(RunToEnd(log.Flush(queue_)).ok());
  EXPECT_FALSE(OffsetsOf(log).log_start_needs_checkpoint) << "the segment is there, and its name says it";
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsForCut(log, Offset{6})}).ok());
  ASSERT_TRUE(log.TruncateFullyAndStartAt(Offset{6}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(log)}).ok());
  const std::filesystem::path segment = log.directory() / SegmentFileName(Offset{6}, kLogSuffix);
  directory_.reset();
  std::filesystem::remove(segment);  // nothing had made its name durable
  Open();
  EXPECT_EQ(directory_->Find(kOrders)->log_start_offset(), Offset{6});
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{6});
}

TEST_F(LogDirectoryTest, Rel42_Pf35_PartitionsThatNobodyPublishedKeepTheirEntries) {
  Open();
  Append(kOrders, 5);
  Append({"orders", 1}, 3);
  directory_->Find(kOrders)->UpdateHighWatermark(Offset{5});
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*directory_->Find(kOrders))}).ok());
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*directory_->Find({"orders", 1}))}).ok());
  EXPECT_EQ(Content(kHighWatermarkCheckpoint), "0\n2\norders 0 5\norders 1 0\n");
}

TEST_F(LogDirectoryTest, Log52_UnchangedCheckpointsAreNotRewritten) {
  Open();
  Append(kOrders, 5);
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*directory_->Find(kOrders))}).ok());
  std::filesystem::remove(config_.log_dir / kRecoveryPointCheckpoint);
  ASSERT_TRUE(directory_->WriteCheckpoints({OffsetsOf(*directory_->Find(kOrders))}).ok());
  EXPECT_FALSE(Has(kRecoveryPointCheckpoint));
}

TEST_F(LogDirectoryTest, Rel51_LostCheckpointsDoNotStopTheStart) {
  Open();
  Append(kOrders, 5);
  ASSERT_TRUE(directory_->Close().ok());
  for (const char* name :
       {kRecoveryPointCheckpoint, kLogStartCheckpoint, kHighWatermarkCheckpoint, ".kafka_cleanshutdown"})
    std::filesystem::remove(config_.log_dir / name);
  Open();
  EXPECT_EQ(directory_->Find(kOrders)->log_end_offset(), Offset{5});
  EXPECT_EQ(directory_->Find(kOrders)->high_watermark(), Offset{0});
}

TEST_F(LogDirectoryTest, Log51_MalformedCheckpointStopsTheStart) {
  Open();
  ASSERT_TRUE(directory_->Close().ok());
  std::ofstream(config_.log_dir / kRecoveryPointCheckpoint) << "0\n5\norders 0 1\n";
  EXPECT_TRUE(absl::IsDataLoss(TryOpen()));
  EXPECT_TRUE(Has(".kafka_cleanshutdown"));
}

// A partition's directory may be removed to copy it again. Its old checkpoints say nothing about the new log.
TEST_F(LogDirectoryTest, Inv18_ALogMadeAnewIsNotVouchedForByCheckpointsOfBefore) {
  Open();
  Append(kOrders, 5);
  ASSERT_TRUE(directory_->Close().ok());
  ASSERT_THAT(Content(kRecoveryPointCheckpoint), HasSubstr("orders 0 5"));
  std::filesystem::remove_all(config_.log_dir / "orders-0");
  Open();
  Append(kOrders, 1);
  for (const char* name : {kRecoveryPointCheckpoint, kHighWatermarkCheckpoint})
    EXPECT_THAT(Content(name), testing::Not(HasSubstr("orders"))) << name;
}

}  // namespace
}  // namespace slipstream
