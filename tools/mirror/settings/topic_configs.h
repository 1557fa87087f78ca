// Reads settings of topics as kafka-configs.sh --add-config takes them.
#pragma once

#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <map>
#include <string>

namespace slipstream {

// Parses "retention.ms=86400000,cleanup.policy=[compact,delete]" into values by name. kInvalidArgument says what is
// expected.
absl::StatusOr<std::map<std::string, std::string>> ParseTopicConfigs(absl::string_view text);

}  // namespace slipstream
