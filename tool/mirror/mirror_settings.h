// The settings of `slipstream mirror`: from its flags, its file and variables.
#pragma once

#include <absl/status/statusor.h>

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "mirror/mirror_config.h"
#include "settings/client_settings.h"
#include "settings/mirror/mirror_properties.h"
#include "settings/properties.h"

namespace slipstream {

// The flags that say where the settings and the clusters are. All others are declared in
// settings/mirror/flow_properties.cc.
struct MirrorFlags : MirrorOverrides {
  std::string mode = "produce";  // or "link"
  bool failback = false;
  std::string config;                        // MirrorMaker's file; then no flag names a cluster
  std::string source, target;                // HOST:PORT lists
  std::string source_config, target_config;  // files that say how to connect
  std::vector<std::string> properties;       // KEY=VALUE, which win over these
};

// Of `slipstream mirror promote`.
struct PromoteFlags {
  std::string target_config;
  std::vector<std::string> topics;   // none: all
  std::vector<std::string> excused;  // items of the audit
  bool dry_run = false, without_source = false;
};

// Reads how to connect. `brokers`: the value of --source or --target; "": the cluster's bootstrap.servers.
absl::Status ReadCluster(const std::string& brokers, const ClientOptions& options, MirroredCluster& cluster,
                         int32_t* request_bytes = nullptr);

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags);
void AddMirrorFlags(CLI::App& command, MirrorFlags& flags);

// Reads the flows of the --config file, or else the one of the flags. A link's flow has no target yet. kInvalidArgument
// names what is wrong, and where.
absl::StatusOr<MirrorFlows> ReadFlows(const MirrorFlags& flags, const BeginRun& begin = nullptr);

// Returns the settings for `config mirror`.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const MirrorFlags& flags);

}  // namespace slipstream
