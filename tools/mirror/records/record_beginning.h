// What a record begins with: length, attributes, timestamp delta and offset delta. The rest is the same in any batch.
#pragma once

#include <array>
#include <cstdint>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/record/varint.h"

namespace slipstream {

class RecordBeginning {
 public:
  // `rest_bytes`: of what follows the offset delta.
  RecordBeginning(Timestamp timestamp, Timestamp base_timestamp, int32_t offset_delta, size_t rest_bytes) {
    // Timestamps come from others, so the difference may wrap around, as in Java.
    const auto timestamp_delta =
        static_cast<int64_t>(static_cast<uint64_t>(timestamp.value) - static_cast<uint64_t>(base_timestamp.value));
    const uint64_t timestamp_raw = Zigzag(timestamp_delta);
    const uint32_t offset_raw = Zigzag(offset_delta);
    const size_t body_bytes = 1 + VarintBytes(timestamp_raw) + VarintBytes(offset_raw) + rest_bytes;
    Varint(Zigzag(static_cast<int32_t>(body_bytes)));
    bytes_[size_++] = std::byte{0};  // attributes: no bit has a meaning
    Varint(timestamp_raw);
    Varint(offset_raw);
  }
  ByteSpan bytes() const { return {bytes_.data(), size_}; }

 private:
  void Varint(uint64_t raw) { size_ = static_cast<size_t>(WriteVarint(&bytes_[size_], raw) - bytes_.data()); }

  std::array<std::byte, 5 + 1 + 10 + 5> bytes_;
  size_t size_ = 0;
};

}  // namespace slipstream
