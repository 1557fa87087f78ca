#include "fetcher/threads/fetcher_scaling.h"

#include <algorithm>

namespace slipstream {
namespace {

// The pauses are short when a catch-up begins: at 2 GB/s each millisecond counts.
constexpr std::chrono::milliseconds kLookPauseMin{4}, kLookPauseMax{500};
constexpr uint64_t kWindowBytesMin = 24 << 20;  // several responses, so that one slow write decides nothing
// The part of its time that a thread spends fetching, in percent: above the first a second thread starts, and below the
// second it is of no use. On a disk of 2 GB/s a thread waits about half of its time, and two still copy more. It ends
// after kKeptWithoutUse without use.
constexpr int kPercentToStart = 30, kPercentToKeep = 12;
constexpr std::chrono::seconds kKeptWithoutUse{5};

}  // namespace

int32_t FetcherScaling::ChooseThreadCount(const BulkLoad& load, TimePoint now) {
  const bool is_behind = load.partitions_max >= 2;
  pause_ = is_behind && !was_behind_ ? kLookPauseMin
                                     : std::min(pause_ + pause_ / 4 + std::chrono::milliseconds(1), kLookPauseMax);
  if (!is_behind || !was_behind_) {
    BeginWindow(load, now);
  } else if (load.bytes - window_start_.bytes >= kWindowBytesMin) {
    const auto fetching = load.fetching - window_start_.fetching;
    const auto all = (now - window_began_at_) * static_cast<int64_t>(load.lanes);
    is_useful_ = fetching * 100 > all * (threads_ == 1 ? kPercentToStart : kPercentToKeep);
    BeginWindow(load, now);
  }
  was_behind_ = is_behind;
  is_useful_ = is_useful_ && is_behind;
  if (is_useful_) useful_at_ = now;
  threads_ = is_useful_ || (threads_ == 2 && now - useful_at_ < kKeptWithoutUse) ? 2 : 1;
  return threads_;
}

void FetcherScaling::BeginWindow(const BulkLoad& load, TimePoint now) {
  window_start_ = load;
  window_began_at_ = now;
}

}  // namespace slipstream
