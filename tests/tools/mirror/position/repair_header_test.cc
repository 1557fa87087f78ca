#include "tools/mirror/position/repair_header.h"

#include <gtest/gtest.h>

#include <array>

#include "log/record/record_batch_writer.h"

namespace slipstream {
namespace {

std::optional<RepairPlace> ParseWrittenHeader(const std::string& header, Offset at, std::optional<ByteSpan> value) {
  const std::array<RecordHeader, 1> headers = {RecordHeader{kRepairHeader, AsBytes(header)}};
  RecordBatchWriter writer({.base_offset = at});
  writer.Append({.timestamp = Timestamp{1}, .key = AsBytes("key"), .value = value, .headers = headers});
  const std::vector<std::byte> batch = *std::move(writer).Finish();
  RecordCursor cursor{RecordBatchView(batch)};
  EXPECT_TRUE(cursor.Next());
  return ParseRepairHeader(cursor.record(), RepairedCopyId("east", "west", Uuid{}));
}

TEST(RepairHeader, CountsOnlyForTheCopyThatWasRepaired) {
  const RepairPlace place{{Offset{70}, Offset{50}}, LeaderEpoch{3}};
  const std::string own = PrintRepairHeader(RepairedCopyId("east", "west", Uuid{}), place);
  EXPECT_EQ(ParseWrittenHeader(own, Offset{50}, std::nullopt), place);
  EXPECT_EQ(ParseWrittenHeader(own + " more", Offset{51}, std::nullopt), place);
  EXPECT_FALSE(ParseWrittenHeader(own, Offset{49}, std::nullopt));
  EXPECT_FALSE(ParseWrittenHeader(own, Offset{50}, AsBytes("value")));
  for (const std::string& other : {PrintRepairHeader(RepairedCopyId("north", "east", Uuid{}), place),
                                   PrintRepairHeader(RepairedCopyId("east", "west", Uuid::Random()), place),
                                   own.substr(0, own.size() - 2), own + "x", std::string()})
    EXPECT_FALSE(ParseWrittenHeader(other, Offset{50}, std::nullopt)) << other;
}

}  // namespace
}  // namespace slipstream
