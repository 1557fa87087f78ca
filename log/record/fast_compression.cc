#include "log/record/fast_compression.h"

#include <isa-l/igzip_lib.h>
#include <zstd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <span>

#include "log/base/status.h"
#include "log/record/compression.h"

namespace slipstream {
namespace {

constexpr int kFastZstdLevel = 1;
// A table of 16 KiB stays in the processor's first cache. That saves a tenth of the time; sizes change by -5 to 8 %.
constexpr int kFastZstdHashLog = 12;
constexpr size_t kLikelyZstdRatioMax = 8, kLikelyZstdBytesMax = 8 << 20;
constexpr size_t kKeptRoomBytesMax = 8 << 20;
constexpr uint32_t kFastGzipLevel = 2;  // of ISA-L's 0 to 3
constexpr size_t kFastGzipRatioMax = 64;
constexpr size_t kGzipSizeBytes = 4;  // a member ends with the size of its content

uint8_t* AsIsalBytes(const std::byte* bytes) { return reinterpret_cast<uint8_t*>(const_cast<std::byte*>(bytes)); }

// Memory for a compressor's output. Each thread keeps it, since new pages cost a tenth as much as compressing. Nothing
// clears it, so only the pages that the output reaches take memory.
class CompressorRoom {
 public:
  explicit CompressorRoom(size_t bytes) {
    if (bytes <= Kept().size) return;
    Kept().size = 0;
    Kept().bytes = std::make_unique_for_overwrite<std::byte[]>(bytes + bytes / 4);
    Kept().size = bytes + bytes / 4;
  }
  ~CompressorRoom() {
    if (Kept().size > kKeptRoomBytesMax) Kept() = {};
  }
  CompressorRoom(const CompressorRoom&) = delete;
  CompressorRoom& operator=(const CompressorRoom&) = delete;

  std::byte* data() const { return Kept().bytes.get(); }
  std::vector<std::byte> CopyOfFirst(size_t bytes) const { return {data(), data() + bytes}; }

 private:
  struct Memory {
    std::unique_ptr<std::byte[]> bytes;
    size_t size = 0;
  };
  static Memory& Kept() {
    thread_local Memory kept;
    return kept;
  }
};

// Decodes in one step, without a window of its own. nullopt: the input is damaged, or `output` is too small.
std::optional<ByteSpan> DecompressZstdAtOnce(ByteSpan input, std::span<std::byte> output) {
  thread_local const std::unique_ptr<ZSTD_DCtx, size_t (*)(ZSTD_DCtx*)> context(ZSTD_createDCtx(), ZSTD_freeDCtx);
  if (context == nullptr || input.empty()) return std::nullopt;
  const size_t bytes = ZSTD_decompressDCtx(context.get(), output.data(), output.size(), input.data(), input.size());
  if (ZSTD_isError(bytes)) return std::nullopt;
  return output.first(bytes);
}

std::vector<std::byte> CompressZstdFast(ByteSpan input) {
  thread_local const std::unique_ptr<ZSTD_CCtx, size_t (*)(ZSTD_CCtx*)> context(ZSTD_createCCtx(), ZSTD_freeCCtx);
  if (context != nullptr) {
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kFastZstdLevel);
    ZSTD_CCtx_setParameter(context.get(), ZSTD_c_hashLog, kFastZstdHashLog);
    const size_t bytes_max = ZSTD_compressBound(input.size());
    const CompressorRoom room(bytes_max);
    const size_t bytes = ZSTD_compress2(context.get(), room.data(), bytes_max, input.data(), input.size());
    if (!ZSTD_isError(bytes)) return room.CopyOfFirst(bytes);
  }
  return Compress(Compression::kZstd, input, kFastZstdLevel);  // it reports the lack of memory
}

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
  const size_t bytes_max = input.size() + input.size() / 1000 + 64;  // stored blocks fit
  const CompressorRoom room(bytes_max);
  isal_deflate_stateless_init(stream.get());
  stream->gzip_flag = IGZIP_GZIP;
  stream->level = kFastGzipLevel;
  stream->level_buf = tables.data();
  stream->level_buf_size = static_cast<uint32_t>(tables.size());
  stream->end_of_stream = 1;
  stream->next_in = AsIsalBytes(input.data());
  stream->avail_in = static_cast<uint32_t>(input.size());
  stream->next_out = AsIsalBytes(room.data());
  stream->avail_out = static_cast<uint32_t>(bytes_max);
  if (isal_deflate_stateless(stream.get()) != COMP_OK) return Compress(Compression::kGzip, input);
  return room.CopyOfFirst(stream->total_out);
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

absl::StatusOr<ByteSpan> DecompressFast(Compression compression, ByteSpan input, size_t output_bytes_max,
                                        std::vector<std::byte>& storage) {
  if (compression == Compression::kNone) return input;
  if (compression == Compression::kZstd) {
    const size_t likely_bytes = std::min({kLikelyZstdRatioMax * input.size(), kLikelyZstdBytesMax, output_bytes_max});
    if (storage.size() < likely_bytes) storage.resize(likely_bytes);
    const std::span<std::byte> room(storage.data(), std::min(storage.size(), output_bytes_max));
    if (const std::optional<ByteSpan> plain = DecompressZstdAtOnce(input, room)) return *plain;
  }
  storage.clear();
  if (compression == Compression::kGzip && AppendGzipMember(input, output_bytes_max, storage)) return ByteSpan(storage);
  SLIP_ASSIGN_OR_RETURN(storage, Decompress(compression, input, output_bytes_max));
  return ByteSpan(storage);
}

std::vector<std::byte> CompressFast(Compression compression, ByteSpan input) {
  if (compression == Compression::kGzip && !input.empty()) return CompressGzipFast(input);
  return compression == Compression::kZstd ? CompressZstdFast(input) : Compress(compression, input);
}

}  // namespace slipstream
