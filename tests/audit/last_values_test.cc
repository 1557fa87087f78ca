#include "audit/last_values.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <span>
#include <string>

namespace slipstream {
namespace {

// A log has one word for each offset: "a1" is key a with value 1, "a-" its tombstone, and "." a record that was cleaned
// or, as "_", deleted by age. A further character makes another timestamp.
struct KeyedLog {
  explicit KeyedLog(const std::string& text) : words(absl::StrSplit(text, ' ', absl::SkipEmpty())) {}

  template <class Visit>
  void Read(Visit visit) const {
    bool follows_hole = false;
    for (size_t i = 0; i < words.size(); ++i) {
      const std::string& word = words[i];
      follows_hole |= word.size() == 1;
      if (word.size() == 1) continue;
      const ByteSpan bytes = std::as_bytes(std::span(word));
      Record record{
          .offset = Offset{static_cast<int64_t>(i)}, .timestamp = Timestamp{word.back()}, .key = bytes.first(1)};
      if (word[1] != '-') record.value = bytes.subspan(1, 1);
      visit(record, follows_hole);
    }
  }
  Offset start() const { return Offset{std::ranges::count(words, "_")}; }

  std::vector<std::string> words;
};

// Returns the keys only in the source, with another value and only in the copy, and the lag if a key waits.
std::string JudgeLogs(const std::string& in_source, const std::string& in_copy, int64_t noted = 0,
                      size_t keys_max = 100, const KeySpill::Options& spill = {}) {
  const KeyedLog source(in_source), copy(in_copy);
  LastValues values(Offset{noted}, Offset{1000}, keys_max, spill);
  const LastValues::MayLack may_lack{.source = source.start() > Offset{0}, .copy = copy.start() > Offset{0}};
  KeyVerdict verdict;
  do {
    if (!values.Replay([](int64_t) {})) {
      copy.Read([&](const Record& record, bool) { values.AddOfCopy(record); });
      source.Read([&](const Record& record, bool follows_hole) { values.AddOfSource(record, follows_hole); });
    }
    values.Judge(may_lack, verdict);
  } while (values.NextSlice());
  values.Conclude(may_lack, verdict);
  std::string text;
  for (const auto& [keys, log] : {std::pair(verdict.only_in_source, &source), std::pair(verdict.other_value, &source),
                                  std::pair(verdict.only_in_copy, &copy)}) {
    for (const Offset offset : keys.named) text += log->words.at(static_cast<size_t>(offset.value))[0];
    absl::StrAppend(&text, std::cmp_less(keys.named.size(), keys.count) ? absl::StrCat("+", keys.count) : "", "|");
  }
  return absl::StrCat(text, verdict.pending > 0 ? values.lag() : 0);
}

TEST(LastValuesTest, LogsThatWereCleanedDifferentlyAreAlike) {
  EXPECT_EQ(JudgeLogs(". b1 a2 . .", "a1 . b1 a2 c1 c-"), "|||0");
  EXPECT_EQ(JudgeLogs("a1 a- b1", "b1"), "|||0");
}

TEST(LastValuesTest, KeysDifferInBothDirections) {
  EXPECT_EQ(JudgeLogs(". a1 b2 d1 d- z1", "c1 b1 d1 z1"), "a|b|cd|0");
  EXPECT_EQ(JudgeLogs("a1 z1", "a1 z1 a-"), "a|||0");
}

TEST(LastValuesTest, ChangesBeyondTheEndOfTheCopyAreALag) {
  EXPECT_EQ(JudgeLogs("a1 b1 a2 b- c1", "a1 b1"), "|||3");
  EXPECT_EQ(JudgeLogs(". . a2 b2", "a1 b1"), "|||2");
  EXPECT_EQ(JudgeLogs("a1", ""), "|||1");
}

TEST(LastValuesTest, ARepeatedValueDoesNotMoveTheEnd) {
  EXPECT_EQ(JudgeLogs("a1 b1 a1", "a1"), "|||2");
  EXPECT_EQ(JudgeLogs(". b1 a1x", "a1"), "|||2");
}

TEST(LastValuesTest, AValueThatTheSourceNeverHadIsNoLag) {
  EXPECT_EQ(JudgeLogs("a1 b1", "a1 b7"), "|b||0");
  EXPECT_EQ(JudgeLogs(". b1", "b7", /*noted=*/2), "|b||0");
}

TEST(LastValuesTest, OnlyKeysBeforeAllCommonOnesMayHaveExpired) {
  EXPECT_EQ(JudgeLogs("_ b1 . d1", "a1 b1 c1 d1"), "||c|0");
  EXPECT_EQ(JudgeLogs("a1 b1 c1 d1", "_ b1 d1"), "c|||0");
  EXPECT_EQ(JudgeLogs("a1 b1", "b1"), "a|||0");
  EXPECT_EQ(JudgeLogs("_ _", "a1 b1"), "|||0");
}

TEST(LastValuesTest, SlicesFindWhatOneTableFinds) {
  const KeySpill::Options without_room{.directory = "/dev/null", .chunk_items = 1};
  for (const KeySpill::Options& spill : {KeySpill::Options(), without_room}) {
    for (const size_t keys_max : {1, 2, 5, 100}) {
      EXPECT_EQ(JudgeLogs(". a1 b1 c1 d2 e1 n1 a2", "a1 u1 v1 w1 x1 y1 c1 d1 e1", /*noted=*/6, keys_max, spill),
                "b|d|uvw+5|2");
      EXPECT_EQ(JudgeLogs("a1 b1 c1 d1 e1 a2 f1 b-", "a1 b1 c1 d1 e1", /*noted=*/0, keys_max, spill), "|||3");
    }
  }
}

// One of the two keys is in the earlier slice.
TEST(LastValuesTest, NoSliceExcusesAKeyForLackOfTheOthers) {
  for (const auto& [odd, common] : {std::pair("a", "b"), std::pair("b", "a")}) {
    const std::string one = absl::StrCat(odd, "1 "), both = absl::StrCat(common, "1 ");
    EXPECT_EQ(JudgeLogs(one + both, both, /*noted=*/0, /*keys_max=*/1), absl::StrCat(odd, "|||0"));
    EXPECT_EQ(JudgeLogs(both + one, "_ " + both, /*noted=*/2, /*keys_max=*/1), absl::StrCat(odd, "|||0"));
    EXPECT_EQ(JudgeLogs("_ " + both, both + one, /*noted=*/0, /*keys_max=*/1), absl::StrCat("||", odd, "|0"));
  }
}

}  // namespace
}  // namespace slipstream
