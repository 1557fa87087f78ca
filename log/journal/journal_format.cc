#include "log/journal/journal_format.h"

#include <absl/strings/numbers.h>
#include <absl/strings/strip.h>

#include <algorithm>
#include <array>
#include <format>

#include "log/base/rounding.h"
#include "log/record/crc32c.h"

namespace slipstream {
namespace {

constexpr absl::string_view kJournalSuffix = ".journal";
constexpr uint32_t kJournalVersion = 1;
constexpr size_t kJournalCrcBytes = 4, kMarkHeaderBytes = 44, kEntryHeaderBytes = 41;
static_assert(kMarkHeaderBytes + JournalMark::kForgottenMax * sizeof(uint32_t) <= JournalLayout::kMarkBytes);

class JournalFields {
 public:
  JournalFields(std::span<std::byte> into, size_t at) : into_(into), at_(at) {}

  template <typename... Numbers>
  void Put(Numbers... numbers) {
    ((WriteBigEndian(into_, at_, numbers), at_ += sizeof numbers), ...);
  }
  void PutBytes(ByteSpan bytes) {
    SLIP_CHECK_LE(bytes.size(), into_.size() - at_);
    std::ranges::copy(bytes, into_.subspan(at_).begin());
    at_ += bytes.size();
  }
  size_t end() const { return at_; }

 private:
  const std::span<std::byte> into_;
  size_t at_;
};

// Marks and writes begin with their checksum.
uint32_t JournalCrc(ByteSpan bytes, uint64_t generation) {
  std::array<std::byte, sizeof generation> salt{};
  WriteBigEndian(salt, 0, generation);
  return Crc32c(bytes.subspan(kJournalCrcBytes), Crc32c(salt));
}

ByteSpan SealBlocks(std::span<std::byte> buffer, size_t bytes, uint64_t generation) {
  const std::span<std::byte> blocks = buffer.first(RoundUp(bytes, JournalLayout::kBlockBytes));
  std::ranges::fill(blocks.subspan(bytes), std::byte{0});
  WriteBigEndian(blocks, 0, JournalCrc(blocks.first(bytes), generation));
  return blocks;
}

}  // namespace

std::string JournalFileName(uint64_t generation) {
  return std::format("{:016x}{}", generation, std::string(kJournalSuffix));
}

std::optional<uint64_t> GenerationOf(absl::string_view file_name) {
  uint64_t generation = 0;
  if (!absl::ConsumeSuffix(&file_name, kJournalSuffix) || !absl::SimpleHexAtoi(file_name, &generation))
    return std::nullopt;
  return generation;
}

uint64_t JournalLayout::PositionAfter(uint64_t position, uint64_t write_bytes) const {
  return std::min(position + RoundUp(write_bytes, kBlockBytes), RoundDown(position, ring_bytes) + ring_bytes);
}

ByteSpan EncodeMark(const JournalMark& mark, uint64_t generation, std::span<std::byte> into) {
  JournalFields fields(into, kJournalCrcBytes);
  fields.Put(kJournalVersion, mark.number, mark.layout.ring_bytes, mark.layout.write_bytes_max, mark.position,
             static_cast<uint32_t>(mark.forgotten.size()));
  for (const uint32_t history : mark.forgotten) fields.Put(history);
  return SealBlocks(into, fields.end(), generation);
}

std::optional<JournalMark> DecodeMark(ByteSpan bytes, uint64_t generation) {
  ByteCursor cursor(bytes);
  const uint32_t crc = cursor.UInt32(), version = cursor.UInt32();
  JournalMark mark{.number = cursor.UInt64(),
                   .layout = {.ring_bytes = cursor.UInt64(), .write_bytes_max = cursor.UInt64()},
                   .position = cursor.UInt64()};
  for (uint32_t left = cursor.UInt32(); left > 0 && !cursor.failed(); --left) mark.forgotten.push_back(cursor.UInt32());

  const bool is_intact = !cursor.failed() && crc == JournalCrc(bytes.first(cursor.position()), generation);
  if (!is_intact || version != kJournalVersion || mark.layout.ring_bytes == 0) return std::nullopt;
  return mark;
}

size_t EncodedBytes(const JournalEntry& entry) {
  return kEntryHeaderBytes + entry.directory.size() + entry.batches.size();
}

void EncodeEntry(const JournalEntry& entry, std::span<std::byte> into) {
  JournalFields fields(into, 0);
  fields.Put(entry.history, entry.topic_id.high, entry.topic_id.low, entry.segment.value, entry.at.value,
             static_cast<uint8_t>(entry.directory.size()));
  fields.PutBytes(AsBytes(entry.directory));
  fields.Put(static_cast<uint32_t>(entry.batches.size()));
  fields.PutBytes(entry.batches);
}

JournalEntry DecodeEntry(ByteCursor& cursor) {
  JournalEntry entry;
  entry.history = cursor.UInt32();
  entry.topic_id = {.high = cursor.UInt64(), .low = cursor.UInt64()};
  entry.segment = Offset{cursor.Int64()};
  entry.at = FilePosition{cursor.UInt64()};
  entry.directory = cursor.Text(static_cast<uint8_t>(cursor.Int8()));
  entry.batches = cursor.Bytes(cursor.UInt32());
  return entry;
}

ByteSpan SealWrite(const JournalWrite& write, uint64_t generation, std::span<std::byte> buffer) {
  JournalFields(buffer, kJournalCrcBytes).Put(write.position, write.mark_number, write.bytes);
  return SealBlocks(buffer, write.bytes, generation);
}

JournalWrite DecodeWriteHeader(ByteSpan first_block) {
  ByteCursor cursor(first_block.subspan(kJournalCrcBytes));
  return {.position = cursor.UInt64(), .mark_number = cursor.UInt64(), .bytes = cursor.UInt32()};
}

bool IsIntactWrite(ByteSpan header_and_entries, uint64_t generation) {
  return ReadBigEndian<uint32_t>(header_and_entries, 0) == JournalCrc(header_and_entries, generation);
}

}  // namespace slipstream
