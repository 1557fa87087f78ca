// `slipstream join`: a broker in a KRaft cluster of Apache Kafka.
#pragma once

#include <absl/status/status.h>

#include <CLI/App.hpp>

#include <string>
#include <vector>

#include "settings/properties.h"

namespace slipstream {

struct JoinFlags {
  std::string config;  // the properties file of a Kafka broker
  std::vector<std::string> properties;
  std::string mode = "standby";
  std::string http;  // "" or HOST:PORT of the status page
};

void AddJoinFlags(CLI::App& command, JoinFlags& flags);
std::string JoinPropertiesHelp();
std::vector<SettingDescription> DescribeJoinSettings();  // for docs/reference/settings.md
// Runs until SIGINT or SIGTERM, then hands over and closes the logs cleanly. Prints "joined cluster ..." on stdout once
// this broker takes part.
absl::Status RunJoin(const JoinFlags& flags);

}  // namespace slipstream
