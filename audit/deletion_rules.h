// Compares the settings by which topics delete records. Pure.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "audit/facts.h"

namespace slipstream {

// Returns the number, and the largest one for a negative value, which means no limit. 0: it is no number.
int64_t LimitOf(const std::optional<std::string>& value);
std::set<std::string> PoliciesOf(const std::optional<std::string>& cleanup_policy);
// Returns true if a topic with these policies uses the setting.
bool AppliesToPolicies(const std::string& setting, const std::set<std::string>& policies);
// Returns true if a topic with `value` loses records that it would keep with `other`.
bool DeletesMore(absl::string_view setting, const std::optional<std::string>& value,
                 const std::optional<std::string>& other);
// Returns true if a topic with Kafka's default loses records that it would keep with `value`.
bool KeepsLongerThanDefault(absl::string_view setting, const std::string& value);

// What lets a topic move its log start offset. nullopt: no limit.
struct RetentionLimits {
  std::optional<int64_t> ms, bytes;
  bool compacts = false;
};
RetentionLimits RetentionOf(const TopicSettings& settings);

// Returns what a copy may have deleted by those limits of `before` that `after` raises at this time.
FormerRetention RaisedLimits(const RetentionLimits& before, const RetentionLimits& after, int64_t now_ms);
// Returns what covers both.
FormerRetention Combine(const FormerRetention& one, const FormerRetention& other);

}  // namespace slipstream
