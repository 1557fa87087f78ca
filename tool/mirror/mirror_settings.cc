#include "tool/mirror/mirror_settings.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <map>
#include <string>
#include <utility>

#include "log/status.h"
#include "settings/broker/join_settings.h"
#include "settings/client_settings.h"
#include "settings/mirror/mirror_properties.h"
#include "tool/output/print.h"

namespace slipstream {
namespace {

// Appends what is in a file, as "source.security.protocol" and so on.
absl::Status AppendFile(const std::string& prefix, absl::StatusOr<std::vector<SettingInUse>> of_file,
                        std::vector<SettingInUse>& settings) {
  SLIP_RETURN_IF_ERROR(of_file.status());
  for (SettingInUse& setting : *of_file) {
    setting.name = absl::StrCat(prefix, ".", setting.name);
    settings.push_back(std::move(setting));
  }
  return absl::OkStatus();
}

void AddPatternsOfFlag(PropertyTable& table, const char* name, ValueKind kind, std::vector<std::string>& patterns) {
  if (!patterns.empty()) return;
  const auto set = [&patterns](absl::string_view text) {
    patterns = {std::string(text)};
    return TopicPatterns::Parse(patterns).status();
  };
  table.Add(name, "", set, [&patterns] { return absl::StrJoin(patterns, ","); }).Holds(kind);
}

}  // namespace

absl::StatusOr<std::vector<SettingInUse>> FillFromVariables(MirrorFlags& flags) {
  if (!flags.config.empty()) return std::vector<SettingInUse>();
  PropertyTable table;
  AddPatternsOfFlag(table, "topics", ValueKind::kTopics, flags.topics);
  AddPatternsOfFlag(table, "topics.exclude", ValueKind::kExcludedTopics, flags.exclude);
  AddPatternsOfFlag(table, "groups", ValueKind::kPatterns, flags.groups);
  if (flags.http.empty()) table.AddText("http", "", flags.http);
  int64_t rate = kUnlimitedRate;
  if (flags.throttle.empty()) table.AddByteRate("throttle", "", rate);
  std::string gap_policy;
  table.AddText("gap.policy", "", gap_policy);  // for the warning that its variable has no effect
  SLIP_RETURN_IF_ERROR(table.ApplyVariables());
  if (rate != kUnlimitedRate) flags.throttle = absl::StrCat(rate);
  if (const std::string warnings = table.Warnings(); !warnings.empty()) PrintTrouble(warnings);
  const std::map<std::string, std::string> flag_names = {
      {"topics", "topic"}, {"topics.exclude", "exclude"}, {"groups", "group"}};
  std::vector<SettingInUse> filled;
  for (const SettingInUse& setting : table.SettingsInUse())
    if (table.IsFromVariable(setting.name))
      filled.push_back({.name = flag_names.contains(setting.name) ? flag_names.at(setting.name) : setting.name,
                        .value = setting.value,
                        .origin = setting.origin});
  return filled;
}

absl::StatusOr<std::vector<SettingInUse>> ListSettings(MirrorFlags flags) {
  if (!flags.config.empty()) {
    SLIP_ASSIGN_OR_RETURN(MirrorFlows flows, ReadMirrorProperties(flags.config));
    return std::move(flows.settings);
  }
  SLIP_ASSIGN_OR_RETURN(std::vector<SettingInUse> settings, FillFromVariables(flags));
  MirrorConfig checked;
  if (!flags.source.empty() && !flags.topics.empty()) SLIP_RETURN_IF_ERROR(ReadSourceFlags(flags, checked));
  const ClientOptions source{ClusterRole::kSource, flags.source_config, flags.properties};
  SLIP_RETURN_IF_ERROR(AppendFile("source", ListClientSettings(source, !flags.source.empty()), settings));
  if (flags.mode != "link") {
    const ClientOptions target{ClusterRole::kTarget, flags.target_config, flags.properties};
    SLIP_RETURN_IF_ERROR(
        AppendFile("target", ListClientSettings(target, !flags.target.empty(), &checked.produce_bytes), settings));
    return settings;
  }
  if (flags.target_config.empty())
    return absl::InvalidArgumentError("--target-config is missing: the properties file of a broker of the target");
  JoinFlags joins;  // the target as a broker
  joins.config = flags.target_config;
  joins.mode = "member";
  SLIP_RETURN_IF_ERROR(AppendFile("target", ListSettings(joins), settings));
  return settings;
}

}  // namespace slipstream
