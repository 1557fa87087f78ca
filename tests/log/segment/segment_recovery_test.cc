// What is left of a segment after a crash.
#include "tests/log/segment/segment_fixture.h"

namespace slipstream {
namespace {

class SegmentRecoveryTest : public SegmentTest {
 protected:
  void WriteFile(ByteSpan bytes) {
    Create(0);
    const auto file = *SystemFileIo().Open(FilePath(0, kLogSuffix), OpenMode::kReadWrite);
    ASSERT_TRUE(file->WriteAt(bytes, FilePosition{0}).ok());
  }
  // Recovers and returns the number of good bytes; offsets_ are those of the batches seen.
  uint64_t Recover(Segment& segment) {
    std::vector<std::byte> buffer;
    const auto good = segment.Recover(buffer, [this](const RecordBatchView& batch) {
      offsets_.push_back(batch.base_offset().value);
      return absl::OkStatus();
    });
    SLIP_CHECK(good.ok());
    return *good;
  }

  std::vector<int64_t> offsets_;
};

TEST_F(SegmentRecoveryTest, Log138_RebuildsBothIndexesAsAppendMadeThem) {
  config_.index_interval_bytes = 200;
  auto segment = Create(0);
  ASSERT_TRUE(Append(*segment, MakeRun({}, 100)).ok());
  ASSERT_TRUE(segment->Seal().ok());
  segment->Release();
  const std::string index = *ReadWholeFile(SystemFileIo(), FilePath(0, kOffsetIndexSuffix));
  const std::string time_index = *ReadWholeFile(SystemFileIo(), FilePath(0, kTimeIndexSuffix));
  std::filesystem::resize_file(FilePath(0, kOffsetIndexSuffix), 8 * 3 + 1);
  std::filesystem::resize_file(FilePath(0, kTimeIndexSuffix), 4000);
  auto reopened = Open(0);
  EXPECT_EQ(Recover(*reopened), reopened->size_bytes());
  reopened->Release();
  EXPECT_EQ(offsets_.size(), 100u);
  EXPECT_EQ(*ReadWholeFile(SystemFileIo(), FilePath(0, kOffsetIndexSuffix)), index);
  EXPECT_EQ(*ReadWholeFile(SystemFileIo(), FilePath(0, kTimeIndexSuffix)), time_index);
}

TEST_F(SegmentRecoveryTest, Log139_CutsAfterTheLastGoodBatchAtEveryTornLength) {
  const std::vector<std::byte> run = MakeRun({}, 3);
  const size_t size = run.size() / 3;
  for (size_t torn = 0; torn < size; torn += 7) {
    offsets_.clear();
    WriteFile(ByteSpan(run).first(2 * size + torn));
    auto segment = Open(0);
    const uint64_t good = Recover(*segment);
    EXPECT_EQ(good, 2 * size);
    ASSERT_TRUE(segment->CutTo(good).ok());
    EXPECT_EQ(FileBytes(0, kLogSuffix), 2 * size);
    EXPECT_EQ(offsets_, (std::vector<int64_t>{0, 1}));
  }
}

TEST_F(SegmentRecoveryTest, Log139_FlippedByteEndsTheGoodPart) {
  std::vector<std::byte> run = MakeRun({}, 4);
  const size_t size = run.size() / 4;
  run[2 * size + 70] ^= std::byte{1};
  WriteFile(run);
  EXPECT_EQ(Recover(*Open(0)), 2 * size);
}

TEST_F(SegmentRecoveryTest, Log185_ZeroTailIsCut) {
  std::vector<std::byte> run = MakeRun({}, 2);
  const size_t good = run.size();
  run.resize(good + 10'000);
  WriteFile(run);
  EXPECT_EQ(Recover(*Open(0)), good);
}

TEST_F(SegmentRecoveryTest, Log140_OffsetsThatDoNotRiseEndTheGoodPart) {
  // Base offsets lie outside the CRC: a flipped one shows only by its order.
  std::vector<std::byte> run =
      MakeBatches({{.base_offset = 5}, {.base_offset = 6}, {.base_offset = 6}, {.base_offset = 7}});
  WriteFile(run);
  EXPECT_EQ(Recover(*Open(0)), run.size() / 2);
  run = MakeBatches({{.base_offset = 5}, {.base_offset = int64_t{1} << 32}});
  WriteFile(run);
  EXPECT_EQ(Recover(*Open(0)), run.size() / 2);
}

TEST_F(SegmentRecoveryTest, Log138_BatchLargerThanTheBuffer) {
  const std::vector<std::byte> run = MakeBatches({{}, {.base_offset = 1, .value_bytes = 3 << 20}, {.base_offset = 2}});
  WriteFile(run);
  EXPECT_EQ(Recover(*Open(0)), run.size());
  EXPECT_EQ(offsets_, (std::vector<int64_t>{0, 1, 2}));
}

TEST_F(SegmentRecoveryTest, Log29_OldFormatIsAnErrorAndNotCorruption) {
  std::vector<std::byte> run = MakeBatch({});
  const std::vector<std::byte> message = MakeOldMessage();
  run.insert(run.end(), message.begin(), message.end());
  WriteFile(run);
  std::vector<std::byte> buffer;
  auto segment = Open(0);
  const auto recovered = segment->Recover(buffer, [](const RecordBatchView&) { return absl::OkStatus(); });
  EXPECT_TRUE(absl::IsUnimplemented(recovered.status())) << recovered.status();
  EXPECT_EQ(FileBytes(0, kLogSuffix), run.size());
}

TEST_F(SegmentRecoveryTest, Inv18_ATornBatchWhoseMagicIsZeroIsNoOldMessage) {
  std::vector<std::byte> run = MakeRun({}, 2);
  std::fill(run.begin() + static_cast<ptrdiff_t>(run.size() / 2 + 12), run.end(), std::byte{0});
  WriteFile(run);
  std::vector<std::byte> buffer;
  auto segment = Open(0);
  const auto recovered = segment->Recover(buffer, [](const RecordBatchView&) { return absl::OkStatus(); });
  ASSERT_TRUE(recovered.ok()) << recovered.status();
  EXPECT_EQ(*recovered, run.size() / 2);
}

TEST_F(SegmentRecoveryTest, Log141_OversizeLogIsRefused) {
  Create(0);
  std::filesystem::resize_file(FilePath(0, kLogSuffix), uint64_t{1} << 31);
  EXPECT_TRUE(absl::IsDataLoss(Segment::Open(SystemFileIo(), directory_, Offset{0}, config_).status()));
}

}  // namespace
}  // namespace slipstream
