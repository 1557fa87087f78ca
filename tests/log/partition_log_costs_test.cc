// Searches for aborts and producer snapshots cost what the log has, and not its square.
#include <gmock/gmock.h>

#include "log/abort_free_ranges.h"
#include "log/producer_snapshot.h"
#include "log/segment/transaction_index.h"
#include "log/segment_repair.h"
#include "tests/log/partition_log_fixture.h"
#include "tests/support/snapshot_files.h"

namespace slipstream {
namespace {

class LogCostsTest : public PartitionLogTest {
 protected:
  static constexpr int kProducersPerSegment = 1000;

  void SetUp() override {
    config_.segment_bytes = 14;  // each batch has its own segment
    PartitionLogTest::SetUp();
  }

  void AppendNext(BatchSpec spec = {}) {
    spec.base_offset = log_->log_end_offset().value;
    ASSERT_EQ(Append(spec), absl::OkStatus());
  }
  void BeginTransaction() {
    AppendNext({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  }
  void Abort() { AppendNext({.producer_id = 7, .producer_epoch = 0, .control_type = 0}); }
  absl::StatusOr<std::vector<AbortedTransactionEntry>> AbortedAt(int64_t offset) {
    return log_->AbortedTransactions(Offset{offset}, log_->Read(Offset{offset}, Offset{offset + 1}, 1).value());
  }

  // A segment in which each batch has its offset as its producer id, or no producer.
  static std::vector<std::byte> SegmentAt(int64_t base, bool has_producers = true) {
    std::vector<std::byte> batches;
    for (int64_t offset = base; offset < base + kProducersPerSegment; ++offset) {
      BatchSpec spec{.base_offset = offset, .producer_id = offset, .producer_epoch = 0, .base_sequence = 0};
      AppendBatch(batches, has_producers ? spec : BatchSpec{.base_offset = offset});
    }
    return batches;
  }
  void AppendSegments(int count, bool has_producers = true) {
    config_.segment_bytes = static_cast<int32_t>(MakeBatch({}).size()) * kProducersPerSegment;
    log_->Configure(config_);
    for (int i = 0; i < count; ++i)
      ASSERT_EQ(Append(SegmentAt(log_->log_end_offset().value, has_producers)), absl::OkStatus());
    log_->UpdateHighWatermark(log_->log_end_offset());
  }
  std::vector<int64_t> Snapshots() const {
    std::vector<int64_t> offsets;
    const std::vector<Offset> listed = ListProducerSnapshots(SystemFileIo(), directory()).value();
    for (const Offset offset : listed) offsets.push_back(offset.value);
    return offsets;
  }
  size_t producer_count() const { return log_->producers().producers().size(); }
};

TEST(AbortFreeRanges, RangesThatTouchAreJoined) {
  AbortFreeRanges ranges;
  ranges.Add(Offset{10}, Offset{20});
  ranges.Add(Offset{30}, Offset{40});
  for (const auto& [offset, end] : {std::pair(9, 9), {10, 20}, {19, 20}, {20, 20}, {30, 40}, {41, 41}})
    EXPECT_EQ(ranges.EndOfRangeAt(Offset{offset}), Offset{end}) << offset;

  ranges.Add(Offset{20}, Offset{30});
  ranges.Add(Offset{5}, Offset{12});
  EXPECT_EQ(ranges.EndOfRangeAt(Offset{5}), Offset{40});
  ranges.KeepValidFor(0, /*looks_for_holes=*/true, Offset{0});
  EXPECT_EQ(ranges.EndOfRangeAt(Offset{5}), Offset{5});
}

TEST_F(LogCostsTest, ReadingCommittedRecordsSearchesEachSegmentAFewTimes) {
  constexpr int64_t kSegments = 100;
  log_->BecomeReplica();
  BeginTransaction();
  while (log_->log_end_offset() < Offset{kSegments / 2}) AppendNext();
  Abort();
  while (log_->log_end_offset() < Offset{kSegments}) AppendNext();

  for (int64_t offset = 0; offset < kSegments; ++offset)
    EXPECT_EQ(AbortedAt(offset).value().size(), offset <= kSegments / 2 ? 1u : 0u) << offset;
  EXPECT_LE(log_->segments_searched_for_aborts(), uint64_t{2 * kSegments});
}

TEST_F(LogCostsTest, AnAbortAfterATruncationIsFound) {
  BeginTransaction();
  for (int i = 0; i < 5; ++i) AppendNext();
  EXPECT_THAT(AbortedAt(0).value(), testing::IsEmpty());

  ASSERT_EQ(log_->TruncateTo(Offset{2}), absl::OkStatus());
  Abort();
  for (int i = 0; i < 5; ++i) AppendNext();
  EXPECT_THAT(AbortedAt(0).value(), testing::SizeIs(1));
}

TEST_F(LogCostsTest, AHoleThatIsFoundLaterStopsTheSearchForAborts) {
  log_->BecomeReplica();
  BeginTransaction();
  for (int i = 0; i < 5; ++i) AppendNext();
  ASSERT_EQ(Flush(), absl::OkStatus());
  EXPECT_EQ(AbortedAt(0).status(), absl::OkStatus());

  const ClosedSegment third = log_->SegmentsToCheck([](Offset base, uint64_t) { return base == Offset{2}; }).at(0);
  ASSERT_EQ(log_->TakeFindings(third, {.hole = Offset{2}}), absl::OkStatus());
  EXPECT_TRUE(absl::IsDataLoss(AbortedAt(0).status()));
}

TEST_F(LogCostsTest, Log117_LargeSnapshotsWaitForFourTimesTheirBytes) {
  AppendSegments(4);
  EXPECT_THAT(Snapshots(), testing::ElementsAre(1000));
  Reopen({});
  EXPECT_THAT(Snapshots(), testing::ElementsAre(1000)) << "recovery has the same rule";
  EXPECT_EQ(producer_count(), 4000u);

  // The snapshot has 184 KB, and a segment 78 KB.
  AppendSegments(8, /*has_producers=*/false);
  EXPECT_THAT(Snapshots(), testing::ElementsAre(1000, 11'000));
  ASSERT_EQ(log_->TruncateTo(Offset{3500}), absl::OkStatus());
  EXPECT_EQ(producer_count(), 3500u);
}

TEST_F(LogCostsTest, ASnapshotKeepsTheProducersOfDeletedRecords) {
  AppendSegments(4);
  ASSERT_EQ(log_->MaybeIncrementLogStartOffset(Offset{2000}), absl::OkStatus());
  AppendSegments(1);
  ASSERT_EQ(Flush(), absl::OkStatus());
  Reopen({.recovery_point = log_->recovery_point()});
  EXPECT_EQ(producer_count(), 5000u);
}

TEST_F(LogCostsTest, ASegmentWithoutASnapshotIsRepaired) {
  AppendSegments(4);
  ASSERT_EQ(log_->Close(), absl::OkStatus());
  ASSERT_THAT(Snapshots(), testing::ElementsAre(1000, 4000));
  std::filesystem::resize_file(directory() / SegmentFileName(Offset{2000}, kLogSuffix), 1000);
  Reopen({.clean = true, .high_watermark = Offset{4000}});
  log_->BecomeReplica();
  ASSERT_TRUE(absl::IsDataLoss(log_->Read(Offset{2500}, Offset{4000}, 1).status()));

  SegmentRepair repair(log_->PlanRepair(Offset{2000}).value());
  EXPECT_EQ(repair.plan().producers.producers().size(), 2000u);
  ASSERT_EQ(repair.Add(SegmentAt(2000), Offset{4000}), absl::OkStatus());
  ASSERT_EQ(repair.Finish(), absl::OkStatus());
  ASSERT_EQ(log_->TakeRepaired(repair), absl::OkStatus());
  EXPECT_THAT(Read(2500, 2501), testing::ElementsAre(2500));
}

TEST_F(LogCostsTest, AFollowerStoresProducersBeyondTheLimit) {
  config_.producer_ids_max = 10;
  AppendSegments(1);
  EXPECT_EQ(producer_count(), 1000u);
}

}  // namespace
}  // namespace slipstream
