// Fsyncs that no record waits for, on a disk that is slow with them.
#include "tests/fetcher/lane/lane_fixture.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class FetchLaneFlushTest : public LaneFixture {
 protected:
  // A segment of kP0 is closed, and its fsync begins and does not end.
  void StartASlowFlush() {
    log_config_.segment_bytes = 200;
    queue_.sync_gate = &gate_;
    StartWith({kP0, kP1});
    Serve({{{.partition = kP0, .records = MakeRun({.leader_epoch = 5}, 3), .high_watermark = 3}}});
    ASSERT_GT(Log(kP0).segment_count(), 1u);
    ASSERT_EQ(queue_.syncs, 1);
  }
  void EndIt() {
    queue_.sync_gate = nullptr;
    gate_.NotifyAll();
  }
  void TearDown() override {
    EndIt();
    LaneFixture::TearDown();
  }

  AsyncEvent gate_{io_.get_executor()};
};

// The fsync runs in the background. Otherwise all partitions of the thread wait for the fsync of one.
TEST_F(FetchLaneFlushTest, Inv23_ASlowFsyncAtTheTailHoldsUpNoPartition) {
  StartASlowFlush();
  Serve({{{.partition = kP1, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(End(kP1), 3);
  Serve({{{.partition = kP0, .records = Batch(3, 2), .high_watermark = 5}}});
  EXPECT_EQ(End(kP0), 5);
  EXPECT_EQ(Progress(kP0)->log_end_offset.load(), 5);
  EXPECT_EQ(Progress(kP0)->recovery_point.load(), 0);
  EXPECT_EQ(queue_.syncs, 1) << "one at a time";
  EndIt();
  RunUntil([this] { return Progress(kP0)->recovery_point.load() >= 3; });
}

// A batch that does not fit rolls the segment. The fsync of the old segment runs in the background, because waiting for
// it would hold up all partitions of the lane.
TEST_F(FetchLaneFlushTest, Inv23_ALargeBatchAtTheTailDoesNotWaitForAnFsync) {
  kind_ = LaneKind::kTail;
  log_config_.segment_bytes = 300 << 10;
  queue_.sync_gate = &gate_;
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .records = Batch(0, 3), .high_watermark = 3}}});
  const std::vector<std::byte> large =
      MakeBatch({.base_offset = 3, .leader_epoch = 5, .value_bytes = log_config_.segment_bytes - 100u});
  Serve({{{.partition = kP0, .records = large, .high_watermark = 4}}});
  EXPECT_EQ(Log(kP0).segment_count(), 2u);
  EXPECT_EQ(Progress(kP0)->log_end_offset.load(), 4);
  EXPECT_EQ(queue_.syncs, 1) << "in the background";
}

TEST_F(FetchLaneFlushTest, ARemovedPartitionIsHandedOverOnlyOnceItsFsyncEnded) {
  StartASlowFlush();
  bool removed = false;
  lane_->Remove({kP0}, [&] { removed = true; });
  Serve({{{.partition = kP1, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(AskedAt(kP0), -1);
  EXPECT_FALSE(removed);
  EndIt();
  RunUntil([&] { return removed; });
}

TEST_F(FetchLaneFlushTest, Inv20_AFailedFsyncBesideTheRoundsFailsItsPartitionAlone) {
  config_.replica_fetch_backoff = config_.failed_partition_backoff_max = std::chrono::hours(1);
  StartASlowFlush();
  queue_.fail_syncs = true;
  EndIt();
  RunUntil([this] { return !events_.failed.empty(); });
  EXPECT_THAT(events_.failed, SizeIs(1));
  EXPECT_EQ(events_.failed[0].partition, kP0);
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("fsync failed"));
  EXPECT_TRUE(events_.failed[0].for_good);
  Serve({});  // the fetch that was under way
  Serve({{{.partition = kP1, .records = Batch(0, 3), .high_watermark = 3}}});
  EXPECT_EQ(End(kP1), 3);
  EXPECT_EQ(AskedAt(kP0), -1);
}

TEST_F(FetchLaneFlushTest, AStopWaitsForTheFsync) {
  StartASlowFlush();
  lane_->Stop();
  io_.poll();
  EXPECT_FALSE(ended_);
  EndIt();
  RunUntil([this] { return ended_; });
  EXPECT_THAT(events_.failed, IsEmpty());
}

class FetchLaneFailedFlushTest : public LaneFixture {
 protected:
  // The directory of kP0 is away for two flushes, while appends to its open segment succeed.
  void SetUp() override {
    log_config_.flush_bytes_max = 1;
    Fill(kP0, Batch(0, 1));
    StartWith({kP0, kP1});
    const std::filesystem::path home = directory_.path() / kP0.ToString(), away = directory_.path() / "away";
    std::filesystem::rename(home, away);
    for (const int64_t offset : {1, 2}) {
      Serve({{{.partition = kP0, .records = Batch(offset, 1), .high_watermark = offset + 1}}});
      ASSERT_EQ(End(kP0), offset + 1);
      Serve({});  // the fetch that was under way
      PollUntilAskedAt(kP0, offset + 1);
    }
    ASSERT_THAT(events_.failed, SizeIs(2));
    ASSERT_THAT(events_.recovered, IsEmpty());
    std::filesystem::rename(away, home);
  }
};

TEST_F(FetchLaneFailedFlushTest, APartitionRecoversOnlyOnceAFlushSucceeds) {
  Serve({{{.partition = kP0, .records = Batch(3, 1), .high_watermark = 4}}});
  EXPECT_THAT(events_.recovered, SizeIs(1));
  EXPECT_EQ(Progress(kP0)->recovery_point.load(), 4);
}

TEST_F(FetchLaneFailedFlushTest, TheFlushIsRetriedWithoutNewRecords) {
  Serve({{{.partition = kP0, .high_watermark = 3}}});
  ServeUntil([this] { return !events_.recovered.empty(); });
  EXPECT_EQ(Progress(kP0)->recovery_point.load(), 3);
}

}  // namespace
}  // namespace slipstream
