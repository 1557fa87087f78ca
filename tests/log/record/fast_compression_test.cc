#include "log/record/fast_compression.h"

#include <absl/strings/str_cat.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "log/record/compression.h"

namespace slipstream {
namespace {

std::vector<std::string> FastCompressionInputs() {
  std::mt19937 random(1);
  std::string text, noise;
  while (text.size() < 300'000) absl::StrAppend(&text, "{\"user\": ", random() % 1000, "}");
  while (noise.size() < 300'000) noise += static_cast<char>(random());
  return {"", "a", text, noise, std::string(1 << 20, 'z')};
}

TEST(FastCompression, TheStrictDecoderReadsWhatItWrites) {
  for (const auto codec : {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    for (const std::string& input : FastCompressionInputs()) {
      const auto plain = Decompress(codec, CompressFast(codec, AsBytes(input)), 1 << 20);
      ASSERT_EQ(plain.status(), absl::OkStatus()) << CompressionName(codec) << " " << input.size();
      EXPECT_TRUE(AsText(*plain) == input) << CompressionName(codec) << " " << input.size();
    }
  }
}

TEST(FastCompression, ItAppendsWhatTheStrictDecoderReturns) {
  for (const auto codec : {Compression::kNone, Compression::kGzip, Compression::kSnappy, Compression::kZstd}) {
    for (const std::string& input : FastCompressionInputs()) {
      std::vector<std::byte> output = {std::byte{'>'}};
      ASSERT_EQ(AppendDecompressed(codec, Compress(codec, AsBytes(input)), 1 << 20, output), absl::OkStatus());
      EXPECT_TRUE(AsText(output) == ">" + input) << CompressionName(codec) << " " << input.size();
    }
  }
}

TEST(FastCompression, EveryGzipMemberIsRead) {
  const std::vector<std::byte> member = Compress(Compression::kGzip, AsBytes("abc"));
  std::vector<std::byte> two = member, output;
  two.insert(two.end(), member.begin(), member.end());
  ASSERT_EQ(AppendDecompressed(Compression::kGzip, two, 100, output), absl::OkStatus());
  EXPECT_EQ(AsText(output), "abcabc");
}

TEST(FastCompression, DamagedOrTooLargeGzipIsRefused) {
  const std::vector<std::byte> sound = Compress(Compression::kGzip, AsBytes("abcdefghij"));
  std::vector<std::byte> output;
  EXPECT_TRUE(absl::IsResourceExhausted(AppendDecompressed(Compression::kGzip, sound, 9, output)));
  for (size_t size = 0; size < sound.size(); ++size)
    EXPECT_TRUE(absl::IsDataLoss(AppendDecompressed(Compression::kGzip, ByteSpan(sound).first(size), 100, output)));
  std::vector<std::byte> changed = sound;
  changed[changed.size() - 6] ^= std::byte{1};  // in the CRC
  EXPECT_TRUE(absl::IsDataLoss(AppendDecompressed(Compression::kGzip, changed, 100, output)));
  EXPECT_TRUE(output.empty());
}

TEST(FastCompression, KeptStorageGivesTheResultsOfTheStrictDecoder) {
  std::vector<std::byte> storage;
  for (const auto codec : {Compression::kZstd, Compression::kGzip, Compression::kLz4, Compression::kZstd}) {
    for (const std::string& input : FastCompressionInputs()) {
      const std::vector<std::byte> packed = Compress(codec, AsBytes(input));
      for (const size_t bytes : {packed.size(), packed.size() - 1, size_t{0}}) {
        for (const size_t bytes_max : {size_t{1} << 20, input.size() / 2}) {
          const auto strict = Decompress(codec, ByteSpan(packed).first(bytes), bytes_max);
          const auto fast = DecompressFast(codec, ByteSpan(packed).first(bytes), bytes_max, storage);
          ASSERT_EQ(fast.status(), strict.status()) << CompressionName(codec) << " " << input.size();
          EXPECT_TRUE(!fast.ok() || AsText(*fast) == input) << CompressionName(codec) << " " << input.size();
        }
      }
    }
  }
}

}  // namespace
}  // namespace slipstream
