#include "tools/backup/format/lost_entries.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

// The lost entry has replaced a topic of three partitions, and only partition 1 has got records since.
TEST(LostEntriesTest, TailsOfAReplacedTopicBeginAgain) {
  const Uuid old_id = Uuid::Random(), new_id = Uuid::Random();
  CatalogHead head;
  head.header.last_branch = 5;
  head.tails[{"orders", 0}] = {.topic_id = old_id, .lineage = {1}, .end = Offset{90}};
  head.tails[{"orders", 1}] = {.topic_id = new_id, .lineage = {5}, .end = Offset{7}};
  head.tails[{"orders", 2}] = {.topic_id = old_id, .lineage = {3}, .end = Offset{90}};
  BranchOffAllTails(head);
  ASSERT_EQ(head.tails.size(), 2u);
  const PartitionTail &fresh = head.tails.at({"orders", 0}), &kept = head.tails.at({"orders", 1});
  EXPECT_EQ(fresh, (PartitionTail{.topic_id = new_id, .lineage = {head.header.last_branch - 1}}));
  EXPECT_EQ(kept.lineage, (Lineage{head.header.last_branch, {{5, Offset{7}}}}));
  EXPECT_GT(fresh.lineage.branch, 1'000'000);
}

}  // namespace
}  // namespace slipstream
