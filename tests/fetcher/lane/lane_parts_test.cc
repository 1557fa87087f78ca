// The parts of a lane by themselves, without its loop: which partitions are fetched, and which change lanes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <utility>

#include "fetcher/lane/lane_transfers.h"
#include "tests/support/log_configs.h"
#include "tests/support/recording_events.h"
#include "tests/support/scripted_leader.h"
#include "tests/support/temp_dir.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The idle lane, as the other lanes see it.
class OneIdleSibling final : public SiblingLanes {
 public:
  void TransferPartition(std::unique_ptr<FollowedPartition>) override {}
  bool IdleIsFetching() override { return is_fetching; }
  bool OfferLogCleaner(LaneKind) override { return false; }
  void OnFlushEnded(const TopicPartition&, const PartitionLog*, const absl::Status&) override {}

  bool is_fetching = false;
};

class LanePartsTest : public ::testing::Test {
 protected:
  LanePartsTest() {
    config_.clock = &clock_;
    config_.replica_fetch_backoff = std::chrono::milliseconds(100);
  }

  FollowedPartition& Add(int32_t number) {
    const TopicPartition name{"orders", number};
    auto log = PartitionLog::Open(SystemFileIo(), directory_.path() / name.ToString(), name, KeepsAll(), {});
    SLIP_CHECK(log.ok());
    auto partition = std::make_unique<FollowedPartition>();
    partition->initial = {name, Uuid{}, LeaderEpoch{5}, log->get(), std::make_shared<PartitionProgress>()};
    logs_.push_back(*std::move(log));
    FollowedPartition& added = *partition;
    transfers_.Insert(std::move(partition));
    partitions_.BecomeFetching(added);
    return added;
  }
  bool IsFetched(const FollowedPartition& partition) { return partitions_.session().Wants(partition.name()); }

  TempDir directory_;
  asio::io_context io_;
  VirtualClock clock_;
  FetcherConfig config_;
  ScriptedLeader leader_{io_, BrokerId{1}};
  RecordingEvents events_;
  FetchCounters counters_;
  LaneCounters lane_counters_;
  bool leader_reached_ = false;
  LaneReports reports_{events_, counters_, lane_counters_, leader_, leader_reached_};
  std::vector<std::unique_ptr<PartitionLog>> logs_;
  LanePartitions partitions_{config_, LaneKind::kTail, reports_};
  OneIdleSibling sibling_;
  LaneTransfers transfers_{clock_, &sibling_, partitions_};
};

TEST_F(LanePartsTest, OnlyPartitionsThatAreFetchingAreInTheSession) {
  FollowedPartition& partition = Add(0);
  EXPECT_TRUE(IsFetched(partition));
  partitions_.Become(partition, FetchState::kTruncating);
  EXPECT_FALSE(IsFetched(partition));
  EXPECT_EQ(partitions_.queues().TakeLocal(FetchState::kTruncating), &partition);
  partitions_.BecomeFetching(partition);
  EXPECT_TRUE(IsFetched(partition));
}

TEST_F(LanePartsTest, EachFailureInARowDelaysAPartitionLonger) {
  FollowedPartition& partition = Add(0);
  std::vector<std::chrono::nanoseconds> delays;
  for (int i = 0; i < 3; ++i) {
    partitions_.BackOff(partition);
    EXPECT_FALSE(IsFetched(partition));
    const auto due = partitions_.WakeDelayed(clock_.Now());
    delays.push_back(due - clock_.Now());
    clock_.AdvanceTo(due);
    EXPECT_EQ(partitions_.WakeDelayed(clock_.Now()), LanePartitions::TimePoint::max());
    EXPECT_TRUE(IsFetched(partition));
  }
  EXPECT_LT(delays[0], delays[1]);
  EXPECT_LT(delays[1], delays[2]);
}

TEST_F(LanePartsTest, ADelayedPartitionReturnsToWhatWasToBeDoneWithIt) {
  FollowedPartition& partition = Add(0);
  partitions_.Become(partition, FetchState::kTruncating);
  partitions_.Delay(partition);
  EXPECT_EQ(partitions_.queues().TakeLocal(FetchState::kTruncating), nullptr);
  clock_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(partitions_.WakeDelayed(clock_.Now()), clock_.Now());
  EXPECT_FALSE(IsFetched(partition));
  EXPECT_EQ(partitions_.queues().TakeLocal(FetchState::kTruncating), &partition);
}

TEST_F(LanePartsTest, APartitionThatFallsBehindLeavesForTheBulkLane) {
  FollowedPartition &behind = Add(0), &in_sync = Add(1);
  transfers_.ChooseLane(behind, {.lag = 1000, .response_bytes = 1 << 20, .asked_bytes = 1 << 20});
  transfers_.ChooseLane(in_sync, {.lag = 0, .response_bytes = 100, .asked_bytes = 1 << 20});
  EXPECT_FALSE(IsFetched(behind));
  EXPECT_THAT(transfers_.TakeLeaving(), ElementsAre(&behind));
  EXPECT_EQ(behind.lane, LaneKind::kBulk);
  EXPECT_TRUE(IsFetched(in_sync));
  EXPECT_THAT(transfers_.TakeLeaving(), IsEmpty());
}

TEST_F(LanePartsTest, QuietPartitionsBecomeIdleOnceTheIdleLaneCanFetchThem) {
  FollowedPartition &quiet = Add(0), &busy = Add(1);
  clock_.Advance(kQuietAfter);
  transfers_.ChooseLane(busy, {.lag = 0, .response_bytes = 100, .asked_bytes = 1 << 20});
  sibling_.is_fetching = true;
  transfers_.MarkWaitingAsLeaving();
  EXPECT_THAT(transfers_.TakeLeaving(), IsEmpty()) << "nobody would fetch it until the long poll ends";
  sibling_.is_fetching = false;
  transfers_.MarkWaitingAsLeaving();
  EXPECT_THAT(transfers_.TakeLeaving(), ElementsAre(&quiet));
  EXPECT_EQ(quiet.lane, LaneKind::kIdle);
}

TEST_F(LanePartsTest, APartitionThatFailsWhileItLeavesStaysUntilItIsFetchedAgain) {
  FollowedPartition& partition = Add(0);
  transfers_.Leave(partition, LaneKind::kBulk);
  partitions_.Delay(partition);
  EXPECT_THAT(transfers_.TakeLeaving(), IsEmpty());
  clock_.Advance(std::chrono::seconds(1));
  partitions_.WakeDelayed(clock_.Now());
  EXPECT_TRUE(IsFetched(partition));
}

}  // namespace
}  // namespace slipstream
