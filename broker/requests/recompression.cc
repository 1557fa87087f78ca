#include "broker/requests/recompression.h"

#include <absl/strings/str_cat.h>

#include <optional>

#include "log/base/status.h"
#include "log/record/compression.h"
#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr size_t kRecompressedBytesMax = 64 << 20;  // of a batch's unpacked records

std::optional<int> LevelOf(Compression codec, const LogConfig& topic) {
  switch (codec) {
    case Compression::kGzip: return topic.gzip_level;
    case Compression::kLz4: return topic.lz4_level;
    case Compression::kZstd: return topic.zstd_level;
    default: return std::nullopt;
  }
}

}  // namespace

absl::StatusOr<std::vector<std::byte>> Recompress(RecordBatchView batch, const TopicConfig& topic) {
  const Compression codec = topic.log.compression.value_or(Compression::kNone);
  std::vector<std::byte> storage;
  const absl::StatusOr<ByteSpan> plain = PlainRecords(batch, kRecompressedBytesMax, storage);
  if (!plain.ok()) return Annotate(plain.status(), "the topic's compression.type demands another codec");
  const std::vector<std::byte> stream = Compress(codec, *plain, LevelOf(codec, topic.log));
  const size_t bytes = kBatchHeaderBytes + stream.size();
  if (bytes > static_cast<size_t>(topic.message_bytes_max))
    return absl::ResourceExhaustedError(absl::StrCat("batch of ", bytes, " bytes with the topic's compression.type, ",
                                                     topic.message_bytes_max, " is the most allowed"));
  const ByteSpan header = batch.bytes().first(kBatchHeaderBytes);
  std::vector<std::byte> result(header.begin(), header.end());
  result.insert(result.end(), stream.begin(), stream.end());
  const int attributes = (batch.attributes() & ~BatchAttribute::kCodec) | static_cast<int>(codec);
  WriteBigEndian<int16_t>(result, BatchField::kAttributes, static_cast<int16_t>(attributes));
  WriteBigEndian<int32_t>(result, BatchField::kLength, static_cast<int32_t>(bytes - kBatchOverheadBytes));
  WriteBigEndian<uint32_t>(result, BatchField::kCrc, Crc32c(ByteSpan(result).subspan(BatchField::kAttributes)));
  return result;
}

}  // namespace slipstream
