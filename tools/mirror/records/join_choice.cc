#include "tools/mirror/records/join_choice.h"

#include <algorithm>

namespace slipstream {
namespace {

// How many times as fast joining must be. A target that warms up or collects garbage is slow for a moment, so a short
// trial must show the large gain that a long round trip gives.
constexpr std::chrono::milliseconds kShortTrial{500}, kLongTrial{3'000};
constexpr double kShortTrialGain = 20, kLongTrialGain = 4;
// A pause of the target looks like a limit, so the first hold is short. Trials are slow, so later ones are long.
constexpr std::chrono::seconds kJoinHoldMin{4}, kJoinHoldMax{120};
constexpr int kJoinHoldGrowth = 4;

// Returns the bytes of batches that one thread joins per second, for records that compress as JSON does.
double JoinedPerSecond(Compression compression) {
  switch (compression) {
    case Compression::kNone: return 300e6;  // on the mirror's own thread, which has other work too
    case Compression::kSnappy:
    case Compression::kLz4: return 50e6;
    case Compression::kGzip:
    case Compression::kZstd: break;
  }
  return 20e6;
}

}  // namespace

void JoinChoice::CountWaiting(bool begins) {
  waiting_partitions_ = begins ? waiting_partitions_ + 1 : waiting_partitions_ - 1;
  if (waiting_partitions_ == 0) trial_.reset();  // the target has kept up
}

void JoinChoice::OnConfirmed(Compression compression, size_t bytes, TimePoint now) {
  if (joins(now)) return;
  if (!trial_) trial_ = Trial{.began = now};
  // A partition's batches are joined by one thread at a time.
  const size_t threads =
      compression == Compression::kNone ? 1 : std::max<size_t>(std::min(threads_, waiting_partitions_), 1);
  trial_->joining += std::chrono::duration<double>(static_cast<double>(bytes) / JoinedPerSecond(compression)) / threads;
  const auto passed = now - trial_->began;
  const bool is_over = passed >= kLongTrial;
  const bool pays = passed >= kShortTrial && trial_->joining * (is_over ? kLongTrialGain : kShortTrialGain) < passed;
  if (!pays && !is_over) return;
  if (pays) {
    const bool is_again = now - joins_until_ < kJoinHoldMax;
    hold_ = std::clamp(is_again ? kJoinHoldGrowth * hold_ : kJoinHoldMin, kJoinHoldMin, kJoinHoldMax);
    joins_until_ = now + hold_;
  } else {
    hold_ = {};
  }
  trial_.reset();
}

}  // namespace slipstream
