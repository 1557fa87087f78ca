#include "tools/backup/prune_plan.h"

#include <algorithm>

#include "tools/backup/restore_point_order.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;

// A horizon that the present `keep` and clock agree with.
struct AgreedHorizon {
  Horizon horizon;
  size_t restore_points = 0;  // that it marks, with those of earlier horizons
  milliseconds age{0};
  bool is_held = false;
};

// Returns the newest state whose restore point is older than `keep`; 0: there is none. A restore point with a time in
// the future does not qualify: nobody could restore the start of the kept time from it.
int64_t FindWantedState(const PruneFacts& facts, const std::vector<Timestamp>& times, milliseconds keep) {
  if (keep.count() < 0) return 0;
  const Timestamp kept_from{facts.now.value - keep.count()};
  int64_t wanted = 0;
  for (const int64_t state : facts.states) {
    const size_t count = RestorePointsUpTo(facts.restore_points, state);
    if (state >= facts.oldest_state && count > 0 &&
        std::max(times[count - 1], facts.restore_points[count - 1].time) <= kept_from)
      wanted = state;
  }
  return wanted;
}

// If the clock was behind when the horizon was written, the restore points before it show that.
milliseconds AgeOfHorizon(const Horizon& horizon, const PruneFacts& facts, const std::vector<Timestamp>& times) {
  const size_t earlier = RestorePointsUpTo(facts.restore_points, horizon.entry);
  const Timestamp written = earlier == 0 ? horizon.time : std::max(horizon.time, times[earlier - 1]);
  return milliseconds(std::max<int64_t>(facts.now.value - written.value, 0));
}

// Finds the horizons that wait for a week. With a `keep` below a day most restore points are always marked, but each
// horizon adds few of them, and those before it are deleted first. So a young horizon counts only what it adds to the
// one before, if that has the same `keep`.
void FindHeld(std::vector<AgreedHorizon>& waiting, size_t deleted, size_t restore_points) {
  const AgreedHorizon* passing = nullptr;  // the last one that is not held
  for (AgreedHorizon& each : waiting) {
    const bool follows =
        passing != nullptr && passing->horizon.keep_ms == each.horizon.keep_ms && each.age < kGraceByDefault;
    each.is_held = each.horizon.is_held ||
                   2 * (each.restore_points - (follows ? passing->restore_points : deleted)) > restore_points - deleted;
    if (!each.is_held) passing = &each;
  }
}

}  // namespace

PrunePlan PlanPrune(const PruneFacts& facts, milliseconds keep, std::optional<milliseconds> grace) {
  const std::vector<Timestamp> times = TimesInOrder(facts.restore_points, facts.now);
  const int64_t wanted = FindWantedState(facts, times, keep);
  const size_t unwanted = RestorePointsBeforeThatOf(facts.restore_points, wanted);
  PrunePlan plan;
  plan.oldest_state = facts.oldest_state;
  if (wanted > 0) plan.oldest = facts.restore_points[unwanted].time;

  std::vector<AgreedHorizon> agreed;
  for (const Horizon& horizon : facts.horizons) {
    if (horizon.state <= wanted && std::ranges::binary_search(facts.states, horizon.state) &&
        horizon.time >= Timestamp{0} && !IsInFuture(horizon.time, facts.now))
      agreed.push_back({horizon, RestorePointsBeforeThatOf(facts.restore_points, horizon.state),
                        AgeOfHorizon(horizon, facts, times)});
    else
      plan.withdrawn.push_back(horizon.state);
  }
  if (unwanted > (agreed.empty() ? 0 : agreed.back().restore_points)) {
    plan.added = Horizon{.state = wanted, .time = facts.now, .entry = facts.newest_entry, .keep_ms = keep.count()};
    agreed.push_back({*plan.added, unwanted});
  }

  for (const AgreedHorizon& each : agreed) {
    if (each.horizon.is_held && each.age < grace.value_or(kGraceForMostRestorePoints))
      break;  // later ones mark its restore points too
    const bool is_most = 2 * each.restore_points > facts.restore_points.size();
    if (each.age < grace.value_or(is_most ? kGraceForMostRestorePoints : kGraceByDefault)) continue;
    plan.oldest_state = each.horizon.state;
    plan.deleted = each.restore_points;
  }
  plan.horizon = plan.oldest_state;
  std::erase_if(agreed, [&](const AgreedHorizon& each) { return each.horizon.state <= plan.oldest_state; });
  if (agreed.empty()) return plan;

  if (!grace) FindHeld(agreed, plan.deleted, facts.restore_points.size());
  plan.is_held = std::ranges::any_of(agreed, &AgreedHorizon::is_held);
  plan.horizon = agreed.back().horizon.state;
  plan.marked = agreed.back().restore_points - plan.deleted;
  // The oldest horizon says when the first restore points may go, which is how long the user has to correct a mistake.
  const AgreedHorizon& first = plan.is_held ? *std::ranges::find_if(agreed, &AgreedHorizon::is_held) : agreed.front();
  if (plan.added && plan.added->state == first.horizon.state) plan.added->is_held = plan.is_held;
  const milliseconds left = grace.value_or(plan.is_held ? kGraceForMostRestorePoints : kGraceByDefault) - first.age;
  plan.deletion_at = {facts.now.value + std::clamp<int64_t>(left.count(), 0, int64_t{1} << 50)};
  return plan;
}

}  // namespace slipstream
