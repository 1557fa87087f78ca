#include "tools/link/records/slow_followers.h"

#include <algorithm>
#include <utility>

namespace slipstream {
namespace {

constexpr int kLooksAtFollowers = 5;
constexpr std::chrono::seconds kBetweenLooksMax{1};
constexpr std::chrono::minutes kFollowerSlowFor{1};

}  // namespace

void SlowFollowers::Look(const std::map<BrokerId, bool>& lags, TimePoint now) {
  if (now - std::exchange(looked_at_, now) > kBetweenLooksMax || looks_ == kLooksAtFollowers) {
    looks_ = 0;
    seen_.clear();
  }
  for (const auto& [follower, is_lagging] : lags) ++(is_lagging ? seen_[follower].lagging : seen_[follower].complete);
  const auto waits = [](const auto& each) { return each.second.complete >= kLooksAtFollowers - 1; };
  if (++looks_ < kLooksAtFollowers || std::ranges::none_of(seen_, waits)) return;
  for (const auto& [follower, seen] : seen_)
    if (seen.lagging == kLooksAtFollowers) slow_until_[follower] = now + kFollowerSlowFor;
}

std::set<BrokerId> SlowFollowers::At(TimePoint now) const {
  std::set<BrokerId> slow;
  for (const auto& [follower, until] : slow_until_)
    if (now < until) slow.insert(follower);
  return slow;
}

}  // namespace slipstream
