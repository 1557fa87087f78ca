#include "tool/mirror/start_at_flag.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/time/time.h>

#include <optional>
#include <string>

namespace slipstream {
namespace {

struct StartTime {
  absl::Time time;
  bool has_zone = false;
};

std::optional<StartTime> ParseStartTime(absl::string_view text) {
  absl::Time time;
  for (const char* format :
       {"%Y-%m-%dT%H:%M:%E*S%Ez", "%Y-%m-%dT%H:%M%Ez", "%Y-%m-%dT%H:%M:%E*S", "%Y-%m-%dT%H:%M", "%Y-%m-%d"}) {
    // The library also takes "26-12-22" for the year 26, and "infinite-future".
    if (absl::ParseTime(format, text, &time, nullptr) && time >= absl::UnixEpoch() && time != absl::InfiniteFuture())
      return StartTime{time, absl::EndsWith(format, "%Ez")};
  }
  return std::nullopt;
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
    if (start.value < 0) return absl::InvalidArgumentError(absl::StrCat("'", text, "' is no offset"));
    if (!ParsePartitionDirectoryName(start.name).ok())
      return absl::InvalidArgumentError(
          absl::StrCat("'", text, "' is an offset, which needs its partition, such as orders-3=", text));
    return start;
  }
  if (const std::optional<StartTime> parsed = ParseStartTime(text)) {
    start.place = StartPlace::kTime;
    start.value = absl::ToUnixMillis(parsed->time);
    return start;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "'", text, "' is none of beginning, end, common-end, an offset and a time such as 2026-12-22T14:29Z"));
}

std::string WarnOfStartInUtc(absl::string_view text, const absl::StatusOr<absl::TimeZone>& local) {
  if (const size_t equals = text.rfind('='); equals != absl::string_view::npos) text.remove_prefix(equals + 1);
  const std::optional<StartTime> parsed = ParseStartTime(text);
  if (!parsed || parsed->has_zone || (local.ok() && local->At(parsed->time).offset == 0)) return "";
  return "is read as UTC, not as this machine's time; add Z or the offset, as in 2026-12-22T14:29+01:00";
}

}  // namespace slipstream
