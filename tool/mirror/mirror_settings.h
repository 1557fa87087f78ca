// What `slipstream config mirror` shows.
#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "settings/properties.h"
#include "tool/mirror/mirror_flags.h"

namespace slipstream {

// Returns the settings in the files that these flags name. kInvalidArgument names what is wrong, and where.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const MirrorFlags& flags);

}  // namespace slipstream
