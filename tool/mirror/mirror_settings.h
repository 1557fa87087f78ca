// The settings of `slipstream mirror` beside its flags: those from variables, and what `config mirror` shows.
#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "settings/properties.h"
#include "tool/mirror/mirror_flags.h"

namespace slipstream {

// Gives flags that are not on the command line the values of their variables, unless MirrorMaker's file says what to
// copy. Prints the warnings. Returns these flags as `config` shows them.
absl::StatusOr<std::vector<SettingInUse>> FillFromVariables(MirrorFlags& flags);

// Returns the settings in the files that these flags name. kInvalidArgument names what is wrong, and where.
absl::StatusOr<std::vector<SettingInUse>> ListSettings(MirrorFlags flags);

}  // namespace slipstream
