#include "broker/topic_settings.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "broker/topic_settings_table.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

// Changes nothing if the value cannot be used.
absl::Status ApplySetting(const std::string& name, const std::string& value, TopicConfig& config) {
  const TopicSetting* const setting = FindTopicSetting(name);
  const bool was_removed = WasRemovedFromKafka(name);
  if (setting == nullptr && !was_removed)
    return absl::InvalidArgumentError(absl::StrCat("unknown topic setting '", name, "'"));
  // Also in a value without effect: the file of the settings has a line for each, which a line end would divide.
  if (std::ranges::any_of(value, [](unsigned char c) { return absl::ascii_iscntrl(c); }))
    return absl::InvalidArgumentError(absl::StrCat(name, ": the value has control characters"));
  if (was_removed) return absl::OkStatus();
  const absl::string_view written = absl::StripAsciiWhitespace(value);
  TopicConfig alone;  // else the bounds of another setting could be blamed on this one
  SLIP_RETURN_IF_ERROR(Annotate(setting->set(written, alone), absl::StrCat(name, "=", value)));
  SLIP_RETURN_IF_ERROR(alone.log.Validate());
  return setting->set(written, config);
}

std::string Printable(std::string text) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return absl::ascii_iscntrl(c); }, '?');
  return text;
}

}  // namespace

TopicConfig SafeTopicDefaults() {
  TopicConfig defaults{.log = {}, .min_isr = 2};
  defaults.log.retention_ms = std::chrono::milliseconds(-1);
  defaults.log.flush_messages = 1;
  return defaults;
}

absl::StatusOr<TopicConfig> ApplyTopicSettings(const TopicSettings& settings, const TopicConfig& defaults) {
  TopicConfig config = defaults;
  for (const auto& [name, value] : settings) SLIP_RETURN_IF_ERROR(ApplySetting(name, value, config));
  SLIP_RETURN_IF_ERROR(config.log.Validate());
  return config;
}

absl::Status CheckTopicSettings(const TopicSettings& wanted, const TopicSettings& before, const TopicConfig& defaults) {
  TopicConfig config = defaults;
  for (const auto& [name, value] : wanted) {
    const absl::Status applied = ApplySetting(name, value, config);
    const auto old = before.find(name);
    if (!applied.ok() && (old == before.end() || old->second != value)) return applied;
  }
  return config.log.Validate();
}

TopicConfig ReadTopicConfig(const TopicSettings& settings, const TopicConfig& defaults,
                            std::vector<std::string>& problems) {
  TopicConfig config = defaults;
  for (const auto& [name, value] : settings) {
    const absl::Status applied = ApplySetting(name, value, config);
    if (applied.ok()) continue;
    const TopicSetting* const known = FindTopicSetting(name);
    const Substitute& substitute = known == nullptr ? kAsIfTiered : known->substitute;
    substitute.apply(config);
    problems.push_back(Printable(absl::StrCat(applied.message(), "; ", substitute.consequence)));
  }
  // Each value is valid by itself, so only max.compaction.lag.ms can contradict min.compaction.lag.ms.
  if (const absl::Status whole = config.log.Validate(); !whole.ok()) {
    config.log.min_compaction_lag = LogConfig().min_compaction_lag;
    config.log.max_compaction_lag = LogConfig().max_compaction_lag;
    kKeepRecords.apply(config);
    problems.push_back(absl::StrCat(whole.message(), "; ", kKeepRecords.consequence));
  }
  return config;
}

TopicConfig TopicConfigReader::Read(const std::string& whose, const TopicSettings& settings,
                                    const TopicConfig& defaults) {
  std::vector<std::string> problems;
  TopicConfig config = ReadTopicConfig(settings, defaults, problems);
  if (problems.empty()) {
    told_.erase(whose);
  } else if (std::vector<std::string>& told = told_[whose]; told != problems) {
    for (const std::string& problem : problems)
      if (std::ranges::find(told, problem) == told.end()) notice_(absl::StrCat(whose, ": ", problem));
    told = std::move(problems);
  }
  return config;
}

std::vector<TopicSettingInfo> AllTopicSettings(const TopicConfig& defaults) {
  std::vector<TopicSettingInfo> all;
  for (const TopicSetting& setting : TopicSettingsTable())
    all.push_back({setting.name, setting.type, setting.show(defaults), setting.changes_something});
  return all;
}

}  // namespace slipstream
