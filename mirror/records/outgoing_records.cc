#include "mirror/records/outgoing_records.h"

#include <absl/strings/str_cat.h>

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

namespace slipstream {
namespace {

constexpr size_t kSmallBatchBytes = 16 << 10;    // batches below this size are joined,
constexpr size_t kSmallWaitingBytes = 64 << 10;  // and these if they wait, which costs less than a round trip

// A Kafka broker needs a fifth less CPU time for batches of 500 KB than for the same records in batches of 100 KB. But
// joining costs time for each record, and lengthens it by about 3 bytes. For a few records the header makes that room.
bool IsWorthJoining(const RecordBatchView& batch) {
  constexpr int32_t kFewRecords = 16;
  const size_t bytes = batch.bytes().size();
  if (bytes < kSmallBatchBytes) return true;
  return batch.compression_code() == 0 && batch.record_count() <= kFewRecords && bytes <= kJoinedBytesMax / 2;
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

// Writes the records from offset `from` on again, as one batch. Its record count is 0 if there are none.
absl::StatusOr<OutgoingRecords> WriteTogether(const std::vector<RecordBatchView>& batches, Compression compression,
                                              Offset from, bool only_with_key = false) {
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
      if (only_with_key && !record.key) return;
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
  return OutgoingRecords{*memory, memory, std::move(runs), batches.back().next_offset(), record_count, {}};
}

class Preparation {
 public:
  Preparation(Offset fetch_offset, const std::shared_ptr<void>& frame, const OutgoingLimits& limits)
      : fetch_offset_(fetch_offset), frame_(frame), limits_(limits) {}

  absl::Status Add(const RecordBatchView& batch) {
    const bool can_pass = CanPass(batch);
    const bool joins = IsWorthJoining(batch) || !can_pass;
    if (!joins || !FitsBehindOthers(batch)) SLIP_RETURN_IF_ERROR(Join());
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
    if (batches.size() == 1 && CanPass(batches.front())) {
      Pass(batches.front());
      return absl::OkStatus();
    }
    const auto compression = static_cast<Compression>(batches.front().compression_code());
    SLIP_ASSIGN_OR_RETURN(OutgoingRecords joined,
                          WriteTogether(batches, compression, fetch_offset_, limits_.only_with_key));
    if (joined.record_count > 0) result_.push_back(std::move(joined));
    return absl::OkStatus();
  }

  std::vector<OutgoingRecords> TakeResult() { return std::move(result_); }

 private:
  bool CanPass(const RecordBatchView& batch) const {
    return batch.base_offset() >= fetch_offset_ && CanBeProduced(batch) && !limits_.only_with_key;
  }

  bool FitsBehindOthers(const RecordBatchView& batch) const {
    const size_t others_bytes = joiner_.added_bytes() + rewritten_bytes_;
    const int8_t others_code = rewritten_.empty() ? int8_t{0} : rewritten_.front().compression_code();
    return others_bytes == 0 ||
           (others_code == batch.compression_code() && others_bytes + batch.bytes().size() <= limits_.joined_bytes_max);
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

// Makes one batch of several. They may lie anywhere, so they are copied.
absl::StatusOr<OutgoingRecords> JoinCopies(std::span<const OutgoingRecords> batches) {
  const auto memory = std::make_shared<std::vector<std::byte>>();
  size_t bytes = 0;
  for (const OutgoingRecords& each : batches) bytes += each.batch.size();
  memory->reserve(bytes);
  std::vector<RecordBatchView> copies;
  auto compression = Compression::kNone;
  for (const OutgoingRecords& each : batches) {
    const size_t at = memory->size();
    memory->insert(memory->end(), each.batch.begin(), each.batch.end());
    copies.emplace_back(ByteSpan(*memory).subspan(at));
    if (const int8_t code = copies.back().compression_code(); code != 0) compression = static_cast<Compression>(code);
  }
  OutgoingRecords joined;
  if (compression != Compression::kNone) {
    SLIP_ASSIGN_OR_RETURN(joined, WriteTogether(copies, compression, Offset{0}));
  } else {
    BatchJoiner joiner;
    for (const RecordBatchView& copy : copies) SLIP_RETURN_IF_ERROR(joiner.Add(copy, Offset{0}));
    joined = joiner.Finish(memory);
  }
  joined.source_runs.clear();  // the headers do not show where there were holes
  for (const OutgoingRecords& each : batches)
    for (const SourceRun& run : each.source_runs) AddToRuns(joined.source_runs, run.first, run.count);
  joined.source_next = batches.back().source_next;
  joined.source_epoch = batches.back().source_epoch;
  return joined;
}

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

std::vector<OutgoingRecords> JoinWaiting(std::vector<OutgoingRecords> batches, size_t joined_bytes_max) {
  std::vector<OutgoingRecords> result;
  for (size_t begin = 0, end = 0; begin < batches.size(); begin = end) {
    size_t bytes = 0;
    int8_t code = 0;  // batches that are not compressed may join those that are
    for (end = begin; end < batches.size(); ++end) {
      const std::span<const std::byte> next = batches[end].batch;
      const int8_t next_code = RecordBatchView(next).compression_code();
      if (next.size() >= kSmallWaitingBytes || bytes + next.size() > joined_bytes_max ||
          (code != 0 && next_code != 0 && next_code != code))
        break;
      bytes += next.size();
      code = std::max(code, next_code);
    }
    end = std::max(end, begin + 1);
    const std::span<OutgoingRecords> group(&batches[begin], end - begin);
    if (group.size() > 1) {
      absl::StatusOr<OutgoingRecords> joined = JoinCopies(group);
      if (joined.ok() && joined->batch.size() <= joined_bytes_max) {
        result.push_back(*std::move(joined));
        continue;
      }
    }
    // Alone, too large together, or unreadable: that is for the consumers to find out, as at the source.
    std::ranges::move(group, std::back_inserter(result));
  }
  return result;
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
