#include "tool/backup/moment_time.h"

#include "tool/output/json_line.h"

namespace slipstream {

std::string FormatMomentTime(Timestamp time, absl::TimeZone zone) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%E3S %Ez", absl::FromUnixMillis(time.value), zone);
}

std::string JsonMomentTime(Timestamp time) { return JsonTime(absl::ToChronoTime(absl::FromUnixMillis(time.value))); }

}  // namespace slipstream
