// A check on a network thread knows no settings, and counts exactly where the topic's settings allow the batch.
#include "broker/requests/prepared_requests.h"

#include <gtest/gtest.h>

#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

std::vector<std::vector<std::byte>> BatchesOfEachKind() {
  std::vector<std::vector<std::byte>> batches;
  const std::vector<std::byte> key(1), small(10), large(500);
  for (const Compression codec : {Compression::kNone, Compression::kZstd}) {
    for (const std::optional<ByteSpan> middle_key : {std::optional<ByteSpan>(key), std::optional<ByteSpan>()}) {
      for (const int64_t time : {-1, 99, 100, 200, 201}) {
        for (const ByteSpan value : {ByteSpan(small), ByteSpan(large)}) {
          RecordBatchWriter writer({.compression = codec});
          writer.Append({.timestamp = Timestamp{150}, .key = ByteSpan(key)});
          writer.Append({.timestamp = Timestamp{time}, .key = middle_key, .value = value});
          writer.Append({.timestamp = Timestamp{150}, .key = ByteSpan(key)});
          batches.push_back(std::move(writer).Finish().value());
        }
      }
    }
  }
  std::vector<std::byte> damaged = batches.front();
  damaged.back() ^= std::byte{1};
  batches.push_back(damaged);
  return batches;
}

TEST(PreparedRequestsTest, ACheckHoldsExactlyWhereTheTopicAllowsTheBatch) {
  constexpr int16_t kVersion = ProduceRequest::kVersionMax;
  const RecordLimits all_limits[] = {
      {}, {.earliest = Timestamp{100}}, {.latest = Timestamp{200}}, {.decompressed_bytes_max = 100}};
  for (const std::vector<std::byte>& batch : BatchesOfEachKind()) {
    const ProduceVerdict early = CheckForAnyTopic(batch, kVersion);
    for (const RecordLimits& limits : all_limits) {
      for (const int32_t bytes_max : {300, 1'000}) {
        for (const bool compacted : {false, true}) {
          const ProduceVerdict right = CheckProducedRecords(batch, kVersion, bytes_max, compacted, limits);
          const bool holds = HoldsForTopic(early, batch, bytes_max, compacted, limits);
          EXPECT_EQ(holds, right.error == KafkaError::kNone) << right.message;
          EXPECT_TRUE(!holds || early.max_timestamp == right.max_timestamp);
        }
      }
    }
  }
}

}  // namespace
}  // namespace slipstream
