#include "tools/link/promote/producer_ids.h"

#include <gtest/gtest.h>

#include "fetcher/reading/fetched_batches.h"
#include "tools/link/promote/producer_reset.h"

namespace slipstream {
namespace {

TEST(PlanSkippedIds, ALinkThatEndsSkipsTheIdsOfItsCopies) {
  EXPECT_EQ(PlanSkippedIds({}), std::nullopt);
  EXPECT_EQ(PlanSkippedIds({.highest = 7}), 7);
  EXPECT_EQ(PlanSkippedIds({.highest = 7, .skipped = 7}), std::nullopt);
  EXPECT_EQ(PlanSkippedIds({.highest = 8, .skipped = 7}), 8);
}

TEST(PlanSkippedIds, TheFirstTopicLeavesRoomForTheSource) {
  EXPECT_EQ(PlanSkippedIds({.link_goes_on = true}), 10'000'000);
  EXPECT_EQ(PlanSkippedIds({.highest = 7, .link_goes_on = true}), 10'000'007);
  EXPECT_EQ(PlanSkippedIds({.highest = 9, .skipped = 10'000'007, .link_goes_on = true}), std::nullopt);
}

TEST(PlanSkippedIds, LaterTopicsSkipOnlyOnceTheRoomIsUsedUp) {
  for (const bool goes_on : {false, true})
    EXPECT_EQ(PlanSkippedIds({.highest = 10'000'007, .promised = 10'000'007, .link_goes_on = goes_on}), std::nullopt);
  EXPECT_EQ(PlanSkippedIds({.highest = 10'000'008, .promised = 10'000'007, .link_goes_on = true}), 20'000'008);
  EXPECT_EQ(PlanSkippedIds({.highest = 10'000'008, .promised = 10'000'007}), 10'000'008);
}

TEST(AbsentBrokers, OnlyAFencedBrokerWithListenersCounts) {
  constexpr BrokerId kAskingLink{100};
  ClusterImage image(kAskingLink);
  RegisterBrokerRecord record;
  record.broker_id = BrokerId{7};
  record.fenced = true;
  image.Apply(record);  // a passive `join`
  EXPECT_TRUE(AbsentBrokers(image, kAskingLink).empty());
  record.broker_id = BrokerId{8};
  record.endpoints = {{.name = "BROKERS", .host = "inside", .port = 1}};
  image.Apply(record);
  EXPECT_EQ(AbsentBrokers(image, kAskingLink), std::vector{BrokerId{8}});
}

TEST(UsedUpIds, HasOnlyWhatWasTaken) {
  UsedUpIds ids;
  ids.Add(2'000, 1'000);
  ids.Add(7, 1);
  for (const int64_t id : {7, 2'000, 2'999}) EXPECT_TRUE(ids.Contains(id)) << id;
  for (const int64_t id : {0, 6, 8, 1'999, 3'000}) EXPECT_FALSE(ids.Contains(id)) << id;
}

TEST(ProducerReset, LeavesNothingThatANewProducerCouldMatch) {
  for (const int16_t epoch : {int16_t{0}, int16_t{3}}) {
    for (const int32_t coordinator_epoch : {-1, 0, 9}) {
      ProducerState source;
      source.epoch = epoch;
      source.coordinator_epoch = coordinator_epoch;
      for (int32_t sequence = 0; sequence < 5; ++sequence)
        source.AddBatch({sequence, Offset{sequence}, 0, Timestamp{1}});
      ASSERT_FALSE(IsResetProducer(source));
      ProducerStateTable table;
      table.Restore(4, source);

      std::vector<std::byte> batches;
      EXPECT_EQ(AppendProducerReset(4, source, Offset{5}, batches), Offset{coordinator_epoch > 0 ? 11 : 10});
      for (BatchWalker walker(batches); walker.Next();) table.Apply(walker.batch());

      EXPECT_FALSE(ShowsRemovedRecords(batches, Offset{5})) << "a copy of this log would doubt its keys";
      const ProducerState& reset = *table.Find(4);
      EXPECT_TRUE(IsResetProducer(reset));
      for (const ProducerBatch& batch : reset.batches) EXPECT_GT(batch.last_sequence, 2'000'000'000);
      EXPECT_EQ(table.FirstOpenOffset(), std::nullopt);
    }
  }
}

}  // namespace
}  // namespace slipstream
