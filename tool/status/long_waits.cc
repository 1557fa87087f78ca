#include "tool/status/long_waits.h"

#include <absl/strings/str_cat.h>

namespace slipstream {
namespace {

bool WaitsForBroker(const PartitionStatus& partition) {
  return partition.awaits_leader == 1 && partition.reason_code != absl::StatusCode::kOk &&
         partition.reason_trouble != TroubleKind::kOpenTransaction;
}

}  // namespace

std::optional<FollowNotice> LongWaits::Look(const std::vector<PartitionStatus>& partitions) {
  const auto before = std::exchange(waiting_, {});
  FollowNotice notice{.kind = NoticeKind::kLeader, .severity = NoticeSeverity::kWarning};
  const PartitionStatus* first = nullptr;
  for (const PartitionStatus& partition : partitions) {
    if (!WaitsForBroker(partition)) continue;
    if (!before.contains(*waiting_.emplace(partition.flow, partition.partition).first)) continue;
    if (first == nullptr) first = &partition;
    if (partition.flow == first->flow) notice.partitions.push_back(partition.partition);
  }
  if (std::exchange(has_warned_, first != nullptr) || first == nullptr) return std::nullopt;
  const size_t others = notice.partitions.size() - 1;
  notice.text = absl::StrCat(first->flow, first->flow.empty() ? "" : ": ", first->partition.ToString(),
                             others == 0 ? " waits: " : absl::StrCat(" and ", others, " more wait: "), first->reason,
                             "; trying again");
  return notice;
}

}  // namespace slipstream
