// The flags of `slipstream mirror`.
#pragma once

#include <absl/status/statusor.h>

#include <CLI/App.hpp>

#include <string>
#include <vector>

#include "mirror/mirror_config.h"
#include "settings/client_settings.h"
#include "settings/mirror/mirror_properties.h"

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
// Reduces the buffers of one of this many flows, if the process has a low memory limit.
void FitBuffersToMemory(MirrorConfig& config, size_t flows);

}  // namespace slipstream
