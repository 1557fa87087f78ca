#include "session/producer/batch_sender.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "log/record/record_batch_writer.h"
#include "tests/session/producer/served_leader.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr ProducerStamp kProducer{.producer_id = 7, .producer_epoch = 0, .base_sequence = 0};
constexpr ProducerStamp kNoProducer;

class BatchSenderTest : public ServedLeaderTest, public BatchSender::Events {
 protected:
  void Open(BatchSenderConfig config = {}, const ProducerStamp& producer = kProducer) {
    config.retry_backoff = config.retry_backoff_max = std::chrono::milliseconds(1);
    ClientConfig client;
    client.reconnect_backoff = client.reconnect_backoff_max = std::chrono::milliseconds(1);
    sender_ = std::make_unique<BatchSender>(io_, client, config, *this);
    hosted_ = Create("t").Find(0);
    partition_ = &sender_->Add({"t", 0}, producer, this);
    Refresh();
  }
  void Refresh() {
    needs_metadata_ = false;
    MetadataRequest request;
    sender_->UpdateMetadata(ClusterMetadata::From(*Call(request, 12)));
  }

  // A batch with one record for each letter.
  void Send(const std::string& letters) {
    RecordBatchWriter writer({});
    for (const char& letter : letters)
      writer.Append({.timestamp = Timestamp{1}, .value = AsBytes(absl::string_view(&letter, 1))});
    const auto bytes = std::make_shared<std::vector<std::byte>>(std::move(writer).Finish().value());
    sender_->Send(*partition_, {.bytes = *bytes, .memory = bytes, .tag = static_cast<uint64_t>(letters[0])});
  }
  void RunUntil(const std::function<bool()>& done) {
    io_.restart();
    while (!done()) {
      ASSERT_GT(io_.run_one_for(kPatience), 0u) << "it hangs";
      if (needs_metadata_) Refresh();
      io_.restart();
    }
  }
  void RunUntilSent(size_t batches) {
    RunUntil([&] { return sent_.size() == batches; });
  }
  static std::string Tags(const std::vector<OutgoingBatch>& batches) {
    std::string tags;
    for (const OutgoingBatch& batch : batches) tags += static_cast<char>(batch.tag);
    return tags;
  }

  void OnSent(BatchSender::Partition& partition, OutgoingBatch batch, Offset base_offset) override {
    EXPECT_EQ(BatchSender::Owner(partition), this);
    sent_.emplace_back(static_cast<char>(batch.tag), base_offset.value);
  }
  void OnRefused(BatchSender::Partition& partition, KafkaError error, const std::string&) override {
    EXPECT_EQ(BatchSender::InFlight(partition), 0u);
    refusals_.push_back(error);
  }
  void OnMetadataNeeded() override { needs_metadata_ = true; }

  std::unique_ptr<BatchSender> sender_;
  HostedPartition* hosted_ = nullptr;
  BatchSender::Partition* partition_ = nullptr;
  std::vector<std::pair<char, int64_t>> sent_;  // tag and base offset
  std::vector<KafkaError> refusals_;
  bool needs_metadata_ = false;
};

TEST_F(BatchSenderTest, BatchesAreAppendedInOrder) {
  Open();
  for (const char* letters : {"abc", "d", "ef", "g", "h", "i", "j"}) Send(letters);
  RunUntilSent(7);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c", "d", "e", "f", "g", "h", "i", "j"));
  EXPECT_EQ(sent_[2], std::pair('e', int64_t{4}));
  EXPECT_EQ(BatchSender::Producer(*partition_).base_sequence, 10);
  EXPECT_EQ(BatchSender::Unfinished(*partition_), 0u);
}

// The leader reads a connection's next request only after it has responded to the one before.
TEST_F(BatchSenderTest, WithTwoConnectionsAPartitionPassesAnother) {
  Open({.connections_per_broker = 2});
  faulty_.faults = {{.hold = true}};
  Send("a");
  Send("b");
  RunUntil([&] { return faulty_.produce_requests == 1; });
  HostedPartition& other = *Create("u").Find(0);
  partition_ = &sender_->Add({"u", 0}, kProducer, this);
  Send("x");
  RunUntilSent(1);
  EXPECT_THAT(Records(other), ElementsAre("x"));
  EXPECT_THAT(Records(*hosted_), IsEmpty());
  faulty_.held.NotifyAll();
  RunUntilSent(3);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b"));
}

TEST_F(BatchSenderTest, APartitionKeepsItsConnectionWhenMetadataComes) {
  Open({.connections_per_broker = 2}, kNoProducer);
  faulty_.faults = {{.hold = true}};
  Send("a");
  RunUntil([&] { return faulty_.produce_requests == 1; });
  Refresh();
  Send("b");
  io_.restart();
  io_.run_for(std::chrono::milliseconds(50));
  faulty_.held.NotifyAll();
  RunUntilSent(2);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b"));
}

TEST_F(BatchSenderTest, ALostResponseDoublesNothing) {
  Open();
  faulty_.faults = {{.pass = true}, {.lose_response = true}, {.pass = true}, {.lose_response = true}};
  for (const char* letter : {"a", "b", "c", "d", "e", "f"}) Send(letter);
  RunUntilSent(6);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c", "d", "e", "f"));
  EXPECT_TRUE(BatchSender::LastFailure(*partition_).ok());
}

// The leader takes any first sequence of a producer that it does not know, so batches behind a failed one would be
// appended before it.
TEST_F(BatchSenderTest, OrderIsKeptWhenAProducersFirstBatchFails) {
  Open();
  faulty_.faults = {{.error = KafkaError::kNotEnoughReplicas}};
  for (const char* letter : {"a", "b", "c"}) Send(letter);
  RunUntilSent(3);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c"));
}

TEST_F(BatchSenderTest, OrderIsKeptWhenALaterBatchFails) {
  Open();
  faulty_.faults = {{.pass = true}, {.error = KafkaError::kNotEnoughReplicas}};
  for (const char* letter : {"a", "b", "c", "d", "e"}) Send(letter);
  RunUntilSent(5);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c", "d", "e"));
}

// The leader remembers five batches of a producer. A batch that it has, but whose response was lost, was forgotten
// while later ones were appended, and then written a second time.
TEST_F(BatchSenderTest, LaterBatchesWaitUntilARetriedOneSucceeds) {
  Open();
  constexpr ProduceFault kPass{.pass = true}, kFail{.error = KafkaError::kNotEnoughReplicas};
  faulty_.faults = {kPass, {.lose_response = true}, kFail, kPass, kPass, kPass, kPass, kFail, kPass, kPass, kPass,
                    kPass};
  std::vector<std::string> sent;
  for (char letter = 'a'; letter <= 'p'; ++letter) sent.emplace_back(1, letter);
  for (const std::string& letter : sent) Send(letter);
  RunUntilSent(sent.size());
  EXPECT_EQ(Records(*hosted_), sent);
}

// A new leader that has forgotten the producer would append the second batch, and refuse the first one later.
TEST_F(BatchSenderTest, NothingGoesToANewLeaderWhileTheOldOneHasABatch) {
  Open();
  Send("a");
  RunUntilSent(1);
  faulty_.faults = {{.hold = true}};
  Send("b");
  RunUntil([&] { return faulty_.produce_requests == 2; });
  MetadataRequest request;
  ClusterMetadata moved = ClusterMetadata::From(*Call(request, 12));
  PartitionLeader& leader = moved.topics.at("t").partitions.at(0);
  moved.brokers[BrokerId{9}] = moved.brokers.at(leader.leader);
  leader.leader = BrokerId{9};
  sender_->UpdateMetadata(moved);
  Send("c");
  io_.restart();
  io_.run_for(std::chrono::milliseconds(50));
  EXPECT_EQ(faulty_.produce_requests, 2);
  Refresh();
  faulty_.held.NotifyAll();
  RunUntilSent(3);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c"));
}

TEST_F(BatchSenderTest, ARefusedBatchStopsItsPartitionUntilRestart) {
  Open();
  faulty_.faults = {{.pass = true}, {.error = KafkaError::kMessageTooLarge}};
  for (const char* letter : {"a", "b", "c"}) Send(letter);
  RunUntil([&] { return !refusals_.empty(); });
  EXPECT_THAT(refusals_, ElementsAre(KafkaError::kMessageTooLarge));
  size_t in_flight = 9;
  const std::vector<OutgoingBatch> taken = sender_->TakeBack(*partition_, &in_flight);
  EXPECT_EQ(Tags(taken), "bc");
  EXPECT_EQ(in_flight, 0u);
  sender_->Restart(*partition_, {.producer_id = 7, .producer_epoch = 0, .base_sequence = 1});
  sender_->Send(*partition_, taken[1]);
  RunUntilSent(2);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "c"));
}

// An owner that took such a batch for missing wrote it twice.
TEST_F(BatchSenderTest, ABatchWhoseResponseWasLostCountsAsInFlight) {
  Open();
  faulty_.faults = {{.lose_response = true}};
  Send("a");
  Send("b");
  RunUntil([&] { return !BatchSender::LastFailure(*partition_).ok(); });
  EXPECT_EQ(BatchSender::InFlight(*partition_), 0u);
  size_t in_flight = 0;
  EXPECT_EQ(Tags(sender_->TakeBack(*partition_, &in_flight)), "ab");
  EXPECT_EQ(in_flight, 1u);
  EXPECT_THAT(Records(*hosted_), ElementsAre("a"));
}

// Otherwise a later failure made its sequence look free, though the leader has the batch.
TEST_F(BatchSenderTest, ABatchOfUnknownFateStaysSoWhenSentAgain) {
  Open({.retries = 0});
  faulty_.faults = {{.lose_response = true}, {.error = KafkaError::kNotEnoughReplicas}};
  Send("a");
  RunUntil([&] { return refusals_.size() == 1; });
  std::vector<OutgoingBatch> taken = sender_->TakeBack(*partition_);
  sender_->Restart(*partition_, kProducer);
  sender_->Send(*partition_, std::move(taken.at(0)));
  RunUntil([&] { return refusals_.size() == 2; });
  size_t in_flight = 0;
  sender_->TakeBack(*partition_, &in_flight);
  EXPECT_EQ(in_flight, 1u);
}

// A leader forgets the producer of old records at any time, and would then append the batch a second time.
TEST_F(BatchSenderTest, AnOwnerThatFindsPositionsIsAskedBeforeADouble) {
  Open({.owner_finds_position = true});
  faulty_.faults = {{.error = KafkaError::kNotEnoughReplicas}, {.lose_response = true}};
  Send("a");  // its timestamp is of 1970
  RunUntil([&] { return !refusals_.empty(); });
  EXPECT_THAT(refusals_, ElementsAre(KafkaError::kNetworkException));
  EXPECT_EQ(faulty_.produce_requests, 2);
}

// The pause of the old batches ended among the new ones, which were then sent twice.
TEST_F(BatchSenderTest, ARestartDuringThePauseOfARetryEndsIt) {
  Open();
  faulty_.faults = {{.error = KafkaError::kNotEnoughReplicas}};
  Send("a");
  RunUntil([&] { return !BatchSender::LastFailure(*partition_).ok(); });
  sender_->TakeBack(*partition_);
  sender_->Restart(*partition_, kProducer);
  for (const char* letter : {"b", "c", "d", "e", "f", "g", "h"}) Send(letter);
  RunUntilSent(7);
  EXPECT_THAT(Records(*hosted_), ElementsAre("b", "c", "d", "e", "f", "g", "h"));
  EXPECT_EQ(faulty_.produce_requests, 8);
}

TEST_F(BatchSenderTest, RetriesAreLimited) {
  Open({.retries = 2});
  faulty_.faults.assign(9, {.error = KafkaError::kNotEnoughReplicas});
  Send("a");
  RunUntil([&] { return !refusals_.empty(); });
  EXPECT_EQ(faulty_.produce_requests, 3);
  EXPECT_THAT(refusals_, ElementsAre(KafkaError::kNotEnoughReplicas));
}

TEST_F(BatchSenderTest, AcksZeroNeedsNoResponse) {
  Open({.acks = 0}, kNoProducer);
  for (const char* letter : {"a", "b", "c"}) Send(letter);
  RunUntilSent(3);
  EXPECT_EQ(sent_[0], std::pair('a', int64_t{-1}));
  RunUntil([&] { return hosted_->log.log_end_offset() == Offset{3}; });
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b", "c"));
}

// Else their owner would never learn of them, for TakeBack returns only those that are not appended.
TEST_F(BatchSenderTest, WithoutIdempotenceBatchesBehindARefusedOneAreReported) {
  Open({}, kNoProducer);
  faulty_.faults = {{.error = KafkaError::kInvalidRecord}};
  for (const char* letter : {"a", "b", "c"}) Send(letter);
  RunUntil([&] { return !refusals_.empty(); });
  EXPECT_THAT(sent_, ElementsAre(std::pair('b', 0), std::pair('c', 1)));
  EXPECT_EQ(Tags(sender_->TakeBack(*partition_)), "a");
}

TEST_F(BatchSenderTest, ARemovedPartitionIsNotReported) {
  Open();
  Send("a");
  RunUntil([&] { return BatchSender::InFlight(*partition_) == 1; });
  sender_->Remove(*partition_);
  partition_ = &sender_->Add({"t", 0}, {.producer_id = 8, .producer_epoch = 0, .base_sequence = 0}, this);
  Send("b");
  RunUntilSent(1);
  EXPECT_EQ(sent_[0].first, 'b');
  EXPECT_THAT(Records(*hosted_), ElementsAre("a", "b"));
}

TEST_F(BatchSenderTest, ClosingEndsEverythingQuietly) {
  Open();
  Send("a");
  RunUntil([&] { return BatchSender::InFlight(*partition_) == 1; });
  sender_->Close();
  io_.restart();
  io_.poll();
  EXPECT_THAT(sent_, IsEmpty());
  EXPECT_THAT(refusals_, IsEmpty());
}

}  // namespace
}  // namespace slipstream
