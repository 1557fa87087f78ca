#include "tools/verify/lag_limit.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

namespace slipstream {
namespace {

constexpr std::chrono::milliseconds kShortestLook{5}, kLongestLook{500};
constexpr std::chrono::seconds kAnnounceWaitAfter{5};

}  // namespace

std::optional<std::chrono::milliseconds> CatchUpWait::NextPause(Offset end, TimePoint now) {
  if (!limit_.waits()) return std::nullopt;
  if (!end_) began_at_ = now;
  if (end != std::exchange(end_, end)) moved_at_ = now;

  if (now - moved_at_ >= LagLimit::kStallMax) {
    has_stalled_ = true;
    limit_.waits_ = false;
    limit_.warn_(absl::StrCat(partition_.ToString(), " has not caught up, and has got no record for ",
                              LagLimit::kStallMax.count(), " s; check that the copy is running"));
    return std::nullopt;
  }
  if (now - began_at_ >= kAnnounceWaitAfter && !limit_.has_announced_.exchange(true))
    limit_.warn_(absl::StrCat("waiting until ", partition_.ToString(), " has caught up; --max-lag N accepts a lag"));
  return std::clamp(std::chrono::floor<std::chrono::milliseconds>(now - moved_at_), kShortestLook, kLongestLook);
}

}  // namespace slipstream
