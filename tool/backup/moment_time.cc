#include "tool/backup/moment_time.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include "settings/printable.h"
#include "tool/output/json_line.h"

namespace slipstream {

absl::StatusOr<std::optional<Timestamp>> ParseMomentTime(absl::string_view text,
                                                         const absl::StatusOr<absl::TimeZone>& zone) {
  std::string time = absl::AsciiStrToUpper(absl::StripAsciiWhitespace(text));
  if (time.empty() || time == "LATEST") return std::nullopt;
  constexpr size_t kDateLength = 10;
  if (time.size() > kDateLength && time[kDateLength] == 'T') time[kDateLength] = ' ';
  if (time.ends_with("UTC")) time.replace(time.size() - 3, 3, "Z");
  const std::string quoted = absl::StrCat("'", Printable(text), "'");
  for (const std::string format : {"%E4Y-%m-%d %H:%M", "%E4Y-%m-%d %H:%M:%E*S"}) {
    absl::Time parsed;
    // The library also takes "infinite-future".
    if (!absl::ascii_isdigit(static_cast<unsigned char>(time.front()))) break;
    if (absl::ParseTime(format + " %Ez", time, &parsed, nullptr)) return Timestamp{absl::ToUnixMillis(parsed)};
    if (!absl::ParseTime(format, time, &parsed, nullptr)) continue;
    if (!zone.ok())
      return absl::InvalidArgumentError(
          absl::StrCat(zone.status().message(), "; add the offset from UTC, as in '", time, " +01:00', or Z for UTC"));
    const absl::TimeZone::TimeInfo local = zone->At(absl::ToCivilSecond(parsed, absl::UTCTimeZone()));
    if (local.kind != absl::TimeZone::TimeInfo::UNIQUE)
      return absl::InvalidArgumentError(
          absl::StrCat(quoted, local.kind == absl::TimeZone::TimeInfo::REPEATED ? " happened twice" : " never happened",
                       " in this time zone, since the clocks were set; add the offset from UTC, as in '", time, " ",
                       absl::FormatTime("%Ez", local.pre, *zone), "'"));
    return Timestamp{absl::ToUnixMillis(local.pre) + absl::ToUnixMillis(parsed) % 1000};
  }
  return absl::InvalidArgumentError(absl::StrCat(
      quoted, " is no time such as '2026-12-22 14:29', '2026-12-22 14:29:30 +01:00' or 2026-12-22T13:29:30Z"));
}

std::string FormatMomentTime(Timestamp time, absl::TimeZone zone) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%E3S %Ez", absl::FromUnixMillis(time.value), zone);
}

std::string JsonMomentTime(Timestamp time) { return JsonTime(absl::ToChronoTime(absl::FromUnixMillis(time.value))); }

}  // namespace slipstream
