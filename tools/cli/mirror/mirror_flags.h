// The command lines of `slipstream mirror` and `slipstream mirror promote`.
#pragma once

#include <CLI/App.hpp>
#include <string>
#include <vector>

#include "tools/mirror/settings/mirror_properties.h"

namespace slipstream {

// The flags that say where the settings and the clusters are. All others are declared in
// tools/mirror/settings/flow_properties.cc.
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

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags);
void AddMirrorFlags(CLI::App& command, MirrorFlags& flags);

}  // namespace slipstream
