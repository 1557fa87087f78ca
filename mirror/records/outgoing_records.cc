#include "mirror/records/outgoing_records.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <utility>

#include "fetcher/client/aborted_batches.h"
#include "log/compression.h"
#include "log/control_record.h"
#include "log/record_batch.h"
#include "log/record_batch_writer.h"
#include "log/status.h"
#include "mirror/records/batch_joiner.h"
#include "mirror/records/joined_batches.h"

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
    response.has_holes = response.has_holes || LacksOffsets(batch, response.next_offset);
    response.next_offset = batch.next_offset();
    response.last_epoch = batch.partition_leader_epoch();
    SLIP_RETURN_IF_ERROR(CheckCrc(batch));
    if (batch.is_control() || is_aborted || batch.record_count() == 0) continue;
    SLIP_RETURN_IF_ERROR(visit(batch));
  }
  return CheckFetched(data.records.bytes, walker);
}

// Writes some records again, as one batch: those from offset `from` to before `to`. Its record count is 0 if there are
// none.
absl::StatusOr<OutgoingRecords> WriteSome(std::span<const RecordBatchView> batches, Offset from, Offset to,
                                          const OutgoingLimits& limits) {
  const auto compression =
      limits.without_compression ? Compression::kNone : static_cast<Compression>(batches.front().compression_code());
  size_t bytes = 0;
  for (const RecordBatchView& batch : batches) bytes += batch.bytes().size();
  std::vector<std::byte> joined_memory;
  joined_memory.reserve(bytes);
  RecordBatchWriter writer({.compression = compression}, std::move(joined_memory));
  std::vector<std::byte> storage;
  std::vector<RecordHeader> headers;
  SourceRuns runs;
  for (const RecordBatchView& batch : batches) {
    SLIP_RETURN_IF_ERROR(ForEachRecord(batch, from, storage, [&](const Record& record) {
      if (record.offset >= to || (limits.only_with_key && !record.key)) return;
      headers.clear();
      for (RecordHeaders left = record.headers; std::optional<RecordHeader> header = left.Next();)
        headers.push_back(*header);
      AddToRuns(runs, record.offset, 1);
      writer.Append({.timestamp = record.timestamp, .key = record.key, .value = record.value, .headers = headers});
    }));
  }
  const int32_t record_count = writer.record_count();
  if (record_count == 0)
    return absl::StatusOr<OutgoingRecords>(absl::in_place);  // a temporary makes g++ 12 warn wrongly
  SLIP_ASSIGN_OR_RETURN(std::vector<std::byte> joined, std::move(writer).Finish());
  const auto memory = std::make_shared<std::vector<std::byte>>(std::move(joined));
  return OutgoingRecords{*memory, memory, std::move(runs), to, record_count, {}};
}

class Preparation {
 public:
  Preparation(Offset fetch_offset, const std::shared_ptr<void>& frame, const OutgoingLimits& limits)
      : fetch_offset_(fetch_offset), frame_(frame), limits_(limits) {}

  absl::Status Add(const RecordBatchView& batch) {
    const bool is_unpacked = limits_.without_compression && batch.compression_code() != 0;
    if (is_unpacked || (batch.bytes().size() > limits_.batch_bytes_max && batch.record_count() > 1)) {
      SLIP_RETURN_IF_ERROR(Join());
      return AddPieces(batch, std::max(batch.base_offset(), fetch_offset_), batch.next_offset());
    }
    const bool joins = IsWorthJoining(batch) || !CanPass(batch);
    if (!joins || !FitsAfterOthers(batch)) SLIP_RETURN_IF_ERROR(Join());
    if (joins && batch.compression_code() == 0 && !limits_.only_with_key) return joiner_.Add(batch, fetch_offset_);
    if (joins) {
      rewritten_.push_back(batch);
      rewritten_bytes_ += batch.bytes().size();
    } else {
      Pass(batch);
    }
    return absl::OkStatus();
  }

  // Makes one batch of those that Add has collected.
  absl::Status Join() {
    if (joiner_.added_bytes() > 0) {
      OutgoingRecords joined = joiner_.Finish(frame_);
      if (joined.record_count > 0) result_.push_back(std::move(joined));
    }
    const std::vector<RecordBatchView> batches = std::exchange(rewritten_, {});
    rewritten_bytes_ = 0;
    if (batches.empty()) return absl::OkStatus();
    if (limits_.only_with_key) {
      SLIP_ASSIGN_OR_RETURN(OutgoingRecords keyed,
                            WriteSome(batches, fetch_offset_, batches.back().next_offset(), limits_));
      if (keyed.record_count > 0) result_.push_back(std::move(keyed));
      return absl::OkStatus();
    }
    SLIP_ASSIGN_OR_RETURN(std::vector<OutgoingRecords> joined, WriteJoined(batches, fetch_offset_));
    std::ranges::move(joined, std::back_inserter(result_));
    return absl::OkStatus();
  }

  std::vector<OutgoingRecords> TakeResult() { return std::move(result_); }

 private:
  bool CanPass(const RecordBatchView& batch) const {
    return batch.base_offset() >= fetch_offset_ && CanBeProduced(batch) && !limits_.only_with_key;
  }

  // Halves the records from offset `from` to before `to` until each piece fits.
  absl::Status AddPieces(const RecordBatchView& batch, Offset from, Offset to) {
    SLIP_ASSIGN_OR_RETURN(OutgoingRecords piece, WriteSome({&batch, 1}, from, to, limits_));
    const size_t bytes_max =
        std::min(limits_.batch_bytes_max, limits_.without_compression ? limits_.joined_bytes_max : SIZE_MAX);
    if (piece.batch.size() > bytes_max && piece.record_count > 1) {
      const Offset middle = from + (to - from) / 2;
      piece.memory = nullptr;
      SLIP_RETURN_IF_ERROR(AddPieces(batch, from, middle));
      return AddPieces(batch, middle, to);
    }
    if (piece.record_count > 0) result_.push_back(std::move(piece));
    return absl::OkStatus();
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
  Preparation preparation(fetch_offset, frame, limits);
  SLIP_RETURN_IF_ERROR(ForEachCopiedBatch(data, fetch_offset, response,
                                          [&](const RecordBatchView& batch) { return preparation.Add(batch); }));
  SLIP_RETURN_IF_ERROR(preparation.Join());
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
