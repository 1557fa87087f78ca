#include "mirror/restore/restore_note.h"

#include <gtest/gtest.h>

#include <bitset>
#include <cstdint>
#include <string>
#include <vector>

namespace slipstream {
namespace {

TEST(RestoreNote, OnlyANoteWithoutRangeHasTheFirstFormat) {
  RestoreNote note;
  EXPECT_NE(PrintRestoreNote(note, SIZE_MAX).find(R"("restore":1)"), std::string::npos);
  note.range = OffsetRange{Offset{3}, Offset{9}};
  note.range_flags = "--to-offset 9";
  note.append =
      AppendNote{"life", "point", {6, 600, 70, 1}, Offset{40}, Offset{55}, {{"other", {Offset{0}, Offset{2}}}}};
  const std::string text = PrintRestoreNote(note, SIZE_MAX);
  EXPECT_NE(text.find(R"("restore":2)"), std::string::npos);
  const std::optional<RestoreNote> parsed = ParseRestoreNote(text);
  ASSERT_TRUE(parsed && parsed->append);
  EXPECT_EQ(PrintRestoreNote(*parsed, SIZE_MAX), text);
  EXPECT_EQ(parsed->AppendedRanges(), (std::vector<RangeOfLife>{{"life", *note.range}, note.append->earlier.front()}));
}

TEST(RestoreNote, NoOffsetOfTwoAppendsIsWantedAgain) {
  constexpr int64_t kEnd = 6;
  std::vector<OffsetRange> all;
  for (int64_t from = 0; from <= kEnd; ++from)
    for (int64_t to = from; to <= kEnd; ++to) all.push_back({Offset{from}, Offset{to}});
  const auto bits = [](OffsetRange range) {
    return std::bitset<kEnd>((1U << range.to.value) - (1U << range.from.value));
  };
  RestoreNote note;
  note.append = AppendNote{.life = "life"};
  for (const OffsetRange& first : all) {
    for (const OffsetRange& second : all) {
      note.append->earlier = {{"other", {Offset{0}, Offset{kEnd}}}, {"life", first}};
      note.range = second;
      for (const OffsetRange& wanted : all) {
        std::bitset<kEnd> left;
        for (const OffsetRange& range : LeaveOutRanges({"life", wanted}, note.AppendedRanges())) left ^= bits(range);
        ASSERT_EQ(left, bits(wanted) & ~bits(first) & ~bits(second));
      }
    }
  }
}

}  // namespace
}  // namespace slipstream
