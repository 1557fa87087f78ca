#include "tools/link/records/purged_gaps.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

// `offsets`: of the partitions from 0 on.
FetchedOffsetsOfGroup GroupThatHasRead(const char* name, const std::vector<int64_t>& offsets,
                                       const char* topic = "app-repartition") {
  FetchedOffsetsOfTopic fetched{.name = topic};
  for (const int64_t offset : offsets)
    fetched.partitions.push_back(
        {.partition_index = static_cast<int32_t>(fetched.partitions.size()), .committed_offset = Offset{offset}});
  return {name, {fetched}};
}

TEST(PurgedGaps, TheSlowestGroupOfARepartitionTopicDecides) {
  struct Row {
    const char* name;
    std::vector<FetchedOffsetsOfGroup> groups;
    std::map<int32_t, int64_t> read_to;
  };
  const std::vector<Row> rows = {
      {"no group", {}, {}},
      {"one group", {GroupThatHasRead("a", {20, 5})}, {{0, 20}, {1, 5}}},
      {"two groups", {GroupThatHasRead("a", {20, 5}), GroupThatHasRead("b", {7, 9})}, {{0, 7}, {1, 5}}},
      {"one lacks a partition", {GroupThatHasRead("a", {20, 5}), GroupThatHasRead("b", {30})}, {{0, 20}}},
      {"-1 is no offset", {GroupThatHasRead("a", {-1, 5}), GroupThatHasRead("b", {-1, -1})}, {{1, 5}}},
      {"another topic's group", {GroupThatHasRead("a", {20}), GroupThatHasRead("b", {1}, "orders")}, {{0, 20}}},
      {"no repartition topic", {GroupThatHasRead("a", {20}, "app-repartition-log")}, {}},
  };
  for (const Row& row : rows) {
    std::map<int32_t, int64_t> found;
    for (const auto& [partition, offset] : FindReadByAllGroups(row.groups)) found[partition.partition] = offset.value;
    EXPECT_EQ(found, row.read_to) << row.name;
  }
}

}  // namespace
}  // namespace slipstream
