#include "tools/backup/read/range_list.h"

#include <gtest/gtest.h>

#include <random>
#include <tuple>

namespace slipstream {
namespace {

auto FieldsOf(const PlannedRange& range) {
  return std::tuple(range.object, range.position, range.size, range.crc, range.from.value, range.end.value,
                    range.number);
}

TEST(RangeListTest, ReturnsEachRangeByNumberAndByOffset) {
  for (const size_t count : {0u, 1u, 128u, 129u, 256u, 300u}) {
    std::mt19937 random(count);
    std::vector<PlannedRange> added;
    RangeList list;
    for (PlannedRange range{.end = Offset{int64_t{1} << 40}}; range.number < count; ++range.number) {
      range.object += random() % 500;
      range.position = random();
      range.size = random();
      range.crc = static_cast<uint32_t>(random());
      range.from = range.end + static_cast<int64_t>(random() % 2);
      range.end = range.from + static_cast<int64_t>(1 + random() % 1000);
      list.Add(added.emplace_back(range));
    }
    RangeList::Cursor all = list.From(Offset{0});
    for (const PlannedRange& range : added) {
      for (const RangeList::Cursor& cursor : {all, list.From(range.number, 1), list.From(range.from)}) {
        ASSERT_FALSE(cursor.at_end());
        EXPECT_EQ(FieldsOf(cursor.range()), FieldsOf(range));
      }
      EXPECT_EQ(list.From(range.end).range().number, range.number + 1);
      all.Advance();
    }
    EXPECT_TRUE(all.at_end());
    EXPECT_TRUE(list.From(count).at_end());
  }
}

}  // namespace
}  // namespace slipstream
