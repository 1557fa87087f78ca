#include "fetcher/client/key_table.h"

#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

namespace slipstream {
namespace {

using KeySide = KeyTable::Side;

void AddKey(KeyTable& table, KeySide side, int64_t offset, const std::string& key,
            const std::optional<std::string>& value) {
  Record record{.offset = {offset}, .timestamp = {offset + 100}, .key = AsBytes(key)};
  if (value) record.value = AsBytes(*value);
  table.Add(side, record);
}

TEST(KeyTable, ComparesLastValuesAndTakesTombstonesForNoRecord) {
  KeyTable table;
  AddKey(table, KeySide::kSource, 7, "same", "new");
  AddKey(table, KeySide::kSource, 1, "same", "old");
  AddKey(table, KeySide::kCopy, 0, "same", "new");
  AddKey(table, KeySide::kSource, 2, "deleted", "x");
  AddKey(table, KeySide::kSource, 3, "deleted", std::nullopt);
  AddKey(table, KeySide::kCopy, 1, "stale", "x");
  AddKey(table, KeySide::kSource, 4, "empty", "");
  AddKey(table, KeySide::kSource, 5, "", "a");
  AddKey(table, KeySide::kCopy, 2, "", "b");
  table.Add(KeySide::kCopy, {.offset = {3}, .value = AsBytes("no key")});

  EXPECT_EQ(table.size(), 5u);
  std::set<std::pair<int64_t, int64_t>> offsets;
  table.ForEachDifference(
      [&](const KeyEntry& key) { offsets.emplace(key.source.offset.value, key.copy.offset.value); });
  EXPECT_EQ(offsets, (std::set<std::pair<int64_t, int64_t>>{{-1, 1}, {4, -1}, {5, 2}}));
  EXPECT_TRUE(table.Find(AsBytes("stale"))->is_only_in_copy());
  EXPECT_EQ(table.Find(AsBytes("stale"))->copy.timestamp, Timestamp{101});
  for (const char* key : {"same", "deleted", "empty", ""}) EXPECT_FALSE(table.Find(AsBytes(key))->is_only_in_copy());
  EXPECT_EQ(table.Find(AsBytes("unknown")), nullptr);
  EXPECT_FALSE(table.NextSlice());
}

TEST(KeyTable, FindsEachDifferenceOnceWithinItsLimit) {
  constexpr int64_t kKeys = 300;
  for (const size_t keys_max : {1u, 7u, 100u, 299u, 300u}) {
    KeyTable table(keys_max);
    std::multiset<int64_t> found, expected;
    size_t slices = 0, keys = 0;
    do {
      for (const KeySide side : {KeySide::kCopy, KeySide::kSource}) {
        for (int64_t i = 0; i < kKeys; ++i) {
          if (side == KeySide::kCopy || i % 10 != 0) AddKey(table, side, i, std::to_string(i), "value");
          ASSERT_LE(table.size(), keys_max);
        }
      }
      table.ForEachDifference([&](const KeyEntry& key) { found.insert(key.copy.offset.value); });
      keys += table.size();
      ++slices;
    } while (table.NextSlice());
    for (int64_t i = 0; i < kKeys; i += 10) expected.insert(i);
    EXPECT_EQ(found, expected) << keys_max;
    EXPECT_EQ(keys, size_t{kKeys}) << keys_max;
    EXPECT_LE(slices, keys_max == kKeys ? 1 : 2 * kKeys / keys_max + 1) << keys_max;
  }
}

}  // namespace
}  // namespace slipstream
