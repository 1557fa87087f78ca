// What a mirror and `doctor` say about exclusions that the user may not expect. Pure.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "session/client/cluster_metadata.h"
#include "tools/mirror/mirror_config.h"

namespace slipstream {

// Sentences by their subject, which stays the same when further names appear.
using SelectionWarnings = std::map<std::string, std::string>;

// Warns of terms whose groups are all excluded, of dots that match other characters, and of groups that the default of
// groups.exclude leaves out.
SelectionWarnings ExplainGroupSelection(const MirrorConfig& config, const std::vector<std::string>& groups);
// Warns of topics that the default of topics.exclude leaves out.
SelectionWarnings ExplainDefaultTopicExclusions(const MirrorConfig& config, const ClusterMetadata& source);

}  // namespace slipstream
