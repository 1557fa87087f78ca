// The file of a journal: two marks, and then a ring of writes. Pure functions; all numbers are big-endian.
//
//   | mark | mark | write | write | write ... | room for the last write of a lap |
//
// A *position* counts the bytes of all laps, so it also numbers the writes. The checksums cover the generation, which
// is drawn for each file and stands only in its name. So neither an older file's blocks nor a user's records can pass
// for a write.
#pragma once

#include <absl/strings/string_view.h>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "log/base/bytes.h"
#include "log/base/offset.h"
#include "log/base/uuid.h"

namespace slipstream {

// Kafka refuses a log dir with a folder that is no partition, so it cannot start without the records in here.
inline constexpr char kJournalFolder[] = "slipstream-journal";

std::string JournalFileName(uint64_t generation);
std::optional<uint64_t> GenerationOf(absl::string_view file_name);  // nullopt: it is no finished journal

struct JournalLayout {
  static constexpr uint64_t kBlockBytes = 4096;  // a write takes whole blocks
  static constexpr uint64_t kMarkBytes = 16 * kBlockBytes;

  // Multiples of kBlockBytes.
  uint64_t ring_bytes = 0, write_bytes_max = 0;

  uint64_t file_bytes() const { return 2 * kMarkBytes + ring_bytes + write_bytes_max; }
  static FilePosition PlaceOfMark(uint64_t number) { return {number % 2 * kMarkBytes}; }
  FilePosition PlaceOfWrite(uint64_t position) const { return {2 * kMarkBytes + position % ring_bytes}; }
  uint64_t PositionAfter(uint64_t position, uint64_t write_bytes) const;
};

// Says which entries count. The two marks are written in turns, so a torn one leaves the other.
struct JournalMark {
  static constexpr size_t kForgottenMax = 16'000;

  uint64_t number = 0;
  JournalLayout layout = {};
  uint64_t position = 0;                 // of the oldest write that counts
  std::vector<uint32_t> forgotten = {};  // histories whose entries do not count
};

// Returns the whole blocks of `into` that it has filled.
ByteSpan EncodeMark(const JournalMark& mark, uint64_t generation, std::span<std::byte> into);
std::optional<JournalMark> DecodeMark(ByteSpan bytes, uint64_t generation);  // nullopt: it is torn or damaged

// Batches that a log has appended to one segment.
struct JournalEntry {
  uint32_t history = 0;         // see JournalHistory
  absl::string_view directory;  // its name
  Uuid topic_id;                // zero: the log has none
  Offset segment;               // its base offset
  FilePosition at;
  ByteSpan batches;
};

size_t EncodedBytes(const JournalEntry& entry);
void EncodeEntry(const JournalEntry& entry, std::span<std::byte> into);
JournalEntry DecodeEntry(ByteCursor& cursor);  // fails the cursor if the bytes are no entry

// A write is this header, entries, and zeros up to the end of a block.
struct JournalWrite {
  static constexpr size_t kHeaderBytes = 24;

  uint64_t position = 0;
  uint64_t mark_number = 0;  // that mark was durable when the write began
  uint32_t bytes = 0;        // of header and entries
};

// Adds header and zeros to the entries in `buffer`, and returns the whole blocks.
ByteSpan SealWrite(const JournalWrite& write, uint64_t generation, std::span<std::byte> buffer);
JournalWrite DecodeWriteHeader(ByteSpan first_block);
bool IsIntactWrite(ByteSpan header_and_entries, uint64_t generation);

}  // namespace slipstream
