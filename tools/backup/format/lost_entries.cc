#include "tools/backup/format/lost_entries.h"

#include <algorithm>
#include <map>
#include <string>

namespace slipstream {
namespace {

constexpr BranchId kLostBranchesMax = 1'000'000'000;

}  // namespace

void DoubtRestorePoint(RestorePointSummary& summary) {
  summary.partitions_lacking = std::max(summary.partitions_lacking, summary.partitions);
  summary.last_branch = 0;  // its marks do not tell which branches have ended, so a prune keeps all
}

void DoubtRestorePoint(RestorePoint& restore_point) {
  DoubtRestorePoint(restore_point.summary);
  for (auto& [name, mark] : restore_point.marks) {
    mark.end_is_unknown = true;
    int32_t& partitions = restore_point.source.topics[name.topic].partitions;
    partitions = std::max(partitions, name.partition + 1);
  }
}

void BranchOffAllTails(CatalogHead& head) {
  struct TopicOfTails {
    BranchId newest = -1;
    Uuid id;
    int32_t partitions = 0;
  };
  // The lost entry may have created a topic, or replaced it.
  std::map<std::string, TopicOfTails> topics;
  for (const auto& [name, tail] : head.tails)
    if (tail.lineage.branch > topics[name.topic].newest) topics[name.topic] = {tail.lineage.branch, tail.topic_id};
  std::erase_if(head.tails, [&](const auto& each) { return each.second.topic_id != topics[each.first.topic].id; });
  for (const auto& [name, tail] : head.tails) topics[name.topic].partitions = name.partition + 1;

  BranchId& last_branch = head.header.last_branch;
  last_branch += kLostBranchesMax;
  for (const auto& [name, topic] : topics) {
    for (int32_t number = 0; number < topic.partitions; ++number) {
      const auto [found, is_new] = head.tails.try_emplace({name, number}, PartitionTail{.topic_id = topic.id});
      Lineage& lineage = found->second.lineage;
      if (!is_new) lineage.ancestors.push_back({lineage.branch, found->second.end});
      lineage.branch = ++last_branch;
    }
  }
}

}  // namespace slipstream
