// The properties of a client, read by the names in SecuritySettings.
#pragma once

#include <absl/status/status.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "session/security/security_config.h"

namespace slipstream {

absl::Status WrongSetting(const auto&... what) { return absl::InvalidArgumentError(absl::StrCat(what...)); }

class SecurityProperties {
 public:
  explicit SecurityProperties(const std::map<std::string, std::string>& properties) : properties_(properties) {}

  // Returns the value, also of an alias; nullopt: not set. REQUIRES: SecuritySettings has this name.
  std::optional<absl::string_view> Find(absl::string_view name) const {
    const SecuritySetting& setting = *std::ranges::find(SecuritySettings(), name, &SecuritySetting::name);
    if (const auto found = properties_.find(std::string(name)); found != properties_.end()) return found->second;
    for (const absl::string_view alias : absl::StrSplit(setting.aliases, ' ', absl::SkipEmpty()))
      if (const auto found = properties_.find(std::string(alias)); found != properties_.end()) return found->second;
    return std::nullopt;
  }
  std::string Text(absl::string_view name) const { return std::string(Find(name).value_or("")); }
  Secret Hidden(absl::string_view name) const { return Secret(Find(name).value_or("")); }

 private:
  const std::map<std::string, std::string>& properties_;
};

}  // namespace slipstream
