#include "tools/mirror/records/thread_balance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

namespace slipstream {
namespace {

TEST(ThreadBalance, TransfersNothingWithoutGain) {
  constexpr uint64_t kMuch = 100 << 20;
  EXPECT_TRUE(ChooseForRelief({}, 0).empty());
  EXPECT_TRUE(ChooseForRelief({kMuch, 0, 0}, 0).empty());
  EXPECT_TRUE(ChooseForRelief({kMuch, kMuch / 100}, 0).empty());
  EXPECT_TRUE(ChooseForRelief({1'000, 1'000}, 0).empty());
}

TEST(ThreadBalance, EvensOutBothThreadsAndLeavesIdlePartitions) {
  for (uint32_t seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::vector<uint64_t> bytes(20 + random() % 100);
    for (uint64_t& each : bytes) each = random() % 4 == 0 ? 0 : (1 << 20) + random() % (1 << 20);
    const double other_share = static_cast<double>(seed % 5) / 10;
    const auto all = static_cast<double>(std::accumulate(bytes.begin(), bytes.end(), uint64_t{0}));
    double moved = 0;
    for (const size_t index : ChooseForRelief(bytes, other_share)) {
      EXPECT_GT(bytes[index], 0U) << seed;
      moved += static_cast<double>(bytes[index]);
    }
    EXPECT_NEAR(all - moved, other_share * all + moved, static_cast<double>(std::ranges::max(bytes))) << seed;
  }
}

}  // namespace
}  // namespace slipstream
