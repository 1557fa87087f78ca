#include "log/record/record_scan.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "log/base/status.h"

namespace slipstream {

absl::Status RecordScan::Read(ByteSpan piece) {
  while (!piece.empty()) {
    if (skip_ > 0) {
      const size_t passed = std::min<uint64_t>(skip_, piece.size());
      skip_ -= passed;
      piece = piece.subspan(passed);
      continue;
    }
    if (seen_ == batch_.record_count()) return Corrupt("bytes follow the last record");
    const auto byte = std::to_integer<uint64_t>(piece.front());
    piece = piece.subspan(1);
    if (field_ != Field::kRecordBytes && --left_ < 0) return Corrupt("a field runs past its end");
    const int bytes_max = field_ == Field::kTimestampDelta ? 10 : 5;
    number_ |= (byte & 0x7f) << (7 * number_bytes_);
    if ((byte & 0x80) != 0) {
      if (++number_bytes_ == bytes_max) return Corrupt("a number is too long");
      continue;
    }
    const uint64_t raw = field_ == Field::kTimestampDelta ? number_ : static_cast<uint32_t>(number_);
    number_ = 0;
    number_bytes_ = 0;
    SLIP_RETURN_IF_ERROR(Take(static_cast<int64_t>((raw >> 1) ^ (0ull - (raw & 1)))));
  }
  return absl::OkStatus();
}

absl::Status RecordScan::Finish() const {
  if (seen_ != batch_.record_count() || skip_ > 0) return Corrupt("it is incomplete");
  return absl::OkStatus();
}

absl::Status RecordScan::Take(int64_t number) {
  switch (field_) {
    case Field::kRecordBytes: return Begin(number);
    case Field::kTimestampDelta:
      record_.timestamp = batch_.RecordTimestamp(number);
      field_ = Field::kOffsetDelta;
      return absl::OkStatus();
    case Field::kOffsetDelta:
      if (number <= last_delta_ || number > batch_.last_offset_delta())
        return Corrupt(absl::StrCat("offset delta ", number, " after ", last_delta_, ", last of the batch ",
                                    batch_.last_offset_delta()));
      last_delta_ = static_cast<int32_t>(number);
      record_.offset = batch_.base_offset() + number;
      field_ = Field::kKeyBytes;
      return absl::OkStatus();
    case Field::kKeyBytes:
      record_.has_key = number >= 0;
      SLIP_RETURN_IF_ERROR(Skip(number, Field::kValueBytes));
      return on_record_(record_);
    case Field::kValueBytes: return Skip(number, Field::kHeaderCount);
    case Field::kHeaderCount:
      if (number < 0 || number > left_) return Corrupt(absl::StrCat("header count ", number));
      headers_ = number;
      return BeginHeaderOrEnd();
    case Field::kHeaderKeyBytes:
      if (number < 0) return Corrupt("a header has no key");
      return Skip(number, Field::kHeaderValueBytes);
    case Field::kHeaderValueBytes:
      SLIP_RETURN_IF_ERROR(Skip(number, Field::kHeaderKeyBytes));
      --headers_;
      return BeginHeaderOrEnd();
  }
  return absl::OkStatus();
}

absl::Status RecordScan::Begin(int64_t bytes) {
  if (bytes < 1) return Corrupt(absl::StrCat("length ", bytes));
  record_.body_bytes = bytes;
  left_ = bytes - 1;
  skip_ = 1;  // attributes: no bit has a meaning
  field_ = Field::kTimestampDelta;
  return absl::OkStatus();
}

// `bytes`: -1 is null.
absl::Status RecordScan::Skip(int64_t bytes, Field next) {
  if (bytes < -1 || bytes > left_) return Corrupt("a field runs past its end");
  skip_ = static_cast<uint64_t>(std::max<int64_t>(bytes, 0));
  left_ -= static_cast<int64_t>(skip_);
  field_ = next;
  return absl::OkStatus();
}

absl::Status RecordScan::BeginHeaderOrEnd() {
  if (headers_ > 0) {
    field_ = Field::kHeaderKeyBytes;
    return absl::OkStatus();
  }
  if (left_ != 0) return Corrupt(absl::StrCat(left_, " bytes follow its headers"));
  ++seen_;
  field_ = Field::kRecordBytes;
  return absl::OkStatus();
}

absl::Status RecordScan::Corrupt(absl::string_view what) const {
  return absl::DataLossError(
      absl::StrCat("record ", seen_, " of the batch with base offset ", batch_.base_offset().value, ": ", what));
}

}  // namespace slipstream
