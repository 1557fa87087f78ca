// A log dir's journal on a simulated disk. tests/sim/journal has the crashes; here are the cases that need a second
// program, or damage.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include <algorithm>

#include "log/dir/log_directory.h"
#include "log/io/blocking_queue.h"
#include "log/journal/journal_replay.h"
#include "log/journal/journaled_log.h"
#include "tests/support/batches.h"
#include "tests/support/interleaving_queue.h"
#include "tests/support/run.h"
#include "tests/support/simulated_disk.h"

namespace slipstream {
namespace {

class LogDirectoryJournalTest : public testing::Test {
 protected:
  static constexpr int32_t kLogs = 3;
  static constexpr const char* kSegment = "/logs/t-0/00000000000000000000.log";

  LogDirectoryJournalTest() {
    config_.log_dir = "/logs";
    config_.num_recovery_threads = config_.num_sync_threads = 1;
    config_.journal = {.layout = layout_, .entry_bytes_max = 4000, .syncs_to_begin = kLogs, .has_thread = false};
    Start();
    for (int32_t number = 0; number < kLogs; ++number) Write(number);
    Log(0).journaled()->journal().Step();
    for (int32_t number = 0; number < kLogs; ++number) Write(number);  // syncs the files once more
  }

  void Start() { directory_ = LogDirectory::Open(*disk_, config_).value(); }
  void CutPower() {
    disk_->CrashAfter(0);
    directory_.reset();
    disk_ = disk_->AfterPowerCut(Survives::kNothing, 0);
  }

  PartitionLog& Log(int32_t number) { return *directory_->GetOrCreate({"t", number}, Uuid{1, 2}).value(); }
  int64_t End(int32_t number) { return Log(number).log_end_offset().value; }
  void Append(int32_t number, size_t value_bytes = 10) {
    const auto batch = MakeBatch({.base_offset = End(number), .value_bytes = value_bytes});
    ASSERT_TRUE(RunToEnd(Log(number).AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
  }
  absl::Status Sync(int32_t number) { return RunToEnd(Log(number).SyncUpTo(queue_, Offset{End(number)})); }
  void Write(int32_t number, size_t value_bytes = 10) {
    Append(number, value_bytes);
    ASSERT_TRUE(Sync(number).ok());
  }

  std::filesystem::path JournalFile() {
    const std::filesystem::path folder = config_.log_dir / kJournalFolder;
    return folder / disk_->List(folder, /*directories=*/false).value().at(0);
  }
  void Overwrite(const std::filesystem::path& path, FilePosition at, ByteSpan bytes) {
    const std::unique_ptr<File> file = disk_->Open(path, OpenMode::kReadWrite).value();
    ASSERT_TRUE(file->WriteAt(bytes, at).ok() && file->Sync().ok());
  }
  void DamageWrite(uint64_t number) {
    Overwrite(JournalFile(), layout_.PlaceOfWrite(number * JournalLayout::kBlockBytes) + 60, AsBytes("damage"));
  }
  std::vector<std::string> SyncedFiles() const {
    std::vector<std::string> paths;
    for (const SimulatedDisk::Call& call : disk_->recorded_calls())
      if (call.syncs) paths.push_back(call.path);
    return paths;
  }
  bool IsSetAside(const std::vector<std::byte>& batch) const {
    return std::ranges::any_of(disk_->Files(), [&](const auto& file) {
      return file.first.native().contains("-stray/") && file.second == AsText(batch);
    });
  }

  const JournalLayout layout_ = {.ring_bytes = 32 << 10, .write_bytes_max = 8 << 10};
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>();
  LogDirectoryConfig config_;
  BlockingIoQueue queue_;
  std::unique_ptr<LogDirectory> directory_;
};

TEST_F(LogDirectoryJournalTest, Log224_LogsThatWaitTogetherShareOneWrite) {
  asio::io_context io;
  for (int32_t number = 0; number < kLogs; ++number) {
    Append(number);
    asio::co_spawn(io, Log(number).SyncUpTo(queue_, Offset{3}),
                   [](const std::exception_ptr&, const absl::Status& synced) { EXPECT_TRUE(synced.ok()) << synced; });
  }
  disk_->RecordCalls();
  io.run();
  EXPECT_THAT(SyncedFiles(), testing::ElementsAre(JournalFile()));

  CutPower();
  Start();
  for (int32_t number = 0; number < kLogs; ++number) EXPECT_EQ(End(number), 3);
}

TEST_F(LogDirectoryJournalTest, Log224_ALargeRunSyncsItsFile) {
  disk_->RecordCalls();
  Write(0, /*value_bytes=*/5000);
  EXPECT_THAT(SyncedFiles(), testing::ElementsAre(kSegment));
}

TEST_F(LogDirectoryJournalTest, Log227_AFullRingIsUsedAgainAfterItsSegmentsAreSynced) {
  for (int write = 0; write < 8; ++write) Write(1);
  disk_->RecordCalls();
  Write(0);
  Log(0).journaled()->journal().Step();
  Write(0);
  EXPECT_THAT(SyncedFiles(), testing::ElementsAre(kSegment, testing::HasSubstr("t-1/"), JournalFile(), JournalFile()));
}

TEST_F(LogDirectoryJournalTest, Log224_AfterItsRemovalLogsSyncTheirFiles) {
  Write(0);
  ASSERT_TRUE(RemoveJournal(*disk_, "/logs").ok());
  Log(0).journaled()->journal().Step();
  Write(1);

  CutPower();
  Start();
  EXPECT_EQ(End(0), 3);
  EXPECT_EQ(End(1), 3);
}

TEST_F(LogDirectoryJournalTest, Log225_NoEntryOvertakesTheSyncOfTheRecordsBeforeIt) {
  asio::io_context other;
  bool is_acknowledged = false;
  InterleavingQueue interleaving;
  interleaving.before_work = [&, is_first = true]() mutable {
    if (!std::exchange(is_first, false)) return;
    Append(0);
    asio::co_spawn(other, Log(0).SyncUpTo(queue_, Offset{4}),
                   [&](const std::exception_ptr&, const absl::Status& synced) { is_acknowledged = synced.ok(); });
    other.poll();
    EXPECT_FALSE(is_acknowledged);
  };

  Append(0, /*value_bytes=*/5000);
  ASSERT_TRUE(RunToEnd(Log(0).SyncUpTo(interleaving, Offset{3})).ok());
  other.poll();
  EXPECT_TRUE(is_acknowledged);
}

TEST_F(LogDirectoryJournalTest, Log225_AFailedWriteTakesTheLogDirOfflineAndTheJournalStays) {
  Write(1);
  Append(0);
  disk_->FailCall(0, absl::UnavailableError("input/output error"));
  EXPECT_FALSE(Sync(0).ok());
  EXPECT_TRUE(directory_->health().offline());
  EXPECT_FALSE(directory_->Close().ok());

  CutPower();
  Start();
  EXPECT_EQ(End(1), 3);
}

TEST_F(LogDirectoryJournalTest, Log226_ADamagedWriteIsReportedAndLaterOnesAreReplayed) {
  Write(0);
  Write(1);
  CutPower();
  DamageWrite(0);
  Start();
  EXPECT_THAT(directory_->LoadNotices(), testing::Contains(testing::HasSubstr("may lack acknowledged records")));
  EXPECT_EQ(End(0), 2);
  EXPECT_EQ(End(1), 3);
}

TEST_F(LogDirectoryJournalTest, Log226_WithoutAMarkTheLogDirDoesNotOpen) {
  Write(0);
  CutPower();
  for (const uint64_t number : {0, 1}) Overwrite(JournalFile(), JournalLayout::PlaceOfMark(number), AsBytes("damage"));
  EXPECT_THAT(LogDirectory::Open(*disk_, config_).status().message(), testing::HasSubstr("move its folder away"));
}

TEST_F(LogDirectoryJournalTest, Log229_EntriesWhereAnotherProgramHasWrittenAreSetAside) {
  const FilePosition end{Log(0).size_bytes()};
  Write(0);
  CutPower();
  const auto theirs = MakeBatch({.base_offset = 2, .fill = 'x'});
  Overwrite(kSegment, end, theirs);

  Start();
  EXPECT_THAT(directory_->LoadNotices(), testing::Contains(testing::HasSubstr("another program has written")));
  EXPECT_EQ(disk_->Files().at(kSegment).substr(end.value), AsText(theirs));
  EXPECT_TRUE(IsSetAside(MakeBatch({.base_offset = 2})));
}

TEST_F(LogDirectoryJournalTest, Log229_EntriesOfARemovedFolderAreSetAside) {
  Write(0);
  CutPower();
  ASSERT_TRUE(disk_->RemoveTree("/logs/t-0").ok());
  Start();
  EXPECT_TRUE(IsSetAside(MakeBatch({.base_offset = 2})));
}

TEST_F(LogDirectoryJournalTest, Log230_AReaderLearnsThatRecordsAreOnlyInTheJournal) {
  Write(0);
  CutPower();
  EXPECT_TRUE(absl::IsDataLoss(CheckJournalIsReplayed(*disk_, "/logs")));
  Start();
  directory_.reset();
  EXPECT_TRUE(CheckJournalIsReplayed(*disk_, "/logs").ok());
}

TEST_F(LogDirectoryJournalTest, Log230_ACleanStopLeavesOnlyKafkasFolders) {
  Write(0);
  ASSERT_TRUE(directory_->Close().ok());
  CutPower();
  EXPECT_THAT(disk_->List("/logs", /*directories=*/true).value(), testing::UnorderedElementsAre("t-0", "t-1", "t-2"));
  Start();
  EXPECT_EQ(End(0), 3);
}

}  // namespace
}  // namespace slipstream
