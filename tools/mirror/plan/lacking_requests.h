// Which command needs which request, beyond those without which no record can be read. Pure.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <vector>

#include "session/wire/api_key.h"
#include "tools/mirror/plan/finding.h"

namespace slipstream {

enum class ClusterUse : uint8_t {
  kAny,  // the source of follow, and perhaps more
  kMirrorSource,
  kMirrorTarget,
};

// Returns a finding for each request that the cluster lacks. `offers`: true if it has this version or a later one.
std::vector<Finding> FindLackingRequests(ClusterUse use, absl::FunctionRef<bool(ApiKey, int16_t)> offers);

}  // namespace slipstream
