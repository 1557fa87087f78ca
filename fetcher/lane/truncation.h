// Computes where to truncate a log so that it agrees with the leader's (FT-14, KIP-101, KIP-279). Pure.
#pragma once

#include "log/base/offset.h"
#include "log/leader_epoch_cache.h"

namespace slipstream {

struct Truncation {
  Offset offset;
  // False: truncate, then ask again. Example: our log has epochs 1 (offsets 0 to 9) and 3 (10 to 19). Asked about epoch
  // 3, the leader names epoch 2, which we do not have. So truncate to offset 10, then ask about epoch 1.
  bool complete = true;
  bool operator==(const Truncation&) const = default;
};

// `leader`: the leader's largest epoch that is not above the last one in our log, and the offset where it ends. If the
// leader does not know the offset, it sends -1. Our log is then truncated to `high_watermark`, which is our own. Old
// leaders send the offset only, and the epoch is -1.
Truncation PlanTruncation(const EpochEndOffset& leader, const LeaderEpochCache& local, Offset high_watermark,
                          Offset log_end_offset);

}  // namespace slipstream
