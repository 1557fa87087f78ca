// Reads the records of batches, as Follower::Read and Replicas::Read return them. In both libraries.
//
//   slipstream::RecordReader reader(fetched);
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

#include "slipstream/follower.h"
#include "slipstream/replicas/requests.h"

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

  // These begin at the offset of the read, and leave out the records of aborted transactions. The result must outlive
  // the reader. A read without read_committed names no aborted transactions, so their records come like others.
  explicit RecordReader(const ReplicasRequests::Fetched& fetched)
      : RecordReader(fetched.records.batches, fetched.offset, fetched.aborted) {}
  explicit RecordReader(const Follower::Records& records)
      : RecordReader(records.batches, records.offset, records.aborted) {}
  explicit RecordReader(const BatchDelivery& delivery) : RecordReader(delivery.batches, 0) {}
  // For batches from elsewhere, such as your own storage. Begins with the record at offset `from`, or the first one
  // above it. `aborted`: ranges with a producer_id and a first_offset; {} if the batches have no aborted records.
  template <class Ranges = std::span<const Follower::AbortedRange>>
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
  RecordReader(std::span<const std::byte> batches, int64_t from);
  void LeaveOut(int64_t producer_id, int64_t first_offset);

  std::unique_ptr<Engine> engine_;
  std::string error_;
};

}  // namespace slipstream
