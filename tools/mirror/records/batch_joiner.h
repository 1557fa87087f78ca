// Joins record batches into one where they lie in memory: their records move forward, over the headers between them.
#pragma once

#include <absl/status/status.h>

#include <array>
#include <memory>
#include <optional>
#include <vector>

#include "log/record/record_batch.h"
#include "tools/mirror/records/outgoing_records.h"

namespace slipstream {

// Returns true if a leader takes the batch from a producer as it is: consecutive offsets, and timestamps of its own.
inline bool CanBeProduced(const RecordBatchView& batch) {
  return batch.record_count() == batch.last_offset_delta() + 1 && !batch.has_log_append_time();
}

class BatchJoiner {
 public:
  // Takes over the batch's records from offset `from` on. kDataLoss: they cannot be read.
  // REQUIRES: its records are not compressed; all batches lie in one piece of memory, which nobody else reads, in the
  // order of their offsets. The result's CRC is right if that of the first batch is.
  absl::Status Add(const RecordBatchView& batch, Offset from);

  // The bytes of the batches so far.
  size_t added_bytes() const { return joined_ ? joined_->added_bytes : 0; }

  // Returns the joined batch and begins a new one. Its record count is 0 if no record was taken over. `frame` is the
  // memory of the batches. REQUIRES: added_bytes() > 0.
  OutgoingRecords Finish(const std::shared_ptr<void>& frame);

 private:
  static constexpr size_t kCoveredHeaderBytes = kBatchHeaderBytes - BatchField::kAttributes;  // by the CRC

  struct Joined {
    Joined();  // defined elsewhere: clang cannot use the initial values below before the end of the outer class

    size_t added_bytes = 0;
    std::byte* begin = nullptr;  // the header of the first batch, then the records so far
    size_t size = 0;
    // Records that grow may not fit before the next one that is still to be read. Then all of them move here.
    std::shared_ptr<std::vector<std::byte>> own_memory;
    std::array<std::byte, kCoveredHeaderBytes> first_header{};  // as `crc` covers it
    uint32_t crc = 0;
    Timestamp base_timestamp, max_timestamp;
    int32_t record_count = 0;
    SourceRuns source_runs;
    Offset source_next;
  };

  void Begin(const RecordBatchView& batch);
  // `rest`: what follows the offset delta of the record.
  void Append(Timestamp timestamp, ByteSpan rest);

  std::optional<Joined> joined_;  // nullopt: no batch was added yet
};

}  // namespace slipstream
