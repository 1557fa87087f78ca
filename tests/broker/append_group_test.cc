// Batches that wait for one partition share a write, and each keeps its own result.
#include <gmock/gmock.h>

#include <deque>

#include "broker/requests/produce_handler.h"
#include "broker/requests/txn_markers_handler.h"
#include "tests/broker/leader_fixture.h"
#include "tests/support/failing_queue.h"

namespace slipstream {
namespace {

class AppendGroupTest : public LeaderTest {
 protected:
  using enum KafkaError;
  using Stage = BatchAppend::Stage;
  using Outcome = std::pair<KafkaError, int64_t>;  // with the base offset
  using Outcomes = std::vector<Outcome>;

  struct Sent final : BatchAppend {
    Sent(std::vector<std::byte> made, const AppendTerms& asked)
        : BatchAppend(std::span(made), asked, response), bytes(std::move(made)) {}
    void OnStage(Stage) override {}

    std::vector<std::byte> bytes;
    PartitionProduceResponse response;
  };

  static BatchSpec Of(int64_t producer, int32_t sequence) {
    return {.producer_id = producer, .producer_epoch = 0, .base_sequence = sequence};
  }

  Sent& Add(const BatchSpec& spec = {}, AppendTerms terms = {}) {
    terms.version = 12;
    terms.has_transactional_id = spec.transactional;
    return sent_.emplace_back(MakeBatch(spec), terms);
  }
  // Queues what Add has made, in one turn of the thread.
  void Send() {
    asio::post(io_, [this] {
      for (Sent& sent : sent_) {
        if (sent.stage() != Stage::kNew) continue;
        EXPECT_FALSE(handler_.CheckAndQueue(sent, topic_, led_, io_.get_executor()));
      }
      handler_.WriteQueued(io_.get_executor());
    });
    Poll();
  }
  void Poll() {
    io_.restart();
    io_.poll();
  }
  Outcomes TakeOutcomes() {
    Outcomes outcomes;
    for (const Sent& sent : sent_) {
      EXPECT_EQ(sent.stage(), Stage::kEnded);
      outcomes.emplace_back(sent.response.error_code, sent.response.base_offset.value);
    }
    sent_.clear();
    return outcomes;
  }
  void SetSegmentBytes(size_t bytes) {
    LogConfig config = led_.log.config();
    config.segment_bytes = static_cast<int32_t>(bytes);
    led_.log.Configure(config);
  }

  const size_t batch_bytes_ = MakeBatch({}).size();
  HostedTopic& topic_ = Create("t");
  HostedPartition& led_ = *topic_.Find(0);
  FailingQueue disk_;
  DelayedOperations delayed_;
  ProduceHandler handler_{*catalog_, disk_, delayed_};
  std::deque<Sent> sent_;
};

TEST_F(AppendGroupTest, OneWriteGivesEachBatchItsOffsetAndBytes) {
  for (const size_t write_now_bytes : {size_t{0}, size_t{1} << 20}) {
    disk_.set_write_now_bytes_max(write_now_bytes);
    disk_.writes = 0;
    const int64_t first = led_.log.log_end_offset().value;
    for (int i = 0; i < 100; ++i) Add({.record_count = 2, .leader_epoch = -1, .fill = static_cast<uint8_t>(i)});
    Send();
    EXPECT_EQ(disk_.writes, 1);

    const LogSlice slice = led_.log.Read(Offset{first}, led_.log.log_end_offset(), 1 << 20).value();
    std::vector<std::byte> stored(slice.bytes), of_callers;
    ASSERT_TRUE(slice.file->ReadAt(stored, slice.position).ok());
    for (Sent& sent : sent_) {
      StampBaseOffset(sent.bytes, sent.response.base_offset);
      StampLeaderEpoch(sent.bytes, led_.leader_epoch);
      of_callers.insert(of_callers.end(), sent.bytes.begin(), sent.bytes.end());
    }
    EXPECT_EQ(of_callers, stored);

    const Outcomes outcomes = TakeOutcomes();
    for (int i = 0; i < 100; ++i) EXPECT_EQ(outcomes[static_cast<size_t>(i)], Outcome(kNone, first + 2 * i));
  }
}

TEST_F(AppendGroupTest, ALargeBatchKeepsItsPlaceAndGetsItsOwnWrite) {
  for (const size_t bytes : {10, 10, 100'000, 10, 10}) Add({.value_bytes = bytes});
  Send();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kNone, 0}, {kNone, 1}, {kNone, 2}, {kNone, 3}, {kNone, 4}}));
  EXPECT_EQ(disk_.writes, 3);
}

TEST_F(AppendGroupTest, ARefusedBatchFailsAlone) {
  SetSegmentBytes(1000);
  Add(Of(7, 0));
  Add().bytes.back() ^= std::byte{1};
  Add({}, {.leader_epoch = LeaderEpoch{99}});
  Add(Of(7, 2));
  Add({.value_bytes = 1000});
  Add(Of(7, 1));
  Send();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kNone, 0},
                                      {kCorruptMessage, -1},
                                      {kUnknownLeaderEpoch, -1},
                                      {kOutOfOrderSequenceNumber, -1},
                                      {kRecordListTooLarge, -1},
                                      {kNone, 1}}));
}

TEST_F(AppendGroupTest, TheChecksSeeTheEarlierBatchesOfTheGroup) {
  for (const int32_t sequence : {0, 1, 0, 2}) Add(Of(7, sequence));
  Add({.producer_id = 7, .producer_epoch = 1, .base_sequence = 0});
  Add(Of(7, 3));
  Send();
  EXPECT_EQ(TakeOutcomes(),
            (Outcomes{{kNone, 0}, {kNone, 1}, {kNone, 0}, {kNone, 2}, {kNone, 3}, {kInvalidProducerEpoch, -1}}));
  EXPECT_EQ(disk_.writes, 1);
}

TEST_F(AppendGroupTest, OnlyNewProducersAreRefusedAtTheLimit) {
  LogConfig config = led_.log.config();
  config.producer_ids_max = 2;
  led_.log.Configure(config);
  for (const BatchSpec& spec : {Of(1, 0), Of(2, 0), Of(3, 0), Of(3, 1), Of(1, 1), BatchSpec{}}) Add(spec);
  Send();
  EXPECT_THAT(sent_[2].response.error_message.value_or(""), testing::HasSubstr("limit of 2 producer ids"));
  EXPECT_EQ(TakeOutcomes(),
            (Outcomes{{kNone, 0}, {kNone, 1}, {kPolicyViolation, -1}, {kPolicyViolation, -1}, {kNone, 2}, {kNone, 3}}));

  // Once there is room, a later batch must not overtake the refused one.
  config.producer_ids_max = 3;
  led_.log.Configure(config);
  for (const BatchSpec& spec : {Of(3, 1), Of(3, 0), Of(3, 1), Of(4, 0), Of(2, 0)}) Add(spec);
  Send();
  EXPECT_EQ(TakeOutcomes(),
            (Outcomes{{kKafkaStorageError, -1}, {kNone, 4}, {kNone, 5}, {kPolicyViolation, -1}, {kNone, 1}}));
}

TEST_F(AppendGroupTest, AnOpenTransactionRefusesAPlainBatchOfAnyEpoch) {
  Sent& first = Add({.producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  first.beginning = handler_.EnterTransaction(led_, first.batch(), 11);
  Add({.producer_id = 7, .producer_epoch = 0, .base_sequence = 1, .transactional = true});
  Add(Of(7, 2));
  Add({.producer_id = 7, .producer_epoch = 1, .base_sequence = 0});
  Add();
  Send();
  EXPECT_EQ(TakeOutcomes(),
            (Outcomes{{kNone, 0}, {kNone, 1}, {kInvalidTxnState, -1}, {kInvalidTxnState, -1}, {kNone, 2}}));
}

TEST_F(AppendGroupTest, ADuplicateSharesTheFailureOfItsOriginal) {
  Add(Of(7, 0));
  Send();
  TakeOutcomes();

  disk_.write_bytes_left = batch_bytes_ / 2;
  for (const int32_t sequence : {1, 1, 0}) Add(Of(7, sequence));
  Send();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kKafkaStorageError, -1}, {kKafkaStorageError, -1}, {kNone, 0}}));
}

TEST_F(AppendGroupTest, AfterARollOnlyUnwrittenBatchesFail) {
  SetSegmentBytes(2 * batch_bytes_);
  disk_.write_bytes_left = 3 * batch_bytes_;
  for (const int32_t sequence : {0, 1, 2, 3}) Add(Of(7, sequence));
  Send();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kNone, 0}, {kNone, 1}, {kKafkaStorageError, -1}, {kKafkaStorageError, -1}}));

  // The first failed batch must come before its successors, and they may then follow in the same group.
  disk_.write_bytes_left = 100 * batch_bytes_;
  for (const int32_t sequence : {3, 2, 3, 4}) Add(Of(7, sequence));
  Send();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kKafkaStorageError, -1}, {kNone, 2}, {kNone, 3}, {kNone, 4}}));
}

TEST_F(AppendGroupTest, BatchesThatWaitForTheTurnFormGroupsUpToAMarker) {
  Turn::Held turn = led_.append_turn.TakeIfFree();
  const auto send_three = [this] {
    for (int i = 0; i < 3; ++i) {
      Add();
      Send();
    }
  };

  send_three();
  WritableTxnMarker marker;
  marker.producer_id = 7;
  marker.producer_epoch = 0;
  marker.topics = {{.name = "t", .partition_indexes = {0}}};
  const WriteTxnMarkersRequest request{.markers = {marker}};
  WriteTxnMarkersResponse response;
  asio::co_spawn(io_, HandleWriteTxnMarkers(request, *catalog_, disk_, delayed_, client_, response),
                 RethrowException{});
  Poll();
  send_three();

  turn.reset();
  Poll();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kNone, 0}, {kNone, 1}, {kNone, 2}, {kNone, 4}, {kNone, 5}, {kNone, 6}}));
  EXPECT_EQ(disk_.writes, 3);
}

TEST_F(AppendGroupTest, OnlyTheBatchThatDemandsAFlushWaitsForIt) {
  AsyncEvent gate(io_.get_executor());
  disk_.sync_gate = &gate;
  const Sent &plain = Add(), &durable = Add({}, {.flush = true});
  Send();
  EXPECT_EQ(plain.stage(), Stage::kEnded);
  EXPECT_EQ(durable.stage(), Stage::kFlushing);

  disk_.sync_gate = nullptr;
  gate.NotifyAll();
  Poll();
  EXPECT_EQ(TakeOutcomes(), (Outcomes{{kNone, 0}, {kNone, 1}}));
  EXPECT_EQ(led_.log.synced_offset(), Offset{2});
}

TEST_F(AppendGroupTest, WaitingBatchesAreRefusedWhenThePartitionLeaves) {
  Turn::Held turn = led_.append_turn.TakeIfFree();
  Add();
  Add();
  Send();
  led_.Leave();
  turn.reset();
  Poll();
  for (const auto& [error, offset] : TakeOutcomes()) EXPECT_NE(error, kNone);
  EXPECT_EQ(led_.log.log_end_offset(), Offset{0});
  EXPECT_TRUE(led_.users.empty());
}

}  // namespace
}  // namespace slipstream
