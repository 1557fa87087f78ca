// LaneWriter by itself, with a log and a queue, but no lane around it.
#include "fetcher/lane/lane_writer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "tests/support/batches.h"
#include "tests/support/failing_queue.h"
#include "tests/support/log_configs.h"
#include "tests/support/run.h"
#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;

class LaneWriterTest : public ::testing::Test {
 protected:
  LaneWriterTest() {
    const TopicPartition name{"orders", 0};
    auto opened = PartitionLog::Open(SystemFileIo(), directory_.path() / name.ToString(), name, KeepsAll(), {});
    SLIP_CHECK(opened.ok());
    log_ = *std::move(opened);
    partition_.initial = {name, Uuid{}, LeaderEpoch{5}, log_.get(), std::make_shared<PartitionProgress>()};
    queue_.set_write_now_bytes_max(1000);
  }

  FetchedRecords Fetched(const std::vector<std::byte>& batches) {
    FetchedRecords fetched;
    fetched.partition = &partition_;
    fetched.batches = batches;
    return fetched;
  }
  WriteResult Write(const std::vector<std::byte>& batches) {
    const FetchedRecords fetched = Fetched(batches);
    WriteResult begun = writer_.Begin(fetched);
    return begun.remaining == WriteResult::Remaining::kNothing ? begun : RunToEnd(writer_.Finish(fetched, begun));
  }

  TempDir directory_;
  std::unique_ptr<PartitionLog> log_;
  FollowedPartition partition_;
  FailingQueue queue_;
  FetcherConfig config_;
  absl::Status restart_result_;
  std::vector<Offset> restarts_;
  LaneWriter writer_{LaneKind::kTail, queue_, config_, [this](FollowedPartition& partition, Offset offset) {
                       restarts_.push_back(offset);
                       return restart_result_.ok() ? partition.log().TruncateFullyAndStartAt(offset) : restart_result_;
                     }};
};

TEST_F(LaneWriterTest, FewRecordsAreWrittenAtOnceAndManyByFinish) {
  const std::vector<std::byte> few = MakeBatch({.base_offset = 0, .record_count = 3});
  EXPECT_EQ(writer_.Begin(Fetched(few)).remaining, WriteResult::Remaining::kNothing);
  EXPECT_EQ(log_->log_end_offset(), Offset{3});
  const std::vector<std::byte> many = MakeBatch({.base_offset = 3, .value_bytes = 2000});
  EXPECT_EQ(writer_.Begin(Fetched(many)).remaining, WriteResult::Remaining::kAll);
  EXPECT_EQ(log_->log_end_offset(), Offset{3});
  EXPECT_TRUE(Write(many).status.ok());
  EXPECT_EQ(log_->log_end_offset(), Offset{4});
}

TEST_F(LaneWriterTest, Ft36_GoodRecordsBeforeADamagedBatchAreWritten) {
  std::vector<std::byte> batches = MakeBatches({{.base_offset = 0}, {.base_offset = 1}});
  batches.back() ^= std::byte{1};
  const WriteResult result = Write(batches);
  EXPECT_TRUE(result.damaged);
  EXPECT_EQ(result.good_bytes, batches.size() / 2);
  EXPECT_EQ(log_->log_end_offset(), Offset{1});
}

TEST_F(LaneWriterTest, Ft37_ABatchBelowTheLogEndBeginsTheLogAgain) {
  ASSERT_TRUE(log_->TruncateFullyAndStartAt(Offset{12}).ok());
  const std::vector<std::byte> straddling = MakeBatch({.base_offset = 10, .record_count = 5});
  restart_result_ = absl::ResourceExhaustedError("no space left");
  EXPECT_EQ(Write(straddling).status, restart_result_);
  EXPECT_EQ(queue_.writes, 0) << "without room to begin again, nothing is written";
  EXPECT_EQ(log_->log_end_offset(), Offset{12});
  restart_result_ = absl::OkStatus();
  EXPECT_TRUE(Write(straddling).status.ok());
  EXPECT_THAT(restarts_, ElementsAre(Offset{10}, Offset{10}));
  EXPECT_EQ(log_->log_end_offset(), Offset{15});
}

class LaneWriterModeTest : public LaneWriterTest {
 protected:
  void SetUp() override {
    const auto probe = SystemFileIo().Open(directory_.path() / "probe", OpenMode::kCreateNew);
    if (!probe.value()->PrepareDirect()) GTEST_SKIP() << "this file system has no direct writes";
  }

  bool WritesDirect(LaneKind lane, bool is_behind, size_t bytes = kUncachedBytesMin) {
    const Offset end = log_->log_end_offset();
    const std::vector<std::byte> batch = MakeBatch({.base_offset = end.value, .value_bytes = bytes});
    FetchedRecords fetched = Fetched(batch);
    fetched.leader_high_watermark = is_behind ? end + offsets_behind_ : end;

    const int before = queue_.direct_writes;
    LaneWriter writer(lane, queue_, config_, nullptr);
    EXPECT_TRUE(RunToEnd(writer.Finish(fetched, writer.Begin(fetched))).status.ok());
    EXPECT_EQ(log_->log_end_offset(), end + 1);
    return queue_.direct_writes > before;
  }

  int64_t offsets_behind_ = 1'000;
};

TEST_F(LaneWriterModeTest, LargeWritesAreDirectUnlessALeaderWaits) {
  for (const WriteMode mode : {WriteMode::kBuffered, WriteMode::kUncached, WriteMode::kAuto, WriteMode::kDirect}) {
    LogConfig config = KeepsAll();
    config.write_mode = mode;
    log_->Configure(config);
    for (const bool is_replica : {false, true}) {
      config_.replica_id = BrokerId{is_replica ? 2 : -1};
      for (const LaneKind lane : {LaneKind::kIdle, LaneKind::kTail, LaneKind::kBulk}) {
        for (const bool is_behind : {false, true}) {
          const bool catches_up = lane == LaneKind::kBulk && is_behind;
          const bool is_direct = mode == WriteMode::kAuto ? !is_replica || catches_up : mode == WriteMode::kDirect;
          EXPECT_EQ(WritesDirect(lane, is_behind), is_direct)
              << "mode " << static_cast<int>(mode) << ", replica " << is_replica << ", " << LaneName(lane)
              << ", behind " << is_behind;
        }
      }
    }
  }
}

TEST_F(LaneWriterModeTest, TheLast32MibOfAReplicasCatchUpAreCached) {
  config_.replica_id = BrokerId{2};
  offsets_behind_ = 130;  // of 256 KiB each
  EXPECT_TRUE(WritesDirect(LaneKind::kBulk, /*is_behind=*/true));
  offsets_behind_ = 120;
  EXPECT_FALSE(WritesDirect(LaneKind::kBulk, /*is_behind=*/true));
}

TEST_F(LaneWriterModeTest, AReplicasFirstWriteInSyncIsNotDirect) {
  config_.replica_id = BrokerId{2};
  for (const LaneKind lane : {LaneKind::kIdle, LaneKind::kTail, LaneKind::kBulk}) {
    for (const size_t bytes : {size_t{10}, kUncachedBytesMin}) {
      EXPECT_TRUE(WritesDirect(LaneKind::kBulk, /*is_behind=*/true));
      EXPECT_FALSE(WritesDirect(lane, /*is_behind=*/false, bytes)) << LaneName(lane) << ", " << bytes << " bytes";
    }
  }
}

}  // namespace
}  // namespace slipstream
