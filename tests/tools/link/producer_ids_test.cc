#include "tools/link/promote/producer_ids.h"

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

TEST(CheckNoneIsCutOff, OnlyAFencedBrokerWithListenersCounts) {
  constexpr BrokerId kAskingLink{100};
  ClusterImage image(kAskingLink);
  RegisterBrokerRecord record;
  record.broker_id = BrokerId{7};
  record.fenced = true;
  image.Apply(record);  // a passive `join`
  EXPECT_TRUE(CheckNoneIsCutOff(image, kAskingLink).ok());
  EXPECT_TRUE(AbsentBrokers(image, kAskingLink).empty());
  record.broker_id = BrokerId{8};
  record.endpoints = {{.name = "BROKERS", .host = "inside", .port = 1}};
  image.Apply(record);
  EXPECT_TRUE(std::string(CheckNoneIsCutOff(image, kAskingLink).message()).starts_with("broker 8 "));
  EXPECT_EQ(AbsentBrokers(image, kAskingLink), std::vector{BrokerId{8}});
}

}  // namespace
}  // namespace slipstream
