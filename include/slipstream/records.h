// Reads the records of batches, as Follower::Read and Replicas::Read return them. In both libraries.
//
//   slipstream::RecordReader reader(records.batches, wanted_offset);
//   for (slipstream::RecordReader::Record record; reader.Next(record);) Handle(record.key, record.value);
//   if (!reader.error().empty()) return Fail(reader.error());
//
// This header needs the standard library only. Errors are returned, nothing is thrown.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace slipstream {

// One thread at a time may use it.
class RecordReader final {
 public:
  struct Header {
    std::string_view key;
    std::optional<std::string_view> value;  // nullopt: null
  };
  struct Record {
    int64_t offset = 0;
    int64_t timestamp = -1;                      // milliseconds since 1970; -1: none
    std::optional<std::string_view> key, value;  // any bytes; nullopt: null. In a compacted topic a null value deletes
    std::vector<Header> headers;
  };

  // Begins with the record at offset `from`, or the first one above it. `batches` must outlive the reader. Records of
  // aborted transactions are returned like others.
  explicit RecordReader(std::span<const std::byte> batches, int64_t from = 0);
  // Also leaves out the records of aborted transactions. `aborted`: Fetched::aborted of the Read with read_committed
  // that returned the batches, or other ranges with a producer_id and a first_offset.
  template <class Ranges>
  RecordReader(std::span<const std::byte> batches, int64_t from, const Ranges& aborted) : RecordReader(batches, from) {
    for (const auto& range : aborted) LeaveOut(range.producer_id, range.first_offset);
  }
  ~RecordReader();
  RecordReader(const RecordReader&) = delete;
  RecordReader& operator=(const RecordReader&) = delete;

  // Reads the next record. Keys, values and headers are valid until the next call. Decompresses batches, and skips the
  // markers that end transactions. Returns false at the end, and if the bytes are corrupt: error() then says so.
  bool Next(Record& record);
  const std::string& error() const { return error_; }  // one line, which names the offset; empty: there was none

 private:
  class Engine;
  void LeaveOut(int64_t producer_id, int64_t first_offset);

  std::unique_ptr<Engine> engine_;
  std::string error_;
};

}  // namespace slipstream
