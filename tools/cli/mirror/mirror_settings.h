// The settings of `slipstream mirror`: from its flags, its file and variables.
#pragma once

#include <absl/status/statusor.h>

#include <string>
#include <vector>

#include "settings/client_settings.h"
#include "settings/properties.h"
#include "tools/cli/mirror/mirror_flags.h"
#include "tools/mirror/mirror_config.h"
#include "tools/mirror/settings/mirror_properties.h"

namespace slipstream {

// Reads how to connect. `brokers`: the value of --source or --target; "": the cluster's bootstrap.servers.
absl::Status ReadCluster(const std::string& brokers, const ClientOptions& options, MirroredCluster& cluster,
                         int32_t* request_bytes = nullptr);

// Reads the flows of the --config file, or else the one of the flags. A link's flow has no target yet. kInvalidArgument
// names what is wrong, and where.
absl::StatusOr<MirrorFlows> ReadFlows(const MirrorFlags& flags, const BeginRun& begin = nullptr);

// Returns the settings for `config mirror`.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const MirrorFlags& flags);

}  // namespace slipstream
