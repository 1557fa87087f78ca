// Decides whether a mirror may write to a partition of the target, or must first ask where that partition ends.
// Producers may have moved to the target while the mirror did not see it, and its older records must not follow theirs.
// Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <utility>

#include "fetcher/client/cursor.h"

namespace slipstream {

// A look shows the end, and so does a confirmation that comes in time. So a busy partition needs no look.
class WriteGuard {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  // `looked_at`: when the search began that has found the target's end.
  explicit WriteGuard(TimePoint looked_at = {}) : looked_at_(looked_at), end_seen_at_(looked_at) {}

  // The partition has a batch to send, and had none before.
  void OnQueued(TimePoint now) { awaited_since_ = now; }
  void OnConfirmed(TimePoint now) {
    if (now - std::exchange(awaited_since_, now) >= kOutageMin)
      end_seen_at_.reset();
    else if (end_seen_at_)
      end_seen_at_ = now;
  }
  // The target has ended as expected, in the response to a request of `asked_at`. `batches` wait to be sent.
  void OnLooked(TimePoint asked_at, size_t batches) {
    end_seen_at_ = looked_at_ = awaited_since_ = asked_at;
    passes_ = batches;
  }

  // Returns true, and counts the batch, if it may be sent now. `source_heard_at`: see Cursor::heard_at.
  bool TakePass(TimePoint now, TimePoint source_heard_at) {
    if (!end_seen_at_ || now - *end_seen_at_ >= kOutageMin) return false;

    // Without a source the producers are about to move, so a look covers only the batches that have waited for it.
    const bool has_pass = passes_ > 0 && now - looked_at_ < kOutageMin;
    if (passes_ > 0) --passes_;
    return has_pass || now - source_heard_at < kOutageMin;
  }

 private:
  TimePoint looked_at_;
  std::optional<TimePoint> end_seen_at_;  // nullopt: a confirmation has come late since the last look
  TimePoint awaited_since_;               // the next confirmation
  size_t passes_ = 0;
};

}  // namespace slipstream
