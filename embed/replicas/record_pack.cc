#include "embed/replicas/record_pack.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "log/record/record.h"

namespace slipstream {

std::optional<ByteSpan> BytesOrNull(std::optional<std::string_view> text) {
  if (!text) return std::nullopt;
  return std::as_bytes(std::span(*text));
}

size_t PayloadBytes(const Replicas::RecordRequest& request) {
  constexpr size_t kLengthsBytes = 10;  // of a header
  size_t bytes = request.key.value_or("").size() + request.value.value_or("").size();
  for (const auto& [key, value] : request.headers) bytes += kLengthsBytes + key.size() + value.value_or("").size();
  return bytes;
}

Timestamp TimestampOrNow(int64_t timestamp) {
  if (timestamp >= 0) return {timestamp};
  return {std::chrono::ceil<std::chrono::milliseconds>(std::chrono::system_clock::now().time_since_epoch()).count()};
}

void RecordPack::Add(const Replicas::RecordRequest& request, Done& done) {
  std::vector<RecordHeader> headers;
  for (const auto& [key, value] : request.headers) headers.push_back({{key.data(), key.size()}, BytesOrNull(value)});
  dones_.reserve(dones_.size() + 1);

  writer_.Append({.timestamp = TimestampOrNow(request.timestamp),
                  .key = BytesOrNull(request.key),
                  .value = BytesOrNull(request.value),
                  .headers = headers});
  dones_.push_back(std::move(done));
}

std::vector<std::byte> RecordPack::Finish() { return *std::move(writer_).Finish(); }

RecordPack::Halves RecordPack::Halve(ByteSpan batch) {
  const size_t first_count = size() / 2;
  Halves halves{std::make_unique<RecordPack>(), std::make_unique<RecordPack>()};
  std::vector<RecordHeader> headers;
  RecordCursor cursor{RecordBatchView(batch)};
  for (size_t place = 0; cursor.Next(); ++place) {
    Record record = cursor.record();
    headers.clear();
    while (const std::optional<RecordHeader> header = record.headers.Next()) headers.push_back(*header);

    RecordPack& half = *halves[place < first_count ? 0 : 1];
    half.writer_.Append({.timestamp = record.timestamp, .key = record.key, .value = record.value, .headers = headers});
    half.dones_.emplace_back();
  }

  // Last, so that an exception leaves this pack whole.
  const auto middle = dones_.begin() + first_count;
  std::ranges::move(dones_.begin(), middle, halves[0]->dones_.begin());
  std::ranges::move(middle, dones_.end(), halves[1]->dones_.begin());
  return halves;
}

void RecordPack::Report(const Replicas::Status& status, int64_t first_offset) const {
  for (int64_t offset = first_offset; const Done& done : dones_) {
    if (done) done(status, offset);
    if (offset >= 0) ++offset;
  }
}

}  // namespace slipstream
