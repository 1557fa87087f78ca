#include "tool/status/diagnosis.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "tool/exit_code.h"

namespace slipstream {
namespace {

using TroubleSign = std::pair<absl::string_view, TroubleKind>;

constexpr TroubleSign kTroubleByState[] = {
    {"diverged", TroubleKind::kDiverged},  {"gap", TroubleKind::kGap},
    {"left_out", TroubleKind::kLeftOut},   {"offline", TroubleKind::kLogOffline},
    {"stopped_by_gap", TroubleKind::kGap},
};

std::optional<TroubleKind> TroubleOfCode(absl::StatusCode code, NoticeSeverity severity) {
  if (code == absl::StatusCode::kUnauthenticated) return TroubleKind::kAuthentication;
  if (code == absl::StatusCode::kPermissionDenied) return TroubleKind::kPermission;
  if (code == absl::StatusCode::kOutOfRange && severity == NoticeSeverity::kError) return TroubleKind::kGap;
  return std::nullopt;
}

// The most specific sign comes first.
std::optional<TroubleKind> HoldUpOf(const PartitionStatus& partition) {
  if (partition.severity == NoticeSeverity::kInfo || partition.state == "paused") return std::nullopt;
  if (partition.known_trouble) return partition.known_trouble;
  for (const auto& [state, kind] : kTroubleByState)
    if (partition.state == state) return kind;
  if (const auto kind = TroubleOfCode(partition.reason_code, partition.severity)) return kind;
  if (partition.reason_trouble) return partition.reason_trouble;
  if (partition.severity == NoticeSeverity::kError) return TroubleKind::kFailed;
  if (partition.state == "delayed") return TroubleKind::kRetrying;
  if (partition.awaits_leader == 1) return TroubleKind::kNoLeader;
  if (partition.under_min_isr == 1) return TroubleKind::kUnderMinIsr;
  return partition.in_isr == 0 ? TroubleKind::kOutOfSync : TroubleKind::kRetrying;
}

}  // namespace

absl::InlinedVector<TroubleKind, 2> TroublesOf(const PartitionStatus& partition) {
  absl::InlinedVector<TroubleKind, 2> troubles;
  if (const auto hold_up = HoldUpOf(partition)) troubles.push_back(*hold_up);
  if (partition.keys_in_doubt) troubles.push_back(TroubleKind::kMissedTombstones);
  return troubles;
}

std::map<TroubleKind, size_t> CountTroubles(const RunStatus& status) {
  std::map<TroubleKind, size_t> counts;
  for (const PartitionStatus& partition : status.partitions)
    for (const TroubleKind kind : TroublesOf(partition)) ++counts[kind];
  return counts;
}

int64_t CountKeysInDoubt(const RunStatus& status) {
  return std::ranges::count_if(status.partitions, &PartitionStatus::keys_in_doubt);
}

absl::Status WithTroubleExitCode(const absl::Status& error) {
  const std::optional<TroubleKind> kind = TroubleOfCode(error.code(), NoticeSeverity::kError);
  if (kind == TroubleKind::kGap || TroubleOf(error) == TroubleKind::kGap) return WithExitCode(error, ExitCode::kGap);
  if (TroubleOf(error) == TroubleKind::kIncomplete || TroubleOf(error) == TroubleKind::kUnproven)
    return WithExitCode(error, ExitCode::kDivergence);
  if (kind == TroubleKind::kAuthentication) return WithExitCode(error, ExitCode::kAuthentication);
  return error;
}

}  // namespace slipstream
