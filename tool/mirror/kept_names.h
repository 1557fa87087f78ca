// Lets copies keep the names that they got from a release that ignored source.cluster.alias.
#pragma once

#include <absl/status/status.h>

#include "settings/mirror/mirror_properties.h"

namespace slipstream {

// Asks both clusters of each flow with an alias for their topics. If the target has a copy under its name without the
// alias, the flow keeps such names, and a warning is printed. Blocks. An error has its exit code.
absl::Status KeepNamesOfCopies(MirrorFlows& flows);

}  // namespace slipstream
