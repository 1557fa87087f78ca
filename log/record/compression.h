// Compresses and decompresses the records of a batch (LOG-19..LOG-25). For tools, compaction and the embedded leader
// only: a follower stores what the leader sent and never looks inside.
#pragma once

#include <absl/functional/function_ref.h>
#include <absl/status/statusor.h>
#include <absl/strings/string_view.h>

#include <optional>
#include <vector>

#include "log/base/bytes.h"
#include "log/record/record_batch.h"

namespace slipstream {

// Decompresses. Memory grows with the real output, never with a claimed size. kResourceExhausted: more than
// `output_bytes_max`. kDataLoss: the stream is corrupt, truncated, or followed by other bytes. REQUIRES: the input is
// below 2 GiB.
absl::StatusOr<std::vector<std::byte>> Decompress(Compression compression, ByteSpan input, size_t output_bytes_max);

// As Decompress, but `consume` gets the output in pieces, so that memory does not grow with it: a megabyte may hold
// gigabytes. Only snappy, which holds at most 64 times its size, comes whole. An error of `consume` ends the work.
absl::Status DecompressPiecewise(Compression compression, ByteSpan input, size_t output_bytes_max,
                                 absl::FunctionRef<absl::Status(ByteSpan)> consume);

// Compresses with the framing and the default level of Kafka's producer.
std::vector<std::byte> Compress(Compression compression, ByteSpan input);
// The same with a level as Kafka's settings count it; nullopt: the default. REQUIRES: the codec has this level.
std::vector<std::byte> Compress(Compression compression, ByteSpan input, std::optional<int> level);

// Returns a batch's records uncompressed: in place if they are, else decompressed into `storage`.
absl::StatusOr<ByteSpan> PlainRecords(RecordBatchView batch, size_t output_bytes_max, std::vector<std::byte>& storage);

// Returns Kafka's name of the codec, such as "zstd".
absl::string_view CompressionName(Compression compression);

}  // namespace slipstream
