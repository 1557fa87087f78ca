#include "tools/mirror/mirror_config.h"

#include <algorithm>

#include "log/base/machine_limits.h"

namespace slipstream {

void MirrorLimits::FitToProcess(size_t flows) {
  // The default takes less than half of a container.
  memory_bytes = chosen_memory_bytes > 0 ? chosen_memory_bytes : FitToMemory(memory_bytes, 2 * flows);
  buffer_bytes = std::min(FitToMemory(buffer_bytes, flows), memory_bytes / 2);
  constexpr int64_t kResponsesPerBuffer = 6;
  fetch_bytes = static_cast<int32_t>(std::min<int64_t>(fetch_bytes, buffer_bytes / kResponsesPerBuffer));
}

}  // namespace slipstream
