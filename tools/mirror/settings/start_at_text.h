// Reads --start-at: where a copy begins or goes on.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <string>

#include "settings/time/point_in_time.h"
#include "tools/mirror/start_at.h"

namespace slipstream {

// Parses "beginning", "end" or a time, and the same for a topic or partition: "orders=end", "orders-3=1200".
// kInvalidArgument says what is expected.
absl::StatusOr<StartAt> ParseStartAt(absl::string_view text);

// A time without a zone is in UTC. Returns a warning, which continues a sentence that begins with the value, if the
// time of `local` may be another one. Otherwise "".
std::string WarnOfStartInUtc(absl::string_view text, const absl::StatusOr<absl::TimeZone>& local = FindLocalZone());

}  // namespace slipstream
