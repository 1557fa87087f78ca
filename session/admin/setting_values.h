// Translates values of topic settings that other brokers have and Kafka refuses.
#pragma once

#include <absl/strings/string_view.h>

#include <optional>
#include <string>

namespace slipstream {

// Redpanda keeps tombstones for ever with delete.retention.ms=-1. That becomes a century: Kafka adds the value to a
// timestamp, so the largest number would overflow.
inline std::optional<std::string> AsValueOfKafka(absl::string_view setting, std::optional<std::string> value) {
  if (setting == "delete.retention.ms" && value == "-1") return "3153600000000";
  return value;
}

}  // namespace slipstream
