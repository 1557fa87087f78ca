#include "tools/link/records/lost_records.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <vector>

#include "log/segment/segment_name.h"
#include "tests/broker/leader_fixture.h"

namespace slipstream {
namespace {

class LostRecordsTest : public LeaderTest {
 protected:
  using Gaps = std::vector<LogGap>;

  LostRecordsTest() { Create("t"); }
  PartitionLog& Log() { return catalog_->FindPartition({"t", 0})->log; }
  // Each batch has 10 records, and each segment two batches.
  void Append(const std::vector<int64_t>& offsets) {
    for (const int64_t offset : offsets) {
      const std::vector<std::byte> batch =
          MakeBatch({.base_offset = offset, .record_count = 10, .value_bytes = kSegmentBytes / 25});
      SLIP_CHECK(Await(Log().AppendAsFollower(queue_, batch, WriteHint::kCached)).ok());
    }
  }
  std::filesystem::path SegmentAt(int64_t offset) {
    return dir_.path() / "t-0" / SegmentFileName(Offset{offset}, kLogSuffix);
  }
};

TEST_F(LostRecordsTest, FindsSegmentsThatWereDeletedOrEmptied) {
  Append({0, 10, 20, 30, 40, 50, 60, 70, 80});
  ASSERT_EQ(Log().segment_count(), 5u);
  EXPECT_EQ(FindGapsAtSegments(Log(), true).value(), Gaps());
  Close();
  std::filesystem::resize_file(SegmentAt(0), 0);
  std::filesystem::remove(SegmentAt(40));
  Open();
  const Gaps lost = {{Offset{40}, Offset{60}}, {Offset{0}, Offset{20}}};
  for (const bool is_uncompacted : {false, true}) EXPECT_EQ(FindGapsAtSegments(Log(), is_uncompacted).value(), lost);
}

TEST_F(LostRecordsTest, FindsASegmentThatIsEmptiedWhileTheLogIsOpen) {
  Append({0, 10, 20, 30, 40});
  std::filesystem::resize_file(SegmentAt(20), 0);
  const absl::StatusOr<Gaps> gaps = FindGapsAtSegments(Log(), false);
  EXPECT_TRUE(absl::IsDataLoss(gaps.status()) || gaps.value() == (Gaps{{Offset{20}, Offset{40}}})) << gaps.status();
}

TEST_F(LostRecordsTest, ACompactedSegmentMayLackItsFirstOffsets) {
  Append({5, 15, 30, 40});
  EXPECT_EQ(FindGapsAtSegments(Log(), false).value(), Gaps());
  EXPECT_EQ(FindGapsAtSegments(Log(), true).value(), (Gaps{{Offset{25}, Offset{30}}, {Offset{0}, Offset{5}}}));
}

TEST(LostRecords, ABatchCountsIfOneOfItsRecordsMustLieInTheGap) {
  const auto has_records = [](const BatchSpec& spec) {
    return HasRecordsIn(RecordBatchView(MakeBatch(spec)), {Offset{10}, Offset{20}});
  };
  EXPECT_FALSE(has_records({.base_offset = 5, .record_count = 5}));
  EXPECT_TRUE(has_records({.base_offset = 5, .record_count = 6}));
  EXPECT_TRUE(has_records({.base_offset = 12, .record_count = 1, .last_offset_delta = 4}));
  EXPECT_FALSE(has_records({.base_offset = 9, .record_count = 2, .last_offset_delta = 11}));
  EXPECT_FALSE(has_records({.base_offset = 20, .record_count = 5}));
}

}  // namespace
}  // namespace slipstream
