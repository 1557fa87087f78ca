// Replicas::MakeBatch and MakeProducerBatch: batches with records of the broker's own.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <exception>
#include <span>
#include <utility>

#include "embed/replicas/conversions.h"
#include "embed/replicas/record_pack.h"
#include "log/record/record_batch_writer.h"
#include "slipstream/replicas.h"

namespace slipstream {
namespace {

// Enough for most batches without headers, so that they take one allocation.
size_t EstimateBatchBytes(const std::vector<Replicas::Record>& records) {
  constexpr size_t kRecordOverheadBytes = 16;
  size_t bytes = kBatchHeaderBytes;
  for (const Replicas::Record& record : records)
    bytes += kRecordOverheadBytes + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
  return bytes;
}

absl::StatusOr<std::vector<std::byte>> WriteOwnBatch(const BatchOptions& options,
                                                     const std::vector<Replicas::Record>& records) {
  if (records.empty()) return absl::InvalidArgumentError("a batch needs at least one record");
  const Timestamp now = TimestampOrNow(-1);
  std::vector<std::byte> memory;
  memory.reserve(std::min(EstimateBatchBytes(records), kOwnBatchBytesMax));
  RecordBatchWriter writer(options, std::move(memory));
  std::vector<RecordHeader> headers;
  for (const Replicas::Record& record : records) {
    size_t bytes =
        writer.size_bytes() + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
    headers.clear();
    for (const auto& [key, value] : record.headers) {
      headers.push_back({key, BytesOrNull(value)});
      bytes += key.size() + (value ? value->size() : 0);
    }
    if (bytes > kOwnBatchBytesMax) return absl::InvalidArgumentError("the records of the batch are larger than 1 GiB");
    writer.Append({.timestamp = record.timestamp < 0 ? now : Timestamp{record.timestamp},
                   .key = BytesOrNull(record.key),
                   .value = BytesOrNull(record.value),
                   .headers = headers});
  }
  return std::move(writer).Finish();
}

}  // namespace

std::vector<std::byte> Replicas::MakeBatch(const std::vector<Record>& records) {
  absl::StatusOr<std::vector<std::byte>> batch = WriteOwnBatch({}, records);
  return batch.ok() ? *std::move(batch) : std::vector<std::byte>();
}

Replicas::Status Replicas::MakeProducerBatch(const BatchProducer& producer, const std::vector<Record>& records,
                                             std::vector<std::byte>& batch) {
  batch.clear();
  try {
    if (producer.id < 0 || producer.epoch < 0 || producer.first_sequence < 0)
      return ToStatus(absl::InvalidArgumentError(absl::StrCat("producer ", producer.id, " with epoch ", producer.epoch,
                                                              " and sequence ", producer.first_sequence,
                                                              ": each must be 0 or more")));
    absl::StatusOr<std::vector<std::byte>> written = WriteOwnBatch({.producer_id = producer.id,
                                                                    .producer_epoch = producer.epoch,
                                                                    .base_sequence = producer.first_sequence,
                                                                    .is_transactional = producer.is_transactional},
                                                                   records);
    if (written.ok()) batch = std::move(*written);
    return ToStatus(written.status());
  } catch (const std::exception& thrown) {
    return MakeStatus(Code::kFailed, KafkaError::kUnknownServerError, thrown.what());
  }
}

}  // namespace slipstream
