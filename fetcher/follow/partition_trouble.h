// The error that keeps one partition from being copied. Decides what is reported: each cause once, and its end.
#pragma once

#include <absl/status/status.h>

#include <set>
#include <string>

#include "log/base/clock.h"

namespace slipstream {

// Plain data.
class PartitionTrouble {
 public:
  // Another try failed. `lasting`: no retry can succeed until the source, the settings or the disk change. Returns true
  // if the cause is new. Texts that differ only in a file operation or in numbers are the same cause.
  bool Add(const absl::Status& why, bool lasting, Clock::TimePoint now);
  // The partition is copied again. Returns true if there was an error.
  bool End();

  bool any() const { return !why_.ok(); }
  // True if no retry can succeed, or none has for 30 seconds. A run that ends when caught up does not wait for it.
  bool lasting() const { return lasting_; }
  const absl::Status& why() const { return why_; }  // the last cause; OK: there is none

 private:
  absl::Status why_;
  bool lasting_ = false;
  Clock::TimePoint since_;
  std::set<std::string> reported_;  // the causes
};

}  // namespace slipstream
