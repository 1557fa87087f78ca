#include "tools/mirror/settings/start_at_text.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/time/clock.h>
#include <absl/time/time.h>

#include <optional>
#include <string>

#include "settings/time/point_in_time.h"

namespace slipstream {
namespace {

// Returns nullopt for "latest" too, and for a time before 1970.
std::optional<Timestamp> ParseStartTime(absl::string_view text, const absl::StatusOr<absl::TimeZone>& zone,
                                        absl::Time now = absl::Now()) {
  const std::optional<Timestamp> time = ParsePointInTime(text, zone, now).value_or(std::nullopt);
  return time && time->value >= 0 ? time : std::nullopt;
}

}  // namespace

absl::StatusOr<StartAt> ParseStartAt(absl::string_view text) {
  StartAt start;
  if (const size_t equals = text.rfind('='); equals != absl::string_view::npos) {
    start.name = std::string(text.substr(0, equals));
    if (start.name.empty()) return absl::InvalidArgumentError(absl::StrCat("'", text, "' names no topic before ="));
    text.remove_prefix(equals + 1);
  }
  if (absl::EqualsIgnoreCase(text, "beginning") || absl::EqualsIgnoreCase(text, "end")) {
    start.place = absl::EqualsIgnoreCase(text, "end") ? StartPlace::kEnd : StartPlace::kBeginning;
    return start;
  }
  if (absl::EqualsIgnoreCase(text, "common-end")) {
    start.place = StartPlace::kCommonEnd;
    return start;
  }
  if (absl::SimpleAtoi(text, &start.value)) {
    start.place = StartPlace::kOffset;
    if (start.value < 0) return absl::InvalidArgumentError(absl::StrCat("'", text, "' is not an offset"));
    if (!ParsePartitionDirectoryName(start.name).ok())
      return absl::InvalidArgumentError(
          absl::StrCat("'", text, "' is an offset, which needs its partition, such as orders-3=", text));
    return start;
  }
  if (const std::optional<Timestamp> time = ParseStartTime(text, absl::UTCTimeZone())) {
    start.place = StartPlace::kTime;
    start.value = time->value;
    return start;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not beginning, end, common-end, an offset or a time such as 2026-12-22T14:29Z"));
}

std::string WarnOfStartInUtc(absl::string_view text, const absl::StatusOr<absl::TimeZone>& local) {
  if (const size_t equals = text.rfind('='); equals != absl::string_view::npos) text.remove_prefix(equals + 1);
  const absl::Time now = absl::Now();
  if (ParseStartTime(text, absl::UTCTimeZone(), now) == ParseStartTime(text, local, now)) return "";
  return "is read as UTC, not as this machine's time; add Z or the offset, as in 2026-12-22T14:29+01:00";
}

}  // namespace slipstream
