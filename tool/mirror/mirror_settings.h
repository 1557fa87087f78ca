// What `slipstream config mirror` shows.
#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "settings/properties.h"
#include "tool/mirror/mirror_flags.h"

namespace slipstream {

// Returns the settings that these flags and their files amount to. kInvalidArgument names what is wrong, and where.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(const MirrorFlags& flags);

}  // namespace slipstream
