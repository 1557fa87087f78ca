// What may happen to a log while a reader or a flush waits for the disk. Each test acts at every such wait.
#include <gmock/gmock.h>

#include "log/dir/log_directory.h"
#include "log/io/blocking_queue.h"
#include "log/producer_snapshot.h"
#include "log/segment/transaction_index.h"
#include "tests/support/batches.h"
#include "tests/support/interleaving_queue.h"
#include "tests/support/run.h"
#include "tests/support/simulated_disk.h"
#include "tests/support/snapshot_files.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

class LogPausesTest : public testing::Test {
 protected:
  void Open(FileIo& io, const std::filesystem::path& path) {
    directory_.reset();
    directory_ = LogDirectory::Open(io, {.log_dir = path, .log = config_}).value();
    log_ = directory_->GetOrCreate({"t", 0}, Uuid{1, 2}).value();
  }
  void Append(BatchSpec spec) {
    spec.base_offset = log_->log_end_offset().value;
    spec.base_timestamp = 1000 + spec.base_offset;
    ASSERT_EQ(RunToEnd(log_->AppendAsFollower(blocking_, MakeBatch(spec), WriteHint::kCached)), absl::OkStatus());
  }
  // Four segments with an aborted transaction each, and no open file.
  void OpenColdLog() {
    config_.segment_bytes = 200;
    Open(SystemFileIo(), dir_.path());
    for (int64_t producer = 0; producer < 4; ++producer) {
      Append({.producer_id = producer, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
      Append({.producer_id = producer, .producer_epoch = 0, .control_type = 0});
    }
    ASSERT_EQ(log_->segment_count(), 4u);
    ASSERT_TRUE(directory_->Close().ok());
    Open(SystemFileIo(), dir_.path());
  }
  asio::awaitable<bool> Read(absl::FunctionRef<void()> read) {
    co_await log_->ReadFiles(serving_, read);
    co_return true;
  }
  // Leaves offsets 0 to 5 on `disk`. The next flush saves the epoch of the last two, names a snapshot, and removes one.
  void OpenLogWithWorkForAFlush(SimulatedDisk& disk) {
    config_.flush_bytes_max = 1;
    Open(disk, "/logs");
    for (int i = 0; i < 4; ++i) {
      Append({.leader_epoch = 1});
      ASSERT_EQ(log_->FlushBlocking(), absl::OkStatus());
    }
    for (int i = 0; i < 2; ++i) Append({.leader_epoch = 2});
  }
  // Runs one flush for each point before or after a disk call at which the log is free. Calls `act` there, and `check`
  // after the flush.
  void ActBesideAFlush(const std::function<void()>& act, const std::function<void(SimulatedDisk&)>& check) {
    for (int chosen = 0, moments = 1; chosen < moments; ++chosen) {
      SCOPED_TRACE(testing::Message() << "moment " << chosen);
      SimulatedDisk disk;
      OpenLogWithWorkForAFlush(disk);
      moments = 0;
      serving_.before_work = serving_.on_wait = [&] {
        if (log_->files_turn().is_free() && moments++ == chosen) act();
      };

      EXPECT_EQ(RunToEnd(log_->Flush(serving_)), absl::OkStatus());
      EXPECT_GT(moments, 4);
      if (moments > chosen) check(disk);
      directory_.reset();
    }
  }
  static std::vector<int64_t> SnapshotsOn(SimulatedDisk& disk) {
    std::vector<int64_t> offsets;
    const std::vector<Offset> listed = ListProducerSnapshots(disk, "/logs/t-0").value();
    for (const Offset offset : listed) offsets.push_back(offset.value);
    return offsets;
  }

  TempDir dir_;
  LogConfig config_;
  BlockingIoQueue blocking_;
  InterleavingQueue serving_;
  std::unique_ptr<LogDirectory> directory_;
  PartitionLog* log_ = nullptr;
};

TEST_F(LogPausesTest, ColdReadersHoldUpNoAppend) {
  OpenColdLog();
  int waits = 0;
  serving_.on_wait = [&] {
    ++waits;
    EXPECT_TRUE(log_->files_turn().is_free());
  };

  absl::StatusOr<std::optional<std::pair<Timestamp, Offset>>> found;
  RunToEnd(Read([&] { found = log_->OffsetForTimestamp(Timestamp{1004}); }));
  EXPECT_EQ(found.value(), std::pair(Timestamp{1004}, Offset{4}));
  EXPECT_EQ(std::exchange(waits, 0), 3) << "one for each segment";

  absl::StatusOr<std::vector<AbortedTransactionEntry>> aborted;
  const auto fetch = [&] {
    const absl::StatusOr<LogSlice> slice = log_->Read(Offset{2}, Offset{8}, 1000);
    if (slice.ok()) aborted = log_->AbortedTransactions(Offset{2}, *slice);
  };
  RunToEnd(Read(fetch));
  EXPECT_THAT(aborted.value(), testing::ElementsAre(AbortedTransactionEntry{1, Offset{2}, Offset{3}, Offset{4}}));
  EXPECT_EQ(waits, 2);
  EXPECT_TRUE(log_->TryToRead(fetch));
}

TEST_F(LogPausesTest, AReaderSeesATruncationDuringItsWait) {
  OpenColdLog();
  int waits = 0;
  serving_.on_wait = [&] {
    if (++waits != 2) return;
    ASSERT_TRUE(log_->TruncateTo(Offset{3}).ok());
    Append({.producer_id = 1, .producer_epoch = 0, .control_type = 1});  // a commit, of the same size
  };

  absl::StatusOr<std::vector<AbortedTransactionEntry>> aborted;
  RunToEnd(Read([&] {
    const absl::StatusOr<LogSlice> slice = log_->Read(Offset{2}, Offset{4}, 1000);
    if (slice.ok()) aborted = log_->AbortedTransactions(Offset{2}, *slice);
  }));
  EXPECT_THAT(aborted.value(), testing::IsEmpty());
}

TEST_F(LogPausesTest, Log63_NoFlushLosesTheEpochOfAnElection) {
  config_.flush_bytes_max = 1;
  for (const bool abandons : {false, true}) {
    for (int chosen = 0, waits = 1; chosen < waits; ++chosen) {
      SCOPED_TRACE(testing::Message() << "wait " << chosen << ", abandons " << abandons);
      SimulatedDisk disk;
      Open(disk, "/logs");
      Append({.leader_epoch = 1});
      waits = 0;
      serving_.on_wait = [&] {
        if (waits++ != chosen) return;
        EXPECT_TRUE(log_->epochs().NoteToBeSaved(LeaderEpoch{2}, Offset{1}).ok());
        if (abandons) log_->AbandonFlush();
      };
      const absl::Status flushed = RunToEnd(log_->Flush(serving_));
      EXPECT_TRUE(flushed.ok() || (abandons && absl::IsAborted(flushed))) << flushed;

      Append({.leader_epoch = 2});
      EXPECT_TRUE(RunToEnd(log_->Flush(blocking_)).ok());
      directory_.reset();
      const std::unique_ptr<SimulatedDisk> after = disk.AfterPowerCut(Survives::kNothing, 0);
      EXPECT_EQ(after->Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n2\n1 0\n2 1\n");
      EXPECT_EQ(after->Files()["/logs/t-0/00000000000000000000.log"].size(), 2 * MakeBatch({}).size());
      if (waits > chosen) waits = std::max(waits, chosen + 2);  // an abandoned flush ends early
    }
  }
}

TEST_F(LogPausesTest, Log202_AppendsWaitForNoNewNameAndNoFsync) {
  SimulatedDisk disk;
  OpenLogWithWorkForAFlush(disk);
  disk.RecordCalls();
  size_t seen = 0;
  serving_.on_wait = [&] {
    for (; seen < disk.recorded_calls().size(); ++seen) {
      const SimulatedDisk::Call& call = disk.recorded_calls()[seen];
      const bool may_stall = call.syncs || (call.changes && absl::string_view(call.what) != "write");
      EXPECT_TRUE(!may_stall || log_->files_turn().is_free()) << call.what << " " << call.path;
    }
  };

  EXPECT_EQ(RunToEnd(log_->Flush(serving_)), absl::OkStatus());
  EXPECT_EQ(seen, disk.recorded_calls().size());
  EXPECT_THAT(SnapshotsOn(disk), testing::ElementsAre(3, 4, 6));
  EXPECT_EQ(disk.Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n2\n1 0\n2 4\n");
  directory_.reset();
}

TEST_F(LogPausesTest, Log202_NoFlushBringsBackWhatATruncationHasRemoved) {
  const auto truncate = [&] { EXPECT_EQ(log_->TruncateTo(Offset{1}), absl::OkStatus()); };
  ActBesideAFlush(truncate, [&](SimulatedDisk& disk) {
    EXPECT_THAT(SnapshotsOn(disk), testing::Each(testing::Le(1)));
    EXPECT_EQ(disk.Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n1\n1 0\n");
    EXPECT_EQ(log_->recovery_point(), Offset{1});
  });
}

TEST_F(LogPausesTest, Log202_NoFlushOverwritesALaterSaveOfTheEpochs) {
  const auto elect = [&] { EXPECT_EQ(log_->epochs().Assign(LeaderEpoch{3}, Offset{6}), absl::OkStatus()); };
  ActBesideAFlush(elect, [&](SimulatedDisk& disk) {
    const std::unique_ptr<SimulatedDisk> after = disk.AfterPowerCut(Survives::kNothing, 0);
    EXPECT_EQ(after->Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n3\n1 0\n2 4\n3 6\n");
    EXPECT_EQ(disk.Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n3\n1 0\n2 4\n3 6\n");
  });
}

TEST_F(LogPausesTest, Log202_TheRecoveryPointPassesNoUnsavedEpochOrRoll) {
  config_.segment_bytes = static_cast<int32_t>(6 * MakeBatch({}).size());
  const auto roll = [&] { Append({.leader_epoch = 3}); };
  ActBesideAFlush(roll, [&](SimulatedDisk& disk) {
    ASSERT_EQ(log_->segment_count(), 2u);
    ASSERT_GE(log_->recovery_point(), Offset{6});
    auto files = disk.AfterPowerCut(Survives::kNothing, 0)->Files();
    EXPECT_THAT(files["/logs/t-0/leader-epoch-checkpoint"], testing::HasSubstr("1 0\n2 4\n"));
    if (log_->recovery_point() == Offset{6}) return;

    EXPECT_THAT(files["/logs/t-0/leader-epoch-checkpoint"], testing::EndsWith("3 6\n"));
    EXPECT_EQ(files["/logs/t-0/00000000000000000006.log"].size(), MakeBatch({}).size());
    EXPECT_TRUE(files.contains("/logs/t-0/00000000000000000006.snapshot"));
  });
}

TEST_F(LogPausesTest, AFlushEndsWhileTheEpochsKeepChanging) {
  SimulatedDisk disk;
  OpenLogWithWorkForAFlush(disk);
  int32_t epoch = 2;
  serving_.on_wait = [&] {
    if (!log_->files_turn().is_free() || ++epoch > 100) return;
    Append({.leader_epoch = epoch});
    log_->UpdateHighWatermark(log_->log_end_offset());
    EXPECT_EQ(log_->MaybeIncrementLogStartOffset(log_->log_start_offset() + 1), absl::OkStatus());
  };

  EXPECT_EQ(RunToEnd(log_->Flush(serving_)), absl::OkStatus());
  EXPECT_LT(epoch, 100);
  EXPECT_EQ(log_->recovery_point(), Offset{6});
  directory_.reset();
}

TEST_F(LogPausesTest, ATruncationFindsTheSnapshotsThatAFailedFlushHasLeft) {
  bool has_failed = true;
  for (uint64_t failing = 0; has_failed; ++failing) {
    SimulatedDisk disk;
    OpenLogWithWorkForAFlush(disk);
    disk.FailCall(failing, absl::ResourceExhaustedError("the test has no memory"));
    RunToEnd(log_->Flush(serving_)).IgnoreError();
    has_failed = disk.failed_one();

    const SimulatedDisk::Uncounted uncounted(disk);
    if (!directory_->health().offline()) {
      EXPECT_EQ(log_->TruncateTo(Offset{1}), absl::OkStatus()) << disk.failed_call();
      EXPECT_THAT(SnapshotsOn(disk), testing::Each(testing::Le(1))) << disk.failed_call();
    }
    directory_.reset();
  }
}

}  // namespace
}  // namespace slipstream
