// A broker's replica must not keep what its leader has deleted, by tombstones or by the log start offset.
#include "tests/fetcher/lane/lane_fixture.h"
#include "tests/support/no_questions_leader.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Adds a tombstone bound to the responses of a scripted leader.
struct LeaderWithBound final : NoQuestionsLeader {
  explicit LeaderWithBound(ScriptedLeader& leader) : scripted(leader) {}
  BrokerId broker_id() const override { return scripted.broker_id(); }
  const Endpoint& endpoint() const override { return scripted.endpoint(); }
  asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override { return scripted.SupportsTopicIds(); }
  asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t version_max) override {
    const absl::Status status = co_await scripted.Fetch(exchange, version_max);
    for (FetchableTopicResponse& topic : exchange.response.responses)
      for (PartitionData& data : topic.partitions) data.tombstone_bound = bound;
    co_return status;
  }
  void Close() override { scripted.Close(); }

  ScriptedLeader& scripted;
  Offset bound;
};

struct EventsOfABroker final : FetchEvents {
  void OnLeaderInDoubt(BrokerId, const std::string&) override {}
  void OnLeaderLost(BrokerId, const absl::Status&) override {}
  void OnLeaderReached(BrokerId, const Endpoint&) override {}
  void OnTruncated(const TopicPartition&, Offset, Offset, bool) override {}
  absl::Status PersistOffsets(const std::vector<LogOffsets>&) override { return absl::OkStatus(); }
  void OnGap(const TopicPartition&, Gap, std::optional<Offset>) override { ADD_FAILURE() << "a gap"; }
  void OnPartitionFailed(const TopicPartition&, const absl::Status& why, bool) override { ADD_FAILURE() << why; }
  void OnNotice(const std::string& text) override { notices.push_back(text); }
  void OnMissedTombstones(const TopicPartition& partition) override { missed.push_back(partition); }
  bool StoreLogStartsSoon() override {
    ++checkpoints;
    return true;
  }

  std::vector<std::string> notices;
  std::vector<TopicPartition> missed;
  int checkpoints = 0;
};

// The replica has the offsets 0 to 2.
class ReturningReplicaTest : public LaneFixture {
 protected:
  ReturningReplicaTest() {
    config_.replica_id = BrokerId{2};
    log_config_.cleanup_compact = true;
    log_config_.delete_retention = std::chrono::hours(24);
    Fill(kP0, MakeRun({.leader_epoch = 5}, 3), 3);
  }
  void Return(int64_t hours_away, Offset leader_bound, Offset own_bound = Offset{0}) {
    Log(kP0).SetTombstones({own_bound, Timestamp{SystemClock().WallTime().value - hours_away * 3'600'000}});
    bounded_.bound = leader_bound;
    StartBetween(bounded_, reported_);
    Add(kP0);
    Settle();
  }
  void ServeRecord(int64_t offset) { Serve({{{.partition = kP0, .records = Batch(offset, 1), .high_watermark = 20}}}); }
  TombstoneState Saved() {
    return TombstoneFile().Read(SystemFileIo(), Log(kP0).directory(), TombstoneState().bound).value();
  }

  LeaderWithBound bounded_{leader_};
  EventsOfABroker reported_;
};

TEST_F(ReturningReplicaTest, BelowTheBoundItIsCopiedAgainOnce) {
  Return(1, Offset{10});
  ServeRecord(5);
  RunUntilAskedAt(kP0, 0);
  EXPECT_EQ(Log(kP0).size_bytes(), 0u);

  ServeRecord(0);
  EXPECT_EQ(Saved().bound, Offset{10}) << "so that it resumes after a crash";
  ServeRecord(5);
  EXPECT_EQ(End(kP0), 6);
  EXPECT_THAT(reported_.notices, ElementsAre(HasSubstr("orders-0 is copied again from offset 0")));
}

TEST_F(ReturningReplicaTest, AnOpenTransactionBelowTheBoundIsCopiedAgain) {
  Fill(kP0,
       MakeBatch({.base_offset = 3,
                  .leader_epoch = 5,
                  .producer_id = 1,
                  .producer_epoch = 0,
                  .base_sequence = 0,
                  .transactional = true}),
       4);
  Return(1, Offset{10}, /*own_bound=*/Offset{10});
  ServeRecord(5);
  RunUntilAskedAt(kP0, 3);
  EXPECT_EQ(End(kP0), 3);
}

TEST_F(ReturningReplicaTest, ATruncationBelowTheCompactedOffsetCopiesAllAgain) {
  Return(1, Offset{0}, /*own_bound=*/Offset{3});
  EXPECT_EQ(leader_.Asked(kP0)->compacted_offset, Offset{3});
  Serve({{{.partition = kP0, .diverging = {LeaderEpoch{5}, Offset{2}}}}});
  RunUntilAskedAt(kP0, 0);
  EXPECT_EQ(leader_.Asked(kP0)->compacted_offset, Offset{0});
}

TEST_F(ReturningReplicaTest, AtTheBoundItResumesAfterAnyAbsence) {
  Return(1000, Offset{3});
  ServeRecord(5);
  EXPECT_EQ(End(kP0), 6);
  EXPECT_THAT(reported_.missed, IsEmpty());
}

TEST_F(ReturningReplicaTest, WithoutABoundALongAbsenceIsReportedOnce) {
  Return(25, Offset{-1});
  ServeRecord(3);
  EXPECT_THAT(reported_.missed, IsEmpty()) << "no offset is missing yet";
  ServeRecord(5);
  ServeRecord(7);
  EXPECT_EQ(End(kP0), 8);
  EXPECT_THAT(reported_.missed, ElementsAre(kP0));
  EXPECT_TRUE(Progress(kP0)->keys_in_doubt.load());
  EXPECT_TRUE(Saved().may_have_missed);
}

TEST_F(ReturningReplicaTest, WithoutABoundAShortAbsenceIsHarmless) {
  Return(23, Offset{-1});
  ServeRecord(5);
  EXPECT_EQ(End(kP0), 6);
  EXPECT_THAT(reported_.missed, IsEmpty());
  EXPECT_FALSE(Progress(kP0)->keys_in_doubt.load());
}

// The leader may have had the transaction's marker at offset 3.
TEST_F(ReturningReplicaTest, UnconfirmedRecordsBelowTheLeadersLogStartAreRemoved) {
  const BatchSpec unconfirmed{.base_offset = 3,
                              .leader_epoch = 5,
                              .producer_id = 1,
                              .producer_epoch = 0,
                              .base_sequence = 0,
                              .transactional = true};
  Fill(kP0, MakeBatch(unconfirmed), 3);
  StartBetween(bounded_, reported_);
  Add(kP0, /*epoch=*/6);
  Settle();

  Serve({{{.partition = kP0, .high_watermark = 4, .log_start_offset = 4}}});
  RunUntilAskedAt(kP0, 4);
  EXPECT_EQ(Log(kP0).size_bytes(), 0u);
  EXPECT_EQ(Log(kP0).producers().FirstOpenOffset(), std::nullopt);

  Serve({{{.partition = kP0, .records = Batch(4, 1, 6), .high_watermark = 5, .log_start_offset = 4}}});
  EXPECT_EQ(Log(kP0).last_stable_offset(), Offset{5});
}

TEST_F(ReturningReplicaTest, AnUninformedLeaderIsAskedAgainBeforeTheBackoff) {
  TryOnlyOnce();
  Return(1, Offset{0});
  for (const KafkaError error :
       {KafkaError::kUnknownTopicOrPartition, KafkaError::kNotLeaderOrFollower, KafkaError::kUnknownLeaderEpoch}) {
    Serve({{{.partition = kP0, .error = error}}});
    PollUntilAskedAt(kP0, 3);
  }
  ServeRecord(3);
  EXPECT_EQ(End(kP0), 4);
}

TEST_F(ReturningReplicaTest, ItReportsALogStartOnceThatIsStored) {
  Return(1, Offset{0});
  Serve({{{.partition = kP0, .high_watermark = 3, .log_start_offset = 2}}});
  Serve({});
  EXPECT_EQ(leader_.Asked(kP0)->log_start_offset, Offset{0});
  Log(kP0).NoteLogStartStored(Offset{2});
  Serve({});
  EXPECT_EQ(leader_.Asked(kP0)->log_start_offset, Offset{2});
  EXPECT_EQ(reported_.checkpoints, 1);
}

}  // namespace
}  // namespace slipstream
