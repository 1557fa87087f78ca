// `slipstream mirror`: copies topics from one cluster to another.
#pragma once

#include <absl/status/status.h>

#include "settings/mirror/mirror_properties.h"
#include "tool/mirror/mirror_flags.h"

namespace slipstream {

// Reads the flows of the --config file, or else the one of the flags.
absl::StatusOr<MirrorFlows> ReadFlows(const MirrorFlags& flags);
absl::Status RunMirror(MirrorFlags flags);

}  // namespace slipstream
