#include "session/producer/record_queue.h"

#include <limits>
#include <utility>

#include "log/base/check.h"
#include "log/record/compression.h"
#include "log/record/record.h"

namespace slipstream {
namespace {

constexpr size_t kLengthBytesMax = 5;
constexpr size_t kRecordOverheadMax =
    1 + 10 + 5 * kLengthBytesMax;  // attributes, timestamp; lengths, deltas and counts

std::optional<ByteSpan> BytesOf(const std::optional<std::string>& text) {
  return text ? std::optional<ByteSpan>(AsBytes(*text)) : std::nullopt;
}

}  // namespace

void PendingBatch::Seal() {
  absl::StatusOr<std::vector<std::byte>> finished = std::move(*writer).Finish();
  SLIP_CHECK(finished.ok());
  sealed = *std::move(finished);
  writer.reset();
}

size_t RecordQueue::BytesMax(const ProducerRecord& record) {
  size_t bytes = kRecordOverheadMax;
  if (record.key) bytes += record.key->size();
  if (record.value) bytes += record.value->size();
  for (const ProducerHeader& header : record.headers)
    bytes += 2 * kLengthBytesMax + header.key.size() + (header.value ? header.value->size() : 0);
  return bytes;
}

bool RecordQueue::HasRoom(size_t bytes_max) const {
  return open_ != nullptr && open_->writer->size_bytes() + bytes_max <= open_->memory_bytes;
}

bool RecordQueue::Append(const ProducerRecord& record, size_t bytes_max, SendCallback& callback) {
  const std::lock_guard lock(mutex_);
  if (!HasRoom(bytes_max)) return false;
  Write(record, callback);
  return true;
}

void RecordQueue::AppendToNew(const ProducerRecord& record, size_t bytes_max, SendCallback& callback,
                              std::shared_ptr<PendingBatch> batch, const std::function<void()>& opened) {
  const std::lock_guard lock(mutex_);
  if (!HasRoom(bytes_max)) {
    if (open_ != nullptr) full_.push_back(CloseOpenBatch());
    open_ = std::move(batch);
    opened();
  }
  Write(record, callback);
}

std::shared_ptr<PendingBatch> RecordQueue::CloseOpenBatch() {
  wanted_bytes_ = 2 * open_->writer->size_bytes();
  open_->Seal();
  return std::move(open_);
}

size_t RecordQueue::NextBatchBytes(size_t bytes_min, size_t bytes_max) const {
  return std::max(bytes_min, std::min({wanted_bytes_.load(), fitting_bytes_.load(), bytes_max}));
}

void RecordQueue::Write(const ProducerRecord& record, SendCallback& callback) {
  std::vector<RecordHeader> headers;
  headers.reserve(record.headers.size());
  for (const ProducerHeader& header : record.headers)
    headers.push_back({.key = header.key, .value = BytesOf(header.value)});
  open_->writer->Append(
      {.timestamp = record.timestamp, .key = BytesOf(record.key), .value = BytesOf(record.value), .headers = headers});
  open_->receipts.push_back({std::move(callback), record.timestamp});
}

std::vector<std::shared_ptr<PendingBatch>> RecordQueue::Take(std::chrono::steady_clock::time_point open_before) {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<PendingBatch>> taken(full_.begin(), full_.end());
  full_.clear();
  if (open_ != nullptr && open_->created <= open_before) taken.push_back(CloseOpenBatch());
  return taken;
}

std::vector<std::shared_ptr<PendingBatch>> RecordQueue::Split(PendingBatch& batch) {
  const RecordBatchView view(batch.sealed);
  std::vector<std::byte> storage;
  const absl::StatusOr<ByteSpan> plain = PlainRecords(view, std::numeric_limits<int32_t>::max(), storage);
  SLIP_CHECK(plain.ok());
  fitting_bytes_ = std::min(fitting_bytes_.load(), plain->size() / 2);
  RecordCursor cursor(view, *plain);
  std::vector<std::shared_ptr<PendingBatch>> halves;
  const size_t count = batch.receipts.size();
  for (size_t i = 0; cursor.Next(); ++i) {
    if (i == 0 || i == (count + 1) / 2) {
      halves.push_back(std::make_shared<PendingBatch>(batch.queue, batch.memory, 0, options_, BatchMemory::Bytes()));
      halves.back()->created = batch.created;
    }
    const Record& record = cursor.record();
    std::vector<RecordHeader> headers;
    for (RecordHeaders rest = record.headers; std::optional<RecordHeader> header = rest.Next();)
      headers.push_back(*header);
    halves.back()->writer->Append(
        {.timestamp = record.timestamp, .key = record.key, .value = record.value, .headers = headers});
    halves.back()->receipts.push_back(std::move(batch.receipts[i]));
  }
  for (const std::shared_ptr<PendingBatch>& half : halves) half->Seal();
  return halves;
}

void RecordQueue::PutBack(const std::vector<std::shared_ptr<PendingBatch>>& batches) {
  const std::lock_guard lock(mutex_);
  full_.insert(full_.begin(), batches.begin(), batches.end());
}

}  // namespace slipstream
