#include "tools/cli/follow/kraft_records.h"

#include <absl/strings/escaping.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/record/record.h"
#include "log/record/record_batch.h"
#include "log/record/record_batch_writer.h"
#include "tests/support/hex.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;

constexpr char kFeature[] = "010c00116d657461646174612e76657273696f6e001b00";  // metadata.version 27
constexpr Timestamp kNow{1'700'000'000'000};

constexpr char kFooter[] = "0000";

// A file as `kafka-storage format` writes it, but without a header.
std::vector<std::byte> Bootstrap() {
  RecordBatchWriter features(BatchOptions{});
  features.Append({.timestamp = kNow, .value = FromHex(kFeature)});
  RecordBatchWriter footer(BatchOptions{.base_offset = Offset{1}, .is_control = true});
  footer.Append({.timestamp = kNow, .value = FromHex(kFooter)});
  std::vector<std::byte> file = *std::move(features).Finish();
  const std::vector<std::byte> end = *std::move(footer).Finish();
  file.insert(file.end(), end.begin(), end.end());
  return file;
}

std::vector<std::string> RecordsOf(ByteSpan content) {
  std::vector<std::string> values;
  Offset next{0};
  for (BatchWalker batches(content); batches.Next();) {
    EXPECT_TRUE(batches.batch().CrcValid());
    EXPECT_EQ(batches.batch().base_offset(), next);
    next = batches.batch().next_offset();
    for (RecordCursor records(batches.batch()); records.Next();)
      values.push_back(absl::BytesToHexString(AsText(*records.record().value)));
  }
  return values;
}

TEST(KraftRecordsTest, RecordsAreThoseThatKafkaWrites) {
  const BrokerToBegin broker{BrokerId{1}, *Uuid::Parse("t7YhNLwDumzaDeF7ypg21A")};
  const std::vector<TopicToHandOver> topics = {
      {.name = "t", .id = *Uuid::Parse("XrhO1HvOQjO8adGZLWUk3w"), .latest_epochs = {LeaderEpoch{7}, LeaderEpoch{0}}}};
  const auto content = AddTopicsToBootstrap(Bootstrap(), broker, topics, kNow);
  ASSERT_TRUE(content.ok()) << content.status();
  // Topic and partitions as Kafka 4.1's own classes write them, but with these leader epochs: 1007 and 1000.
  EXPECT_THAT(
      RecordsOf(*content),
      ElementsAre(kFeature, "01020002745eb84ed47bce4233bc69d1992d6524df00",
                  "010301000000005eb84ed47bce4233bc69d1992d6524df020000000102000000010101ffffffff000003ef00000000"
                  "02b7b62134bc03ba6cda0de17bca9836d400",
                  "010301000000015eb84ed47bce4233bc69d1992d6524df020000000102000000010101ffffffff000003e800000000"
                  "02b7b62134bc03ba6cda0de17bca9836d400",
                  "0104000202740d726574656e74696f6e2e6d73032d3100", "010f0000000001000000000000000018bcfe568000000000",
                  kFooter));
  // A second call replaces the topics of the first one.
  const auto again = AddTopicsToBootstrap(*content, broker, topics, kNow);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(*again, *content);
}

TEST(KraftRecordsTest, DamagedContentIsRefused) {
  std::vector<std::byte> bootstrap = Bootstrap();
  EXPECT_TRUE(absl::IsDataLoss(AddTopicsToBootstrap({}, {}, {}, kNow).status()));
  EXPECT_TRUE(
      absl::IsDataLoss(AddTopicsToBootstrap(ByteSpan(bootstrap).first(bootstrap.size() - 1), {}, {}, kNow).status()));
  bootstrap.back() ^= std::byte{1};
  EXPECT_TRUE(absl::IsDataLoss(AddTopicsToBootstrap(bootstrap, {}, {}, kNow).status()));
}

}  // namespace
}  // namespace slipstream
