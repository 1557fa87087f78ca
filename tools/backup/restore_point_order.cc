#include "tools/backup/restore_point_order.h"

#include <algorithm>

namespace slipstream {

bool IsInFuture(Timestamp time, Timestamp now) {
  constexpr int64_t kToleranceMs = 60'000;
  return time > now && time.value - now.value > kToleranceMs;
}

Timestamp TimeOfNextRestorePoint(Timestamp last, Timestamp now) {
  return IsInFuture(last, now) ? now : std::max(now, Timestamp{last.value + 1});
}

std::vector<Timestamp> TimesInOrder(std::span<const RestorePointSummary> restore_points, Timestamp now) {
  std::vector<Timestamp> times;
  times.reserve(restore_points.size());
  Timestamp latest;
  for (const RestorePointSummary& restore_point : restore_points) {
    if (!IsInFuture(restore_point.time, now)) latest = std::max(latest, restore_point.time);
    times.push_back(latest);
  }
  return times;
}

const RestorePointSummary* RestorePointAt(std::span<const RestorePointSummary> restore_points,
                                          std::optional<Timestamp> time, Timestamp now) {
  if (!time) return restore_points.empty() ? nullptr : &restore_points.back();
  if (const auto exact = std::ranges::find(restore_points, *time, &RestorePointSummary::time);
      exact != restore_points.end())
    return &*exact;
  const std::vector<Timestamp> times = TimesInOrder(restore_points, std::max(now, *time));
  for (size_t i = restore_points.size(); i-- > 0;)
    if (std::max(times[i], restore_points[i].time) <= *time) return &restore_points[i];
  return nullptr;
}

size_t RestorePointsUpTo(std::span<const RestorePointSummary> restore_points, int64_t entry) {
  return static_cast<size_t>(std::ranges::upper_bound(restore_points, entry, {}, &RestorePointSummary::entry) -
                             restore_points.begin());
}

size_t RestorePointsBeforeThatOf(std::span<const RestorePointSummary> restore_points, int64_t state) {
  return std::max<size_t>(RestorePointsUpTo(restore_points, state), 1) - 1;
}

}  // namespace slipstream
