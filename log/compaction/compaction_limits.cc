#include "log/compaction/compaction_limits.h"

#include <absl/strings/str_cat.h>

#include "log/base/status.h"
#include "log/log_bounds.h"

namespace slipstream {

absl::Status CompactionLimits::Validate() const {
  SLIP_RETURN_IF_ERROR(bounded::kLogCleanerDedupeBufferSize.Check(dedupe_buffer_bytes));
  SLIP_RETURN_IF_ERROR(bounded::kLogCleanerBackoffMs.Check(backoff.count()));
  if (load_factor > 0 && load_factor < 1) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("log.cleaner.io.buffer.load.factor is ", load_factor, ", must be above 0 and below 1"));
}

}  // namespace slipstream
