// Gives copies the settings that their topics have at the source. Until the cut-over they have others.
#pragma once

#include <absl/status/status.h>

#include <map>
#include <string>
#include <vector>

#include "mirror/topics/copied_settings.h"
#include "session/admin/admin.h"

namespace slipstream {

// Returns what gives a copy the source's settings. Pure. Where the source's topic has a setting from its brokers, the
// copy gets the value of the target's, unless they would delete more.
std::vector<IncrementalAlterableConfig> SettingsAfterCutOver(const DescribedSettings& source,
                                                             const DescribedSettings& copy);

// `topics`: the source's names, by those at the target. An error names the first topic that keeps other settings.
asio::awaitable<absl::Status> GiveSourceSettings(Admin& source, Admin& target,
                                                 std::map<std::string, std::string> topics);

}  // namespace slipstream
