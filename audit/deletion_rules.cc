#include "audit/deletion_rules.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <limits>

#include "log/deletion_settings.h"

namespace slipstream {

int64_t LimitOf(const std::optional<std::string>& value) {
  int64_t number = 0;
  if (!absl::SimpleAtoi(value.value_or(""), &number)) return 0;
  return number < 0 ? std::numeric_limits<int64_t>::max() : number;
}

std::set<std::string> PoliciesOf(const std::optional<std::string>& cleanup_policy) {
  std::set<std::string> policies;
  const std::string text = cleanup_policy.value_or("");
  for (const absl::string_view policy : absl::StrSplit(text, ',', absl::SkipWhitespace()))
    policies.emplace(absl::StripAsciiWhitespace(policy));
  return policies;
}

bool AppliesToPolicies(const std::string& setting, const std::set<std::string>& policies) {
  if (setting == kCleanupPolicy || policies.empty()) return true;
  return policies.contains(absl::StartsWith(setting, "retention.") ? "delete" : "compact");
}

bool DeletesMore(absl::string_view setting, const std::optional<std::string>& value,
                 const std::optional<std::string>& other) {
  if (setting != kCleanupPolicy) return LimitsRetention(setting) && LimitOf(value) < LimitOf(other);
  const std::set<std::string> policies = PoliciesOf(value), others = PoliciesOf(other);
  return !std::ranges::includes(others, policies);
}

bool KeepsLongerThanDefault(absl::string_view setting, const std::string& value) {
  constexpr int64_t kOneDayMs = 86'400'000;
  if (setting == "retention.ms") return LimitOf(value) > 7 * kOneDayMs;
  if (setting == "delete.retention.ms") return LimitOf(value) > kOneDayMs;
  return setting == "min.compaction.lag.ms" && LimitOf(value) > 0;
}

RetentionLimits RetentionOf(const TopicSettings& settings) {
  const auto policy = settings.find(std::string(kCleanupPolicy));
  const std::set<std::string> policies = PoliciesOf(policy == settings.end() ? "delete" : policy->second);
  const auto limit = [&](const char* name) -> std::optional<int64_t> {
    const auto found = settings.find(name);
    int64_t number = 0;
    if (found == settings.end() || !absl::SimpleAtoi(found->second, &number) || number < 0) return std::nullopt;
    return policies.contains("delete") ? std::optional(number) : std::nullopt;
  };
  return {limit("retention.ms"), limit("retention.bytes"), policies.contains("compact")};
}

FormerRetention RaisedLimits(const RetentionLimits& before, const RetentionLimits& after, int64_t now_ms) {
  const auto is_raised = [](std::optional<int64_t> from, std::optional<int64_t> to) {
    return from && (!to || *to > *from);
  };
  FormerRetention former;
  if (is_raised(before.ms, after.ms)) former.expired_before = std::max<int64_t>(0, now_ms - before.ms.value_or(0));
  if (is_raised(before.bytes, after.bytes)) {
    former.bytes = before.bytes.value_or(0);
    former.bytes_until = now_ms;
  }
  return former;
}

FormerRetention Combine(const FormerRetention& one, const FormerRetention& other) {
  FormerRetention both = one.bytes_until == 0 || (other.bytes_until != 0 && other.bytes < one.bytes) ? other : one;
  both.expired_before = std::max(one.expired_before, other.expired_before);
  both.bytes_until = std::max(one.bytes_until, other.bytes_until);
  return both;
}

}  // namespace slipstream
