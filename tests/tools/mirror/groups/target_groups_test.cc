#include "tools/mirror/groups/target_groups.h"

#include <gtest/gtest.h>

#include <vector>

namespace slipstream {
namespace {

std::vector<FetchedOffsetsOfTopic> FetchedAt(int64_t offset, int32_t epoch = -1) {
  FetchedOffset fetched;
  fetched.committed_offset = Offset{offset};
  fetched.committed_leader_epoch = LeaderEpoch{epoch};
  return {{.name = "orders", .partitions = {fetched}}};
}

TEST(GroupAtTargetTest, OnlyCommitsOfOthersCountAsChanges) {
  const TopicPartition orders{"orders", 0};
  GroupAtTarget group;
  group.TakeOffsets(FetchedAt(10));
  EXPECT_FALSE(group.Find(orders)->has_changed) << "an earlier run may have written it";
  group.NoteWritten(orders, Offset{20});
  group.TakeOffsets(FetchedAt(20));
  EXPECT_FALSE(group.Find(orders)->has_changed);
  for (int looks = 0; looks < 2; ++looks) {
    group.TakeOffsets(FetchedAt(15));
    EXPECT_TRUE(group.Find(orders)->has_changed);
  }
  group.NoteWritten(orders, Offset{30});
  EXPECT_FALSE(group.Find(orders)->has_changed);
  EXPECT_FALSE(group.Find(orders)->has_leader_epoch);
  group.TakeOffsets(FetchedAt(30, 0));
  EXPECT_TRUE(group.Find(orders)->has_leader_epoch);
  group.TakeOffsets(FetchedAt(-1));
  EXPECT_EQ(group.Find(orders), nullptr);
}

}  // namespace
}  // namespace slipstream
