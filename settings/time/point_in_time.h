// The one parser of points in time, for every flag and setting, and this machine's time zone.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>
#include <absl/time/clock.h>
#include <absl/time/time.h>

#include <optional>
#include <string>

#include "log/base/offset.h"

namespace slipstream {

// Returns the zone that TZ names, or else that of /etc/localtime; UTC if the machine has neither. kInvalidArgument: one
// of them names a zone that cannot be loaded. absl::LocalTimeZone would return UTC then.
absl::StatusOr<absl::TimeZone> FindLocalZone();

// Parses a time as people type it:
//   "2026-12-22 14:29", also with seconds and their fraction, with "T" for the blank, or as in Kafka's logs;
//   "2026-12-22", "today" and "yesterday", which mean the start of that day unless a time follows;
//   "14:29", which is today and must not be in the future; the output of `date`, with English names;
//   "2h ago", "1 day 30 minutes ago" and "now"; seconds or milliseconds since 1970.
// "Z", "UTC", "+01:00", "UTC+1" or the name of a zone may follow. Otherwise the time is that of `zone`. "" and "latest"
// give nullopt. kInvalidArgument says what is expected; also for a time that the zone has twice or never, because its
// clocks were set, and if `zone` is needed but not known.
absl::StatusOr<std::optional<Timestamp>> ParsePointInTime(absl::string_view text,
                                                          const absl::StatusOr<absl::TimeZone>& zone = FindLocalZone(),
                                                          absl::Time now = absl::Now());

// Returns "2026-12-22 14:28:59.013 +01:00", which ParsePointInTime reads.
std::string FormatPointInTime(Timestamp time, absl::TimeZone zone = absl::LocalTimeZone());

}  // namespace slipstream
