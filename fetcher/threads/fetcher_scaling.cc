#include "fetcher/threads/fetcher_scaling.h"

#include <algorithm>

namespace slipstream {
namespace {

// Looks follow each other quickly when a catch-up begins: at 2 GB/s each millisecond counts.
constexpr std::chrono::milliseconds kLookPauseMin{4}, kLookPauseMax{500};
constexpr uint64_t kWindowBytesMin = 24 << 20;  // several responses, so that one slow write decides nothing
// A second thread starts if one spends more than half of its time fetching. It ends after kKeptWithoutUse in which each
// of two has spent less than a quarter so, or in which no two partitions were behind.
constexpr int kShareToStart = 2, kShareToKeep = 4;
constexpr std::chrono::seconds kKeptWithoutUse{5};

}  // namespace

int32_t FetcherScaling::Look(const BulkLoad& load, TimePoint now) {
  const bool is_behind = load.partitions_max >= 2;
  pause_ = is_behind && !was_behind_ ? kLookPauseMin
                                     : std::min(pause_ + pause_ / 4 + std::chrono::milliseconds(1), kLookPauseMax);
  if (!is_behind || !was_behind_) {
    BeginWindow(load, now);
  } else if (load.bytes - window_start_.bytes >= kWindowBytesMin) {
    const auto fetching = load.fetching - window_start_.fetching;
    const auto all = (now - window_began_at_) * static_cast<int64_t>(load.lanes);
    if (fetching * (threads_ == 1 ? kShareToStart : kShareToKeep) > all) {
      threads_ = 2;
      useful_at_ = now;
    }
    BeginWindow(load, now);
  }
  was_behind_ = is_behind;
  if (now - useful_at_ > kKeptWithoutUse) threads_ = 1;
  return threads_;
}

void FetcherScaling::BeginWindow(const BulkLoad& load, TimePoint now) {
  window_start_ = load;
  window_began_at_ = now;
}

}  // namespace slipstream
