#include "log/record/record_scan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "log/record/record.h"
#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;

// Three records: with a key and headers, with a null key and a null value, and with an empty key and a long value.
std::vector<std::byte> ThreeRecords() {
  const std::vector<std::byte> large(1000, std::byte{7});
  RecordBatchWriter writer({.base_offset = Offset{40}});
  const std::vector<RecordHeader> headers = {{"first", ByteSpan(large)}, {"second", std::nullopt}};
  writer.Append({.timestamp = Timestamp{100}, .key = AsBytes("key"), .value = AsBytes("value"), .headers = headers});
  writer.Append({.timestamp = Timestamp{90}});
  writer.Append({.timestamp = Timestamp{1'700'000'000'000}, .key = ByteSpan(), .value = ByteSpan(large)});
  return *std::move(writer).Finish();
}

struct Scanned {
  absl::Status status;
  std::vector<std::pair<int64_t, bool>> records;  // offset, has a key
};

Scanned Scan(RecordBatchView batch, ByteSpan plain, size_t piece_bytes) {
  Scanned result;
  RecordScan scan(batch, [&](const ScannedRecord& record) {
    result.records.emplace_back(record.offset.value, record.has_key);
    return absl::OkStatus();
  });
  while (!plain.empty() && result.status.ok()) {
    const ByteSpan piece = plain.first(std::min(plain.size(), piece_bytes));
    result.status = scan.Read(piece);
    plain = plain.subspan(piece.size());
  }
  if (result.status.ok()) result.status = scan.Finish();
  return result;
}

TEST(RecordScanTest, ReadsTheSameFromPiecesOfAnySize) {
  const std::vector<std::byte> bytes = ThreeRecords();
  const RecordBatchView batch(bytes);
  const std::vector<std::pair<int64_t, bool>> expected = {{40, true}, {41, false}, {42, true}};
  for (const size_t piece_bytes : {1, 2, 3, 7, 500, 100'000}) {
    const Scanned scanned = Scan(batch, batch.records(), piece_bytes);
    EXPECT_TRUE(scanned.status.ok()) << scanned.status;
    EXPECT_EQ(scanned.records, expected) << piece_bytes;
  }
}

TEST(RecordScanTest, AgreesWithTheCursorOnEveryDamage) {
  const std::vector<std::byte> bytes = ThreeRecords();
  const RecordBatchView batch(bytes);
  const std::vector<std::byte> sound(batch.records().begin(), batch.records().end());
  for (size_t at = 0; at < sound.size(); ++at) {
    for (const uint8_t damage : {0x01, 0x80, 0xff}) {
      std::vector<std::byte> damaged = sound;
      damaged[at] ^= std::byte{damage};
      RecordCursor cursor(batch, damaged);
      while (cursor.Next()) {
      }
      EXPECT_EQ(Scan(batch, damaged, 64).status.ok(), cursor.status().ok()) << "byte " << at << ", " << cursor.status();
    }
    const ByteSpan cut = ByteSpan(sound).first(at);
    EXPECT_FALSE(Scan(batch, cut, 64).status.ok()) << at;
  }
}

TEST(RecordScanTest, AnErrorOfTheReceiverEndsTheScan) {
  const std::vector<std::byte> bytes = ThreeRecords();
  const RecordBatchView batch(bytes);
  RecordScan scan(batch, [](const ScannedRecord& record) {
    return record.has_key ? absl::OkStatus() : absl::InvalidArgumentError("no key");
  });
  EXPECT_THAT(scan.Read(batch.records()).message(), HasSubstr("no key"));
}

}  // namespace
}  // namespace slipstream
