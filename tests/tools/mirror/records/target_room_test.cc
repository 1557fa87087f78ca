#include "tools/mirror/records/target_room.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

namespace slipstream {
namespace {

constexpr int64_t kRoomBatch = 100'000, kRoomBuffer = 48 << 20, kRoomMemory = 256 << 20;
constexpr int kBatchesPerFetch = 10;

// A source with an endless backlog, which delivers 1 MB per millisecond, and brokers with a rate and a round trip.
class TargetRoomTest : public testing::Test, private TargetRoom::Owner {
 protected:
  struct Partition : TargetRoom::Share {
    size_t broker = 0;
    int64_t bytes = 0, confirmed = 0;
    bool is_fetched = true;
  };
  struct Broker {
    int64_t bytes_per_ms = 0;
    std::chrono::milliseconds round_trip{0};
    std::deque<std::pair<Partition*, TargetRoom::TimePoint>> batches = {};
    int64_t credit = 0, confirmed = 0;
  };

  void Begin(std::vector<Broker> brokers, size_t partitions,
             const TargetRoom::Limits& limits = {kRoomMemory, kRoomBuffer}) {
    brokers_ = std::move(brokers);
    partitions_.assign(partitions, {});
    TargetRoom::Owner& owner = *this;
    room_.emplace(limits, owner);
    next_ = pauses_ = 0;
    most_bytes_ = bytes_ = 0;
    for (size_t i = 0; i < partitions; ++i) {
      partitions_[i].broker = i % brokers_.size();
      room_->Place(partitions_[i], BrokerId{static_cast<int32_t>(partitions_[i].broker)}, now_);
      room_->OnFetched(partitions_[i], false, true, now_);
    }
  }
  // Counts only what is confirmed in this time.
  void Run(int milliseconds) {
    for (Broker& broker : brokers_) broker.confirmed = 0;
    for (int step = 0; step < milliseconds; ++step) {
      now_ += std::chrono::milliseconds(1);
      if (step % 100 == 0) room_->Tick(now_);
      if (!room_->IsFull(bytes_)) Fetch();
      for (Broker& broker : brokers_) Confirm(broker);
    }
  }
  void Deliver(Partition& partition, int batches, bool has_backlog) {
    Add(partition, batches * kRoomBatch);
    Broker& broker = brokers_[partition.broker];
    broker.batches.insert(broker.batches.end(), static_cast<size_t>(batches), {&partition, now_ + broker.round_trip});
    room_->OnFetched(partition, true, has_backlog, now_);
  }

  std::vector<Broker> brokers_;
  std::vector<Partition> partitions_;
  std::optional<TargetRoom> room_;
  TargetRoom::TimePoint now_{std::chrono::hours(1)};
  int64_t bytes_ = 0, most_bytes_ = 0;
  size_t pauses_ = 0;

 private:
  void Add(Partition& partition, int64_t bytes) {
    most_bytes_ = std::max(most_bytes_, bytes_ += bytes);
    room_->SetBytes(partition, partition.bytes += bytes, now_);
  }
  void Fetch() {
    for (size_t tried = 0; tried < partitions_.size(); ++tried)
      if (Partition& partition = partitions_[next_++ % partitions_.size()]; partition.is_fetched)
        return Deliver(partition, kBatchesPerFetch, true);
  }
  void Confirm(Broker& broker) {
    broker.credit = std::min(broker.credit, kRoomBatch) + broker.bytes_per_ms;
    for (; broker.credit >= kRoomBatch && !broker.batches.empty() && broker.batches.front().second <= now_;
         broker.credit -= kRoomBatch) {
      Partition& partition = *broker.batches.front().first;
      broker.batches.pop_front();
      broker.confirmed += kRoomBatch;
      partition.confirmed += kRoomBatch;
      room_->OnConfirmed(partition, kRoomBatch, now_);
      Add(partition, -kRoomBatch);
    }
  }
  void Pause(TargetRoom::Share& share) override {
    static_cast<Partition&>(share).is_fetched = false;
    ++pauses_;
  }
  void Resume(TargetRoom::Share& share) override { static_cast<Partition&>(share).is_fetched = true; }
  std::chrono::nanoseconds RoundTripTo(BrokerId broker) const override {
    return brokers_[static_cast<size_t>(broker.value)].round_trip;
  }

  size_t next_ = 0;
};

TEST_F(TargetRoomTest, OthersKeepTheirRateBesideASlowOrSilentBroker) {
  for (const int64_t slow : {0, 1'000, 20'000}) {
    for (const size_t partitions : {4u, 40u, 2'000u}) {
      SCOPED_TRACE(testing::Message() << slow << " bytes per ms, " << partitions << " partitions");
      Begin({{100'000}, {100'000}, {100'000}, {100'000}}, partitions);
      Run(1'000);
      brokers_[3].bytes_per_ms = slow;
      Run(5'000);
      for (const Broker& broker : brokers_) EXPECT_GE(broker.confirmed, broker.bytes_per_ms * 5'000 * 9 / 10);
    }
  }
}

TEST_F(TargetRoomTest, NearBrokersStayWithinTheBuffer) {
  for (const size_t brokers : {1u, 3u, 25u}) {
    Begin(std::vector<Broker>(brokers, {10'000}), 100);
    Run(5'000);
    EXPECT_LE(most_bytes_, kRoomBuffer + kBatchesPerFetch * kRoomBatch) << brokers;
  }
}

TEST_F(TargetRoomTest, FarBrokersGetMoreWithinTheLimit) {
  for (const size_t brokers : {1u, 25u}) {
    for (const int64_t memory : {kRoomMemory / 16, kRoomMemory}) {
      for (const bool may_pause : {false, true}) {
        SCOPED_TRACE(testing::Message() << brokers << " brokers, " << memory << " bytes, " << may_pause);
        Begin(std::vector<Broker>(brokers, {1'000'000, std::chrono::milliseconds(500)}), 240,
              {memory, kRoomBuffer, may_pause});
        Run(5'000);
        Run(2'000);
        int64_t confirmed = 0;
        for (const Broker& broker : brokers_) confirmed += broker.confirmed;
        EXPECT_GE(confirmed / 4, memory / 2) << "in a round trip";
        EXPECT_LE(most_bytes_, memory);
        EXPECT_TRUE(pauses_ == 0 || (may_pause && brokers > 1));
      }
    }
  }
}

TEST_F(TargetRoomTest, EachPartitionOfASlowBrokerGetsItsTurn) {
  Begin({{100'000}, {10'000}}, 80);
  Run(10'000);
  for (const Partition& partition : partitions_) EXPECT_GT(partition.confirmed, 0);
}

TEST_F(TargetRoomTest, OnlyALateBrokersTurnsAreShort) {
  Begin({{100'000}, {700}}, 8);
  Run(10'000);
  EXPECT_EQ(room_->WantedBytes(partitions_[0]), 0);
  EXPECT_FALSE(room_->HasShortTurns(partitions_[0]));
  EXPECT_EQ(room_->WantedBytes(partitions_[1]), 512 << 10) << "a quarter of the least budget";
  EXPECT_TRUE(room_->HasShortTurns(partitions_[1]));
}

TEST_F(TargetRoomTest, AFarPartitionFetchesHalfOfItsShareAtATime) {
  Begin({{1'000'000, std::chrono::milliseconds(500)}}, 8);
  Run(5'000);
  constexpr int64_t kNetworkBudget = kRoomMemory * 5 / 8;
  EXPECT_EQ(room_->WantedBytes(partitions_[0]), kNetworkBudget / 8 / 2);
}

TEST_F(TargetRoomTest, TellingItsEndDoesNotCostAPartitionItsTurn) {
  Begin({{100'000}, {1'000}}, 20);
  for (int second = 0; second < 60; ++second) {
    Run(1'000);
    for (Partition& partition : partitions_)
      if (partition.is_paused()) room_->OnFetched(partition, false, true, now_);
    if (second == 39)
      for (Partition& partition : partitions_) partition.confirmed = 0;
  }
  for (const Partition& partition : partitions_) EXPECT_GT(partition.confirmed, 0);
}

TEST_F(TargetRoomTest, APartitionAtItsEndStaysInTheFetch) {
  Begin({{0}, {0}}, 4);
  Deliver(partitions_[0], 600, true);
  room_->Tick(now_ += std::chrono::seconds(1));
  EXPECT_FALSE(partitions_[2].is_fetched);
  EXPECT_TRUE(partitions_[1].is_fetched);
  Deliver(partitions_[2], 1, false);  // the response was under way
  EXPECT_TRUE(partitions_[2].is_fetched);
  EXPECT_FALSE(room_->Takes(partitions_[2]));
  EXPECT_TRUE(room_->Takes(partitions_[1]));
}

TEST_F(TargetRoomTest, WithoutTopicIdsOnlyAVerySlowBrokerPauses) {
  Begin({{0}, {0}}, 4);
  room_->AvoidPauses();
  Deliver(partitions_[0], 600, true);
  room_->Tick(now_ += std::chrono::seconds(1));
  EXPECT_TRUE(partitions_[2].is_fetched);
  EXPECT_TRUE(room_->IsFull(bytes_));
  room_->Tick(now_ += std::chrono::seconds(1));
  EXPECT_FALSE(partitions_[2].is_fetched);
  EXPECT_FALSE(room_->IsFull(bytes_));
}

TEST_F(TargetRoomTest, APauseEndsWithTheLeaderOrItsBytes) {
  Begin({{0}, {0}}, 6);
  Deliver(partitions_[0], 600, true);
  room_->Tick(now_ += std::chrono::seconds(1));
  room_->Place(partitions_[2], BrokerId{1}, now_);
  EXPECT_TRUE(partitions_[2].is_fetched);
  EXPECT_FALSE(partitions_[4].is_fetched);
  room_->Remove(partitions_[0], now_);
  EXPECT_TRUE(partitions_[4].is_fetched);
}

TEST_F(TargetRoomTest, OnlyALateBrokersRecordsLeaveTheirResponses) {
  Begin({{100'000}, {0}}, 4);
  Run(5'000);
  EXPECT_FALSE(room_->WantsCopy(partitions_[1], bytes_));
  EXPECT_TRUE(room_->WantsCopy(partitions_[1], bytes_ + kRoomBuffer));
  EXPECT_FALSE(room_->WantsCopy(partitions_[0], bytes_ + kRoomBuffer));
  EXPECT_TRUE(room_->WantsCopy(partitions_[0], kRoomMemory)) << "unless the memory is full";
}

}  // namespace
}  // namespace slipstream
