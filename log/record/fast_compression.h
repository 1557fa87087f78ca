// The codecs at their fastest, for records that are compressed again on their way to another cluster.
#pragma once

#include <absl/status/statusor.h>

#include <vector>

#include "log/base/bytes.h"
#include "log/record/record_batch.h"

namespace slipstream {

// Appends what Decompress returns to `output`, with the same errors. gzip takes a third of the time, but a few streams
// pass that Java refuses, so a broker must not use it to check a producer's records.
absl::Status AppendDecompressed(Compression compression, ByteSpan input, size_t output_bytes_max,
                                std::vector<std::byte>& output);

// Returns what AppendDecompressed would append, in the input or in `storage`. A caller that keeps `storage` for the
// next call saves allocating and clearing memory.
absl::StatusOr<ByteSpan> DecompressFast(Compression compression, ByteSpan input, size_t output_bytes_max,
                                        std::vector<std::byte>& storage);

// Compresses as Compress does, at a fast level.
std::vector<std::byte> CompressFast(Compression compression, ByteSpan input);

}  // namespace slipstream
