#include "tests/sim/mirror/simulation.h"

#include <gtest/gtest.h>

namespace slipstream::mirror_sim {
namespace {

TEST(MirrorSimulation, Inv28_TheSameSeedGivesTheSameHash) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const MirrorOptions options = MirrorOptions::Draw(seed);
    const Outcome once = SimulateMirrors(seed, options), again = SimulateMirrors(seed, options);
    EXPECT_FALSE(once.violation.has_value()) << "seed " << seed;
    EXPECT_GT(once.records, 0u) << "seed " << seed;
    EXPECT_EQ(once.hash, again.hash) << "seed " << seed;
  }
}

TEST(MirrorSimulation, Inv28_MirrorsThatShareGiveTheSameHashToo) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    const SharingOptions options = SharingOptions::Draw(seed);
    const Outcome once = SimulateSharing(seed, options), again = SimulateSharing(seed, options);
    EXPECT_FALSE(once.violation.has_value()) << "seed " << seed;
    EXPECT_GT(once.records, 0u) << "seed " << seed;
    EXPECT_EQ(once.hash, again.hash) << "seed " << seed;
  }
}

// Compaction has removed the group's rows from the target, and equal ones follow.
TEST(MirrorSimulation, AGroupSkipsNothingWhereRowsRepeat) {
  constexpr uint64_t kSeed = 3684;
  const MirrorOptions options = MirrorOptions::Draw(kSeed);
  ASSERT_GT(options.repeated_rows, 0);
  EXPECT_FALSE(SimulateMirrors(kSeed, options).violation.has_value());
}

}  // namespace
}  // namespace slipstream::mirror_sim
