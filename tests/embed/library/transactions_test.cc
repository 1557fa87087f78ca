// Transactions through <slipstream/replicas.h>.
#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::FieldsAre;
using ::testing::IsEmpty;

class EmbeddedTransactionsTest : public EmbeddedBrokers {
 protected:
  // Markers have the time of day. After older records they would begin a segment, and a Read ends with its segment.
  static constexpr int64_t kWrittenAt = int64_t{1} << 42;

  static Bytes InTransaction(const std::string& value, int64_t producer, int32_t sequence, int16_t epoch = 0) {
    return BatchOf(
        value, {.producer_id = producer, .producer_epoch = epoch, .base_sequence = sequence, .is_transactional = true},
        kWrittenAt);
  }
  AppendResult Write(int32_t id, Bytes batch) { return Append(id, std::move(batch), {.transactional_id = "t"}); }
  Status End(int32_t id, Replicas::Marker marker) {
    std::promise<Status> result;
    std::future<Status> status = result.get_future();
    marker.partition = state_.partition;
    broker(id).WriteMarker(marker, [kept = std::make_shared<std::promise<Status>>(std::move(result))](
                                       const Status& ended) { kept->set_value(ended); });
    return status.get();
  }
  Status Commit(int32_t id, int64_t producer) {
    return End(id, {.producer_id = producer, .producer_epoch = 0, .commit = true});
  }
  Status Abort(int32_t id, int64_t producer) { return End(id, {.producer_id = producer, .producer_epoch = 0}); }
  // Starts an append whose check the test answers.
  std::future<AppendResult> Begin(Bytes batch, int16_t version = 11) {
    answers_at_once_ = false;
    const size_t before = checks().size();
    auto result = StartAppend(1, std::move(batch), {.timeout = kLong, .transactional_id = "t", .version = version});
    EXPECT_TRUE(Eventually([&] { return checks().size() > before; }));
    return result;
  }
  AppendResult Answered(KafkaError error, int16_t version) {
    auto result = Begin(InTransaction("a", 7, 0), version);
    broker(1).AnswerCheck(checks().back().id, static_cast<int16_t>(error));
    return result.get();
  }
};

TEST_F(EmbeddedTransactionsTest, OnlyOtherProducersOvertakeABatchThatAwaitsItsCheck) {
  StartTwo();
  auto first = Begin(InTransaction("a", 7, 0));
  answers_at_once_ = true;
  auto second = StartAppend(1, InTransaction("b", 7, 1), {.transactional_id = "t"});
  EXPECT_EQ(Write(1, InTransaction("x", 8, 0)).offset, 0);
  broker(1).AnswerCheck(checks().front().id, 0);
  EXPECT_THAT(first.get(), Succeeds());
  EXPECT_THAT(second.get(), Succeeds());
  EXPECT_EQ(ValuesOf(Read(1, {.read_committed = false}).records.batches), "xab");
}

TEST_F(EmbeddedTransactionsTest, ASmallBatchStaysAfterOneThatIsDecompressed) {
  StartTwo();
  auto large = StartAppend(1, BatchOf(std::string(size_t{20} << 20, 'a'), {.compression = Compression::kGzip}));
  auto small = StartAppend(1, BatchOf("b"));
  EXPECT_EQ(large.get().offset, 0);
  EXPECT_EQ(small.get().offset, 1);
}

TEST_F(EmbeddedTransactionsTest, AnOpenTransactionHoldsCommittedReadsBack) {
  StartTwo();
  EXPECT_THAT(Append(1, BatchOf("a", {}, kWrittenAt)), Succeeds());
  EXPECT_EQ(Write(1, InTransaction("b", 7, 0)).offset, 1);
  EXPECT_EQ(Write(1, InTransaction("c", 7, 1)).offset, 2);
  EXPECT_THAT(checks(), ElementsAre(FieldsAre(::testing::_, state_.partition, "t", 7, 0, false)));

  const ReadResult committed = Read(1, {.read_committed = true});
  EXPECT_EQ(ValuesOf(committed.records.batches), "a");
  EXPECT_EQ(committed.last_stable_offset, 1);
  EXPECT_EQ(committed.high_watermark, 3);
  EXPECT_EQ(ValuesOf(Read(1, {.read_committed = false}).records.batches), "abc");
  Replicas::ListedOffset listed;
  EXPECT_THAT(broker(1).ListOffset({.partition = state_.partition, .read_committed = true}, listed), Succeeds());
  EXPECT_EQ(listed.offset, 1);

  auto on_leader = StartRead(1, {.offset = 1, .wait = kLong, .read_committed = true});
  ASSERT_TRUE(Eventually([&] { return Read(2).high_watermark == 3; }));
  auto on_follower = StartRead(2, {.offset = 1, .wait = kLong, .read_committed = true});
  EXPECT_THAT(Commit(1, 7), Succeeds());
  for (const ReadResult& read : {on_leader.get(), on_follower.get()}) {
    EXPECT_EQ(ValuesOf(read.records.batches), "bc");
    EXPECT_EQ(read.last_stable_offset, 4);
    EXPECT_THAT(read.aborted, IsEmpty());
  }
}

TEST_F(EmbeddedTransactionsTest, APlainReadSeesOnlyCommittedRecords) {
  StartTwo();
  EXPECT_THAT(Write(1, InTransaction("aborted", 7, 0)), Succeeds());
  EXPECT_THAT(Abort(1, 7), Succeeds());
  EXPECT_THAT(Write(1, InTransaction("committed", 8, 0)), Succeeds());
  EXPECT_THAT(Commit(1, 8), Succeeds());
  EXPECT_THAT(Write(1, InTransaction("open", 9, 0)), Succeeds());

  Replicas::Fetched fetched;
  ASSERT_THAT(broker(1).Read(state_.partition, 0, 1 << 20, fetched), Succeeds());
  std::vector<std::string> values;
  RecordReader reader(fetched);
  for (RecordReader::Record record; reader.Next(record);) values.emplace_back(*record.value);
  EXPECT_THAT(values, ElementsAre("committed"));
}

TEST_F(EmbeddedTransactionsTest, ANewLeaderEndsWhatTheOldOneBegan) {
  StartTwo();
  EXPECT_THAT(Write(1, InTransaction("a", 7, 0)), Succeeds());
  EXPECT_THAT(Abort(1, 7), Succeeds());
  EXPECT_EQ(Write(1, InTransaction("b", 8, 0)).offset, 2);
  EXPECT_EQ(Write(1, InTransaction("c", 9, 0)).offset, 3);
  Elect(2, {1, 2});
  Announce({2, 1});
  EXPECT_THAT(Commit(1, 8), FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));

  std::vector<Replicas::ActiveProducer> producers;
  EXPECT_THAT(broker(1).ListProducers(state_.partition, producers),
              FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));
  EXPECT_THAT(broker(2).ListProducers(state_.partition, producers), Succeeds());
  EXPECT_THAT(producers, ElementsAre(FieldsAre(7, 0, 0, 0, ::testing::_, -1), FieldsAre(8, 0, 0, -1, kWrittenAt, 2),
                                     FieldsAre(9, 0, 0, -1, kWrittenAt, 3)));
  EXPECT_EQ(Write(2, InTransaction("b", 8, 0)).offset, 2) << "a duplicate";
  EXPECT_EQ(Write(2, InTransaction("d", 8, 1)).offset, 4);
  EXPECT_EQ(checks().size(), 3) << "the new leader knows that the transaction is open";
  EXPECT_THAT(Commit(2, 8), Succeeds());
  EXPECT_EQ(Read(2, {.read_committed = true}).last_stable_offset, 3);
  EXPECT_THAT(Abort(2, 9), Succeeds());

  const auto expect_all = [&](int32_t id) {
    ASSERT_TRUE(Eventually([&] { return Read(id, {.read_committed = true}).last_stable_offset == 7; }));
    const ReadResult read = Read(id, {.read_committed = true});
    EXPECT_EQ(ValuesOf(read.records.batches), "abcd");
    EXPECT_THAT(read.aborted, ElementsAre(FieldsAre(7, 0), FieldsAre(9, 3)));
    EXPECT_THAT(Read(id, {.offset = 2, .read_committed = true, .as_region = true}).aborted,
                ElementsAre(FieldsAre(9, 3)));
    EXPECT_THAT(Read(id, {.read_committed = false}).aborted, IsEmpty());
  };
  expect_all(2);
  expect_all(1);
  Open(2);
  Elect(2, {2});
  Announce({2});
  expect_all(2);
}

TEST_F(EmbeddedTransactionsTest, AMarkerThatOnlyTheOldLeaderHadIsLost) {
  StartTwo();
  EXPECT_THAT(Write(1, InTransaction("a", 7, 0)), Succeeds());
  EXPECT_THAT(broker(2).Stop(state_.partition), Succeeds());
  auto commit = std::async(std::launch::async, [&] { return Commit(1, 7); });
  ASSERT_TRUE(Eventually([&] { return broker(1).replicas().at(0).log_end == 2; }));
  EXPECT_EQ(Read(1, {.read_committed = true}).last_stable_offset, 0);
  Elect(2, {1, 2});
  Announce({2, 1});
  EXPECT_THAT(commit.get(), FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));
  EXPECT_THAT(Abort(2, 7), Succeeds());
  EXPECT_THAT(Read(1, {.wait = kLong, .read_committed = true}).aborted, ElementsAre(FieldsAre(7, 0)));
}

TEST_F(EmbeddedTransactionsTest, TheCoordinatorsRefusalReachesTheProducer) {
  StartTwo();
  EXPECT_THAT(Answered(KafkaError::kInvalidTxnState, 11), FailsWith(Code::kFailed, KafkaError::kInvalidTxnState));
  EXPECT_THAT(Answered(KafkaError::kProducerFenced, 11), FailsWith(Code::kFailed, KafkaError::kInvalidProducerEpoch));
  EXPECT_THAT(Answered(KafkaError::kTransactionAbortable, 10), FailsWith(Code::kFailed, KafkaError::kInvalidTxnState));
  EXPECT_THAT(Answered(KafkaError::kConcurrentTransactions, 11),
              FailsWith(Code::kNotEnoughReplicas, KafkaError::kNotEnoughReplicas));
  EXPECT_FALSE(checks().back().add);
  EXPECT_THAT(Answered(KafkaError::kConcurrentTransactions, 12),
              FailsWith(Code::kFailed, KafkaError::kConcurrentTransactions));
  EXPECT_TRUE(checks().back().add);
  EXPECT_EQ(Answered(KafkaError::kNone, 12).offset, 0);
}

TEST_F(EmbeddedTransactionsTest, ABatchAfterItsMarkerOpensNoTransaction) {
  StartTwo();
  auto late = Begin(InTransaction("a", 7, 0));
  EXPECT_THAT(Abort(1, 7), Succeeds());
  broker(1).AnswerCheck(checks().back().id, 0);
  const AppendResult result = late.get();
  EXPECT_THAT(result, FailsWith(Code::kNotEnoughReplicas, KafkaError::kNotEnoughReplicas));
  EXPECT_THAT(result.message, ::testing::HasSubstr("the transaction has ended"));
  EXPECT_EQ(broker(1).replicas().at(0).log_end, 1);
}

TEST_F(EmbeddedTransactionsTest, ACheckEndsWithItsTimeoutOrTheBroker) {
  StartTwo();
  answers_at_once_ = false;
  EXPECT_THAT(Append(1, InTransaction("a", 7, 0), {.timeout = std::chrono::milliseconds(5), .transactional_id = "t"}),
              FailsWith(Code::kNotEnoughReplicas, KafkaError::kNotEnoughReplicas));
  for (const uint64_t id : {checks().at(0).id, uint64_t{63}}) broker(1).AnswerCheck(id, 0);
  EXPECT_EQ(broker(1).replicas().at(0).log_end, 0);
  auto waiting = Begin(InTransaction("a", 7, 0));
  EXPECT_THAT(broker(1).Close(), Succeeds());
  EXPECT_THAT(waiting.get(), FailsWith(Code::kClosed, KafkaError::kNotLeaderOrFollower));
  broker(1).AnswerCheck(checks().back().id, 0);
}

TEST_F(EmbeddedTransactionsTest, AnElectionDuringTheCheckFencesTheAppend) {
  StartTwo();
  answers_at_once_ = false;
  auto result =
      StartAppend(1, InTransaction("a", 7, 0), {.timeout = kLong, .leader_epoch = 3, .transactional_id = "t"});
  ASSERT_TRUE(Eventually([&] { return !checks().empty(); }));
  Elect(1, {1, 2});
  Announce({1, 2});
  broker(1).AnswerCheck(checks().back().id, 0);
  EXPECT_THAT(result.get(), FailsWith(Code::kStale, KafkaError::kFencedLeaderEpoch));
}

TEST_F(EmbeddedTransactionsTest, OldProducersAndCoordinatorsAreFenced) {
  StartTwo();
  EXPECT_THAT(Write(1, InTransaction("a", 7, 0, 4)), Succeeds());
  EXPECT_THAT(Append(1, BatchOf("b", {.producer_id = 7, .producer_epoch = 4, .base_sequence = 1})),
              FailsWith(Code::kFailed, KafkaError::kInvalidTxnState));
  EXPECT_THAT(End(1, {.producer_id = 7, .producer_epoch = 3}),
              FailsWith(Code::kFailed, KafkaError::kInvalidProducerEpoch));
  EXPECT_THAT(End(1, {.producer_id = 7, .producer_epoch = 4, .transaction_version = 2}),
              FailsWith(Code::kFailed, KafkaError::kInvalidProducerEpoch));
  EXPECT_THAT(End(1, {.producer_id = 7, .producer_epoch = 5, .coordinator_epoch = 2, .transaction_version = 2}),
              Succeeds());
  EXPECT_THAT(End(1, {.producer_id = 7, .producer_epoch = 5, .coordinator_epoch = 1}),
              FailsWith(Code::kFailed, KafkaError::kTransactionCoordinatorFenced));
  EXPECT_THAT(Write(1, InTransaction("c", 7, 1, 4)), FailsWith(Code::kFailed, KafkaError::kInvalidProducerEpoch));
  EXPECT_THAT(End(1, {}), FailsWith(Code::kInvalidArgument, KafkaError::kInvalidRequest));
}

TEST_F(EmbeddedTransactionsTest, TransactionsNeedAnIdAndACoordinator) {
  Replicas::Options options = OptionsOf(1);
  options.on_transaction_check = nullptr;
  Open(options);
  Announce({1});
  const AppendResult refused = Write(1, InTransaction("a", 7, 0));
  EXPECT_THAT(refused, FailsWith(Code::kInvalidArgument, KafkaError::kInvalidRequest));
  EXPECT_THAT(refused.message, ::testing::HasSubstr("on_transaction_check"));
  EXPECT_THAT(Append(1, InTransaction("a", 7, 0)), FailsWith(Code::kFailed, KafkaError::kInvalidRequest));
}

}  // namespace
}  // namespace slipstream
