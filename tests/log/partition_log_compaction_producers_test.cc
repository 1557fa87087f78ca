// Compaction and the state of producers: what is left of them in the log and in snapshots.
#include <gmock/gmock.h>

#include "log/segment/segment.h"
#include "tests/log/compaction_fixture.h"

namespace slipstream {
namespace {

using testing::ElementsAre;

TEST_F(CompactionTest, Log156_TheLastBatchOfEachGroupLeavesItsHeader) {
  for (int i = 0; i < 40; ++i) t_.Put("a", std::to_string(i));
  t_.Seal();
  for (int round = 0; round < 2; ++round) {
    t_.Compact();
    const std::vector<std::string> files = t_.Files(".log");
    for (size_t i = 0; i + 1 < files.size(); ++i) {
      auto segment = *Segment::Open(SystemFileIo(), directory_, *OffsetFromFileName(files[i]), t_.config);
      EXPECT_EQ((*segment->LastBatch())->last_offset + 1, *OffsetFromFileName(files[i + 1])) << files[i];
    }
    t_.Seal();
  }
}

TEST_F(CompactionTest, Log156_ProducersAreTheSameWhenReadAnew) {
  t_.options.producer_id = 7;
  t_.options.producer_epoch = 2;
  for (int i = 0; i < 8; ++i) t_.Put("a", std::to_string(i));
  t_.options = {};
  t_.WriteInTransaction(8, {{"a", "aborted"}});
  t_.End(8, ControlType::kAbort);
  t_.WriteInTransaction(9, {{"a", "fenced"}});
  t_.End(9, ControlType::kAbort, /*epoch=*/1);
  for (int i = 0; i < 20; ++i) t_.Put("a", std::to_string(i));
  t_.Seal();
  const auto before = t_.log().producers().producers();
  for (int round = 0; round < 3; ++round) {
    t_.Compact();
    t_.now += 2000;
    t_.Seal();
  }
  t_.Close();
  for (const Offset offset : Snapshots()) std::filesystem::remove(ProducerSnapshotPath(t_.directory(), offset));
  t_.Open();
  ASSERT_EQ(t_.log().producers().producers().size(), before.size());
  for (const auto& [id, state] : before) {
    const ProducerState* after = t_.log().producers().Find(id);
    ASSERT_NE(after, nullptr);
    EXPECT_EQ(after->epoch, state.epoch);
    EXPECT_EQ(after->last_batch(), state.last_batch());
    EXPECT_EQ(after->transaction_first_offset, std::nullopt);
  }
}

TEST_F(CompactionTest, Log156_Log178_NoSnapshotIsLeftThatShowsATransactionWhoseMarkerMayGo) {
  t_.WriteInTransaction(1, {{"a", "1"}});
  for (int i = 0; i < 20; ++i) t_.Put("a", std::to_string(i));  // snapshots are taken while it is open
  t_.End(1, ControlType::kAbort);
  t_.Seal();
  t_.Compact();
  for (const Offset offset : Snapshots()) EXPECT_GE(offset, *t_.log().first_dirty_offset());
  const Offset stable = t_.log().last_stable_offset();
  t_.Reopen();
  EXPECT_EQ(t_.log().last_stable_offset(), stable);
}

TEST_F(CompactionTest, Log156_Log178_SnapshotsInAGroupGoAlsoBehindTheLastKeyThatMemoryHeld) {
  t_.Put("a", "1");
  t_.Put("a", "2");
  t_.Put("b", "1");
  t_.WriteInTransaction(1, {{"a", "aborted"}});
  t_.Reopen();  // leaves a snapshot inside the segment
  const Offset inside = t_.log().log_end_offset();
  ASSERT_THAT(Snapshots(), ElementsAre(inside));
  t_.End(1, ControlType::kAbort);
  t_.Put("c", "1");
  t_.Put("d", "1");
  t_.Seal();
  t_.limits.dedupe_buffer_bytes = 2 * static_cast<int64_t>(OffsetMap::kEntryBytes);
  Compaction compaction = Planned();
  ASSERT_EQ(*Step(compaction), true);
  ASSERT_LT(compaction.end_offset(), inside);
  const Offset group_end = compaction.cleaned().sources.back().end_offset;
  ASSERT_GT(group_end, inside);
  for (const Offset offset : Snapshots()) EXPECT_GE(offset, group_end);
  ASSERT_TRUE(t_.log().TruncateTo(group_end).ok()) << "it looks for no snapshot that is gone";
}

}  // namespace
}  // namespace slipstream
