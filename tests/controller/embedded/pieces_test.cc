#include "controller/embedded/pieces.h"

#include <absl/strings/escaping.h>
#include <gtest/gtest.h>

#include "tests/controller/embedded/model_members.h"

namespace slipstream::embedded {
namespace {

// Stores have this format, so every release must read it.
constexpr char kPieceOfFormat1[] =
    "534c4350018000000000000001800000000000000101016300018000000200000000000000010000000000000001000000000000000100"
    "00000000000002800000000000000701000000000000000100000000000000018000000000000006000180000001000000000000000100"
    "00000000000003613a310001623a3200017200018000000280000000000000090100000174000101000000000000000100000000000000"
    "0400016b000176000100000174000180000000010180000001018000000201800000030080000001800000048000000501800000010001"
    "80000002000180000003000180000004800000000000000a00018000000101800000030001800000010180000002008000000000000064"
    "0180000004000180000003800000000000000b00007d15179d";

absl::Status ReadPieces(const std::vector<absl::string_view>& pieces) {
  StoredCluster stored;
  return PieceLog::Read(pieces, stored).status();
}

TEST(PiecesTest, Format1IsReadAndWritten) {
  constexpr BrokerId kA{1}, kB{2}, kC{3}, kD{4};
  Image image;
  image.version = 7;
  image.brokers[kA] = {{Uuid{1, 3}, "a:1", "b:2", "r", 2}, 9, true, false};
  image.topics["t"] = {Uuid{1, 4}, false, {{"k", "v"}}};
  image.partitions[{"t", 0}] = {.replicas = {kA, kB, kC},
                                .leadership = {kA, LeaderEpoch{4}, {kA}, 5, {kB}, {kC}, {{LeaderEpoch{4}, Offset{10}}}},
                                .reassignment = {{kA, kC}, {kA, kB}},
                                .throttle = 100,
                                .unassigned = {kD},
                                .absent_ends = {{kC, Offset{11}}}};
  StoredCluster before;
  before.runs[{1, 1}] = 6;
  const StoredChange change{"c", 2, Uuid{1, 1}, Uuid{1, 2}, 7, {}, image.Everything()};
  const std::string bytes = PieceLog().Append(change, before, kPieceBytesMax).at(0).bytes;
  ASSERT_EQ(absl::BytesToHexString(bytes), kPieceOfFormat1);

  StoredCluster stored;
  ASSERT_TRUE(PieceLog::Read({bytes}, stored).ok());
  EXPECT_TRUE(stored.image == image);
  EXPECT_EQ(stored.controller_epoch, 2);
  EXPECT_EQ(stored.runs.size(), 2u);
}

TEST(PiecesTest, Cm03_AChangeCountsOnlyWithItsLastPiece) {
  ModelMembers model(2, kPieceBytesMin);
  const int64_t first_number = model.store.pieces.begin()->first;
  for (int topic = 0; topic < 6; ++topic) {
    ASSERT_TRUE(
        model.cluster->CreateTopic({.name = absl::StrCat("topic", topic), .partitions = 2, .replication_factor = 2})
            .error.ok());
    for (const Piece& piece : model.cluster->TakeChange(model.now)) {
      // The controller dies here, and its successor appends after the unfinished change.
      ModelStore torn = model.store;
      const auto successor = ClusterCore::Load(model.Config(), torn.ReadAll()).value();
      EXPECT_TRUE(successor->image() == model.cluster->image());
      for (const Piece& next : successor->TakeChange(model.now)) ASSERT_TRUE(torn.Append(next));
      EXPECT_EQ(ReadPieces(torn.ReadAll()), absl::OkStatus());

      EXPECT_LE(piece.bytes.size(), kPieceBytesMin);
      ASSERT_TRUE(model.store.Append(piece));
    }
    model.cluster->OnStored(model.now);
  }
  EXPECT_GT(model.store.pieces.begin()->first, first_number) << "snapshots free old pieces";
}

TEST(PiecesTest, ADamagedMissingOrMisplacedPieceIsAnError) {
  const ModelMembers model(3, kPieceBytesMin);
  const std::vector<absl::string_view> whole = model.store.ReadAll();
  ASSERT_GT(whole.size(), 2u);
  for (size_t index = 0; index + 1 < whole.size(); ++index) {
    std::vector<absl::string_view> damaged = whole, missing = whole, swapped = whole;
    std::string flipped(whole[index]);
    flipped[flipped.size() / 2] ^= 1;
    damaged[index] = flipped;
    std::erase(missing, whole[index]);
    std::swap(swapped[index], swapped.back());
    for (const auto& pieces : {damaged, missing, swapped}) EXPECT_TRUE(absl::IsDataLoss(ReadPieces(pieces))) << index;
  }
}

}  // namespace
}  // namespace slipstream::embedded
