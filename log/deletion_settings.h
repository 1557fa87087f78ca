// The settings of a topic that decide which records Kafka deletes.
#pragma once

#include <absl/strings/match.h>
#include <absl/strings/string_view.h>

namespace slipstream {

inline constexpr char kCleanupPolicy[] = "cleanup.policy";

// Whether a topic is compacted, and how long it keeps tombstones.
inline constexpr const char* kCompactionSettings[] = {kCleanupPolicy, "delete.retention.ms"};

inline bool IsCompacting(absl::string_view policy) { return absl::StrContains(policy, "compact"); }

// Returns true if the setting is a time or a size for which records are kept. A higher value keeps more.
inline bool LimitsRetention(absl::string_view setting) {
  return setting == "delete.retention.ms" || setting == "min.compaction.lag.ms" || setting == "retention.bytes" ||
         setting == "retention.ms";
}

inline bool DecidesAboutDeletion(absl::string_view setting) {
  return setting == kCleanupPolicy || LimitsRetention(setting);
}

}  // namespace slipstream
