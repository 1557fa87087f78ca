// A start after a crash reads what was not flushed, and no append pays for the start or for a truncation.
#include <absl/strings/str_cat.h>
#include <gmock/gmock.h>

#include "log/dir/log_directory.h"
#include "log/io/blocking_queue.h"
#include "log/producer_snapshot.h"
#include "tests/support/batches.h"
#include "tests/support/log_checks.h"
#include "tests/support/run.h"
#include "tests/support/simulated_disk.h"
#include "tests/support/snapshot_files.h"

namespace slipstream {
namespace {

class SnapshotRecoveryTest : public testing::Test {
 protected:
  static std::string PathOf(absl::string_view suffix) { return absl::StrCat("/logs/t-0/00000000000000000000", suffix); }

  void SetUp() override { Open(); }
  void Open() {
    directory_.reset();
    directory_ = LogDirectory::Open(*disk_, {.log_dir = "/logs", .log = config_}).value();
    log_ = directory_->GetOrCreate({"t", 0}, Uuid{1, 2}).value();
  }
  void Crash(Survives survives) {
    directory_.reset();
    disk_ = disk_->AfterPowerCut(survives, 1);
  }
  void Append(BatchSpec spec) {
    spec.base_offset = log_->log_end_offset().value;
    spec.base_timestamp = 4'000'000'000'000 + spec.base_offset;  // no producer expires
    batches_.push_back(MakeBatch(spec));
    ASSERT_EQ(RunToEnd(log_->AppendAsFollower(queue_, batches_.back(), WriteHint::kCached)), absl::OkStatus());
  }
  void AppendAborted(int transactions) {
    for (int i = 0; i < transactions; ++i) {
      Append({.producer_id = 7, .producer_epoch = 0, .base_sequence = i, .transactional = true});
      Append({.producer_id = 7, .producer_epoch = 0, .control_type = 0});
    }
  }
  void Flush() { ASSERT_EQ(RunToEnd(log_->Flush(queue_)), absl::OkStatus()); }
  void Checkpoint() { ASSERT_EQ(directory_->WriteCheckpoints({OffsetsOf(*log_)}), absl::OkStatus()); }
  void Change(absl::string_view suffix, const std::function<void(std::string&)>& change) {
    std::string content = ReadWholeFile(*disk_, PathOf(suffix)).value();
    change(content);
    ASSERT_TRUE(ReplaceFile(*disk_, PathOf(suffix), content).ok());
  }
  std::vector<std::string> RecordedCalls() const {
    std::vector<std::string> calls;
    for (const SimulatedDisk::Call& call : disk_->recorded_calls())
      calls.push_back(absl::StrCat(call.what, " ", call.path));
    return calls;
  }

  LogConfig config_{.index_interval_bytes = 100, .flush_bytes_max = 1};
  std::unique_ptr<SimulatedDisk> disk_ = std::make_unique<SimulatedDisk>();
  BlockingIoQueue queue_;
  std::unique_ptr<LogDirectory> directory_;
  PartitionLog* log_ = nullptr;
  std::vector<std::vector<std::byte>> batches_;
};

// Recovery would end the log at the wrong CRC, if it read that batch.
TEST_F(SnapshotRecoveryTest, Log137_FlushedRecordsAreNotReadAfterTwoCrashes) {
  for (int flush = 1; flush <= 6; ++flush) {
    AppendAborted(2);
    Flush();
    if (flush == 4) Checkpoint();
  }
  EXPECT_THAT(*ListProducerSnapshots(*disk_, log_->directory()),
              testing::ElementsAre(Offset{16}, Offset{20}, Offset{24}));
  Change(".log", [](std::string& log) { ++log[70]; });

  for (const Survives survives : {Survives::kEverything, Survives::kNothing}) {
    Crash(survives);
    Open();
    EXPECT_EQ(log_->log_end_offset(), Offset{24});
    EXPECT_EQ(CheckProducers(*disk_, *log_, batches_, Offset{0}), absl::OkStatus());
  }
}

// Earlier releases rebuild the indexes in place after each crash. A second crash may leave any part of them.
TEST_F(SnapshotRecoveryTest, Log138_IndexesThatDoNotFitAreRebuilt) {
  AppendAborted(12);
  Flush();
  Checkpoint();
  AppendAborted(2);
  Crash(Survives::kEverything);
  const std::unique_ptr<SimulatedDisk> killed = std::move(disk_);

  const std::map<std::string, std::function<void(std::string&)>> damages = {
      {"empty", [](std::string& index) { index.clear(); }},
      {"short", [](std::string& index) { index.resize(index.size() / 2); }},
      {"zeros", [](std::string& index) { index.assign(index.size(), '\0'); }},
      {"hole", [](std::string& index) { index.replace(24, 48, 48, '\0'); }},
      {"grown", [](std::string& index) { index.append(100, '\0'); }},
      {"repeated", [](std::string& index) { index += std::string(index); }}};
  for (const absl::string_view suffix : {".index", ".timeindex", ".txnindex"}) {
    for (const auto& [name, damage] : damages) {
      if (suffix == ".txnindex" && (name == "empty" || name == "short")) continue;  // it is never rewritten in place
      SCOPED_TRACE(absl::StrCat(suffix, " ", name));
      disk_ = killed->AfterPowerCut(Survives::kEverything, 0);
      Change(suffix, damage);
      for (const Survives survives : {Survives::kRandomPart, Survives::kNothing}) {
        Open();
        EXPECT_EQ(log_->log_end_offset(), Offset{28});
        EXPECT_EQ(CheckAgreesWithItsBatches(*disk_, *log_), absl::OkStatus());
        EXPECT_EQ(CheckProducers(*disk_, *log_, batches_, Offset{0}), absl::OkStatus());
        Crash(survives);
      }
    }
  }
}

TEST_F(SnapshotRecoveryTest, TheStartSavesATrimmedEpochFile) {
  Append({.leader_epoch = 1});
  ASSERT_TRUE(log_->epochs().Assign(LeaderEpoch{5}, Offset{1}).ok());
  Crash(Survives::kEverything);
  Open();
  EXPECT_EQ(disk_->AfterPowerCut(Survives::kNothing, 0)->Files()["/logs/t-0/leader-epoch-checkpoint"], "0\n1\n1 0\n");

  disk_->RecordCalls();
  ASSERT_TRUE(log_->epochs().NoteToBeSaved(LeaderEpoch{6}, Offset{1}).ok());
  ASSERT_TRUE(log_->TruncateTo(Offset{1}).ok());
  Append({.leader_epoch = 7});
  EXPECT_THAT(RecordedCalls(), testing::Each(testing::Not(testing::HasSubstr("sync"))));
  Flush();
  EXPECT_THAT(RecordedCalls(), testing::Each(testing::Not(testing::HasSubstr("syncfs"))));
}

TEST_F(SnapshotRecoveryTest, ATruncationRebuildsProducersOnlyForTheirBatches) {
  AppendAborted(1);
  Flush();
  AppendAborted(1);
  Append({});
  disk_->RecordCalls();
  for (const int64_t end : {4, 3}) {
    ASSERT_TRUE(log_->TruncateTo(Offset{end}).ok());
    EXPECT_EQ(testing::Value(RecordedCalls(), testing::Contains(testing::HasSubstr(".snapshot"))), end == 3);
    batches_.pop_back();
    EXPECT_EQ(log_->producers().end_offset(), Offset{end});
    EXPECT_EQ(CheckProducers(*disk_, *log_, batches_, Offset{0}), absl::OkStatus());
  }
}

TEST_F(SnapshotRecoveryTest, DueFlushesKeepALogDirWithinItsBudget) {
  config_ = {.recovery_bytes_max = 76'800};
  Open();
  RecoveryWatch watch(directory_->recovery_budget());
  int flushes = 0, checkpoints = 0;
  for (int i = 0; i < 400; ++i) {
    log_ = directory_->GetOrCreate({"t", i % 10}, Uuid{1, 2}).value();
    Append({.value_bytes = 930});
    if (!log_->FlushDue()) continue;
    ASSERT_GE(i, 75) << "within the budget nothing is flushed";
    Flush();
    ++flushes;
    checkpoints += watch.TakeCheckpointDue() ? 1 : 0;
  }

  int64_t unflushed_batches = 0;
  for (const TopicPartition& partition : directory_->partitions()) {
    const PartitionLog& log = *directory_->Find(partition);
    const std::vector<Offset> snapshots = ListProducerSnapshots(*disk_, log.directory()).value();
    unflushed_batches += log.log_end_offset() - (snapshots.empty() ? Offset{0} : snapshots.back());
  }
  EXPECT_LE(unflushed_batches, 77 + 10);
  EXPECT_LE(flushes, 45) << "each takes at least the average";
  EXPECT_GE(checkpoints, 10);
}

}  // namespace
}  // namespace slipstream
