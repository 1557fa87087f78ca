#include "backup/moment_order.h"

#include <algorithm>

namespace slipstream {

bool IsInFuture(Timestamp time, Timestamp now) {
  constexpr int64_t kToleranceMs = 60'000;
  return time > now && time.value - now.value > kToleranceMs;
}

Timestamp TimeOfNextMoment(Timestamp last, Timestamp now) {
  return IsInFuture(last, now) ? now : std::max(now, Timestamp{last.value + 1});
}

std::vector<Timestamp> TimesInOrder(std::span<const MomentSummary> moments, Timestamp now) {
  std::vector<Timestamp> times;
  times.reserve(moments.size());
  Timestamp latest;
  for (const MomentSummary& moment : moments) {
    if (!IsInFuture(moment.time, now)) latest = std::max(latest, moment.time);
    times.push_back(latest);
  }
  return times;
}

const MomentSummary* MomentAt(std::span<const MomentSummary> moments, std::optional<Timestamp> time, Timestamp now) {
  if (!time) return moments.empty() ? nullptr : &moments.back();
  if (const auto exact = std::ranges::find(moments, *time, &MomentSummary::time); exact != moments.end())
    return &*exact;
  const std::vector<Timestamp> times = TimesInOrder(moments, std::max(now, *time));
  for (size_t i = moments.size(); i-- > 0;)
    if (std::max(times[i], moments[i].time) <= *time) return &moments[i];
  return nullptr;
}

size_t MomentsUpTo(std::span<const MomentSummary> moments, int64_t entry) {
  return static_cast<size_t>(std::ranges::upper_bound(moments, entry, {}, &MomentSummary::entry) - moments.begin());
}

size_t MomentsBeforeThatOf(std::span<const MomentSummary> moments, int64_t state) {
  return std::max<size_t>(MomentsUpTo(moments, state), 1) - 1;
}

}  // namespace slipstream
