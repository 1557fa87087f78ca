#include "fetcher/threads/fetcher_scaling.h"

#include <algorithm>
#include <utility>

#include "log/base/check.h"
#include "log/base/debug_log.h"

namespace slipstream {
namespace {

// The pauses are short when a catch-up begins: at 2 GB/s each millisecond counts.
constexpr std::chrono::milliseconds kPauseMin{2};
constexpr uint64_t kWindowBytesMin = 12 << 20;  // three responses, so that one slow write decides nothing
// A partition that has caught up stays in the bulk lane until its next record. So a window that does not fill in this
// time shows that the catch-up is over, or too slow to need a second thread.
constexpr std::chrono::seconds kWindowTimeMax{5};
// The part of its time that a lane spends fetching. The disk has no work from that lane meanwhile: on a disk of 1.7
// GB/s one thread fetched for under 30 % of its time and copied 0.9 GB/s, and two copied 1.3 GB/s. Two threads at the
// disk's limit each fetch half as long as one did, so kPercentToKeep is below half of kPercentToShare: otherwise the
// second thread would end and start in turns.
constexpr int kPercentToShare = 10, kPercentToKeep = 4;
// A partition that changes its thread loses a compaction that is under way. So the hold doubles with each share, and
// bursts that repeat soon find the second thread still there.
constexpr std::chrono::seconds kHoldMin{5}, kHoldMax{600};
// A leader may limit connections, and the system threads. Then one thread may work where two do not.
constexpr std::chrono::seconds kPauseAfterFailure{60};

}  // namespace

ScalingStep FetcherScaling::Decide(const LeaderLoad& load, TimePoint now) {
  Measure(load, now);
  const auto& [first, second] = load;
  const bool may_share = percent_fetching_ > kPercentToShare && now >= next_share_at_;
  if (state_ == State::kOne) return may_share ? BecomeTwo(now) : ScalingStep::kNone;
  if (!second.is_running || first.has_lost_leader || second.has_lost_leader) return BecomeOne(now + kPauseAfterFailure);
  if (percent_fetching_ > kPercentToKeep) useful_at_ = now;
  if (now - useful_at_ >= hold_) return BecomeOne(now);
  const bool one_is_free = first.partitions == 0 || second.partitions == 0;
  return may_share && one_is_free ? Share(now) : ScalingStep::kNone;
}

void FetcherScaling::Measure(const LeaderLoad& load, TimePoint now) {
  const std::chrono::nanoseconds passed = now - std::exchange(looked_at_, now);
  const bool was_behind = std::exchange(is_behind_, load[0].partitions + load[1].partitions >= 2);
  const std::chrono::milliseconds longer = pause_ + pause_ / 4 + std::chrono::milliseconds(1);
  pause_ = is_behind_ && !was_behind ? kPauseMin : std::min(longer, kPauseMax);
  if (!is_behind_ || !was_behind) {
    window_ = {};
    percent_fetching_ = 0;
    return;
  }
  int lanes = 0;
  for (const BulkLoad& lane : load) {
    window_.bytes += lane.bytes;
    window_.fetching += lane.fetching;
    lanes += lane.partitions > 0 ? 1 : 0;
  }
  window_.lane_time += passed * lanes;
  const bool is_full = window_.bytes >= kWindowBytesMin && window_.lane_time.count() > 0;
  if (!is_full && window_.lane_time < kWindowTimeMax * lanes) return;
  percent_fetching_ = is_full ? window_.fetching * 100 / window_.lane_time : 0;
  window_ = {};
}

ScalingStep FetcherScaling::BecomeTwo(TimePoint now) {
  SLIP_CHECK(state_ == State::kOne);
  state_ = State::kTwo;
  SLIP_DEBUG("decision", "a second fetcher thread starts, because the first is busy with a backlog");
  useful_at_ = now;
  return Share(now);
}

ScalingStep FetcherScaling::BecomeOne(TimePoint next_share_at) {
  SLIP_CHECK(state_ == State::kTwo);
  state_ = State::kOne;
  SLIP_DEBUG("decision", "the second fetcher thread ends, because it no longer helps");
  next_share_at_ = std::max(next_share_at_, next_share_at);
  return ScalingStep::kEndSecond;
}

ScalingStep FetcherScaling::Share(TimePoint now) {
  hold_ = now - shared_at_ > 2 * kHoldMax ? kHoldMin : std::clamp(2 * hold_, kHoldMin, kHoldMax);
  shared_at_ = now;
  next_share_at_ = now + hold_;
  return ScalingStep::kShare;
}

}  // namespace slipstream
