// This machine's time zone.
#pragma once

#include <absl/status/statusor.h>
#include <absl/time/time.h>

namespace slipstream {

// Returns the zone that TZ names, or else that of /etc/localtime; UTC if the machine has neither. kInvalidArgument: one
// of them names a zone that cannot be loaded. absl::LocalTimeZone would return UTC then.
absl::StatusOr<absl::TimeZone> FindLocalZone();

}  // namespace slipstream
