// Lets copies keep the names that they got from a release that ignored source.cluster.alias.
#pragma once

#include <optional>
#include <string>

#include "mirror/mirror_config.h"
#include "session/cluster_metadata.h"

namespace slipstream {

// Changes `config` to the names without the alias if the target has a copy with such a name, and then returns a warning
// for the user. Only the first call decides.
std::optional<std::string> KeepNamesOfCopies(const ClusterMetadata& source, const ClusterMetadata& target,
                                             MirrorConfig& config);

}  // namespace slipstream
