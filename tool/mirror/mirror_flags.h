// The flags of `slipstream mirror`.
#pragma once

#include <absl/status/statusor.h>

#include <CLI/App.hpp>

#include <string>
#include <vector>

#include "mirror/mirror_config.h"
#include "settings/client_settings.h"

namespace slipstream {

struct MirrorFlags {
  std::string mode = "produce";              // or "link"
  std::string config;                        // MirrorMaker's file; then no other flag says what to copy
  std::string source, target;                // HOST:PORT lists
  std::string source_config, target_config;  // files that say how to connect
  std::vector<std::string> properties;       // KEY=VALUE, which win over these
  std::vector<std::string> topics, exclude, groups, renames;
  std::string topic_prefix, group_id;
  std::string throttle;  // "" or bytes per second
  std::string until;     // "" or "caught-up"
  std::string timeout;   // of that; "": none
  std::vector<std::string> accept_keys, repair_keys;
  std::vector<std::string> on_gap, follow_deletes;
  std::vector<std::string> start_at, topic_configs;
  std::string uncopied_dir;      // "": see UncopiedDir
  std::string format = "human";  // or "json"
  std::string http;              // "" or HOST:PORT of the status page
  int replication_factor = -1;
  bool acls = false;
  bool dry_run = false;
  bool failback = false;
};

// Of `slipstream mirror promote`.
struct PromoteFlags {
  std::string target_config;
  std::vector<std::string> topics;  // none: all
  bool dry_run = false, without_source = false;
};

absl::StatusOr<std::vector<StartAt>> ReadStartFlags(const MirrorFlags& flags);
// Returns where records are kept that were never copied: as the flag says, else `uncopied` in the service's state
// directory, else in the working directory.
std::string UncopiedDir(const MirrorFlags& flags);
absl::Status ReadThrottle(const MirrorFlags& flags, MirrorConfig& config);

// Reads how to connect. `brokers`: the value of --source or --target; "": the cluster's bootstrap.servers.
absl::Status ReadCluster(const std::string& brokers, const ClientOptions& options, MirroredCluster& cluster,
                         int32_t* request_bytes = nullptr);

void AddPromoteFlags(CLI::App& command, PromoteFlags& flags);
void AddMirrorFlags(CLI::App& command, MirrorFlags& flags);
// Reads what is copied from where, but nothing about the target. An error names the flag.
absl::Status ReadSourceFlags(const MirrorFlags& flags, MirrorConfig& config);
// Reads the target too.
absl::Status ReadMirrorFlags(const MirrorFlags& flags, MirrorConfig& config);
// Reduces the buffers of one of this many flows, if the process has a low memory limit.
void FitBuffersToMemory(MirrorConfig& config, size_t flows);

// Reads --on-gap, --follow-deletes, --accept-keys and --repair-keys, which hold with and without a file.
absl::Status ReadLossFlags(const MirrorFlags& flags, MirrorConfig& config);

}  // namespace slipstream
