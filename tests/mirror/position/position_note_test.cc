#include "mirror/position/position_note.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace slipstream {
namespace {

PositionNote NoteAt(int64_t source, int64_t target) {
  return {.source_topic_id = Uuid::Random(),
          .target_topic_id = {},
          .next = {Offset{source}, Offset{target}},
          .last_epoch = LeaderEpoch{4},
          .producer = {1234, 2, 100},
          .older = {}};
}

TEST(PositionNote, ComesBackAsItWasWritten) {
  PositionNote note = NoteAt(0, 0);
  for (int64_t i = 1; i <= 1'000'000; i *= 3) note.Advance({Offset{5 * i}, Offset{3 * i}}, LeaderEpoch{5});
  for (const int32_t epoch : {5, 7}) {
    note.read_epoch = LeaderEpoch{epoch};
    EXPECT_EQ(ParsePositionNote(PrintPositionNote(note, 30))->read_epoch, note.read_epoch);
  }
  const std::string text = PrintPositionNote(note, 30);
  const std::optional<PositionNote> read = ParsePositionNote(text);
  ASSERT_TRUE(read.has_value()) << text;
  EXPECT_EQ(PrintPositionNote(*read, 30), text);
  EXPECT_EQ(read->source_topic_id, note.source_topic_id);
  EXPECT_EQ(read->next, note.next);
  EXPECT_EQ(read->older, note.older);
  EXPECT_EQ(ParsePositionNote(PrintPositionNote(note, 2))->older.size(), 2u);
  for (const char* other : {"", "2 of a later release", "1 x y 1 2 3 4 5 6", "an application's own"})
    EXPECT_FALSE(ParsePositionNote(other).has_value()) << other;
}

TEST(PositionNote, KeepsWhatStartAtHasChosen) {
  PositionNote note = NoteAt(5, 0);
  note.Advance({Offset{8}, Offset{3}}, LeaderEpoch{4});
  for (const ChosenPlace chosen : {ChosenPlace::kNone, ChosenPlace::kStart, ChosenPlace::kResume}) {
    for (const size_t older : {0u, 1u}) {
      note.chosen = chosen;
      const PositionNote read = ParsePositionNote(PrintPositionNote(note, older)).value();
      EXPECT_EQ(read.chosen, chosen);
      EXPECT_EQ(read.older.size(), older);
    }
  }
}

TEST(PositionNote, KeepsPairsAtDoublingDistances) {
  PositionNote note = NoteAt(0, 0);
  for (int64_t i = 1; i <= 100'000; ++i) note.Advance({Offset{100 * i}, Offset{100 * i}}, LeaderEpoch{4});
  EXPECT_LE(note.older.size(), 30u);
  EXPECT_EQ(note.older.back(), (OffsetPair{Offset{0}, Offset{0}})) << "the beginning";
  int64_t distance = 0;
  for (const OffsetPair& pair : note.older) {
    const int64_t next = note.next.source - pair.source;
    EXPECT_LE(next, std::max<int64_t>(1'000, 8 * distance));
    distance = next;
  }
  EXPECT_LT(PrintPositionNote(note, 30).size(), 700u);
}

TEST(PositionNote, SequencesGoOnAfterTheLargestOne) {
  EXPECT_EQ(SequenceAfter(2'147'483'647, 1), 0);
  EXPECT_EQ(SequenceAfter(2'147'483'640, 10), 2);
  EXPECT_EQ(SequenceAfter(3, -5), 2'147'483'646);
  PositionNote note = NoteAt(10, 10);
  note.producer.base_sequence = 2'147'483'647;
  note.Advance({Offset{20}, Offset{12}}, LeaderEpoch{4});
  EXPECT_EQ(note.producer.base_sequence, 1);
}

TEST(PositionNote, AJumpBackForgetsLaterPairs) {
  PositionNote note = NoteAt(0, 0);
  for (const int64_t offset : {10'000, 11'000}) note.Advance({Offset{offset}, Offset{offset}}, LeaderEpoch{4});
  const ProducerStamp next = ProducerForJump(note.producer, {99, 0, 0});
  EXPECT_EQ(next.producer_id, 1234);
  EXPECT_EQ(next.producer_epoch, 3);
  EXPECT_EQ(next.base_sequence, 0);
  EXPECT_EQ(ProducerForJump({1234, 32'767, 5}, {99, 0, 0}).producer_id, 99);
  note.Jump({Offset{10'500}, Offset{10'500}}, LeaderEpoch{-1}, next);
  EXPECT_EQ(note.older, (std::vector<OffsetPair>{{Offset{10'000}, Offset{10'000}}, {Offset{0}, Offset{0}}}));
  note.Jump({Offset{5'000}, Offset{5'000}}, LeaderEpoch{-1}, next);
  EXPECT_EQ(note.older, (std::vector<OffsetPair>{{Offset{0}, Offset{0}}}));
}

TEST(PositionNote, TranslatesBetweenPairs) {
  PositionNote note = NoteAt(0, 0);
  note.Advance({Offset{1'000}, Offset{1'000}}, LeaderEpoch{4});
  note.Advance({Offset{3'000}, Offset{2'500}}, LeaderEpoch{4});  // 500 offsets were markers, or compacted
  const auto bounds = [&](int64_t source) {
    const NotedPlace place = TranslateByNote(note, Offset{source});
    return std::pair(place.lowest.value, place.highest.value);
  };
  EXPECT_EQ(bounds(400), std::pair(int64_t{400}, int64_t{400}));
  EXPECT_EQ(bounds(1'100), std::pair(int64_t{1'000}, int64_t{1'100}));
  EXPECT_EQ(bounds(2'900), std::pair(int64_t{2'400}, int64_t{2'500}));
  EXPECT_EQ(bounds(3'000), std::pair(int64_t{2'500}, int64_t{2'500}));
  PositionNote young = NoteAt(50, 0);
  const NotedPlace unknown = TranslateByNote(young, Offset{49});  // copied before the oldest pair
  EXPECT_EQ(unknown.before, std::nullopt);
  EXPECT_EQ(unknown.lowest, Offset{0});
  EXPECT_EQ(unknown.highest, unknown.after.target);
}

}  // namespace
}  // namespace slipstream
