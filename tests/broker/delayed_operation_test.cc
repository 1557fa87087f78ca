#include "broker/partition/delayed_operation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>

#include <functional>
#include <optional>
#include <vector>

#include "broker/checkpoint_writer.h"
#include "broker/requests/delete_records_handler.h"
#include "tests/broker/leader_fixture.h"
#include "tests/support/log_configs.h"
#include "tests/support/simulated_disk.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

using std::chrono::milliseconds;
using ::testing::ElementsAre;

constexpr BrokerId kSelf{1}, kInSync{2}, kBehind{3};
constexpr int16_t kProduceWithAcksVersion = 12;

class DelayedOperationTest : public ::testing::Test {
 protected:
  void Begin(DelayedOperation& operation, milliseconds timeout = milliseconds(500)) {
    asio::co_spawn(io_, operations_->Wait(operation, clock_.Now() + timeout, client_),
                   [this](std::exception_ptr error, Completion completion) {
                     if (error) std::rethrow_exception(error);
                     completions_.push_back(completion);
                   });
    Settle();
  }
  void Settle() {
    io_.restart();
    io_.poll();
  }
  void Pass(milliseconds time) {
    clock_.Advance(time);
    Settle();
  }

  VirtualClock clock_;
  asio::io_context io_;
  TestClient client_;
  PartitionWatchers partition_;
  std::optional<DelayedOperations> operations_{clock_};
  std::vector<Completion> completions_;
};

// PG-02
TEST_F(DelayedOperationTest, Pg01_CompletesByItsCondition) {
  uint64_t bytes = 0;
  DelayedOperation operation([&](const PartitionChange& change) { return (bytes += change.appended_bytes) >= 10; });
  operation.Watch(partition_);
  Begin(operation);
  partition_.Notify({.appended_bytes = 9});
  Settle();
  EXPECT_THAT(completions_, ElementsAre());
  partition_.Notify({.appended_bytes = 1});
  partition_.Notify({.appended_bytes = 1});
  Settle();
  EXPECT_THAT(completions_, ElementsAre(Completion::kDone));
  EXPECT_EQ(bytes, 10u) << "a complete operation is not asked again";
  Pass(milliseconds(1000));
  EXPECT_EQ(completions_.size(), 1u);
  EXPECT_FALSE(client_.watched());
}

// PG-06
TEST_F(DelayedOperationTest, Pg01_CompletesAtItsDeadline) {
  DelayedOperation operation([](const PartitionChange&) { return false; });
  Begin(operation);
  Pass(milliseconds(499));
  EXPECT_THAT(completions_, ElementsAre());
  Pass(milliseconds(1));
  EXPECT_THAT(completions_, ElementsAre(Completion::kDeadline));
  EXPECT_EQ(clock_.NextAlarm(), std::nullopt) << "nothing waits, so nothing wakes the thread";
}

// The leadership can end while a large batch is still being written. The produce must then end at once, or it and the
// change of the role wait for its whole timeout.
TEST_F(DelayedOperationTest, AConditionThatHoldsAlreadyDoesNotWait) {
  DelayedOperation operation([](const PartitionChange&) { return true; });
  Begin(operation);
  EXPECT_THAT(completions_, ElementsAre(Completion::kDone));
}

TEST_F(DelayedOperationTest, ADeadlineThatHasPassedDoesNotWait) {
  DelayedOperation operation([](const PartitionChange&) { return false; });
  Begin(operation, milliseconds(0));
  EXPECT_THAT(completions_, ElementsAre(Completion::kDeadline));
}

TEST_F(DelayedOperationTest, Pg01_CompletesWhenItsClientLeaves) {
  DelayedOperation operation([](const PartitionChange&) { return false; });
  Begin(operation);
  client_.Leave();
  Settle();
  EXPECT_THAT(completions_, ElementsAre(Completion::kClientLeft));
}

TEST_F(DelayedOperationTest, Pg01_StopCompletesAllAndLaterOnes) {
  const auto never = [](const PartitionChange&) { return false; };
  DelayedOperation first(never), second(never), late(never);
  Begin(first);
  Begin(second, std::chrono::hours(1000));
  operations_->Stop();
  Settle();
  EXPECT_THAT(completions_, ElementsAre(Completion::kStopped, Completion::kStopped));
  Begin(late);
  EXPECT_EQ(completions_.size(), 3u);
}

// Each pair of reasons, one right after the other, before the coroutine runs: the first one counts.
TEST_F(DelayedOperationTest, Pg01_OfTwoReasonsTheFirstCounts) {
  const std::vector<std::pair<Completion, std::function<void()>>> reasons = {
      {Completion::kDone, [&] { partition_.Notify({.altered = true}); }},
      {Completion::kDeadline, [&] { Pass(milliseconds(500)); }},
      {Completion::kClientLeft,
       [&] {
         if (client_.watched()) client_.Leave();
       }},
      {Completion::kStopped, [&] { operations_->Stop(); }},
  };
  for (const auto& [first, begin] : reasons) {
    for (const auto& [second, follow] : reasons) {
      operations_.emplace(clock_);
      completions_.clear();
      DelayedOperation operation([](const PartitionChange& change) { return change.altered; });
      operation.Watch(partition_);
      Begin(operation);
      begin();
      follow();
      Settle();
      EXPECT_THAT(completions_, ElementsAre(first)) << static_cast<int>(second);
    }
  }
}

TEST_F(DelayedOperationTest, ThousandsOfWaitsSetFewAlarms) {
  for (int i = 0; i < 5000; ++i) {
    DelayedOperation operation([](const PartitionChange& change) { return change.altered; });
    operation.Watch(partition_);
    Begin(operation);
    const auto alarm = clock_.NextAlarm();
    ASSERT_TRUE(alarm && *alarm <= clock_.Now() + milliseconds(500));
    partition_.Notify({.altered = true});
    Pass(milliseconds(1));
  }
  EXPECT_EQ(completions_.size(), 5000u);
  EXPECT_EQ(std::ranges::count(completions_, Completion::kDone), 5000);
}

// A leader with two followers, of which the test plays the fetches.
class ReplicatedPartitionTest : public LeaderTest {
 protected:
  ReplicatedPartitionTest() : topic_(Create("t")), partition_(*topic_.Find(0)) {
    partition_.replicas.Lead({{kSelf, kInSync, kBehind}, {kSelf, kInSync}, 1}, Offset{0}, true, clock_.Now());
    partition_.is_alive = [this](BrokerId broker) { return broker != kBehind || other_is_alive_; };
    partition_.min_isr = 2;
  }
  void Fetch(BrokerId follower, int64_t offset, int64_t log_start = 0) {
    partition_.OnFollowerFetch(follower, {.fetch_offset = {offset}, .log_start_offset = {log_start}}, clock_.Now());
    Settle();
  }
  void Produce(int32_t partitions = 1) {
    const std::vector<std::byte> batch = MakeBatch({});
    produced_ = {};
    produce_ = {};
    ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 1000;
    TopicProduceData& data = request.topic_data.emplace_back();
    data.name = topic_.name;
    for (int32_t i = 0; i < partitions; ++i) data.partition_data.push_back({.index = i, .records = {.bytes = batch}});
    frame_ = Join(EncodeRequest(request, kProduceWithAcksVersion, 1, "test"));
    ByteCursor cursor(ByteSpan(frame_).subspan(4));
    SLIP_CHECK(DecodeRequestHeader(cursor).ok());
    body_ = std::span(frame_).subspan(4 + cursor.position());
    SLIP_CHECK(DecodeRequestBody(body_, kProduceWithAcksVersion, produce_).ok());
    Begin(producer_.Handle(produce_, kProduceWithAcksVersion, body_, client_, produced_));
  }
  void DeleteBefore(int64_t offset, DeletionWait wait = DeletionWait::kLiveReplicas) {
    deleted_ = {};
    delete_.timeout_ms = 1000;
    delete_.topics = {{.name = "t", .partitions = {{.partition_index = 0, .offset = {offset}}}}};
    Begin(HandleDeleteRecords(delete_, *catalog_, delayed_, client_, deleted_, wait));
  }
  void Begin(asio::awaitable<void> request) {
    done_ = false;
    asio::co_spawn(io_, std::move(request), [this](std::exception_ptr error) {
      if (error) std::rethrow_exception(error);
      done_ = true;
    });
    Settle();
  }
  void Settle() {
    io_.restart();
    io_.poll();
  }
  void Pass(milliseconds time) {
    clock_.Advance(time);
    Settle();
  }
  KafkaError Produced(size_t partition = 0) const {
    return produced_.responses.at(0).partition_responses.at(partition).error_code;
  }
  const DeleteRecordsPartitionResult& Deleted() const { return deleted_.topics.at(0).partitions.at(0); }

  VirtualClock clock_;
  bool other_is_alive_ = true;
  HostedTopic& topic_;
  HostedPartition& partition_;
  DelayedOperations delayed_{clock_};
  ProduceHandler producer_{*catalog_, queue_, delayed_};
  std::vector<std::byte> frame_;
  std::span<std::byte> body_;
  ProduceRequest produce_;
  ProduceResponse produced_;
  DeleteRecordsRequest delete_;
  DeleteRecordsResponse deleted_;
  bool done_ = false;
};

// PG-03, PG-14, PG-15, HW-07
TEST_F(ReplicatedPartitionTest, Hw20_AProduceWaitsForTheInSyncReplicas) {
  Produce();
  EXPECT_FALSE(done_);
  Fetch(kBehind, 1);
  EXPECT_FALSE(done_) << "not in the ISR";
  Fetch(kInSync, 1);
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(), KafkaError::kNone);
  EXPECT_EQ(partition_.log.high_watermark(), Offset{1});
}

// HW-20
TEST_F(ReplicatedPartitionTest, Pg15_AProduceTimesOut) {
  Produce();
  Pass(milliseconds(999));
  EXPECT_FALSE(done_);
  Pass(milliseconds(1));
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(), KafkaError::kRequestTimedOut);
  EXPECT_EQ(partition_.log.log_end_offset(), Offset{1}) << "the records stay";
}

struct CountedWrite {
  std::unique_ptr<PartitionUse> use;
  HostedPartition* partition;
  Offset end;
  int* looks;

  bool IsReplicated() const {
    ++*looks;
    return partition->log.high_watermark() >= end;
  }
  void Settle() const { ++*looks; }
};

// The cost of a follower's fetch must not grow with the number of writes that wait.
TEST_F(ReplicatedPartitionTest, AFetchLooksOnlyAtTheWritesItCommits) {
  constexpr int kWrites = 100;
  int looks = 0, ended = 0;
  std::vector<std::vector<CountedWrite>> requests(kWrites);
  std::vector<TestClient> clients(kWrites);
  for (size_t i = 0; i < kWrites; ++i) {
    Append(partition_, 1);
    requests[i].push_back(
        {std::make_unique<PartitionUse>(partition_.users), &partition_, partition_.log.log_end_offset(), &looks});
    asio::co_spawn(io_, WaitForHighWatermark(requests[i], milliseconds(1000), delayed_, clients[i]),
                   [&ended](const std::exception_ptr&) { ++ended; });
  }
  Settle();
  looks = 0;
  Fetch(kInSync, 3);
  EXPECT_EQ(ended, 3);
  EXPECT_EQ(looks, 3);
  Fetch(kInSync, kWrites);
  EXPECT_EQ(ended, kWrites);
}

TEST_F(ReplicatedPartitionTest, Lf15_AProduceEndsWithTheLeadership) {
  Produce();
  partition_.Leave();
  Settle();
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(), KafkaError::kNotLeaderOrFollower);
}

// The next leader must not wait for the other partitions of a request, because their ISR cannot shrink during that
// wait.
TEST_F(ReplicatedPartitionTest, Pg15_APartitionCanLeaveWhileOthersOfItsRequestWait) {
  ASSERT_TRUE(RunToEnd(catalog_->AddPartitions(topic_, 2, queue_)).ok());
  topic_.Find(1)->replicas.Lead({{kSelf, kInSync}, {kSelf, kInSync}, 1}, Offset{0}, true, clock_.Now());
  Produce(/*partitions=*/2);
  bool has_left = false;
  asio::co_spawn(io_, catalog_->Release({"t", 1}), [&](const std::exception_ptr&) { has_left = true; });
  Settle();
  EXPECT_TRUE(has_left);
  EXPECT_FALSE(done_);
  Fetch(kInSync, 1);
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(0), KafkaError::kNone);
  EXPECT_EQ(Produced(1), KafkaError::kNotLeaderOrFollower);
}

// HW-07
TEST_F(ReplicatedPartitionTest, Pf15_AProduceNeedNotWaitForWhoLeavesTheIsr) {
  partition_.min_isr = 1;
  Produce();
  EXPECT_FALSE(done_);
  partition_.replicas.OnDecided(ReplicaSet{partition_.replicas.set().replicas, {kSelf}, 2});
  partition_.OnReplicasChanged();
  Settle();
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(), KafkaError::kNone);
}

TEST_F(ReplicatedPartitionTest, AProduceEndsWithItsClient) {
  Produce();
  ASSERT_TRUE(client_.watched());
  client_.Leave();
  Settle();
  EXPECT_TRUE(done_);
}

TEST_F(ReplicatedPartitionTest, Hw20_TooSmallAnIsrRefusesBeforeOrAfterTheAppend) {
  Produce();
  partition_.replicas.OnDecided(ReplicaSet{partition_.replicas.set().replicas, {kSelf}, 2});
  partition_.OnReplicasChanged();
  Settle();
  EXPECT_FALSE(done_) << "under the minimum ISR nothing is committed";
  Fetch(kInSync, 1);
  EXPECT_FALSE(done_);
  Pass(milliseconds(1000));
  EXPECT_EQ(Produced(), KafkaError::kRequestTimedOut);
  Produce();
  EXPECT_TRUE(done_);
  EXPECT_EQ(Produced(), KafkaError::kNotEnoughReplicas);
  EXPECT_EQ(partition_.log.log_end_offset(), Offset{1});
}

TEST_F(ReplicatedPartitionTest, Hw08_DeletedRecordsAreAwaitedOnAllLiveReplicas) {
  for (int i = 0; i < 5; ++i) Append(partition_, 1);
  for (const BrokerId follower : {kInSync, kBehind}) Fetch(follower, 5);
  DeleteBefore(3);
  EXPECT_FALSE(done_);
  EXPECT_EQ(partition_.log.log_start_offset(), Offset{3});
  Fetch(kInSync, 5, 3);
  EXPECT_FALSE(done_) << "the other one is alive, in the ISR or not";
  Fetch(kBehind, 5, 2);
  EXPECT_FALSE(done_);
  Fetch(kBehind, 5, 4);
  EXPECT_TRUE(done_);
  EXPECT_EQ(Deleted().error_code, KafkaError::kNone);
  EXPECT_EQ(Deleted().low_watermark, Offset{3});
}

TEST_F(ReplicatedPartitionTest, ADeadReplicaDoesNotHoldUpDeletedRecords) {
  Append(partition_, 1);
  Fetch(kInSync, 1);
  DeleteBefore(1);
  Fetch(kInSync, 1, 1);
  EXPECT_FALSE(done_);
  other_is_alive_ = false;
  partition_.OnReplicasChanged();
  Settle();
  EXPECT_TRUE(done_);
  EXPECT_EQ(Deleted().error_code, KafkaError::kNone);
}

TEST_F(ReplicatedPartitionTest, DeletedRecordsTimeOutOrEndWithTheLeadership) {
  Append(partition_, 2);
  Fetch(kInSync, 2);
  DeleteBefore(2);
  Pass(milliseconds(1000));
  EXPECT_TRUE(done_);
  EXPECT_EQ(Deleted().error_code, KafkaError::kRequestTimedOut);
  DeleteBefore(2);
  EXPECT_FALSE(done_);
  partition_.Leave();
  Settle();
  EXPECT_TRUE(done_);
  EXPECT_EQ(Deleted().error_code, KafkaError::kNotLeaderOrFollower);
}

TEST_F(ReplicatedPartitionTest, EachKindOfDeletionWaitsForItsFollowers) {
  const struct {
    const char* name;
    std::vector<BrokerId> isr, have_stored;
    bool other_is_alive, satisfies_isr, satisfies_live;
  } cases[] = {
      {"all have it", {kSelf, kInSync}, {kInSync, kBehind}, true, true, true},
      {"a live one outside lacks it", {kSelf, kInSync}, {kInSync}, true, true, false},
      {"a dead one outside lacks it", {kSelf, kInSync}, {kInSync}, false, true, true},
      {"a live member lacks it", {kSelf, kInSync}, {kBehind}, true, false, false},
      {"a dead member lacks it", {kSelf, kInSync, kBehind}, {kInSync}, false, false, false},
      {"the ISR is too small", {kSelf}, {kInSync}, false, false, false},
  };
  partition_.may_join_isr = [](BrokerId) { return false; };
  Append(partition_, 100);
  Fetch(kInSync, 100);
  int64_t start = 0;
  for (const DeletionWait wait : {DeletionWait::kLiveReplicas, DeletionWait::kIsr}) {
    for (const auto& c : cases) {
      SCOPED_TRACE(testing::Message() << c.name << ", wait " << static_cast<int>(wait));
      partition_.replicas.Lead({{kSelf, kInSync, kBehind}, c.isr, 1}, Offset{100}, true, clock_.Now());
      other_is_alive_ = c.other_is_alive;
      DeleteBefore(++start, wait);
      for (const BrokerId follower : c.have_stored) Fetch(follower, 100, start);
      const bool is_confirmed = wait == DeletionWait::kLiveReplicas ? c.satisfies_live : c.satisfies_isr;
      EXPECT_EQ(done_, is_confirmed);

      Pass(milliseconds(1000));
      ASSERT_TRUE(done_);
      EXPECT_EQ(Deleted().error_code, is_confirmed ? KafkaError::kNone : KafkaError::kRequestTimedOut);
    }
  }
}

TEST_F(ReplicatedPartitionTest, AFollowerNeedsTheLogStartToRejoin) {
  Append(partition_, 5);
  Fetch(kInSync, 5);
  DeleteBefore(3, DeletionWait::kIsr);
  Fetch(kInSync, 5, 3);
  ASSERT_TRUE(done_);
  Fetch(kBehind, 5, 2);
  EXPECT_FALSE(partition_.replicas.CountsAsInSync(kBehind));
  ASSERT_TRUE(partition_.log.MaybeIncrementLogStartOffset(Offset{4}).ok());
  Fetch(kBehind, 5, 3);
  EXPECT_TRUE(partition_.replicas.CountsAsInSync(kBehind)) << "it need not keep up with retention";
}

// Each segment has two records: the new start is inside one, at the base of one, or at the log end.
TEST_F(ReplicatedPartitionTest, AConfirmedDeletionSurvivesAPowerCut) {
  LogManagerConfig config;
  config.log_dirs = {"/data"};
  config.log = KeepsAll();
  config.log.segment_bytes = 100;
  for (const int64_t start : {1, 2, 3, 6}) {
    SCOPED_TRACE(start);
    SimulatedDisk disk;
    const auto logs = LogManager::Open(disk, config).value();
    PartitionLog& log = *logs->GetOrCreate({"t", 0}, Uuid{7, 7}).value();
    const auto catalog = TopicCatalog::Open(*logs, disk, "/data").value();
    CheckpointWriter checkpoints(io_, queue_, *catalog);
    catalog->CheckpointWith(checkpoints);
    for (int i = 0; i < 3; ++i) Append(*catalog->FindPartition({"t", 0}), 2);
    ASSERT_EQ(Await(log.Flush(queue_)), absl::OkStatus());

    deleted_ = {};
    delete_.topics = {{.name = "t", .partitions = {{.partition_index = 0, .offset = {start}}}}};
    Await(HandleDeleteRecords(delete_, *catalog, delayed_, client_, deleted_));
    ASSERT_EQ(Deleted().error_code, KafkaError::kNone);

    const auto next_disk = disk.AfterPowerCut(Survives::kNothing, 0);
    const auto recovered = LogManager::Open(*next_disk, config).value();
    ASSERT_NE(recovered->Find({"t", 0}), nullptr);
    EXPECT_EQ(recovered->Find({"t", 0})->log_start_offset(), Offset{start});
    EXPECT_EQ(recovered->Find({"t", 0})->log_end_offset(), Offset{6});
  }
}

TEST_F(LeaderTest, ABrokerAloneDeletesRecordsAtOnce) {
  Append(*Create("t").Find(0), 4);
  const auto response =
      Call(DeleteRecordsRequest{.topics = {{.name = "t", .partitions = {{.partition_index = 0, .offset = {2}}}}}}, 2);
  ASSERT_TRUE(response);
  EXPECT_EQ(response->topics[0].partitions[0].low_watermark, Offset{2});
}

}  // namespace
}  // namespace slipstream
