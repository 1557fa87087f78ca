#include "tools/restore/cluster/append_count.h"

#include <gtest/gtest.h>

#include <vector>

#include "log/base/trouble.h"
#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

constexpr int64_t kAppendingProducer = 5;

// It has two records.
std::vector<std::byte> BatchAtTarget(int64_t offset, const ProducerStamp& by) {
  RecordBatchWriter writer({.base_offset = Offset{offset},
                            .producer_id = by.producer_id,
                            .producer_epoch = by.producer_epoch,
                            .base_sequence = by.base_sequence});
  writer.Append({Timestamp{1}});
  writer.Append({Timestamp{1}});
  return *std::move(writer).Finish();
}

// The log starts at offset 100.
absl::StatusOr<AppendCount> CountBatchesAtTarget(const std::vector<ProducerStamp>& batches) {
  AppendCount count;
  count.producer = {kAppendingProducer, 0, 0};
  int64_t offset = 100;
  for (const ProducerStamp& by : batches) {
    const std::vector<std::byte> batch = BatchAtTarget(offset, by);
    if (absl::Status taken = count.Take(RecordBatchView(batch)); !taken.ok()) return taken;
    offset += 2;
  }
  return count;
}

TEST(AppendCount, CountsOnlyItsProducerThroughAllEpochs) {
  const absl::StatusOr<AppendCount> count = CountBatchesAtTarget(
      {{}, {kAppendingProducer, 0, 0}, {6, 0, 2}, {kAppendingProducer, 0, 2}, {kAppendingProducer, 1, 0}, {}});
  ASSERT_TRUE(count.ok()) << count.status();
  EXPECT_EQ(count->records, 6);
  EXPECT_EQ(count->epoch_start, 4);
  EXPECT_EQ(count->first_batch, Offset{102});
  EXPECT_EQ(count->counted_to, Offset{110});
  const auto ends_with = [&](int64_t offset, const ProducerStamp& by) {
    const std::vector<std::byte> batch = BatchAtTarget(offset, by);
    return count->EndsWith(RecordBatchView(batch));
  };
  EXPECT_TRUE(ends_with(108, {kAppendingProducer, 1, 0}));
  EXPECT_FALSE(ends_with(108, {kAppendingProducer, 1, 2}));
  EXPECT_FALSE(ends_with(108, {6, 1, 0}));
  EXPECT_FALSE(ends_with(109, {kAppendingProducer, 1, 0}));
}

// A leader that has forgotten a producer takes any sequence.
TEST(AppendCount, AMissingOrDuplicatedBatchIsFinal) {
  const ProducerStamp first{kAppendingProducer, 0, 0};
  const std::vector<std::vector<ProducerStamp>> logs = {{{kAppendingProducer, 0, 2}},
                                                        {first, {}, first},
                                                        {first, {kAppendingProducer, 0, 4}},
                                                        {first, {kAppendingProducer, 1, 2}},
                                                        {{kAppendingProducer, 1, 0}, {kAppendingProducer, 0, 2}}};
  for (const std::vector<ProducerStamp>& log : logs)
    EXPECT_EQ(TroubleOf(CountBatchesAtTarget(log).status()), TroubleKind::kDiverged);
}

}  // namespace
}  // namespace slipstream
