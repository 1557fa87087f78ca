#include "tools/mirror/settings/topic_configs.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>

#include "log/base/nearest.h"

namespace slipstream {
namespace {

// Vendors have further settings, so only a name that is nearly one of these is refused.
constexpr absl::string_view kProtectingSettings[] = {"cleanup.policy", "delete.retention.ms", "min.insync.replicas",
                                                     "retention.bytes", "retention.ms"};

}  // namespace

absl::StatusOr<std::map<std::string, std::string>> ParseTopicConfigs(absl::string_view text) {
  std::map<std::string, std::string> settings;
  for (absl::string_view rest = absl::StripAsciiWhitespace(text); !rest.empty();) {
    const size_t equals = rest.find('=');
    const absl::string_view name = absl::StripAsciiWhitespace(rest.substr(0, equals));
    if (equals == absl::string_view::npos || name.empty() || name.find(',') != absl::string_view::npos)
      return absl::InvalidArgumentError(absl::StrCat(
          "'", rest, "' is not NAME=VALUE, such as retention.ms=86400000 or cleanup.policy=[compact,delete]"));
    rest = absl::StripLeadingAsciiWhitespace(rest.substr(equals + 1));
    const bool is_list = absl::ConsumePrefix(&rest, "[");
    const size_t end = std::min(rest.find(is_list ? ']' : ','), rest.size());
    const absl::string_view value = absl::StripAsciiWhitespace(rest.substr(0, end));
    rest.remove_prefix(std::min(end + (is_list ? 1 : 0), rest.size()));
    rest = absl::StripLeadingAsciiWhitespace(rest);
    if (value.empty() || (!rest.empty() && !absl::ConsumePrefix(&rest, ",")))
      return absl::InvalidArgumentError(absl::StrCat("the value of ", name, " cannot be read"));
    if (value.find_first_of("#;\"'") != absl::string_view::npos)
      return absl::InvalidArgumentError(absl::StrCat(
          "the value of ", name,
          " has a comment, a semicolon or a quote; separate settings by commas, and give a comment a line of its own"));
    for (const absl::string_view meant : kProtectingSettings)
      if (const size_t distance = EditDistance(name, meant);
          distance == 1 || (distance == 2 && name.substr(0, 3) == meant.substr(0, 3)))
        return absl::InvalidArgumentError(absl::StrCat(name, " is no setting of a topic; did you mean ", meant, "?"));
    if (name == "message.timestamp.type")
      return absl::InvalidArgumentError("message.timestamp.type is always CreateTime: copies keep their timestamps");
    settings[std::string(name)] = std::string(value);
    rest = absl::StripLeadingAsciiWhitespace(rest);
  }
  return settings;
}

}  // namespace slipstream
