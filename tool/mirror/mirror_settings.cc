#include "tool/mirror/mirror_settings.h"

#include <absl/strings/str_cat.h>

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
  if (!flags.config.empty()) {
    SLIP_ASSIGN_OR_RETURN(MirrorFlows flows, ReadMirrorProperties(flags.config));
    return std::move(flows.settings);
  }
  MirrorConfig checked;
  if (!flags.source.empty() && !flags.topics.empty()) SLIP_RETURN_IF_ERROR(ReadSourceFlags(flags, checked));
  std::vector<SettingInUse> settings;
  SLIP_RETURN_IF_ERROR(AppendFile("source", ListClientSettings(flags.source_config), settings));
  if (flags.mode != "link") {
    SLIP_RETURN_IF_ERROR(
        AppendFile("target", ListClientSettings(flags.target_config, &checked.produce_bytes), settings));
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
