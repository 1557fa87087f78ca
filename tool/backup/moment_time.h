// The time of a moment, as people write and read it.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>
#include <absl/time/time.h>

#include <optional>
#include <string>

#include "log/offset.h"
#include "tool/local_zone.h"

namespace slipstream {

// Parses "2026-12-22 14:29", also with seconds and their fraction, with "T" for the blank, and with "Z", "UTC" or
// "+01:00" behind it. Without these the time is that of `zone`. "" and "latest" give nullopt. kInvalidArgument says
// what is expected; also for a time that `zone` has twice or never, because its clocks were set, and if `zone` is
// needed but not known.
absl::StatusOr<std::optional<Timestamp>> ParseMomentTime(absl::string_view text,
                                                         const absl::StatusOr<absl::TimeZone>& zone = FindLocalZone());

// Returns "2026-12-22 14:28:59.013 +01:00", which ParseMomentTime reads.
std::string FormatMomentTime(Timestamp time, absl::TimeZone zone = absl::LocalTimeZone());
// Returns the same as JsonTime.
std::string JsonMomentTime(Timestamp time);

}  // namespace slipstream
