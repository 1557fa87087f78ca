// Generated record batches for benchmarks. They are built once. For each append, only their offsets, epochs, timestamps
// and values are overwritten, which is faster than building new records.
#pragma once

#include <absl/status/statusor.h>

#include <cstdint>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"

namespace slipstream {

class GeneratedRun {
 public:
  // Builds batches of about `batch_bytes` each, about `run_bytes` in total, and at least one.
  static absl::StatusOr<GeneratedRun> Build(size_t batch_bytes, size_t run_bytes);

  // Overwrites the first `batches` batches for an append at `base_offset`, and returns them. They are valid until the
  // next call. The first 8 bytes of each record's value depend on `base_offset`, `epoch` and `seed`.
  // REQUIRES: 0 < batches <= batch_count().
  ByteSpan Renew(size_t batches, Offset base_offset, LeaderEpoch epoch, Timestamp timestamp, uint64_t seed);

  size_t batch_count() const { return bytes_.size() / batch_size_; }
  size_t batch_size() const { return batch_size_; }  // each batch has the same size
  int32_t records_per_batch() const { return records_per_batch_; }

 private:
  GeneratedRun() = default;
  void RenewBatch(std::span<std::byte> batch, Offset base_offset, LeaderEpoch epoch, Timestamp timestamp,
                  uint64_t seed) const;

  std::vector<std::byte> bytes_;  // batches, one after the other
  size_t batch_size_ = 0;
  int32_t records_per_batch_ = 0;
  std::vector<size_t> value_positions_;  // relative to the batch; the same for all batches
};

}  // namespace slipstream
