#include "fetcher/client/key_table.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <string>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

using KeySide = KeyTable::Side;

KeyEntry* AddKey(KeyTable& table, KeySide side, int64_t offset, const std::string& key,
                 const std::optional<std::string>& value) {
  Record record{.offset = {offset}, .timestamp = {offset + 100}, .key = AsBytes(key)};
  if (value) record.value = AsBytes(*value);
  return table.Add(side, record, {.number = offset});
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
  table.ForEachDifference([&](const KeyTable::Digest& digest, const KeyEntry& key) {
    offsets.emplace(key.source.offset.value, key.copy.offset.value);
    EXPECT_EQ(key.is_only_in_copy(), digest == KeyTable::DigestOf(AsBytes("stale")));
    if (!key.is_only_in_copy()) return;
    EXPECT_EQ(key.copy.timestamp, Timestamp{101});
  });
  EXPECT_EQ(offsets, (std::set<std::pair<int64_t, int64_t>>{{-1, 1}, {4, -1}, {5, 2}}));
  EXPECT_FALSE(table.NextSlice());
}

TEST(KeyTable, AKeyIsKnownByHalfOfItsSha256) {
  EXPECT_EQ(KeyTable::DigestOf(AsBytes("abc")), KeyTable::Digest(0xba7816bf8f01cfea, 0x414140de5dae2223));
}

enum class SpillFile { kWorks, kHasNoRoom, kIsDamaged };

// Overwrites the open files of the directory. They have no names.
void DamageSpillIn(const std::string& directory) {
  for (const auto& link : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code gone;
    if (!std::filesystem::read_symlink(link, gone).string().starts_with(directory)) continue;
    const std::string zeros(std::filesystem::file_size(link), '\0');
    std::ofstream(link.path()) << zeros;
  }
}

// The source lacks every tenth key of the copy, and has some more. Returns how often the logs were read.
size_t CompareKeysIn(size_t keys_max, SpillFile file) {
  constexpr int64_t kKeys = 300, kCopiedKeys = 250;
  const TempDir directory;
  const std::string path = directory.path().string();
  KeyTable table(keys_max, {.directory = file == SpillFile::kHasNoRoom ? path + "/missing" : path, .chunk_items = 2});
  std::multiset<int64_t> found, expected;
  std::set<int64_t> seen;
  size_t reads = 0, keys = 0;
  do {
    KeyTable::Replayed replayed = KeyTable::Replayed::kSome;
    while (replayed == KeyTable::Replayed::kSome) {
      replayed = table.Replay([&](KeyEntry& key, const RecordRemark& remark) {
        EXPECT_EQ(key.source.offset.value, remark.number);
        seen.insert(remark.number);
      });
      EXPECT_LE(table.size(), keys_max);
    }
    if (replayed == KeyTable::Replayed::kReadLogs) {
      ++reads;
      for (int64_t i = 0; i < kCopiedKeys; ++i) AddKey(table, KeySide::kCopy, i, std::to_string(i), "value");
      for (int64_t i = 0; i < kKeys; ++i) {
        if (i < kCopiedKeys && i % 10 == 0) continue;
        if (AddKey(table, KeySide::kSource, i, std::to_string(i), "value") != nullptr) seen.insert(i);
        EXPECT_LE(table.size(), keys_max);
      }
      EXPECT_TRUE(std::filesystem::is_empty(path));
      if (file == SpillFile::kIsDamaged) DamageSpillIn(path);
    }
    table.ForEachDifference([&](const KeyTable::Digest&, const KeyEntry& key) {
      found.insert(std::max(key.copy.offset, key.source.offset).value);
    });
    keys += table.size();
  } while (table.NextSlice());
  for (int64_t i = 0; i < kKeys; i += i < kCopiedKeys ? 10 : 1) expected.insert(i);
  EXPECT_EQ(found, expected);
  EXPECT_EQ(keys, size_t{kKeys});
  EXPECT_EQ(seen.size(), size_t{kKeys - kCopiedKeys / 10});
  return reads;
}

TEST(KeyTable, FindsEachDifferenceOnceWithinItsLimit) {
  for (const size_t keys_max : {1u, 7u, 100u, 299u, 300u}) {
    for (const SpillFile file : {SpillFile::kWorks, SpillFile::kHasNoRoom, SpillFile::kIsDamaged}) {
      SCOPED_TRACE(testing::Message() << keys_max << " keys, file " << static_cast<int>(file));
      const size_t reads = CompareKeysIn(keys_max, file);
      EXPECT_EQ(reads == 1, keys_max == 300 || file == SpillFile::kWorks);
      EXPECT_LE(reads, 600 / keys_max + 1);
    }
  }
}

}  // namespace
}  // namespace slipstream
