// The setting that mirror, backup, restore and verify share.
#pragma once

#include <cstdint>

#include "log/base/thread_load.h"
#include "settings/properties.h"

namespace slipstream {

// REQUIRES: `threads` outlives the table.
inline Setting& AddThreadsProperty(PropertyTable& table, int32_t& threads) {
  return table
      .AddInt32({"copy.threads", {1, 64, kThreadsAsNeeded}},
                "threads that move records; 0, the default: one, and more up to the CPU limit when they are busy",
                threads)
      .Flag("--threads");
}

}  // namespace slipstream
