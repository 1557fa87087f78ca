#include "fetcher/source/leaderless_watch.h"

#include <absl/strings/str_cat.h>

#include <utility>

namespace slipstream {

std::optional<FollowNotice> LeaderlessWatch::Look(const ClusterMetadata& metadata, Clock::TimePoint now,
                                                  absl::FunctionRef<bool(const TopicPartition&)> is_read) {
  constexpr std::chrono::seconds kElectionMax{4};
  std::map<TopicPartition, Leaderless> before = std::exchange(partitions_, {});
  FollowNotice notice{.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning};
  for (const auto& [name, topic] : metadata.topics) {
    for (const auto& [number, leader] : topic.partitions) {
      if (metadata.brokers.contains(leader.leader)) continue;
      const TopicPartition partition{name, number};
      if (!is_read(partition)) continue;
      partitions_.insert(before.extract(partition));
      Leaderless& known = partitions_.try_emplace(partition, Leaderless{now}).first->second;
      if (now - known.since >= kElectionMax && !std::exchange(known.is_reported, true))
        notice.partitions.push_back(partition);
    }
  }
  if (notice.partitions.empty()) return std::nullopt;
  const size_t others = notice.partitions.size() - 1;
  notice.text = absl::StrCat(notice.partitions.front().ToString(),
                             others == 0 ? " has" : absl::StrCat(" and ", others, " more have"),
                             " no leader to read from; waiting for one");
  return notice;
}

}  // namespace slipstream
