#include "broker/partition/in_sync_replicas.h"

#include <absl/algorithm/container.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "log/base/check.h"

namespace slipstream {
namespace {

constexpr std::chrono::seconds kPauseAfterRefusal{1};

// Pauses the followers that the controller has not taken into `isr`: they may be about to stop. A paused follower has
// no log end offset, so it is not proposed and the high watermark does not wait for it. Its `fetched_at` is the end of
// the pause, and only a fetch from then on counts.
void PauseRefused(const IsrChange& proposed, const std::vector<BrokerId>& isr, auto& followers) {
  for (auto& [replica, follower] : followers) {
    if (!absl::c_linear_search(proposed.isr, replica) || absl::c_linear_search(isr, replica)) continue;
    follower.log_end = Offset{-1};
    follower.fetched_at += kPauseAfterRefusal;
  }
}

}  // namespace

bool InSyncReplicas::CountsAsInSync(BrokerId broker) const {
  return absl::c_linear_search(set_.isr, broker) || (proposed_ && absl::c_linear_search(proposed_->isr, broker));
}

void InSyncReplicas::Lead(ReplicaSet set, Offset log_end, bool new_epoch, TimePoint now) {
  const std::vector<BrokerId> last_isr = std::exchange(set_, std::move(set)).isr;
  if (proposed_) PauseRefused(*proposed_, set_.isr, followers_);  // a controller may refuse by a newer state
  proposed_.reset();
  if (new_epoch) epoch_start_ = log_end;
  std::map<BrokerId, Follower> before = std::exchange(followers_, {});
  for (const BrokerId replica : set_.replicas) {
    if (replica == self_) continue;
    Follower& follower = followers_[replica];
    if (const auto known = before.find(replica); known != before.end()) follower = known->second;
    follower.has_fetched = false;
    // The controller has taken it out of the ISR, as it does with a broker that may have lost records.
    const bool has_left = absl::c_linear_search(last_isr, replica) && !absl::c_linear_search(set_.isr, replica);
    if (!new_epoch && !has_left && before.contains(replica)) continue;
    // A member of the ISR gets the full time to fetch for the first time.
    follower = {.log_end = Offset{-1},
                .leader_end_at_fetch = log_end,
                .fetched_at = {},
                .caught_up_at = absl::c_linear_search(set_.isr, replica) ? now : TimePoint{},
                .log_start = {}};
  }
}

bool InSyncReplicas::OnFetch(BrokerId replica, Offset offset, Offset log_end, TimePoint now) {
  const auto found = followers_.find(replica);
  if (found == followers_.end()) return false;
  Follower& follower = found->second;
  const bool is_paused = follower.log_end < Offset{0} && now < follower.fetched_at && !IsInSync(replica);
  if (is_paused) return true;
  if (offset >= log_end && follower.answered_round == round_)
    follower.caught_up_at = std::max(follower.caught_up_at, now);
  else if (offset >= follower.leader_end_at_fetch && follower.answered_round >= follower.round_at_fetch)
    follower.caught_up_at = std::max(follower.caught_up_at, follower.fetched_at);
  follower.log_end = offset;
  follower.leader_end_at_fetch = std::max(follower.leader_end_at_fetch, log_end);
  follower.round_at_fetch = round_;
  follower.fetched_at = now;
  follower.has_fetched = true;
  follower.compacted = std::min(follower.compacted, offset);
  return true;
}

void InSyncReplicas::OnIdleFetches(BrokerId replica, Offset offset, TimePoint when) {
  const auto found = followers_.find(replica);
  if (found == followers_.end() || found->second.log_end != offset) return;
  found->second.caught_up_at = std::max(found->second.caught_up_at, when);
  found->second.fetched_at = std::max(found->second.fetched_at, when);
}

bool InSyncReplicas::OnLogStart(BrokerId replica, Offset log_start) {
  const auto found = followers_.find(replica);
  return found != followers_.end() && std::exchange(found->second.log_start, log_start) != log_start;
}

// A late fetch of another session must not lower it: no request names an idle partition again.
void InSyncReplicas::OnCompacted(BrokerId replica, Offset compacted) {
  const auto found = followers_.find(replica);
  if (found != followers_.end()) found->second.compacted = std::max(found->second.compacted, compacted);
}

void InSyncReplicas::OnRestarted(BrokerId replica) {
  const auto found = followers_.find(replica);
  if (found == followers_.end()) return;
  found->second.log_end = found->second.log_start = found->second.compacted = Offset{-1};
  found->second.fetched_at = {};  // ends a pause: the controller has refused another process
}

bool InSyncReplicas::OnRoundAnswered(BrokerId replica, uint64_t round) {
  const auto found = followers_.find(replica);
  if (found == followers_.end() || round <= found->second.answered_round) return false;
  found->second.answered_round = round;
  return true;
}

bool InSyncReplicas::OwesAnswer(BrokerId replica) const {
  const auto found = followers_.find(replica);
  return found != followers_.end() && found->second.answered_round < round_;
}

bool InSyncReplicas::IsAnswered(uint64_t round) const {
  return std::ranges::all_of(followers_, [&](const auto& entry) {
    return entry.second.answered_round >= round || !CountsAsInSync(entry.first);
  });
}

Offset InSyncReplicas::LowWatermark(Offset log_start, const std::function<bool(BrokerId)>& is_alive) const {
  for (const auto& [replica, follower] : followers_)
    if (is_alive(replica)) log_start = std::min(log_start, follower.log_start);
  return log_start;
}

Offset InSyncReplicas::HighWatermark(Offset current, Offset log_end, int32_t min_isr, TimePoint now,
                                     const std::function<bool(BrokerId)>& is_alive) const {
  if (!MayCommit(min_isr)) return current;
  Offset all_have = log_end;
  for (const auto& [replica, follower] : followers_) {
    const bool is_fetching = follower.has_fetched && follower.log_end >= Offset{0};
    const bool is_about_to_join = !alone_ && is_fetching && IsCaughtUp(follower, log_end, now) && is_alive(replica);
    if (CountsAsInSync(replica) || is_about_to_join) all_have = std::min(all_have, follower.log_end);
  }
  return std::max(current, all_have);
}

Offset InSyncReplicas::LowestLogEnd() const {
  Offset lowest{std::numeric_limits<int64_t>::max()};
  for (const auto& [replica, follower] : followers_)
    if (IsInSync(replica)) lowest = std::min(lowest, follower.log_end);
  return lowest;
}

Offset InSyncReplicas::LowestFetched(const std::function<bool(BrokerId)>& is_alive) const {
  Offset lowest{std::numeric_limits<int64_t>::max()};
  for (const auto& [replica, follower] : followers_)
    if (is_alive(replica)) lowest = std::min(lowest, follower.log_end);
  return lowest;
}

std::optional<std::pair<BrokerId, Offset>> InSyncReplicas::LeastCompacted() const {
  std::optional<std::pair<BrokerId, Offset>> least;
  for (const auto& [replica, follower] : followers_) {
    const Offset offset =
        follower.compacted < Offset{0} ? follower.log_end : std::min(follower.compacted, follower.log_end);
    if (!least || offset < least->second) least.emplace(replica, offset);
  }
  return least;
}

std::map<BrokerId, Offset> InSyncReplicas::LogEnds() const {
  std::map<BrokerId, Offset> ends;
  for (const auto& [replica, follower] : followers_) ends[replica] = follower.log_end;
  return ends;
}

std::optional<Offset> InSyncReplicas::LogEndOf(BrokerId broker) const {
  const auto found = followers_.find(broker);
  return found == followers_.end() ? std::nullopt : std::optional(found->second.log_end);
}

InSyncReplicas::TimePoint InSyncReplicas::LastFetch() const {
  TimePoint last;
  for (const auto& [replica, follower] : followers_) last = std::max(last, follower.fetched_at);
  return last;
}

bool InSyncReplicas::MayJoin(BrokerId replica, const Follower& follower, Offset high_watermark, Offset log_end) const {
  const Offset has = follower.log_end;
  return !IsInSync(replica) && has >= high_watermark && has >= epoch_start_ && has <= log_end;
}

std::optional<IsrChange> InSyncReplicas::Expand(BrokerId replica, Offset high_watermark, Offset log_end) {
  const auto follower = followers_.find(replica);
  if (alone_ || proposed_ || follower == followers_.end()) return std::nullopt;
  if (!MayJoin(replica, follower->second, high_watermark, log_end)) return std::nullopt;
  proposed_ = IsrChange{set_.isr, set_.partition_epoch};
  proposed_->isr.push_back(replica);
  CheckProposal();
  return proposed_;
}

std::optional<IsrChange> InSyncReplicas::ExpandToAll(Offset high_watermark, Offset log_end,
                                                     const std::function<bool(BrokerId)>& is_alive) {
  if (alone_ || proposed_) return std::nullopt;
  IsrChange larger{set_.isr, set_.partition_epoch};
  for (const auto& [replica, follower] : followers_)
    if (is_alive(replica) && MayJoin(replica, follower, high_watermark, log_end)) larger.isr.push_back(replica);
  if (larger.isr.size() == set_.isr.size()) return std::nullopt;
  proposed_ = std::move(larger);
  CheckProposal();
  return proposed_;
}

std::optional<IsrChange> InSyncReplicas::Shrink(Offset log_end, TimePoint now) {
  if (proposed_) return std::nullopt;
  IsrChange smaller{{}, set_.partition_epoch};
  for (const BrokerId member : set_.isr) {
    const auto follower = followers_.find(member);
    const bool stays = follower == followers_.end() || (!alone_ && IsCaughtUp(follower->second, log_end, now));
    if (stays) smaller.isr.push_back(member);
  }
  if (smaller.isr.size() == set_.isr.size()) return std::nullopt;
  proposed_ = std::move(smaller);
  CheckProposal();
  return proposed_;
}

std::optional<IsrChange> InSyncReplicas::Drop(const std::function<bool(BrokerId)>& is_gone, int32_t min_isr) {
  if (proposed_) return std::nullopt;
  IsrChange smaller{set_.isr, set_.partition_epoch};
  for (const auto& [replica, follower] : followers_)
    if (smaller.isr.size() > Needed(min_isr) && follower.log_end >= Offset{0} && is_gone(replica))
      std::erase(smaller.isr, replica);
  if (smaller.isr.size() == set_.isr.size()) return std::nullopt;
  proposed_ = std::move(smaller);
  CheckProposal();
  return proposed_;
}

std::optional<IsrChange> InSyncReplicas::GiveWay() {
  SLIP_CHECK_EQ(set_.isr.size(), size_t{1});
  if (proposed_) return std::nullopt;
  proposed_ = IsrChange{{}, set_.partition_epoch};
  return proposed_;
}

std::optional<IsrChange> InSyncReplicas::Stay() {
  SLIP_CHECK_EQ(set_.isr.size(), size_t{1});
  if (proposed_) return std::nullopt;
  proposed_ = IsrChange{set_.isr, set_.partition_epoch};
  return proposed_;
}

void InSyncReplicas::CheckProposal() const {
  const auto is_proposed = [this](BrokerId broker) { return absl::c_linear_search(proposed_->isr, broker); };
  SLIP_CHECK_EQ(proposed_->partition_epoch, set_.partition_epoch);
  SLIP_CHECK(is_proposed(self_) == IsInSync(self_));

  const bool keeps_all_members = absl::c_all_of(set_.isr, is_proposed);
  for (const BrokerId member : proposed_->isr) {
    const bool joins = !IsInSync(member);
    if (!joins) continue;
    SLIP_CHECK(keeps_all_members && !alone_);
    SLIP_CHECK(IsFollower(member));
    SLIP_CHECK_GE(followers_.at(member).log_end, epoch_start_);
  }
}

void InSyncReplicas::OnDecided(const std::optional<ReplicaSet>& set) {
  if (proposed_ && !set) PauseRefused(*proposed_, set_.isr, followers_);
  proposed_.reset();
  for (auto& [replica, follower] : followers_) follower.has_fetched = false;
  if (set && set->partition_epoch >= set_.partition_epoch) {
    set_.isr = set->isr;
    set_.partition_epoch = set->partition_epoch;
  }
}

}  // namespace slipstream
