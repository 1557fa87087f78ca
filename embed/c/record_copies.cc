#include "embed/c/record_copies.h"

namespace slipstream::c {

void RecordCopies::Clear() {
  bytes_.clear();
  headers_.clear();
  records_.clear();
  items_.clear();
}

slipstream_bytes RecordCopies::Copy(std::optional<std::string_view> bytes) {
  if (!bytes) return {nullptr, 0};
  bytes_ += *bytes;
  return {"", bytes->size()};
}

void RecordCopies::Add(const RecordReader::Record& record) {
  records_.push_back({.size = sizeof(slipstream_record),
                      .header_count = static_cast<uint32_t>(record.headers.size()),
                      .offset = record.offset,
                      .timestamp = record.timestamp,
                      .key = Copy(record.key),
                      .value = Copy(record.value)});
  for (const RecordReader::Header& header : record.headers) headers_.push_back({Copy(header.key), Copy(header.value)});
}

bool RecordCopies::is_full() const {
  constexpr size_t kBytesMax = 32 << 10, kRecordsMax = 1024;
  return bytes_.size() >= kBytesMax || records_.size() == kRecordsMax;
}

const slipstream_records& RecordCopies::Show() {
  const char* next_byte = bytes_.data();
  const auto place = [&next_byte](slipstream_bytes& bytes) {
    if (bytes.data != nullptr) bytes.data = next_byte;
    next_byte += bytes.length;
  };

  slipstream_header* header = headers_.data();
  for (slipstream_record& record : records_) {
    place(record.key);
    place(record.value);
    record.headers = header;
    for (uint32_t i = 0; i < record.header_count; ++i, ++header) {
      place(header->key);
      place(header->value);
    }
    items_.push_back(&record);
  }

  shown_ = {.size = sizeof shown_,
            .count = static_cast<uint32_t>(items_.size()),
            .items = items_.data(),
            .bytes = reinterpret_cast<const uint8_t*>(bytes_.data()),
            .length = bytes_.size()};
  return shown_;
}

}  // namespace slipstream::c
