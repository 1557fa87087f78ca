// Compaction of one real log.
#pragma once

#include <gtest/gtest.h>
#include <utility>
#include <vector>

#include "log/producer_snapshot.h"
#include "tests/support/compacted_log.h"
#include "tests/support/snapshot_files.h"

namespace slipstream {

class CompactionTest : public testing::Test {
 protected:
  void SetUp() override { t_.Open(); }

  // A round that was planned, step by step.
  Compaction Planned() {
    auto plan = t_.log().PlanCompaction(Timestamp{t_.now});
    SLIP_CHECK(plan.ok() && plan->has_value());
    return Compaction(**std::move(plan), t_.limits);
  }
  absl::StatusOr<bool> Step(Compaction& compaction) {
    return t_.log().TakeCompacted(compaction, compaction.CleanNext());
  }
  std::vector<Offset> Snapshots() { return *ListProducerSnapshots(SystemFileIo(), t_.directory()); }

  CompactedLog t_;
  const StoredPath directory_{t_.directory()};
};

}  // namespace slipstream
