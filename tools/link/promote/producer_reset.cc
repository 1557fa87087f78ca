#include "tools/link/promote/producer_reset.h"

#include <utility>

#include "log/base/check.h"
#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

constexpr int32_t kResetBatches = ProducerState::kBatchesMax;

}  // namespace

bool IsResetProducer(const ProducerState& producer) {
  return producer.epoch == 0 && producer.coordinator_epoch <= 0 && producer.batch_count == kResetBatches &&
         producer.last_batch()->last_sequence == kSequenceOfReset;
}

Offset AppendProducerReset(int64_t id, const ProducerState& producer, Offset offset, std::vector<std::byte>& batches) {
  SLIP_CHECK(!producer.transaction_first_offset);
  BatchOptions options{.base_offset = offset, .producer_id = id, .producer_epoch = 0};
  const auto append = [&](const std::vector<std::byte>& batch) {
    batches.append_range(batch);
    options.base_offset = options.base_offset + 1;
  };

  // A leader refuses the markers of a coordinator with a lower epoch than the last marker's, and the transaction hangs.
  if (producer.coordinator_epoch > 0)
    append(BuildEndTransactionMarker(options, ControlType::kAbort, /*coordinator_epoch=*/0, producer.last_timestamp));

  // They have no timestamp, so the brokers drop the producer at their next check, and retention is not delayed.
  for (int32_t left = kResetBatches - 1; left >= 0; --left) {
    options.base_sequence = kSequenceOfReset - left;
    RecordBatchWriter writer(options);
    writer.SkipTo(1);
    append(std::move(writer).Finish().value());
  }
  return options.base_offset;
}

}  // namespace slipstream
