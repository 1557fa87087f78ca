#include "fetcher/client/same_topic.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "fetcher/client/committed_batches.h"
#include "log/base/status.h"

namespace slipstream {
namespace {

std::optional<LastRecord> LastRecordBelow(const RecordBatchView& batch, Offset end) {
  std::optional<Record> last;
  std::vector<std::byte> storage;
  const absl::Status read = ForEachRecord(batch, Offset{0}, storage, [&](const Record& record) {
    if (record.offset < end) last = record;
  });
  if (!read.ok() || !last || !batch.CrcValid()) return std::nullopt;
  return LastRecord{last->offset, RecordFingerprint::Of(*last), batch.has_log_append_time()};
}

}  // namespace

std::optional<LastRecord> LastRecordOf(const RecordBatchView& batch) {
  return LastRecordBelow(batch, batch.next_offset());
}

Sameness CompareAtOffset(const LastRecord& copy, const RecordBatchView& source) {
  if (copy.offset < source.base_offset() || copy.offset > source.last_offset()) return Sameness::kUnproved;
  const std::optional<LastRecord> there = LastRecordBelow(source, copy.offset + 1);
  if (!there || there->offset != copy.offset) return Sameness::kUnproved;
  return there->print == copy.print ? Sameness::kSame : Sameness::kDifferent;
}

asio::awaitable<absl::StatusOr<std::optional<LastRecord>>> ReadLastCommitted(PartitionReader& reader,
                                                                             TopicPartition partition, Offset end) {
  SLIP_CO_ASSIGN_OR_RETURN(const Offset start, co_await reader.StartOf(partition));
  // Markers and aborted records may follow it, so each step looks further back.
  constexpr int64_t kStep = 32, kBackMax = int64_t{1} << 20;
  for (int64_t back = 1; end > start && back <= kBackMax; back *= kStep) {
    const Offset from = std::max(start, end + -back);
    CommittedBatches batches(reader, partition, from, back == 1 ? 1 : kFirstReadBytes);
    std::optional<LastRecord> last;
    bool is_decided = false;
    for (Offset at = from; at < end;) {
      SLIP_CO_ASSIGN_OR_RETURN(const CommittedBatch* const batch, co_await batches.Next());
      if (batch == nullptr || batch->view.base_offset() >= end) co_return std::nullopt;
      const bool follows_hole = batch->view.base_offset() > at;
      at = std::min(end, batch->view.next_offset());
      if (!batch->is_visible && !follows_hole) continue;
      is_decided = true;
      last = batch->is_visible ? LastRecordBelow(batch->view, end) : std::nullopt;
      if (last && last->offset + 1 < at) last = std::nullopt;
    }
    if (is_decided) co_return last;
    end = from;
  }
  co_return std::nullopt;
}

Sameness CompareContents(const std::optional<LastRecord>& copy, const std::optional<LastRecord>& source) {
  if (!copy || !source) return Sameness::kUnproved;
  RecordFingerprint expected = source->print;
  if (copy->has_log_append_time || expected.timestamp < Timestamp{0}) expected.timestamp = copy->print.timestamp;
  return expected == copy->print ? Sameness::kSame : Sameness::kDifferent;
}

}  // namespace slipstream
