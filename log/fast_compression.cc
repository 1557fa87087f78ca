#include "log/fast_compression.h"

#include <isa-l/igzip_lib.h>

#include <memory>

#include "log/compression.h"
#include "log/status.h"

namespace slipstream {
namespace {

constexpr int kFastZstdLevel = 1;
constexpr uint32_t kFastGzipLevel = 2;  // of ISA-L's 0 to 3
constexpr size_t kFastGzipRatioMax = 64;
constexpr size_t kGzipSizeBytes = 4;  // a member ends with the size of its content

uint8_t* AsIsalBytes(const std::byte* bytes) { return reinterpret_cast<uint8_t*>(const_cast<std::byte*>(bytes)); }

// Returns false, and leaves `output` as it is, unless the input is one sound member of a likely size.
bool AppendGzipMember(ByteSpan input, size_t output_bytes_max, std::vector<std::byte>& output) {
  if (input.size() < kGzipSizeBytes) return false;
  size_t claimed = 0;
  for (size_t i = 1; i <= kGzipSizeBytes; ++i) claimed = claimed << 8 | static_cast<size_t>(input[input.size() - i]);
  if (claimed == 0 || claimed > output_bytes_max || claimed > kFastGzipRatioMax * input.size()) return false;
  const size_t before = output.size();
  output.resize(before + claimed);
  thread_local const auto state = std::make_unique<inflate_state>();
  isal_inflate_init(state.get());
  state->crc_flag = ISAL_GZIP;
  state->next_in = AsIsalBytes(input.data());
  state->avail_in = static_cast<uint32_t>(input.size());
  state->next_out = AsIsalBytes(&output[before]);
  state->avail_out = static_cast<uint32_t>(claimed);
  const bool is_whole =
      isal_inflate_stateless(state.get()) == ISAL_DECOMP_OK && state->avail_in == 0 && state->avail_out == 0;
  if (!is_whole) output.resize(before);
  return is_whole;
}

std::vector<std::byte> CompressGzipFast(ByteSpan input) {
  thread_local const auto stream = std::make_unique<isal_zstream>();
  thread_local std::vector<uint8_t> tables(ISAL_DEF_LVL2_DEFAULT);
  std::vector<std::byte> output(input.size() + input.size() / 1000 + 64);  // stored blocks fit
  isal_deflate_stateless_init(stream.get());
  stream->gzip_flag = IGZIP_GZIP;
  stream->level = kFastGzipLevel;
  stream->level_buf = tables.data();
  stream->level_buf_size = static_cast<uint32_t>(tables.size());
  stream->end_of_stream = 1;
  stream->next_in = AsIsalBytes(input.data());
  stream->avail_in = static_cast<uint32_t>(input.size());
  stream->next_out = AsIsalBytes(output.data());
  stream->avail_out = static_cast<uint32_t>(output.size());
  if (isal_deflate_stateless(stream.get()) != COMP_OK) return Compress(Compression::kGzip, input);
  output.resize(stream->total_out);
  return output;
}

}  // namespace

absl::Status AppendDecompressed(Compression compression, ByteSpan input, size_t output_bytes_max,
                                std::vector<std::byte>& output) {
  if (compression == Compression::kGzip && AppendGzipMember(input, output_bytes_max, output)) return absl::OkStatus();
  std::vector<std::byte> plain;
  if (compression != Compression::kNone) {
    SLIP_ASSIGN_OR_RETURN(plain, Decompress(compression, input, output_bytes_max));
    input = plain;
  }
  output.insert(output.end(), input.begin(), input.end());
  return absl::OkStatus();
}

std::vector<std::byte> CompressFast(Compression compression, ByteSpan input) {
  if (compression == Compression::kGzip && !input.empty()) return CompressGzipFast(input);
  return Compress(compression, input, compression == Compression::kZstd ? std::optional(kFastZstdLevel) : std::nullopt);
}

}  // namespace slipstream
