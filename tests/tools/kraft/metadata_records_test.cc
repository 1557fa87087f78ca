#include "tools/kraft/metadata_records.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <utility>
#include <variant>

#include "tests/session/wire/wire_testing.h"
#include "tools/kraft/cluster_image.h"

namespace slipstream {
namespace {

using testing_wire::Bytes;

// As Kafka 4.1 wrote it: an unclean shutdown of broker 1 leaves broker 2 as the leader.
TEST(MetadataRecords, AbsentFieldsOfAPartitionChangeMeanNoChange) {
  const std::vector<std::byte> bytes =
      Bytes({1, 5, 2, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2,  // partition 3 of a topic
             2, 0, 5, 2, 0, 0, 0, 2, 1, 4, 0, 0, 0, 2});                           // ISR and leader
  const absl::StatusOr<MetadataRecord> record = DecodeMetadataRecord(bytes);
  ASSERT_TRUE(record.ok()) << record.status();
  const auto* const change = std::get_if<PartitionChangeRecord>(&*record);
  ASSERT_NE(change, nullptr);
  EXPECT_EQ(change->partition, 3);
  EXPECT_EQ(change->topic_id, (Uuid{1, 2}));
  EXPECT_EQ(change->leader, BrokerId{2});
  EXPECT_THAT(*change->isr, ::testing::ElementsAre(BrokerId{2}));
  EXPECT_EQ(change->replicas, std::nullopt);
}

TEST(MetadataRecords, APartitionChangeNamesTheLogDirOfEachReplica) {
  const absl::StatusOr<MetadataRecord> record =
      DecodeMetadataRecord(Bytes({1, 5, 1,  0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2,  // partition 3
                                  1, 8, 17, 2, 0, 0, 0, 0, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 9}));
  ASSERT_TRUE(record.ok()) << record.status();
  EXPECT_EQ(std::get<PartitionChangeRecord>(*record).directories, std::vector{(Uuid{7, 9})});
}

TEST(MetadataRecords, AUserOfScramCanLogInUntilTheRecordThatRemovesIt) {
  ClusterImage image(BrokerId{1});
  const auto apply = [&](std::initializer_list<int> bytes) {
    absl::StatusOr<MetadataRecord> record = DecodeMetadataRecord(Bytes(bytes));
    ASSERT_TRUE(record.ok()) << record.status();
    image.Apply(*std::move(record));
  };
  apply({1, 11, 0, 2, 'a', 2, 3, 's', 's', 2, 'k', 2, 'v', 0, 0, 0x20, 0, 0});
  EXPECT_FALSE(image.FindCredential(SaslMechanism::kScramSha256, "a").has_value());
  const std::optional<ScramCredential> found = image.FindCredential(SaslMechanism::kScramSha512, "a");
  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->salt + found->stored_key + found->server_key, "sskv");
  EXPECT_EQ(found->iterations, 8192);
  apply({1, 22, 0, 2, 'a', 2, 0});
  EXPECT_FALSE(image.FindCredential(SaslMechanism::kScramSha512, "a").has_value());
}

TEST(MetadataRecords, AQuotaCountsUntilTheRecordThatRemovesIt) {
  ClusterImage image(BrokerId{1});
  const auto apply = [&](int remove) {
    std::vector<std::byte> bytes = Bytes({1, 14, 0, 2, 5, 'u', 's', 'e', 'r', 0, 0, 19});  // the default user
    const std::vector<std::byte> rest = Bytes({0x40, 0x49, 0, 0, 0, 0, 0, 0, remove, 0});  // 50.0
    for (const ByteSpan part : {AsBytes("request_percentage"), ByteSpan(rest)})
      bytes.insert(bytes.end(), part.begin(), part.end());
    image.Apply(DecodeMetadataRecord(bytes).value());
  };
  apply(0);
  EXPECT_EQ(image.rules().quotas().Find(QuotaType::kRequestTime, {"alice", "app"}).value().per_second, 0.5);
  apply(1);
  EXPECT_TRUE(image.rules().quotas().empty());
}

TEST(MetadataRecords, SkipsTypesThatSayNothingOfReplicas) {
  for (const int type : {10, 15, 20, 27, 28, 99}) {
    const absl::StatusOr<MetadataRecord> record = DecodeMetadataRecord(Bytes({1, type, 0, 1, 2, 3}));
    ASSERT_TRUE(record.ok()) << record.status();
    EXPECT_TRUE(std::holds_alternative<OtherRecord>(*record)) << type;
  }
}

// To go on without it could mean to miss an election.
TEST(MetadataRecords, RefusesAnUnknownVersionOfATypeThatMatters) {
  const absl::Status refused = DecodeMetadataRecord(Bytes({1, 5, 3, 0})).status();
  EXPECT_TRUE(absl::IsUnimplemented(refused)) << refused;
  EXPECT_THAT(std::string(refused.message()), ::testing::HasSubstr("type 5 has version 3, the highest known one is 2"));
}

TEST(MetadataRecords, RefusesDamagedRecords) {
  EXPECT_TRUE(absl::IsDataLoss(DecodeMetadataRecord(Bytes({1, 5})).status()));
  EXPECT_TRUE(absl::IsDataLoss(DecodeMetadataRecord(Bytes({1, 5, 2, 0, 0})).status()));
}

}  // namespace
}  // namespace slipstream
