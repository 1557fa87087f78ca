#include "backup/prune_plan.h"

#include <algorithm>

#include "backup/moment_order.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;

// A horizon that the present `keep` and clock agree with.
struct AgreedHorizon {
  Horizon horizon;
  size_t moments = 0;  // that it marks, with those of earlier horizons
  milliseconds age{0};
  bool is_held = false;
};

// Returns the newest state whose moment is older than `keep`; 0: there is none. A moment with a time in the future does
// not qualify: nobody could restore the start of the kept time from it.
int64_t FindWantedState(const PruneFacts& facts, const std::vector<Timestamp>& times, milliseconds keep) {
  if (keep.count() < 0) return 0;
  const Timestamp kept_from{facts.now.value - keep.count()};
  int64_t wanted = 0;
  for (const int64_t state : facts.states) {
    const size_t count = MomentsUpTo(facts.moments, state);
    if (state >= facts.oldest_state && count > 0 &&
        std::max(times[count - 1], facts.moments[count - 1].time) <= kept_from)
      wanted = state;
  }
  return wanted;
}

// If the clock was behind when the horizon was written, the moments before it show that.
milliseconds AgeOfHorizon(const Horizon& horizon, const PruneFacts& facts, const std::vector<Timestamp>& times) {
  const size_t earlier = MomentsUpTo(facts.moments, horizon.entry);
  const Timestamp written = earlier == 0 ? horizon.time : std::max(horizon.time, times[earlier - 1]);
  return milliseconds(std::max<int64_t>(facts.now.value - written.value, 0));
}

// Finds the horizons that wait for a week. With a `keep` below a day most moments are always marked, but each horizon
// adds few of them, and those before it are deleted first. So a young horizon counts only what it adds to the one
// before, if that has the same `keep`.
void FindHeld(std::vector<AgreedHorizon>& waiting, size_t deleted, size_t moments) {
  const AgreedHorizon* passing = nullptr;  // the last one that is not held
  for (AgreedHorizon& each : waiting) {
    const bool follows =
        passing != nullptr && passing->horizon.keep_ms == each.horizon.keep_ms && each.age < kGraceByDefault;
    each.is_held =
        each.horizon.is_held || 2 * (each.moments - (follows ? passing->moments : deleted)) > moments - deleted;
    if (!each.is_held) passing = &each;
  }
}

}  // namespace

PrunePlan PlanPrune(const PruneFacts& facts, milliseconds keep, std::optional<milliseconds> grace) {
  const std::vector<Timestamp> times = TimesInOrder(facts.moments, facts.now);
  const int64_t wanted = FindWantedState(facts, times, keep);
  const size_t unwanted = MomentsBeforeThatOf(facts.moments, wanted);
  PrunePlan plan;
  plan.oldest_state = facts.oldest_state;
  if (wanted > 0) plan.oldest = facts.moments[unwanted].time;

  std::vector<AgreedHorizon> agreed;
  for (const Horizon& horizon : facts.horizons) {
    if (horizon.state <= wanted && std::ranges::binary_search(facts.states, horizon.state) &&
        horizon.time >= Timestamp{0} && !IsInFuture(horizon.time, facts.now))
      agreed.push_back(
          {horizon, MomentsBeforeThatOf(facts.moments, horizon.state), AgeOfHorizon(horizon, facts, times)});
    else
      plan.withdrawn.push_back(horizon.state);
  }
  if (unwanted > (agreed.empty() ? 0 : agreed.back().moments)) {
    plan.added = Horizon{.state = wanted, .time = facts.now, .entry = facts.newest_entry, .keep_ms = keep.count()};
    agreed.push_back({*plan.added, unwanted});
  }

  for (const AgreedHorizon& each : agreed) {
    if (each.horizon.is_held && each.age < grace.value_or(kGraceForMostMoments))
      break;  // later ones mark its moments too
    const bool is_most = 2 * each.moments > facts.moments.size();
    if (each.age < grace.value_or(is_most ? kGraceForMostMoments : kGraceByDefault)) continue;
    plan.oldest_state = each.horizon.state;
    plan.deleted = each.moments;
  }
  plan.horizon = plan.oldest_state;
  std::erase_if(agreed, [&](const AgreedHorizon& each) { return each.horizon.state <= plan.oldest_state; });
  if (agreed.empty()) return plan;

  if (!grace) FindHeld(agreed, plan.deleted, facts.moments.size());
  plan.is_held = std::ranges::any_of(agreed, &AgreedHorizon::is_held);
  plan.horizon = agreed.back().horizon.state;
  plan.marked = agreed.back().moments - plan.deleted;
  // The oldest horizon says when the first moments may go, which is how long the user has to correct a mistake.
  const AgreedHorizon& first = plan.is_held ? *std::ranges::find_if(agreed, &AgreedHorizon::is_held) : agreed.front();
  if (plan.added && plan.added->state == first.horizon.state) plan.added->is_held = plan.is_held;
  const milliseconds left = grace.value_or(plan.is_held ? kGraceForMostMoments : kGraceByDefault) - first.age;
  plan.deletion_at = {facts.now.value + std::clamp<int64_t>(left.count(), 0, int64_t{1} << 50)};
  return plan;
}

}  // namespace slipstream
