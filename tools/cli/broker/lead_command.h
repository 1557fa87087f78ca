// `slipstream lead`'s command line.
#pragma once

#include <absl/status/statusor.h>

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "settings/properties.h"
#include "tools/cli/broker/lead.h"

namespace slipstream {

struct LeadFlags {
  LeadOptions options;
  std::string listen = "127.0.0.1:9092";
  std::string advertise;  // empty: not given
  std::vector<std::string> generate, cut, properties;
  std::string config;  // a properties file
  std::string join;    // HOST:PORT; empty: not given
  std::optional<int32_t> segment_bytes;
};

void AddLeadFlags(CLI::App& command, LeadFlags& flags);
std::vector<SettingDescription> DescribeLeadSettings();  // for docs/reference/settings.md
// Returns the properties, and where they are from.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const LeadFlags& flags);
absl::Status RunLead(const LeadFlags& flags);

}  // namespace slipstream
