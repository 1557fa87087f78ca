#include "tools/mirror/position/position_by_checkpoint.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

// The record at offset 500 of the source goes to offset 300 of the target, with sequence 40 of producer 7 in epoch 2.
const MirrorCheckpoint kCheckpoint = {.source_topic_id = {},
                                      .target_topic_id = {},
                                      .next = {Offset{500}, Offset{300}},
                                      .last_epoch = LeaderEpoch{1},
                                      .producer = {7, 2, 40},
                                      .older = {{Offset{450}, Offset{250}}, {Offset{100}, Offset{0}}}};

TEST(NotedPosition, TheLastBatchTellsHowManyRecordsWereCopiedSince) {
  struct Case {
    const char* what;
    int64_t end;
    std::optional<ProducerStamp> next;
    SinceCheckpoint expected;
    int64_t count;
  };
  const Case cases[] = {
      {"nothing", 300, std::nullopt, SinceCheckpoint::kCopied, 0},
      {"a killed mirror", 310, ProducerStamp{7, 2, 50}, SinceCheckpoint::kCopied, 10},
      {"records that have expired since", 310, std::nullopt, SinceCheckpoint::kDeleted, 10},
      {"sequences that began again", int64_t{300} + 2'147'483'640, ProducerStamp{7, 2, 32}, SinceCheckpoint::kCopied,
       2'147'483'640},
      {"a batch that was written twice", 320, ProducerStamp{7, 2, 50}, SinceCheckpoint::kHasMore, 10},
      {"a batch that is missing", 310, ProducerStamp{7, 2, 60}, SinceCheckpoint::kLacksRecords, 20},
      {"a lost end", 280, ProducerStamp{7, 2, 20}, SinceCheckpoint::kLostEnd, 0},
      {"a lost end, and a batch behind it", 290, ProducerStamp{7, 2, 50}, SinceCheckpoint::kLacksRecords, 10},
      {"as many records lost as came after them", 300, ProducerStamp{7, 2, 50}, SinceCheckpoint::kLacksRecords, 10},
      {"nothing, by the last batch too", 300, ProducerStamp{7, 2, 40}, SinceCheckpoint::kCopied, 0},
      {"a batch of an earlier epoch in an emptied log", 10, ProducerStamp{7, 1, 90}, SinceCheckpoint::kLacksRecords, 0},
      {"a batch of a later epoch in an emptied log", 10, ProducerStamp{7, 3, 90}, SinceCheckpoint::kLacksRecords, 0},
      {"a lost end of an earlier epoch", 280, ProducerStamp{7, 1, 200}, SinceCheckpoint::kLostEnd, 0},
      {"all was lost", 0, std::nullopt, SinceCheckpoint::kNoLongerCounts, 0},
      {"a late request from before the jump", 310, ProducerStamp{7, 1, 50}, SinceCheckpoint::kJumpNotBegun, 0},
      {"a jump since", 310, ProducerStamp{7, 3, 10}, SinceCheckpoint::kNoLongerCounts, 0},
      {"another producer", 310, ProducerStamp{8, 0, 10}, SinceCheckpoint::kOthersWrote, 0},
      {"a producer without idempotence", 310, ProducerStamp{}, SinceCheckpoint::kOthersWrote, 0},
  };
  for (const Case& each : cases) {
    const CopiedSince since = CompareWithCheckpoint(kCheckpoint, Offset{each.end}, each.next);
    EXPECT_EQ(since.what, each.expected) << each.what;
    EXPECT_EQ(since.count, each.count) << each.what;
  }
}

TEST(NotedPosition, OlderPairsTellWhereALostEndWas) {
  const std::optional<OlderPlace> near = FindOlderPlace(kCheckpoint, Offset{280});
  EXPECT_EQ(near->from.source, Offset{450});
  EXPECT_TRUE(near->is_exact);
  const std::optional<OlderPlace> far = FindOlderPlace(kCheckpoint, Offset{240});
  EXPECT_EQ(far->from.source, Offset{100});
  EXPECT_FALSE(far->is_exact) << "350 offsets of the source hold 250 records";
}

TEST(NotedPosition, NoRecordIsReadWhereNothingHasMoved) {
  const std::optional<MirrorPosition> same = PositionFromEnds(kCheckpoint, {Offset{0}, Offset{900}, Offset{300}});
  EXPECT_EQ(same->source_next, Offset{500});
  EXPECT_EQ(same->producer.base_sequence, 40);
  EXPECT_FALSE(same->is_jump || same->has_gap);
  EXPECT_FALSE(PositionFromEnds(kCheckpoint, {Offset{500}, Offset{500}, Offset{300}})->has_gap)
      << "all of it has expired";
  const std::optional<MirrorPosition> gap = PositionFromEnds(kCheckpoint, {Offset{510}, Offset{900}, Offset{300}});
  EXPECT_TRUE(gap->has_gap && gap->is_jump);
  EXPECT_EQ(gap->gap_start, Offset{500});
  EXPECT_EQ(gap->source_next, Offset{510});
  EXPECT_FALSE(PositionFromEnds(kCheckpoint, {Offset{0}, Offset{499}, Offset{300}}).has_value())
      << "the source lost records";
  EXPECT_FALSE(PositionFromEnds(kCheckpoint, {Offset{0}, Offset{900}, Offset{301}}).has_value());
}

TEST(NotedPosition, OnlyAFewRecordsAfterTheCheckpointAreCountedEarly) {
  EXPECT_TRUE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{0}, Offset{510}, Offset{310}}));
  EXPECT_FALSE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{0}, Offset{509}, Offset{310}}))
      << "the source has fewer";
  EXPECT_FALSE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{501}, Offset{900}, Offset{310}}))
      << "the source has deleted some";
  EXPECT_FALSE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{0}, Offset{900}, Offset{300}}));
  EXPECT_FALSE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{0}, Offset{900}, Offset{299}}));
  EXPECT_FALSE(LooksLikeOutdatedCheckpoint(kCheckpoint, {Offset{0}, Offset{9'000'000}, Offset{1'000'000}}));
}

}  // namespace
}  // namespace slipstream
