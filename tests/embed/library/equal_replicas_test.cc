// Whichever member of the ISR leads, readers get the same records.
#include "tests/embed/library/watched_brokers.h"

namespace slipstream {
namespace {

class EqualReplicasTest : public WatchedBrokers {
 protected:
  void StartBoth() {
    for (const int32_t id : {1, 2}) Start(id);
    Announce({1, 2});
  }
  void StopSecond() {
    ASSERT_THAT(broker(2).Close(), Succeeds());
    Elect(1, {1});
    Announce({1});
  }
  void AwaitCatchUp(int32_t follower) {
    ASSERT_TRUE(Eventually([&] {
      const Replicas::Replica leader = broker(1).replicas().at(0);
      return has_isr_change() && leader.followers.at(follower) == leader.log_end;
    }));
  }
  void LetSecondReturn() {
    Start(2);
    Announce({2});
    AwaitCatchUp(2);
  }
  void LetSecondLead() {
    Elect(2, {2});
    Announce({2});
  }
  void PutInTransaction(const std::string& key, int32_t sequence) {
    Bytes batch;
    ASSERT_THAT(Replicas::MakeProducerBatch({7, 0, sequence, true}, {{.key = key, .value = "1"}}, batch), Succeeds());
    ASSERT_THAT(Append(1, batch, {.transactional_id = "t"}), Succeeds());
  }
  void EndTransaction(bool commit) {
    const auto result = std::make_shared<std::promise<Status>>();
    std::future<Status> ended = result->get_future();
    broker(1).WriteMarker({state_.partition, 7, 0, commit},
                          [result](const Status& status) { result->set_value(status); });
    ASSERT_THAT(ended.get(), Succeeds());
  }
  void StartWithTwoRecords() {
    StartBoth();
    Put(state_, "user", "erased");
    Put(state_, "user", "kept");
  }
  int64_t LogStartOf(int32_t id) { return broker(id).stored().at(0).log_start; }

  int64_t low_watermark_ = -1;
};

TEST_F(EqualReplicasTest, AReturningReplicaRevivesNoDeletedKey) {
  properties_ = CompactsAtOnce();
  StartBoth();
  Put(state_, "user", "erased");
  StopSecond();
  Put(state_, "user", std::nullopt);
  AwaitCompactions(state_, 4);

  LetSecondReturn();
  LetSecondLead();
  Pairs of_user = ReadCommitted(state_);
  std::erase_if(of_user, [](const std::string& pair) { return !pair.starts_with("user"); });
  EXPECT_TRUE(of_user.empty() || of_user.back() == "user") << testing::PrintToString(of_user);
}

TEST_F(EqualReplicasTest, AReturningReplicaRevivesNoAbortedRecord) {
  properties_ = CompactsAtOnce();
  StartBoth();
  PutInTransaction("aborted", 0);
  StopSecond();
  EndTransaction(/*commit=*/false);
  PutInTransaction("committed", 1);
  EndTransaction(/*commit=*/true);
  AwaitCompactions(state_, 5);

  LetSecondReturn();
  LetSecondLead();
  const Pairs pairs = ReadCommitted(state_);
  EXPECT_THAT(pairs, testing::Contains("committed=1"));
  EXPECT_THAT(pairs, testing::Not(testing::Contains("aborted=1")));
}

TEST_F(EqualReplicasTest, ATombstoneGoesOnceAllReplicasHaveCompacted) {
  properties_ = CompactsAtOnce();
  StartBoth();
  Put(state_, "user", std::nullopt);
  EXPECT_TRUE(Eventually([&] {
    AwaitCompactions(state_, 1);
    return std::ranges::count(ReadCommitted(state_), "user") == 0;
  }));
}

TEST_F(EqualReplicasTest, DeletedRecordsStayDeletedWithTheNextLeader) {
  StartWithTwoRecords();
  ASSERT_THAT(broker(1).DeleteRecords(state_.partition, 1), Succeeds());
  LetSecondLead();
  EXPECT_EQ(LogStartOf(2), 1);
}

TEST_F(EqualReplicasTest, DeletedRecordsStayDeletedAfterACrashOfEachReplica) {
  StartWithTwoRecords();
  ASSERT_THAT(broker(1).DeleteRecordsConfirmed(state_.partition, 1, kLong, low_watermark_), Succeeds());
  EXPECT_EQ(low_watermark_, 1);
  for (const int32_t id : {2, 1}) {
    CrashAndStart(id);
    EXPECT_EQ(LogStartOf(id), 1) << "broker " << id;
  }
}

TEST_F(EqualReplicasTest, ASoleReplicaStoresADeletionBeforeItReturns) {
  StartWithTwoRecords();
  StopSecond();
  ASSERT_THAT(broker(1).DeleteRecords(state_.partition, 1), Succeeds());
  CrashAndStart(1);
  EXPECT_EQ(LogStartOf(1), 1);
}

TEST_F(EqualReplicasTest, NoDeletionSucceedsWithoutTheIsr) {
  StartWithTwoRecords();
  ASSERT_THAT(broker(2).Close(), Succeeds());
  EXPECT_THAT(broker(1).DeleteRecordsConfirmed(state_.partition, 1, std::chrono::milliseconds(50), low_watermark_),
              FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));
  EXPECT_LT(low_watermark_, 1);

  auto plain = std::async(std::launch::async, [&] { return broker(1).DeleteRecords(state_.partition, 1); });
  EXPECT_EQ(plain.wait_for(std::chrono::seconds(3)), std::future_status::timeout);
  state_.isr = {1};
  ++state_.partition_epoch;
  Announce({1});
  EXPECT_THAT(plain.get(), Succeeds());
}

// Broker 3 catches up while the controller decides about broker 2, so it is never proposed.
TEST_F(EqualReplicasTest, ADeadFollowerOutsideTheIsrStallsNoAppend) {
  properties_ = {{"replica.lag.time.max.ms", "600000"}};
  state_.replicas = {1, 2, 3};
  state_.isr = {1};
  for (const int32_t id : {1, 2, 3}) Start(id);
  Announce({1});
  Put(state_, "a", "1");
  for (const int32_t id : {2, 3}) {
    Announce({id});
    AwaitCatchUp(id);
  }
  ASSERT_THAT(broker(3).Close(), Succeeds());
  std::this_thread::sleep_for(std::chrono::seconds(1));  // its last fetch has ended

  state_.isr = {1, 2};
  ++state_.partition_epoch;
  Announce({1, 2});
  EXPECT_THAT(Append(1, BatchOf("b"), {.timeout = std::chrono::seconds(20)}), Succeeds());
}

TEST_F(EqualReplicasTest, ATruncationOfConfirmedRecordsIsAnError) {
  StartWithTwoRecords();
  StopSecond();
  Put(state_, "confirmed", "1");

  Start(2);
  LetSecondLead();  // an unclean election
  Announce({1});
  EXPECT_TRUE(Eventually([&] { return CountEvents(Severity::kError, "diverged") > 0; }));
}

}  // namespace
}  // namespace slipstream
