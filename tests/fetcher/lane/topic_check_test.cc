// A lane that copies from another cluster, whose fetches name no topic ids.
#include "fetcher/lane/copied_records.h"
#include "tests/fetcher/lane/lane_fixture.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

struct TopicCheckClock {
  VirtualClock clock_;  // outlives the lane
};

// The copy has offsets 0 to 5, in two batches of leader epoch 5.
class TopicCheckTest : protected TopicCheckClock, public LaneFixture {
 protected:
  TopicCheckTest() {
    config_.watches_source = true;
    config_.clock = &clock_;
    leader_.topic_ids = leader_.truncation_on_fetch = false;
    leader_.on_epoch_look_up = [](const auto&) { return absl::UnimplementedError("too old"); };
    leader_.on_list_offset = [this](Timestamp) { return std::optional(OffsetAnswer{.offset = source_start_}); };
    Fill(kP0, Batch(0, 3), 3);
    Fill(kP0, Batch(3, 3), 6);
    Log(kP0).MarkBegun();
  }
  static std::vector<std::byte> Other(int64_t offset) {
    return MakeBatch({.base_offset = offset, .record_count = 3, .leader_epoch = 5, .fill = 'x'});
  }
  void Begin(int32_t epoch = 5) {
    Start();
    Add(kP0, epoch);
    Settle();
  }
  void Respond(std::vector<std::byte> records, int64_t high_watermark = 9) {
    leader_.Say({{{.partition = kP0, .records = std::move(records), .high_watermark = high_watermark}}});
    Pass(0);
  }
  void Refuse(KafkaError error) {
    leader_.Say({{{.partition = kP0, .error = error}}});
    Pass(0);
  }
  void Pass(int64_t whole_seconds) {
    clock_.Advance(std::chrono::seconds(whole_seconds));
    io_.restart();
    io_.poll();
  }
  void BeginUnchanged() {
    Begin();
    ASSERT_EQ(AskedAt(kP0), 5);
    Respond(Batch(3, 3));
    Respond({}, 6);
    ASSERT_EQ(AskedAt(kP0), 6);
  }
  void EndEpochAt(int64_t offset) {
    leader_.on_epoch_look_up = [offset](const auto&) {
      return std::vector<EpochAnswer>{{.partition = kP0, .end = {LeaderEpoch{5}, Offset{offset}}}};
    };
  }
  void ExpectGap() {
    ASSERT_EQ(events_.failed.size(), 1u);
    EXPECT_TRUE(absl::IsOutOfRange(events_.failed[0].why));
    EXPECT_EQ(End(kP0), 6);
  }

  Offset source_start_{0};
};

TEST_F(TopicCheckTest, AnotherLastRecordIsAGap) {
  Begin();
  Respond(Other(3));
  ExpectGap();
}

TEST_F(TopicCheckTest, AShorterNewTopicTruncatesNothing) {
  BeginUnchanged();
  EndEpochAt(3);
  Refuse(KafkaError::kOffsetOutOfRange);
  ASSERT_EQ(AskedAt(kP0), 5);
  Refuse(KafkaError::kOffsetOutOfRange);
  ASSERT_EQ(AskedAt(kP0), 2);
  Respond(Other(0), 3);
  ExpectGap();
}

TEST_F(TopicCheckTest, ADifferenceThatEpochsExplainIsTruncated) {
  EndEpochAt(3);
  Begin(6);
  Respond(Other(3));
  Respond(Batch(0, 3));
  EXPECT_EQ(End(kP0), 3);
  EXPECT_EQ(AskedAt(kP0), 3);
  EXPECT_THAT(events_.failed, IsEmpty());
}

TEST_F(TopicCheckTest, ALaggingHighWatermarkIsNoLoss) {
  Begin();
  Respond({}, 3);
  Respond({}, 3);
  Pass(1);
  EXPECT_EQ(AskedAt(kP0), 5);
  EXPECT_THAT(events_.failed, IsEmpty());
}

TEST_F(TopicCheckTest, OneLostRecordIsNoticed) {
  Begin();
  Respond({}, 5);
  Refuse(KafkaError::kOffsetOutOfRange);
  ExpectGap();
}

TEST_F(TopicCheckTest, ADeletedLastRecordProvesNothing) {
  source_start_ = Offset{6};
  Begin();
  Refuse(KafkaError::kOffsetOutOfRange);
  EXPECT_EQ(AskedAt(kP0), 6);
  EXPECT_THAT(events_.failed, IsEmpty());
}

TEST_F(TopicCheckTest, AWithheldLastRecordIsComparedLater) {
  source_start_ = Offset{6};  // of the local log
  Begin();
  Respond({});
  Pass(2);
  ASSERT_EQ(AskedAt(kP0), 5);
  Respond(Other(3));
  ExpectGap();
}

TEST_F(TopicCheckTest, AProvedEmptyTailEndsTheComparison) {
  Begin();
  for (int i = 0; i < 3; ++i) Respond({});
  EXPECT_EQ(AskedAt(kP0), 6);
  EXPECT_THAT(events_.failed, IsEmpty());
}

TEST_F(TopicCheckTest, ALowerLeaderEpochIsAGapOnlyIfItLasts) {
  Begin(0);
  for (int i = 0; i < 3; ++i) {
    EXPECT_THAT(events_.failed, IsEmpty());
    Respond(Other(3));
    Pass(3);
  }
  ExpectGap();
}

TEST_F(TopicCheckTest, ErrorsConnectionsAndPausesLeadToComparing) {
  BeginUnchanged();
  Refuse(KafkaError::kUnknownTopicOrPartition);
  Pass(1);
  ASSERT_EQ(AskedAt(kP0), 5);
  Respond(Batch(3, 3));
  leader_.Say({.transport = absl::UnavailableError("broken")});
  Pass(0);
  Pass(1);
  ASSERT_EQ(AskedAt(kP0), 5);
  Respond(Batch(3, 3));
  Pass(10);
  Respond(Other(6));
  ASSERT_EQ(AskedAt(kP0), 5);
  Respond(Other(3));
  ExpectGap();
}

TEST_F(TopicCheckTest, APartitionMayLeaveWhileItIsCompared) {
  Begin();
  bool is_removed = false;
  lane_->Remove({kP0}, [&] { is_removed = true; });
  EXPECT_TRUE(is_removed);
  Respond(Other(3));
  EXPECT_THAT(events_.failed, IsEmpty());
}

TEST_F(TopicCheckTest, NothingIsComparedWithTopicIds) {
  leader_.topic_ids = leader_.truncation_on_fetch = true;
  Start();
  Add(kP0, 5, Uuid{1, 1});
  Settle();
  EXPECT_EQ(AskedAt(kP0), 6);
}

TEST_F(TopicCheckTest, AReplicaNeitherComparesNorCuts) {
  config_.replica_id = BrokerId{2};
  leader_.truncation_on_fetch = true;
  Begin();
  EXPECT_EQ(AskedAt(kP0), 6);
  Respond(Batch(3, 5));
  EXPECT_EQ(End(kP0), 6);
}

TEST_F(TopicCheckTest, AnOverlappingBatchIsCutIfItsRecordIsTheSame) {
  BeginUnchanged();
  Respond(
      MakeBatches({{.base_offset = 3, .record_count = 5, .leader_epoch = 5}, {.base_offset = 8, .leader_epoch = 5}}));
  RunUntil([this] { return End(kP0) == 9; });
  Respond(Other(8), 11);
  EXPECT_EQ(End(kP0), 9);
}

TEST_F(TopicCheckTest, ThrottlingIsNoFailureAndIsReportedOnce) {
  BeginUnchanged();
  for (int i = 0; i < 15; ++i) {
    Refuse(KafkaError::kPolicyViolation);
    Pass(1);
    EXPECT_EQ(AskedAt(kP0), 6);
  }
  EXPECT_THAT(events_.failed, IsEmpty());
  EXPECT_THAT(events_.notices, ElementsAre(HasSubstr("throttles this client with POLICY_VIOLATION")));
}

TEST_F(TopicCheckTest, ALostPermissionFailsThePartitionUntilItIsBack) {
  BeginUnchanged();
  Refuse(KafkaError::kTopicAuthorizationFailed);
  Pass(1);
  EXPECT_EQ(Progress(kP0)->health, PartitionHealth::kFailed);
  Respond(Batch(3, 3));
  Respond({}, 6);
  EXPECT_EQ(Progress(kP0)->health, PartitionHealth::kFetching);
}

TEST_F(TopicCheckTest, AnOldFormatIsNamedWithItsOffsets) {
  BeginUnchanged();
  Respond(MakeOldMessage());
  ASSERT_EQ(events_.failed.size(), 1u);
  EXPECT_THAT(std::string(events_.failed[0].why.message()), HasSubstr("offsets 1 to 1 have message format 1"));
}

TEST_F(TopicCheckTest, ATransactionThatIsOpenAtAHoleIsFound) {
  const BatchSpec open{.base_offset = 7, .producer_id = 42, .transactional = true};
  EXPECT_EQ(ProducerOpenAtHole(Log(kP0), MakeBatches({open, {.base_offset = 8}})), -1);
  EXPECT_EQ(ProducerOpenAtHole(Log(kP0), MakeBatches({open, {.base_offset = 9}})), 42);
}

}  // namespace
}  // namespace slipstream
