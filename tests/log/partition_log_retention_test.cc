// Which segments Maintain deletes, and when their files leave the disk.
#include <gmock/gmock.h>

#include <ctime>
#include <fstream>

#include "log/io/open_files.h"
#include "log/partition_log.h"
#include "log/producer_snapshot.h"
#include "log/segment/segment_name.h"
#include "log/segment/time_index.h"
#include "tests/support/batches.h"
#include "tests/support/failing_io.h"
#include "tests/support/failing_queue.h"
#include "tests/support/maintenance.h"
#include "tests/support/memory_io.h"
#include "tests/support/open_files.h"
#include "tests/support/run.h"
#include "tests/support/snapshot_files.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;
using testing::UnorderedElementsAre;

constexpr int64_t kHour = 3600 * 1000;
const uint64_t kRetainedBatchBytes = MakeBatch({}).size();

// Five segments of one batch with one record each, at 1000, 2000 .. 5000 ms.
class RetentionTest : public testing::Test {
 protected:
  RetentionTest() {
    config_.segment_bytes = static_cast<int32_t>(kRetainedBatchBytes);
    config_.retention_ms = std::chrono::milliseconds(-1);
  }
  void SetUp() override { Fill(0, 1000); }

  void Fill(int64_t from, int64_t timestamp, int count = 5) {
    if (log_ == nullptr) Open({.clean = true});
    for (int i = 0; i < count; ++i) {
      const std::vector<std::byte> batch =
          MakeBatch({.base_offset = from + i, .base_timestamp = timestamp < 0 ? -1 : timestamp + 1000 * i});
      const absl::Status appended = RunToEnd(log_->AppendAsFollower(queue_, batch, WriteHint::kCached));
      ASSERT_TRUE(appended.ok()) << appended;
    }
    log_->UpdateHighWatermark(log_->log_end_offset());
  }
  void Open(LogOpenOptions options) {
    log_.reset();
    auto opened = PartitionLog::Open(io_, directory(), {"t", 0}, config_, options);
    ASSERT_TRUE(opened.ok()) << opened.status();
    log_ = *std::move(opened);
  }
  // With other settings, everything flushed and committed.
  void Restart() {
    const Offset high_watermark = log_->high_watermark();
    ASSERT_TRUE(log_->Close().ok());
    Open({.clean = true, .high_watermark = high_watermark});
  }
  int64_t Maintain(int64_t now) {
    const absl::Status done = MaintainAndRemove(*log_, Timestamp{now});
    EXPECT_TRUE(done.ok()) << done;
    return log_->log_start_offset().value;
  }
  std::vector<std::string> Files(absl::string_view suffix) {
    std::vector<std::string> names;
    for (const auto& file : std::filesystem::directory_iterator(directory()))
      if (file.path().native().ends_with(std::string(suffix))) names.push_back(file.path().filename());
    return names;
  }
  std::filesystem::path directory() const { return dir_.path() / "t-0"; }

  TempDir dir_;
  LogConfig config_;
  FailingIo io_;
  FailingQueue queue_;
  std::unique_ptr<PartitionLog> log_;
};

TEST_F(RetentionTest, AnErrorKeepsTheSegmentsThatWereNotRenamed) {
  io_.before_rename = [](const std::filesystem::path& from) {
    return from.filename() == SegmentFileName(Offset{2}, kLogSuffix) ? absl::ResourceExhaustedError("busy")
                                                                     : absl::OkStatus();
  };
  EXPECT_FALSE(log_->MaybeIncrementLogStartOffset(Offset{4}).ok());
  EXPECT_EQ(log_->segment_count(), 3u);

  io_.before_rename = nullptr;
  EXPECT_EQ(Maintain(0), 4);
  EXPECT_THAT(Files(".log"), SizeIs(1));
  EXPECT_THAT(Files(".snapshot"), SizeIs(1));
}

// Its files are in memory, so that the log's own work counts.
std::clock_t CpuTimeToDeleteSegments(int64_t count) {
  MemoryIo io;
  FailingQueue queue;
  LogConfig config;
  config.segment_bytes = static_cast<int32_t>(kRetainedBatchBytes);
  config.retention_ms = config.file_delete_delay = std::chrono::milliseconds(0);
  const std::unique_ptr<PartitionLog> log = PartitionLog::Open(io, "/t-0", {"t", 0}, config, {.clean = true}).value();
  for (int64_t offset = 0; offset < count; ++offset) {
    const std::vector<std::byte> batch = MakeBatch({.base_offset = offset, .base_timestamp = 1});
    EXPECT_TRUE(RunToEnd(log->AppendAsFollower(queue, batch, WriteHint::kCached)).ok());
  }
  log->UpdateHighWatermark(log->log_end_offset());
  EXPECT_EQ(log->segment_count(), static_cast<size_t>(count));

  const std::clock_t began = std::clock();
  EXPECT_TRUE(MaintainAndRemove(*log, Timestamp{kHour}).ok());
  const std::clock_t taken = std::clock() - began;
  EXPECT_EQ(log->segment_count(), 1u);
  return taken;
}

// Quadratic work would take 100 times as long. The bound leaves room for the map of MemoryIo, and for a busy machine.
TEST(ManySegmentsTest, TenTimesAsManySegmentsGoInLinearTime) {
  const std::clock_t few = CpuTimeToDeleteSegments(200);
  EXPECT_LT(CpuTimeToDeleteSegments(2'000), 35 * few);
}

TEST_F(RetentionTest, Log107_NothingGoesWhenNothingIsSet) {
  EXPECT_EQ(Maintain(1'000'000'000), 0);
  EXPECT_EQ(log_->segment_count(), 5u);
}

TEST_F(RetentionTest, Log107_ByAgeOfTheYoungestRecord) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  Restart();
  EXPECT_EQ(Maintain(11'000), 0) << "not older than, but as old as";
  EXPECT_EQ(Maintain(11'001), 1);
  EXPECT_EQ(Maintain(13'500), 3);
  EXPECT_EQ(log_->log_end_offset(), Offset{5});
}

TEST_F(RetentionTest, Log107_BySizeTheLogNeverFallsBelowTheBound) {
  config_.retention_bytes = static_cast<int64_t>(2 * kRetainedBatchBytes + 1);
  Restart();
  EXPECT_EQ(Maintain(0), 2);
  EXPECT_EQ(log_->size_bytes(), 3 * kRetainedBatchBytes);
}

TEST_F(RetentionTest, Log106_OldestFirstAndTheFirstThatStaysEndsIt) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  Fill(5, 100'000, 1);
  Fill(6, 1000, 2);
  Restart();
  EXPECT_EQ(Maintain(50'000), 5) << "what lies behind the young segment stays, however old";
}

TEST_F(RetentionTest, Log106_Log181_NothingAboveTheHighWatermarkGoes) {
  config_.retention_ms = std::chrono::milliseconds(1);
  ASSERT_TRUE(log_->Close().ok());
  Open({.clean = true});  // the high watermark is not known yet: it is the log start
  EXPECT_EQ(Maintain(kHour), 0);
  log_->UpdateHighWatermark(Offset{3});
  EXPECT_EQ(Maintain(kHour), 3);
}

TEST_F(RetentionTest, Log109_WhenAllGoAnEmptySegmentFollowsAndTheEndStays) {
  config_.retention_ms = std::chrono::milliseconds(1);
  Restart();
  EXPECT_EQ(Maintain(kHour), 5);
  EXPECT_EQ(log_->log_end_offset(), Offset{5});
  EXPECT_EQ(log_->segment_count(), 1u);
  EXPECT_EQ(log_->size_bytes(), 0u);
  EXPECT_EQ(Maintain(2 * kHour), 5) << "an empty segment is no candidate";
  Fill(5, kHour, 2);
  Restart();
  EXPECT_EQ(log_->log_start_offset(), Offset{5});
  EXPECT_EQ(log_->log_end_offset(), Offset{7});
}

// Otherwise the old segment grows past the empty one, and the next start takes the log to end at the empty one.
TEST_F(RetentionTest, Log109_ASegmentWithoutItsIndexIsNotLeftBehind) {
  config_.retention_ms = std::chrono::milliseconds(1);
  config_.segment_bytes = 1 << 20;
  Restart();
  io_.before_write = [](const std::filesystem::path& path) {
    return path.filename() == SegmentFileName(Offset{5}, kOffsetIndexSuffix) ? absl::ResourceExhaustedError("EMFILE")
                                                                             : absl::OkStatus();
  };
  EXPECT_FALSE(MaintainAndRemove(*log_, Timestamp{kHour}).ok());
  io_.before_write = nullptr;
  Fill(5, kHour, 2);
  EXPECT_FALSE(io_.Exists(directory() / SegmentFileName(Offset{5}, kLogSuffix)));
  Restart();
  EXPECT_EQ(log_->log_end_offset(), Offset{7});
}

TEST_F(RetentionTest, Log107_WithoutDeleteOnlyTheLogStartCounts) {
  config_.retention_ms = std::chrono::milliseconds(1);
  config_.cleanup_delete = false;
  Restart();
  EXPECT_EQ(Maintain(kHour), 0);
  ASSERT_TRUE(log_->MaybeIncrementLogStartOffset(Offset{2}).ok());
  Maintain(kHour);
  EXPECT_EQ(log_->segment_count(), 3u);
}

TEST_F(RetentionTest, NothingGoesWhenASettingCouldNotBeRead) {
  config_.retention_ms = std::chrono::milliseconds(1);
  config_.retention_bytes = 0;
  config_.keep_all_records = true;
  Restart();
  EXPECT_EQ(Maintain(kHour), 0);
}

TEST_F(RetentionTest, WithoutTheCleanerCompactedTopicsKeepOldRecords) {
  config_.retention_ms = std::chrono::milliseconds(1);
  config_.cleaner_enabled = false;
  config_.cleanup_compact = true;
  Restart();
  EXPECT_EQ(Maintain(kHour), 0);
  config_.cleanup_compact = false;
  Restart();
  EXPECT_EQ(Maintain(kHour), 5);
}

TEST_F(RetentionTest, FilesStayForTheLongestDelay) {
  config_.retention_bytes = 0;
  config_.file_delete_delay = std::chrono::milliseconds::max();
  Restart();
  Maintain(kHour);
  Maintain(1000 * kHour);
  EXPECT_THAT(Files(".log.deleted"), SizeIs(5));
}

TEST_F(RetentionTest, KeepsALogStartInRemoteStorageUntilTheTopicHasNone) {
  log_.reset();
  ASSERT_TRUE(io_.Remove(directory() / SegmentFileName(Offset{0}, kLogSuffix)).ok());
  config_.remote_storage = true;
  Open({.clean = true, .start_may_be_remote = true});
  EXPECT_EQ(log_->log_start_offset(), Offset{0});
  log_->Configure(config_);
  EXPECT_EQ(log_->log_start_offset(), Offset{0});
  config_.remote_storage = false;
  log_->Configure(config_);
  EXPECT_EQ(log_->log_start_offset(), Offset{1});
}

TEST_F(RetentionTest, Log108_WithoutTimestampsTheFilesAgeCounts) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  Fill(5, -1, 1);
  Restart();
  const auto file = SystemFileIo().Open(directory() / SegmentFileName(Offset{5}, kLogSuffix), OpenMode::kRead);
  const int64_t modified = (*file)->ModifiedAt()->value;
  EXPECT_EQ(Maintain(modified + 10'000), 5);
  EXPECT_EQ(Maintain(modified + 10'001), 6);
}

TEST_F(RetentionTest, Log109_SnapshotsOfDeletedSegmentsGo) {
  config_.retention_bytes = 0;
  const auto before = *ListProducerSnapshots(SystemFileIo(), directory());
  ASSERT_THAT(before, ElementsAre(Offset{1}, Offset{2}, Offset{3}, Offset{4}));
  Restart();
  Maintain(0);
  EXPECT_THAT(*ListProducerSnapshots(SystemFileIo(), directory()), ElementsAre(Offset{5}));
}

TEST_F(RetentionTest, Log58_FilesLeaveTheDiskAfterTheDelay) {
  config_.retention_bytes = static_cast<int64_t>(4 * kRetainedBatchBytes);
  config_.file_delete_delay = std::chrono::milliseconds(60'000);
  Restart();
  const auto slice = log_->Read(Offset{0}, Offset{5}, 1000);
  ASSERT_TRUE(slice.ok());
  Maintain(1000);
  EXPECT_THAT(Files(".log.deleted"), ElementsAre("00000000000000000000.log.deleted"));
  EXPECT_THAT(Files(".index.deleted"), SizeIs(1));
  std::vector<std::byte> read(slice->bytes);
  EXPECT_EQ(*slice->file->ReadAt(read, slice->position), kRetainedBatchBytes) << "its readers go on";
  Maintain(60'999);
  EXPECT_THAT(Files(".log.deleted"), SizeIs(1));
  Maintain(61'000);
  EXPECT_THAT(Files(".deleted"), IsEmpty());
}

TEST_F(RetentionTest, Rel46_TruncateAndAppendAgainBeforeTheDelayedDeleteFires) {
  ASSERT_TRUE(log_->TruncateTo(Offset{2}).ok());
  Maintain(1000);
  Fill(2, 9000, 3);
  ASSERT_TRUE(log_->TruncateTo(Offset{3}).ok());
  Fill(3, 19'000, 2);
  Maintain(1'000'000);
  Maintain(2'000'000);
  EXPECT_THAT(Files(".deleted"), IsEmpty());
  EXPECT_THAT(Files(".log"), SizeIs(5));
  Restart();
  EXPECT_EQ(log_->log_end_offset(), Offset{5});
  EXPECT_EQ(log_->size_bytes(), 5 * kRetainedBatchBytes);
}

TEST_F(RetentionTest, Log192_AFileThatCannotBeRemovedIsTriedAgain) {
  config_.file_delete_delay = std::chrono::milliseconds(100);
  Restart();
  ASSERT_TRUE(log_->TruncateTo(Offset{3}).ok());
  ASSERT_TRUE(MaintainAndRemove(*log_, Timestamp{0}).ok());
  io_.before_remove = [](const std::filesystem::path&) { return absl::ResourceExhaustedError("the test's disk"); };
  EXPECT_FALSE(MaintainAndRemove(*log_, Timestamp{100}).ok());
  io_.before_remove = nullptr;
  EXPECT_THAT(Files(".log.deleted"), SizeIs(1));
  EXPECT_TRUE(MaintainAndRemove(*log_, Timestamp{200}).ok());
  EXPECT_THAT(Files(".log.deleted"), SizeIs(1)) << "after another delay";
  EXPECT_TRUE(MaintainAndRemove(*log_, Timestamp{300}).ok());
  EXPECT_THAT(Files(".deleted"), IsEmpty());
}

TEST_F(RetentionTest, Log105_Log192_WhatCouldNotGoWhenTheLogStartRoseGoesWithTheNextRound) {
  Restart();
  for (const char* stuck : {"00000000000000000000.log", "00000000000000000001.index"}) {
    io_.before_rename = [&](const std::filesystem::path& from) {
      return from.filename() == stuck ? absl::ResourceExhaustedError("the test's disk is full") : absl::OkStatus();
    };
    log_->MaybeIncrementLogStartOffset(Offset{3}).IgnoreError();
    EXPECT_EQ(log_->log_start_offset(), Offset{3});
    EXPECT_FALSE(MaintainAndRemove(*log_, Timestamp{0}).ok());
    EXPECT_GT(log_->segment_count(), 2u);
  }
  io_.before_rename = nullptr;
  EXPECT_TRUE(MaintainAndRemove(*log_, Timestamp{0}).ok());
  EXPECT_EQ(log_->segment_count(), 2u);
  EXPECT_THAT(Files(".log"), UnorderedElementsAre("00000000000000000003.log", "00000000000000000004.log"));
}

// Segments are deleted even if the epoch file cannot be written. Otherwise a full disk would stay full.
TEST_F(RetentionTest, Log105_AFullDiskIsMadeEmptier) {
  Restart();
  ASSERT_GT(log_->segment_count(), 2u);
  io_.before_write = [](const std::filesystem::path&) { return absl::ResourceExhaustedError("the test's disk"); };
  EXPECT_EQ(log_->MaybeIncrementLogStartOffset(Offset{3}), absl::OkStatus()) << "it needs no file";
  EXPECT_THAT(Files(".log.deleted"), Not(IsEmpty()));
  io_.before_write = nullptr;
  EXPECT_TRUE(MaintainAndRemove(*log_, Timestamp{0}).ok());
  EXPECT_EQ(log_->epochs().entries().front().start_offset, Offset{3});
}

TEST_F(RetentionTest, AStopRemovesWhatWasDeleted) {
  ASSERT_TRUE(log_->TruncateTo(Offset{1}).ok());
  EXPECT_THAT(Files(".log.deleted"), SizeIs(3));
  ASSERT_TRUE(log_->Close().ok());
  EXPECT_THAT(Files(".deleted"), IsEmpty());
}

TEST_F(RetentionTest, AnIdleLogClosesItsFilesOnlyIfDescriptorsAreScarce) {
  Maintain(6000);
  EXPECT_TRUE(log_->MaintenanceDue(Timestamp{7000}));
  ASSERT_TRUE(RunToEnd(log_->Flush(queue_)).ok());
  Maintain(7000);
  EXPECT_THAT(OpenFilesBelow(dir_.path()), SizeIs(3));
  EXPECT_FALSE(log_->MaintenanceDue(Timestamp{8000}));

  const auto maintain_in_shortage = [&] {
    ASSERT_TRUE(NearsOpenFilesLimit(std::numeric_limits<int>::max()));
    EXPECT_TRUE(log_->MaintenanceDue(Timestamp{8000}));
    Maintain(8000);
  };
  maintain_in_shortage();
  EXPECT_THAT(OpenFilesBelow(dir_.path()), IsEmpty());

  Fill(5, 6000, 1);
  Maintain(8000);
  maintain_in_shortage();
  EXPECT_THAT(OpenFilesBelow(dir_.path()), SizeIs(1)) << "records are flushed before their file is closed";
  EXPECT_TRUE(log_->FlushDue());
  ASSERT_TRUE(RunToEnd(log_->Flush(queue_)).ok());
  maintain_in_shortage();
  EXPECT_THAT(OpenFilesBelow(dir_.path()), IsEmpty());
  ASSERT_TRUE(log_->Close().ok());
  Open({});
  EXPECT_EQ(log_->log_end_offset(), Offset{6});
}

// A crash can fill a time index with zeros, which makes a new segment look like one from 1970.
TEST_F(RetentionTest, Log107_AWrongTimeIndexDeletesNothing) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  std::vector<std::byte> earlier;
  AppendBigEndian<int64_t>(earlier, 7);
  AppendBigEndian<int32_t>(earlier, 0);
  for (const std::string& content : {std::string(TimeIndex::kEntryBytes, '\0'), std::string(AsText(earlier))}) {
    ASSERT_TRUE(log_->Close().ok());
    const std::filesystem::path index = directory() / SegmentFileName(Offset{0}, kTimeIndexSuffix);
    const std::string sound = *ReadWholeFile(io_, index);
    std::ofstream(index, std::ios::trunc) << content;
    Open({.clean = true, .high_watermark = Offset{5}});
    EXPECT_EQ(log_->OffsetForTimestamp(Timestamp{900}).value(), std::pair(Timestamp{1000}, Offset{0}));
    EXPECT_EQ(Maintain(11'000), 0);
    EXPECT_EQ(*ReadWholeFile(io_, index), sound);
  }
  EXPECT_EQ(Maintain(11'001), 1);
}

TEST_F(RetentionTest, Log107_AWrongTimestampInAHeaderDeletesNothing) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  config_.segment_bytes = 1 << 20;
  Restart();
  EXPECT_EQ(Maintain(20'000), 5);
  const auto append = [&](int64_t first, int64_t claimed) {
    std::vector<std::byte> batch = MakeBatch({.base_offset = log_->log_end_offset().value,
                                              .record_count = 2,
                                              .base_timestamp = first,
                                              .timestamp_step = 5000});
    WriteBigEndian<int64_t>(batch, BatchField::kMaxTimestamp, claimed);
    SealBatch(batch);
    ASSERT_TRUE(RunToEnd(log_->AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
    log_->UpdateHighWatermark(log_->log_end_offset());
  };
  append(/*first=*/20'000, /*claimed=*/0);
  append(/*first=*/1000, /*claimed=*/6000);
  EXPECT_EQ(Maintain(35'000), 5) << "a header that contradicts itself";
  EXPECT_EQ(Maintain(35'001), 9);
  append(/*first=*/40'000, /*claimed=*/40'000);
  EXPECT_EQ(Maintain(55'000), 9) << "a header that names the first record's time";
  EXPECT_EQ(Maintain(55'001), 11);
}

TEST_F(RetentionTest, Log107_ADamagedSegmentIsAsOldAsItsFile) {
  config_.retention_ms = std::chrono::milliseconds(10'000);
  ASSERT_TRUE(log_->Close().ok());
  {
    const std::unique_ptr<File> file =
        *io_.Open(directory() / SegmentFileName(Offset{0}, kLogSuffix), OpenMode::kReadWrite);
    const std::array<std::byte, 8> zeros = {};
    ASSERT_TRUE(file->WriteAt(zeros, FilePosition{BatchField::kMaxTimestamp}).ok());
    ASSERT_TRUE(file->SetModifiedAt(Timestamp{1000}).ok());
  }
  Open({.clean = true, .high_watermark = Offset{5}});
  EXPECT_EQ(Maintain(11'000), 0);
  EXPECT_EQ(Maintain(11'001), 1);
}

}  // namespace
}  // namespace slipstream
