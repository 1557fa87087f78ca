#include "tool/mirror/mirror_settings.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "log/status.h"
#include "settings/broker/join_settings.h"
#include "settings/follow_settings.h"
#include "settings/mirror/mirror_properties.h"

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

}  // namespace

absl::StatusOr<std::vector<SettingInUse>> ListSettings(const MirrorFlags& flags) {
  std::vector<SettingInUse> settings;
  // `by_default`: the value without the flag.
  const auto add = [&](const char* name, const std::string& value, const std::string& by_default) {
    const bool is_default = value.empty() || value == by_default;
    settings.push_back({.name = name,
                        .value = is_default ? by_default : value,
                        .origin = is_default ? "default" : absl::StrCat("--", name)});
  };
  add("mode", flags.mode, "produce");
  add("on-gap", flags.on_gap, "stop");
  add("start-at", absl::StrJoin(flags.start_at, ","), "");
  add("uncopied-dir", flags.uncopied_dir, UncopiedDir({}));
  add("group-id", flags.group_id, "");
  add("throttle", flags.throttle, "");
  if (!flags.config.empty()) {
    SLIP_ASSIGN_OR_RETURN(MirrorFlows flows, ReadMirrorProperties(flags.config));
    if (!flags.http.empty()) {
      std::erase_if(flows.settings, [](const SettingInUse& setting) { return setting.name == "http"; });
      add("http", flags.http, "");
    }
    std::ranges::move(flows.settings, std::back_inserter(settings));
    return settings;
  }
  MirrorConfig checked;
  if (!flags.source.empty() && !flags.topics.empty()) SLIP_RETURN_IF_ERROR(ReadSourceFlags(flags, checked));
  add("http", flags.http, "");
  add("source", flags.source, "");
  add("target", flags.target, "");
  add("topic", absl::StrJoin(flags.topics, ","), "");
  add("exclude", absl::StrJoin(flags.exclude, ","), "");
  add("group", absl::StrJoin(flags.groups, ","), "");
  add("topic-prefix", flags.topic_prefix, "");
  add("replication-factor", flags.replication_factor < 0 ? "" : absl::StrCat(flags.replication_factor), "");
  add("topic-config", absl::StrJoin(flags.topic_configs, ","), "");
  add("acls", flags.acls ? "true" : "false", "false");
  SLIP_RETURN_IF_ERROR(AppendFile("source", ListClientSettings(flags.source_config), settings));
  if (flags.mode != "link") {
    SLIP_RETURN_IF_ERROR(AppendFile("target", ListClientSettings(flags.target_config), settings));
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
