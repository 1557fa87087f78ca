#include "tools/backup/read/transaction_ledger.h"

#include <algorithm>
#include <cstdlib>
#include <limits>

namespace slipstream {
namespace {

constexpr size_t kDecisionsKept = 64;  // of each producer, besides those after the restore point
// A difference between the clocks counts only if it explains four markers, nine in ten, and two more than equal clocks
// do. One more proves nothing: the newest marker's decision may not be complete.
constexpr int kMarkersForSkew = 4, kFurtherMarkersForSkew = 2;
// A decision gets a second marker only if a request was repeated. That is less likely than clocks that are off by this.
constexpr int64_t kSecondMarkerMs = 3;

// Returns how many milliseconds `time` lies outside of the time in which the decision's markers were written.
int64_t DistanceFrom(const Decision& decision, int64_t time) {
  const int64_t after = decision.completed < Timestamp{0} ? 0 : time - decision.completed.value;
  return std::max<int64_t>({decision.prepared.value - time, after, 0});
}

bool MayBelongTo(const SeenMarker& marker, const Decision& decision) {
  return marker.epoch == decision.epoch && marker.commits == decision.commits &&
         (marker.may_be_later || decision.is_in_restore_point);
}

// Returns how many complete decisions have a marker in their time if the leader's clock is ahead by `skew`.
int CountFitting(std::span<const SeenMarker> markers, std::span<const Decision* const> decisions, int64_t skew) {
  return static_cast<int>(std::ranges::count_if(decisions, [&](const Decision* decision) {
    return decision->completed >= Timestamp{0} && std::ranges::any_of(markers, [&](const SeenMarker& marker) {
             return MayBelongTo(marker, *decision) && DistanceFrom(*decision, marker.time.value - skew) == 0;
           });
  }));
}

// Returns by how many milliseconds the leader's clock is ahead of the coordinator's, as far as the markers prove it.
int64_t EstimateSkew(std::span<const SeenMarker> markers, std::span<const Decision* const> decisions) {
  const int possible = static_cast<int>(std::min(markers.size(), decisions.size()));
  int best_count =
      std::max({kMarkersForSkew, possible * 9 / 10 - 1, CountFitting(markers, decisions, 0) + kFurtherMarkersForSkew});
  if (best_count > possible) return 0;
  std::vector<int64_t> candidates;
  for (const SeenMarker& marker : markers)
    for (const Decision* const decision : decisions)
      if (decision->completed >= Timestamp{0})
        candidates.insert(candidates.end(), {marker.time.value - decision->prepared.value,
                                             marker.time.value - decision->completed.value});
  std::ranges::sort(candidates, {}, [](int64_t skew) { return std::pair(std::abs(skew), skew); });
  candidates.erase(std::unique(candidates.begin(), candidates.end()), candidates.end());
  int64_t best = 0;
  for (const int64_t skew : candidates) {
    const int count = CountFitting(markers, decisions, skew);
    if (count < best_count) continue;
    best = skew;
    best_count = count + 1;
    if (best_count > possible) break;
  }
  return best;
}

}  // namespace

std::vector<const Decision*> MatchMarkers(std::span<const SeenMarker> markers,
                                          std::span<const Decision* const> decisions, Timestamp known_from) {
  const bool needs_times = !std::ranges::all_of(decisions, &Decision::has_own_epoch);
  const int64_t skew = needs_times ? EstimateSkew(markers, decisions) : 0;
  std::vector<const Decision*> matched;
  std::optional<size_t> last;  // the newest decision that has a marker
  for (const SeenMarker& marker : markers) {
    const int64_t time = marker.time.value - skew;
    // The nearest decision wins, and of those the oldest.
    int64_t best = last ? std::numeric_limits<int64_t>::max() : std::max<int64_t>(time - known_from.value, 0) + 1;
    std::optional<size_t> found;
    for (size_t i = last.value_or(0); i < decisions.size(); ++i) {
      if (!MayBelongTo(marker, *decisions[i])) continue;
      const int64_t fit =
          decisions[i]->has_own_epoch ? 0 : DistanceFrom(*decisions[i], time) + (i == last ? kSecondMarkerMs : 0);
      if (fit >= best) continue;
      best = fit;
      found = i;
    }
    matched.push_back(found ? decisions[*found] : nullptr);
    if (found) last = found;
  }
  return matched;
}

void TransactionLedger::Apply(const TransactionLogRecord& record, Timestamp time, bool is_in_restore_point) {
  const bool prepares =
      record.status == TransactionStatus::kPrepareCommit || record.status == TransactionStatus::kPrepareAbort;
  if (const auto preparing = preparing_.find(record.transactional_id); preparing != preparing_.end()) {
    if (prepares && preparing->second == record.producer_id) return;  // the coordinator has written it twice
    // By the transactional id, since the producer id changes when its epochs are used up.
    Decision& decision = decisions_[preparing->second].back();
    decision.completed = std::max(time, decision.prepared);
    decision.is_complete_in_restore_point = is_in_restore_point;
    preparing_.erase(preparing);
  }
  if (!prepares) return;
  std::deque<Decision>& decisions = decisions_[record.producer_id];
  if (is_in_restore_point && decisions.size() == kDecisionsKept) decisions.pop_front();
  decisions.push_back({.epoch = record.producer_epoch,
                       .commits = record.status == TransactionStatus::kPrepareCommit,
                       .has_own_epoch = record.has_own_epoch,
                       .started = record.started,
                       .prepared = time,
                       .is_in_restore_point = is_in_restore_point});
  for (const TopicPartition& partition : record.partitions)
    decisions.back().partitions.push_back(
        numbers_.try_emplace(partition, static_cast<int32_t>(numbers_.size())).first->second);
  std::ranges::sort(decisions.back().partitions);
  preparing_[record.transactional_id] = record.producer_id;
}

TransactionLedger::Matched TransactionLedger::Match(int64_t producer_id, const TopicPartition& partition,
                                                    std::span<const SeenMarker> markers) const {
  const auto all = decisions_.find(producer_id);
  const auto number = numbers_.find(partition);
  Matched matched;
  if (all == decisions_.end() || number == numbers_.end()) return matched;
  for (const Decision& decision : all->second)
    if (std::ranges::binary_search(decision.partitions, number->second)) matched.decisions.push_back(&decision);
  matched.of_markers = MatchMarkers(markers, matched.decisions, all->second.front().started);
  return matched;
}

bool TransactionLedger::CommitsTooLate(int64_t producer_id, const TopicPartition& partition,
                                       std::span<const SeenMarker> markers) const {
  if (!markers.back().commits || !markers.back().may_be_later) return false;
  const Matched matched = Match(producer_id, partition, markers);
  return !matched.of_markers.empty() && matched.of_markers.back() != nullptr &&
         !matched.of_markers.back()->is_in_restore_point;
}

const Decision* TransactionLedger::FindCommit(int64_t producer_id, const TopicPartition& partition,
                                              std::span<const SeenMarker> markers) const {
  const Matched matched = Match(producer_id, partition, markers);
  // A producer begins a transaction only when the one before is complete, so there is at most one such decision.
  const auto ending = std::ranges::find_if(matched.decisions, [](const Decision* decision) {
    return decision->is_in_restore_point && !decision->is_complete_in_restore_point;
  });
  if (ending == matched.decisions.end() || !(*ending)->commits) return nullptr;
  if ((*ending)->completed < Timestamp{0}) return *ending;
  const bool has_marker = std::ranges::any_of(matched.of_markers, [&](const Decision* decision) {
    return std::find(ending, matched.decisions.end(), decision) != matched.decisions.end();
  });
  return has_marker ? nullptr : *ending;
}

}  // namespace slipstream
