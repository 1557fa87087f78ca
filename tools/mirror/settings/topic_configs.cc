#include "tools/mirror/settings/topic_configs.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/strip.h>

#include <algorithm>

namespace slipstream {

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
    if (name == "message.timestamp.type")
      return absl::InvalidArgumentError("message.timestamp.type is always CreateTime: copies keep their timestamps");
    settings[std::string(name)] = std::string(value);
    rest = absl::StripLeadingAsciiWhitespace(rest);
  }
  return settings;
}

}  // namespace slipstream
