#include "broker/partition/producer_sequence.h"

#include <algorithm>
#include <limits>

#include "log/base/check.h"
#include "log/base/status.h"
#include "log/segment/batch_header_reader.h"

namespace slipstream {
namespace {

constexpr int64_t kSequences = int64_t{1} << 31;  // they wrap

Offset FirstOffset(const ProducerBatch& batch) { return batch.last_offset + -int64_t{batch.offset_delta}; }

bool IsSame(RecordBatchView stored, RecordBatchView sent) {
  return stored.producer_id() == sent.producer_id() && stored.producer_epoch() == sent.producer_epoch() &&
         stored.base_sequence() == sent.base_sequence() && stored.last_sequence() == sent.last_sequence();
}

// How many records the producer has sent from the first of `batch` to the first of the oldest batch known; 0 when
// `batch` is not older than that.
int64_t RecordsBefore(const ProducerBatch& oldest, RecordBatchView batch) {
  const int64_t oldest_first = int64_t{oldest.last_sequence} - oldest.offset_delta;
  const int64_t records = (oldest_first - batch.base_sequence() + 2 * kSequences) % kSequences;
  return records < kSequences / 2 ? records : 0;
}

// Where the batch lies in the log, if it is there. Records of other producers may lie between the producer's own, so
// the search begins further back than the producer's own count says.
absl::StatusOr<std::optional<Offset>> FindStored(PartitionLog& log, const ProducerBatch& oldest,
                                                 RecordBatchView wanted) {
  constexpr int64_t kOthersPerRecord = 8, kLookBackMin = 10'000, kLookBackMax = 1'000'000;
  const int64_t records = RecordsBefore(oldest, wanted);
  if (records == 0 || records > kLookBackMax) return std::nullopt;
  const Offset end = FirstOffset(oldest);
  const int64_t look_back = std::clamp(records * kOthersPerRecord, kLookBackMin, kLookBackMax);
  Offset at = std::max(log.local_log_start_offset(), end + -look_back);
  while (at < end) {
    SLIP_ASSIGN_OR_RETURN(const LogSlice slice, log.Read(at, end, std::numeric_limits<uint64_t>::max()));
    if (slice.bytes == 0) break;
    BatchHeaderReader reader(*slice.file, slice.position, slice.position + slice.bytes);
    while (true) {
      SLIP_ASSIGN_OR_RETURN(const bool more, reader.Next());
      if (!more) break;
      if (IsSame(reader.header(), wanted)) return reader.header().base_offset();
      at = reader.header().next_offset();
    }
  }
  return std::nullopt;
}

}  // namespace

SequenceVerdict CheckSequence(const ProducerState* known, RecordBatchView batch) {
  SLIP_CHECK_GE(batch.producer_id(), 0);
  if (known == nullptr) return {};
  if (batch.producer_epoch() < known->epoch) return {.error = KafkaError::kInvalidProducerEpoch, .duplicate_of = {}};
  if (batch.producer_epoch() > known->epoch) {
    const bool starts_over = batch.base_sequence() == 0;
    return {.error = starts_over ? KafkaError::kNone : KafkaError::kOutOfOrderSequenceNumber, .duplicate_of = {}};
  }
  for (size_t i = 0; i < known->batch_count; ++i) {
    const ProducerBatch& stored = known->batches[i];
    if (stored.last_sequence == batch.last_sequence() && stored.offset_delta == batch.last_offset_delta())
      return {.error = KafkaError::kNone, .duplicate_of = FirstOffset(stored)};
  }
  const std::optional<ProducerBatch> last = known->last_batch();
  const int32_t expected = last ? AdvanceSequence(last->last_sequence, 1) : 0;
  if (batch.base_sequence() != expected) return {.error = KafkaError::kOutOfOrderSequenceNumber, .duplicate_of = {}};
  return {};
}

absl::StatusOr<SequenceVerdict> CheckSequence(PartitionLog& log, RecordBatchView batch) {
  const ProducerState* const known = log.producers().Find(batch.producer_id());
  const SequenceVerdict verdict = CheckSequence(known, batch);
  const bool may_be_older = verdict.error == KafkaError::kOutOfOrderSequenceNumber &&
                            batch.producer_epoch() == known->epoch && known->batch_count > 0 &&
                            known->batch_count < ProducerState::kBatchesMax;
  if (!may_be_older) return verdict;
  SLIP_ASSIGN_OR_RETURN(const std::optional<Offset> stored, FindStored(log, known->batches[0], batch));
  return stored ? SequenceVerdict{.error = KafkaError::kNone, .duplicate_of = stored} : verdict;
}

}  // namespace slipstream
