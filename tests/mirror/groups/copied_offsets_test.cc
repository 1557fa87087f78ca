#include "mirror/groups/copied_offsets.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(CopiedOffsets, TranslatesWithinARunAndOverHoles) {
  CopiedOffsets map;
  map.Begin(Offset{100}, Offset{0});
  map.Add({Offset{100}, Offset{0}, 10});  // 100..109 -> 0..9
  map.Add({Offset{110}, Offset{10}, 5});  // joins it
  map.Add({Offset{116}, Offset{15}, 4});  // behind a transaction marker at 115
  EXPECT_EQ(map.Translate(Offset{100}), Offset{0});
  EXPECT_EQ(map.Translate(Offset{112}), Offset{12});
  EXPECT_EQ(map.Translate(Offset{115}), Offset{15});
  EXPECT_EQ(map.Translate(Offset{116}), Offset{15});
  EXPECT_EQ(map.Translate(Offset{119}), Offset{18});
  EXPECT_EQ(map.Translate(Offset{120}), Offset{19});  // the end
}

TEST(CopiedOffsets, KnowsNothingBeforeItsBeginning) {
  CopiedOffsets map;
  map.Begin(Offset{50}, Offset{7});
  EXPECT_EQ(map.Translate(Offset{49}), std::nullopt);
  EXPECT_EQ(map.Translate(Offset{50}), Offset{7});
}

TEST(CopiedOffsets, DropsTheOldestRuns) {
  CopiedOffsets map;
  map.Begin(Offset{0}, Offset{0});
  const auto runs = static_cast<int64_t>(CopiedOffsets::kRunsMax) + 1;
  for (int64_t i = 0; i < runs; ++i) map.Add({Offset{2 * i}, Offset{i}, 1});
  EXPECT_EQ(map.Translate(Offset{0}), std::nullopt);
  EXPECT_EQ(map.Translate(Offset{2}), Offset{1});
  EXPECT_EQ(map.Translate(Offset{2 * runs}), Offset{runs});
}

}  // namespace
}  // namespace slipstream
