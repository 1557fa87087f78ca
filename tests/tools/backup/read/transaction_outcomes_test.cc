#include "tools/backup/read/transaction_outcomes.h"

#include <gtest/gtest.h>

#include "tests/support/batches.h"

namespace slipstream {
namespace {

// Other readers may use the same download, so the marker must stay as it is stored.
TEST(TransactionOutcomesTest, ACommitAfterAHoleAbortsWithoutChangingBytes) {
  for (const bool has_hole : {false, true}) {
    RestorePlan plan;
    auto& [name, planned] = *plan.partitions.try_emplace({"t", 0}).first;
    planned.mark = {.lineage = {}, .start = Offset{0}, .end = Offset{5}, .earlier_end = Offset{5}};
    if (has_hole) planned.mark.gaps = {{Offset{2}, Offset{4}}};
    planned.ranges.Add({.partition = &name, .from = Offset{0}, .end = Offset{2}});
    planned.ranges.Add({.partition = &name, .from = Offset{2}, .end = Offset{5}});
    const std::vector<std::vector<std::byte>> stored = {
        MakeBatch({.record_count = 2, .producer_id = 7, .producer_epoch = 0, .transactional = true}),
        MakeBatch({.base_offset = 4, .producer_id = 7, .producer_epoch = 0, .transactional = true, .control_type = 1})};
    std::vector<std::vector<std::byte>> read = stored;
    const TransactionLedger ledger;
    TransactionOutcomes outcomes(plan, name, ledger);
    for (size_t i = 0; i < read.size(); ++i)
      ASSERT_TRUE(outcomes.Take({planned.ranges.From(i).range(), read[i], nullptr, 0, {}}).ok());
    EXPECT_EQ(outcomes.AbortedWithin(Offset{0}, Offset{5}).size(), has_hole ? 1U : 0U);
    EXPECT_EQ(read, stored);
  }
}

}  // namespace
}  // namespace slipstream
