#include "tools/mirror/records/outgoing_records.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "fetcher/client/aborted_batches.h"
#include "log/base/status.h"
#include "log/record/control_record.h"
#include "log/record/record_batch.h"
#include "tools/mirror/records/batch_joiner.h"
#include "tools/mirror/records/joined_batches.h"

namespace slipstream {
namespace {

constexpr size_t kSmallBatchBytes = 16 << 10;
constexpr size_t kPreparedBytesMax = 512 << 10;  // of the batches to join; more outgrow the processor's cache

// A Kafka broker needs a fifth less CPU time for batches of 500 KB than for the same records in batches of 100 KB. But
// joining costs time for each record, and lengthens it by about 3 bytes. For a few records the header makes that room.
bool IsWorthJoining(const RecordBatchView& batch) {
  constexpr int32_t kFewRecords = 16;
  const size_t bytes = batch.bytes().size();
  if (batch.compression_code() != 0) return false;
  return bytes < kSmallBatchBytes || (batch.record_count() <= kFewRecords && bytes <= kPreparedBytesMax / 2);
}

// Calls `visit` for each batch with records to copy. `visit` returns a Status.
// Sets all of `response` but its batches. Its epoch becomes that of the last batch, copied or not: a marker may begin a
// leader epoch.
absl::Status ForEachCopiedBatch(const PartitionData& data, Offset fetch_offset, OutgoingResponse& response,
                                const std::function<absl::Status(const RecordBatchView&)>& visit) {
  AbortedBatches aborted(data);
  BatchWalker walker(data.records.bytes);
  response.next_offset = fetch_offset;
  while (walker.Next()) {
    const RecordBatchView batch = walker.batch();
    const bool is_aborted = aborted.Contains(batch);
    if (batch.next_offset() <= fetch_offset) continue;
    response.has_holes = response.has_holes || ShowsRemovedRecords(batch, response.next_offset);
    response.next_offset = batch.next_offset();
    response.last_epoch = batch.partition_leader_epoch();
    SLIP_RETURN_IF_ERROR(CheckCrc(batch));
    if (batch.is_control() || is_aborted || batch.record_count() == 0) continue;
    SLIP_RETURN_IF_ERROR(visit(batch));
  }
  return CheckFetched(data.records.bytes, walker);
}

class Preparation {
 public:
  Preparation(Offset fetch_offset, LeaderEpoch previous_epoch, const std::shared_ptr<void>& frame,
              const OutgoingLimits& limits)
      : fetch_offset_(fetch_offset), previous_epoch_(previous_epoch), frame_(frame), limits_(limits) {}

  absl::Status Add(const RecordBatchView& batch) {
    const bool is_unpacked = limits_.without_compression && batch.compression_code() != 0;
    const bool is_split = batch.bytes().size() > limits_.batch_bytes_max && batch.record_count() > 1;
    const bool joins = is_unpacked || is_split || IsWorthJoining(batch) || !CanPass(batch);
    if (!joins || is_split || !FitsAfterOthers(batch)) Join();
    if (!joins) {
      Pass(batch);
    } else if (batch.compression_code() == 0 && !limits_.only_with_key && !is_split) {
      return joiner_.Add(batch, fetch_offset_);
    } else {
      rewritten_.push_back(batch);
      rewritten_bytes_ += batch.bytes().size();
      if (is_split) Join();
    }
    return absl::OkStatus();
  }

  // Makes one entry of the batches that Add has collected.
  void Join() {
    if (joiner_.added_bytes() > 0) {
      OutgoingRecords joined = joiner_.Finish(frame_);
      if (joined.record_count > 0) result_.push_back(std::move(joined));
    }
    if (rewritten_.empty()) return;
    const auto rewrite = std::make_shared<Rewrite>();
    rewrite->batches = std::exchange(rewritten_, {});
    rewrite->bytes = std::exchange(rewritten_bytes_, 0);
    rewrite->from = fetch_offset_;
    rewrite->limits = limits_;
    // Epochs only grow, so if the last batch has that of the one before the response, all have it.
    if (rewrite->batches.back().partition_leader_epoch() == previous_epoch_) rewrite->epoch = previous_epoch_;
    OutgoingRecords& records = result_.emplace_back();
    records.memory = frame_;
    records.source_next = rewrite->batches.back().next_offset();
    records.rewrite = rewrite;
  }

  std::vector<OutgoingRecords> TakeResult() { return std::move(result_); }

 private:
  bool CanPass(const RecordBatchView& batch) const {
    return batch.base_offset() >= fetch_offset_ && CanBeProduced(batch) && !limits_.only_with_key;
  }

  bool FitsAfterOthers(const RecordBatchView& batch) const {
    const size_t others_bytes = joiner_.added_bytes() + rewritten_bytes_;
    const int8_t others_code = rewritten_.empty() ? int8_t{0} : rewritten_.front().compression_code();
    return others_bytes == 0 || (others_code == batch.compression_code() &&
                                 others_bytes + batch.bytes().size() <=
                                     std::min(JoinableBytesOf(limits_.joined_bytes_max), kPreparedBytesMax));
  }

  void Pass(const RecordBatchView& batch) {
    // The frame is ours: nobody else reads it.
    const std::span<std::byte> bytes(const_cast<std::byte*>(batch.bytes().data()), batch.bytes().size());
    constexpr int16_t kSourceAttributes = BatchAttribute::kTransactional | BatchAttribute::kDeleteHorizon;
    OutgoingRecords outgoing{
        bytes, frame_, {{batch.base_offset(), batch.record_count()}}, batch.next_offset(), batch.record_count(), {}};
    if ((batch.attributes() & kSourceAttributes) != 0) StampProducer(bytes, {}, kSourceAttributes);
    result_.push_back(std::move(outgoing));
  }

  Offset fetch_offset_;
  LeaderEpoch previous_epoch_;
  const std::shared_ptr<void>& frame_;
  const OutgoingLimits limits_;
  BatchJoiner joiner_;                      // of batches that are not compressed
  std::vector<RecordBatchView> rewritten_;  // to be written again, as one; either this or the joiner is empty
  size_t rewritten_bytes_ = 0;
  std::vector<OutgoingRecords> result_;
};

}  // namespace

absl::StatusOr<OutgoingResponse> PrepareRecords(const PartitionData& data, Offset fetch_offset,
                                                LeaderEpoch previous_epoch, const std::shared_ptr<void>& frame,
                                                const OutgoingLimits& limits) {
  OutgoingResponse response;
  response.last_epoch = previous_epoch;
  Preparation preparation(fetch_offset, previous_epoch, frame, limits);
  SLIP_RETURN_IF_ERROR(ForEachCopiedBatch(data, fetch_offset, response,
                                          [&](const RecordBatchView& batch) { return preparation.Add(batch); }));
  preparation.Join();
  response.batches = preparation.TakeResult();
  // Epochs only grow, so if the last batch has that of the one before the response, all have it.
  for (OutgoingRecords& records : response.batches)
    if (response.last_epoch == previous_epoch || records.source_next == response.next_offset)
      records.source_epoch = response.last_epoch;
  return response;
}

absl::Status ForEachCopiedRecord(const PartitionData& data, Offset fetch_offset,
                                 const std::function<void(const Record&)>& visit) {
  OutgoingResponse response;
  std::vector<std::byte> storage;
  return ForEachCopiedBatch(data, fetch_offset, response, [&](const RecordBatchView& batch) {
    return ForEachRecord(batch, fetch_offset, storage, visit);
  });
}

}  // namespace slipstream
