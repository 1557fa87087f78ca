// The time of a moment, as people read it.
#pragma once

#include <absl/time/time.h>

#include <string>

#include "log/offset.h"
#include "settings/time/point_in_time.h"

namespace slipstream {

// Returns "2026-12-22 14:28:59.013 +01:00", which ParseMomentTime reads.
std::string FormatMomentTime(Timestamp time, absl::TimeZone zone = absl::LocalTimeZone());
// Returns the same as JsonTime.
std::string JsonMomentTime(Timestamp time);

}  // namespace slipstream
