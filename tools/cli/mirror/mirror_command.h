// `slipstream mirror`: copies topics from one cluster to another.
#pragma once

#include <absl/status/status.h>

#include "tools/cli/mirror/mirror_settings.h"

namespace slipstream {

absl::Status RunMirror(const MirrorFlags& flags, const BeginRun& begin);

}  // namespace slipstream
