#include "link/promote/producer_ids.h"

#include <gtest/gtest.h>

namespace slipstream {
namespace {

TEST(PlanSkippedIds, ALinkThatEndsSkipsTheIdsOfItsCopies) {
  EXPECT_EQ(PlanSkippedIds({}), ProducerIdPlan{});
  EXPECT_EQ(PlanSkippedIds({.highest = 7}), ProducerIdPlan{7});
  EXPECT_EQ(PlanSkippedIds({.highest = 7, .skipped = 7}), ProducerIdPlan{});
  EXPECT_EQ(PlanSkippedIds({.highest = 8, .skipped = 7}), ProducerIdPlan{8});
}

TEST(PlanSkippedIds, TheFirstTopicLeavesRoomForTheSource) {
  EXPECT_EQ(PlanSkippedIds({.link_goes_on = true}), ProducerIdPlan{10'000'000});
  EXPECT_EQ(PlanSkippedIds({.highest = 7, .link_goes_on = true}), ProducerIdPlan{10'000'007});
  EXPECT_EQ(PlanSkippedIds({.highest = 9, .skipped = 10'000'007, .link_goes_on = true}), ProducerIdPlan{});
}

TEST(PlanSkippedIds, LaterTopicsSkipOnlyOnceTheRoomIsUsedUp) {
  for (const bool goes_on : {false, true})
    EXPECT_EQ(PlanSkippedIds({.highest = 10'000'007, .promised = 10'000'007, .link_goes_on = goes_on}),
              ProducerIdPlan{});
  EXPECT_EQ(PlanSkippedIds({.highest = 10'000'008, .promised = 10'000'007, .link_goes_on = true}),
            (ProducerIdPlan{20'000'008, true}));
  EXPECT_EQ(PlanSkippedIds({.highest = 10'000'008, .promised = 10'000'007}), (ProducerIdPlan{10'000'008, true}));
}

}  // namespace
}  // namespace slipstream
