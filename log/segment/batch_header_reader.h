// Reads the batch headers of a .log file, one after the other, without the records: for searches and index rebuilds.
#pragma once

#include <absl/status/statusor.h>

#include <array>
#include <cstdint>

#include "log/base/offset.h"
#include "log/io/file_io.h"
#include "log/record/record_batch.h"

namespace slipstream {

class BatchHeaderReader {
 public:
  // `from` is the start of a batch, `end` the end of the written part of the file. REQUIRES: the file outlives this.
  BatchHeaderReader(File& file, FilePosition from, FilePosition end) : file_(file), next_(from), end_(end) {}

  // Moves to the next header. False: no whole batch is left; next_position() is then the end of the whole ones.
  // kDataLoss names file and byte of a bad header. kUnimplemented: a format before magic 2 (LOG-31).
  absl::StatusOr<bool> Next();

  // Returns the header only: no records, and the CRC is not checked.
  RecordBatchView header() const { return RecordBatchView(header_); }
  FilePosition position() const { return position_; }
  uint64_t size_bytes() const { return next_.value - position_.value; }
  FilePosition next_position() const { return next_; }

 private:
  // Returns the bytes of the next header, from the window or from the file; at the end they may be too few.
  absl::StatusOr<ByteSpan> PeekHeader();

  File& file_;
  FilePosition position_, next_, end_;
  ByteSpan header_;
  FilePosition window_at_;
  size_t window_bytes_ = 0;
  std::array<std::byte, 4096> window_;  // one read serves many small batches
};

}  // namespace slipstream
