#include "fetcher/lane/truncation.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/support/temp_dir.h"

namespace slipstream {
namespace {

// Local logs are written as the starts of their epochs and their end.
struct TruncationCase {
  const char* name;
  EpochEndOffset leader;
  std::vector<EpochStart> local;
  Offset fallback, log_end;
  Truncation expected;
};

class PlanTruncationTest : public ::testing::TestWithParam<TruncationCase> {
 protected:
  TempDir directory_;
};

TEST_P(PlanTruncationTest, Ft14_DecisionTable) {
  const TruncationCase& c = GetParam();
  auto epochs = LeaderEpochCache::Load(SystemFileIo(), directory_.path() / "leader-epoch-checkpoint");
  ASSERT_TRUE(epochs.ok()) << epochs.status();
  for (const EpochStart& start : c.local) ASSERT_TRUE(epochs->Assign(start.epoch, start.start_offset).ok());
  EXPECT_EQ(PlanTruncation(c.leader, *epochs, c.fallback, c.log_end), c.expected);
}

constexpr EpochEndOffset EpochEnd(int32_t epoch, int64_t offset) { return {LeaderEpoch{epoch}, Offset{offset}}; }
EpochStart Start(int32_t epoch, int64_t offset) { return {LeaderEpoch{epoch}, Offset{offset}}; }

INSTANTIATE_TEST_SUITE_P(
    Table, PlanTruncationTest,
    ::testing::Values(
        TruncationCase{
            "Row1_LeaderCannotTell", EpochEnd(-1, -1), {Start(5, 0)}, Offset{77}, Offset{200}, {Offset{77}, true}},
        TruncationCase{"Row2_OldLeaderGivesNoEpoch",
                       EpochEnd(-1, 156),
                       {Start(5, 0)},
                       Offset{0},
                       Offset{200},
                       {Offset{156}, true}},
        TruncationCase{
            "Row2_OldLeaderIsLonger", EpochEnd(-1, 300), {Start(5, 0)}, Offset{0}, Offset{200}, {Offset{200}, true}},
        TruncationCase{"Row3_SameEpochLeaderShorter",
                       EpochEnd(5, 156),
                       {Start(4, 0), Start(5, 120)},
                       Offset{0},
                       Offset{200},
                       {Offset{156}, true}},
        TruncationCase{"Row3_SameEpochWeAreShorter",
                       EpochEnd(4, 155),
                       {Start(4, 0), Start(5, 120)},
                       Offset{0},
                       Offset{200},
                       {Offset{120}, true}},
        TruncationCase{"Row4_EpochWeNeverSaw",
                       EpochEnd(4, 155),
                       {Start(3, 0), Start(5, 120)},
                       Offset{0},
                       Offset{200},
                       {Offset{120}, false}},
        TruncationCase{"Row4_ThenTheOlderEpochDecides",
                       EpochEnd(3, 101),
                       {Start(3, 0)},
                       Offset{0},
                       Offset{120},
                       {Offset{101}, true}},
        TruncationCase{"Row5_NoEpochSoOld", EpochEnd(4, 202), {}, Offset{0}, Offset{200}, {Offset{200}, true}},
        TruncationCase{"Pf02_BothSkippedEpochs",
                       EpochEnd(6, 50),
                       {Start(2, 0), Start(5, 30), Start(9, 60)},
                       Offset{0},
                       Offset{90},
                       {Offset{60}, false}}),
    [](const auto& test) { return std::string(test.param.name); });

}  // namespace
}  // namespace slipstream
