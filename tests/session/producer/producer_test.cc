#include "session/producer/producer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <map>
#include <mutex>
#include <stdexcept>
#include <thread>

#include "session/producer/record_queue.h"
#include "session/producer/serializers.h"
#include "tests/session/producer/served_leader.h"
#include "tests/support/patience.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::SizeIs;

// Repeats `attempt` until it returns true, or for kPatience. It is for calls with a short timeout, which the leader may
// miss on a busy machine.
template <typename Attempt>
bool SomeAttemptSucceeds(Attempt attempt) {
  const auto give_up_at = std::chrono::steady_clock::now() + kPatience;
  while (!attempt())
    if (std::chrono::steady_clock::now() > give_up_at) return false;
  return true;
}

// The leader has a thread of its own; the log is looked at only after StopLeader.
class ProducerTest : public ServedLeaderTest {
 protected:
  ProducerTest() {
    config_.bootstrap = {server_->endpoint()};
    config_.retry_backoff = config_.retry_backoff_max = std::chrono::milliseconds(1);
    config_.client.reconnect_backoff = config_.client.reconnect_backoff_max = std::chrono::milliseconds(1);
  }
  ~ProducerTest() override {
    producer_.reset();
    StopLeader();
  }

  // REQUIRES: topics are created, faults are set.
  Producer& Start() {
    leader_ = std::thread([this] {
      io_.restart();
      io_.run();
    });
    absl::StatusOr<std::unique_ptr<Producer>> producer = Producer::Create(config_);
    SLIP_CHECK(producer.ok());
    producer_ = *std::move(producer);
    return *producer_;
  }
  void StopLeader() {
    if (!leader_.joinable()) return;
    io_.stop();
    leader_.join();
  }
  std::vector<std::string> Written(const std::string& topic, int32_t partition = 0) {
    producer_->Close();
    StopLeader();
    return Records(*catalog_->Find(topic)->Find(partition));
  }

  // Sends and waits for the result.
  absl::StatusOr<int64_t> SendAlone(ProducerRecord record) {
    const auto offset = std::make_shared<std::promise<absl::StatusOr<int64_t>>>();
    const absl::Status sent =
        producer_->Send(std::move(record), [offset](const absl::StatusOr<RecordMetadata>& result) {
          offset->set_value(result.ok() ? absl::StatusOr<int64_t>(result->offset.value) : result.status());
        });
    if (!sent.ok()) return sent;
    return offset->get_future().get();
  }

  ProducerConfig config_;
  std::unique_ptr<Producer> producer_;
  std::thread leader_;
};

TEST_F(ProducerTest, RecordsArriveWithKeysHeadersAndNulls) {
  Create("t");
  Producer& producer = Start();
  EXPECT_EQ(*SendAlone({.topic = "t", .key = "k", .value = "v", .headers = {{"a", "1"}, {"b", std::nullopt}}}), 0);
  EXPECT_EQ(*SendAlone({.topic = "t", .key = "k", .value = std::nullopt}), 1);
  EXPECT_TRUE(producer.Send({.topic = "t", .key = std::nullopt, .value = ""}).ok());
  producer.Flush();
  EXPECT_THAT(Written("t"), ElementsAre("k=v a:1 b:-", "k=-", ""));
}

TEST_F(ProducerTest, EachCodecIsReadable) {
  for (const Compression codec :
       {Compression::kNone, Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd})
    Create(std::string(CompressionName(codec)));
  Start();
  for (const Compression codec :
       {Compression::kNone, Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    config_.compression = codec;
    producer_ = *Producer::Create(config_);
    for (int i = 0; i < 500; ++i)
      ASSERT_TRUE(producer_->Send({.topic = std::string(CompressionName(codec)), .value = std::to_string(i)}).ok());
  }
  producer_.reset();
  StopLeader();
  for (const auto& [name, topic] : catalog_->topics()) {
    SCOPED_TRACE(name);
    const std::vector<std::string> records = Records(*topic->Find(0));
    ASSERT_THAT(records, SizeIs(500));
    for (int i = 0; i < 500; ++i) EXPECT_EQ(records[static_cast<size_t>(i)], std::to_string(i));
  }
}

TEST_F(ProducerTest, ManyThreadsLoseNothingThroughLostResponses) {
  constexpr int kThreads = 4, kRecords = 2'000;
  Create("t", 3);
  for (int i = 0; i < 40; ++i) {
    faulty_.faults.push_back({.pass = true});
    faulty_.faults.push_back({.lose_response = true});
    faulty_.faults.push_back({.error = KafkaError::kNotEnoughReplicas});
  }
  config_.batch_size = 500;
  config_.buffer_memory = 20'000;
  Producer& producer = Start();
  std::vector<std::thread> threads;
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&, thread] {
      for (int i = 0; i < kRecords; ++i)
        SLIP_CHECK(producer.Send({.topic = "t", .key = std::to_string(thread), .value = std::to_string(i)}).ok());
    });
  }
  for (std::thread& thread : threads) thread.join();
  std::map<std::string, int> next;  // by key
  producer.Flush();
  for (int32_t partition = 0; partition < 3; ++partition) {
    for (const std::string& record : Written("t", partition)) {
      const std::string key = record.substr(0, 1);
      EXPECT_EQ(record, key + "=" + std::to_string(next[key]++));
    }
  }
  for (int thread = 0; thread < kThreads; ++thread) EXPECT_EQ(next[std::to_string(thread)], kRecords);
}

class ThrowingInterceptor final : public ProducerInterceptor {
 public:
  void OnSend(ProducerRecord& record) override {
    record.value = "spoilt";
    throw std::runtime_error("no");
  }
  void OnAcknowledgement(const absl::StatusOr<RecordMetadata>&) override { throw 7; }
};
class SigningInterceptor final : public ProducerInterceptor {
 public:
  void OnSend(ProducerRecord& record) override { record.headers.push_back({"signed", "yes"}); }
};

TEST_F(ProducerTest, ExceptionsOfInterceptorsNeverStopASend) {
  Create("t");
  std::mutex mutex;
  std::vector<std::string> troubles;
  config_.interceptors = {std::make_shared<ThrowingInterceptor>(), std::make_shared<SigningInterceptor>()};
  config_.on_trouble = [&](const absl::Status& trouble) {
    const std::lock_guard lock(mutex);
    troubles.emplace_back(trouble.message());
  };
  Start();
  EXPECT_EQ(*SendAlone({.topic = "t", .value = "v"}), 0);
  EXPECT_THAT(Written("t"), ElementsAre("v signed:yes"));
  EXPECT_THAT(troubles, ElementsAre("an interceptor's OnSend threw: no",
                                    "an interceptor's OnAcknowledgement threw: something that is no std::exception"));
}

TEST_F(ProducerTest, AnUnknownTopicFailsAfterMaxBlock) {
  config_.max_block = std::chrono::milliseconds(50);
  Start();
  const absl::Status sent = producer_->Send({.topic = "nowhere", .value = "v"});
  EXPECT_TRUE(absl::IsUnavailable(sent)) << sent;
  EXPECT_THAT(std::string(sent.message()), HasSubstr("topic nowhere"));
}

TEST_F(ProducerTest, AnErrorOfTheBrokersSaysWhatToDo) {
  config_.max_block = std::chrono::milliseconds(500);
  config_.transactional_id = "t";
  Start();
  std::string message;

  // The embedded leader has no transactions, and explains that beside its error code.
  const auto init_is_explained = [&] {
    producer_ = *Producer::Create(config_);
    message = std::string(producer_->InitTransactions().message());
    return message.find("write without a transactional.id") != std::string::npos;
  };
  EXPECT_TRUE(SomeAttemptSucceeds(init_is_explained)) << message;

  producer_.reset();
  config_.transactional_id.reset();
  producer_ = *Producer::Create(config_);
  const auto send_is_explained = [&] {
    message = std::string(producer_->Send({.topic = "nowhere", .value = "v"}).message());
    return message.find("UNKNOWN_TOPIC_OR_PARTITION: create the topic first") != std::string::npos;
  };
  EXPECT_TRUE(SomeAttemptSucceeds(send_is_explained)) << message;
}

TEST_F(ProducerTest, WrongRecordsAreNotAccepted) {
  Create("t", 2);
  Start();
  EXPECT_TRUE(absl::IsInvalidArgument(producer_->Send({.topic = "t", .value = "v", .partition = 2})));
  EXPECT_TRUE(absl::IsInvalidArgument(producer_->Send({.topic = "a/b", .value = "v"})));
  EXPECT_TRUE(absl::IsInvalidArgument(producer_->Send({.topic = "t", .value = std::string(1 << 20, 'v')})));
}

TEST_F(ProducerTest, BatchesAboveTheTopicsLimitAreSplit) {
  const std::vector<NewTopic> wanted = {{.name = "t", .settings = {{"max.message.bytes", "200"}}}};
  SLIP_CHECK(Await(catalog_->Create(wanted, queue_)).at(0).ok());
  config_.linger = std::chrono::milliseconds(20);
  Start();
  std::vector<std::string> sent;
  for (int i = 0; i < 100; ++i) {
    sent.push_back(std::to_string(i));
    ASSERT_TRUE(producer_->Send({.topic = "t", .value = sent.back()}).ok());
  }
  EXPECT_TRUE(absl::IsInvalidArgument(SendAlone({.topic = "t", .value = std::string(300, 'v')}).status()));
  EXPECT_EQ(*SendAlone({.topic = "t", .value = "last"}), 100);
  sent.emplace_back("last");
  EXPECT_EQ(Written("t"), sent);
}

TEST_F(ProducerTest, GrownBatchesAboveTheTopicsLimitKeepTheOrder) {
  const std::vector<NewTopic> wanted = {{.name = "t", .settings = {{"max.message.bytes", "1000"}}}};
  SLIP_CHECK(Await(catalog_->Create(wanted, queue_)).at(0).ok());
  config_.batch_size = 200;
  config_.grown_batch_size = 8000;
  config_.linger = std::chrono::milliseconds(20);
  Start();
  std::vector<std::string> sent;
  for (int i = 0; i < 3000; ++i) {
    sent.push_back(std::to_string(i));
    ASSERT_TRUE(producer_->Send({.topic = "t", .value = sent.back()}).ok());
  }
  EXPECT_EQ(*SendAlone({.topic = "t", .value = sent.emplace_back("last")}), 3000);
  EXPECT_EQ(Written("t"), sent);
}

TEST(RecordQueue, BatchesGrowWhileTheyFillAndShrinkAfterASplit) {
  BatchMemory memory(1 << 20, 200, [] {});
  RecordQueue queue({"t", 0}, {});
  const ProducerRecord record{.topic = "t", .value = std::string(20, 'v')};
  SendCallback none;
  for (int i = 0; i < 1000; ++i) {
    if (queue.Append(record, RecordQueue::BytesMax(record), none)) continue;
    const size_t bytes = queue.NextBatchBytes(200, 4000);
    const auto batch = std::make_shared<PendingBatch>(queue, memory, bytes, queue.options(), *memory.Take(bytes, {}));
    queue.AppendToNew(record, RecordQueue::BytesMax(record), none, batch, [] {});
  }
  EXPECT_EQ(queue.NextBatchBytes(200, 4000), 4000U);

  queue.Split(*queue.Take({}).back());
  EXPECT_LE(queue.NextBatchBytes(200, 4000), 2000U);
}

// The leader may have the failed record. What follows is written once all the same, in order.
TEST_F(ProducerTest, RecordsExpireAndTheNextOnesAreWritten) {
  Create("t");
  config_.client.request_timeout = std::chrono::milliseconds(500);
  config_.delivery_timeout = std::chrono::milliseconds(1'000);
  config_.linger = std::chrono::milliseconds(0);
  Start();
  ASSERT_TRUE(SomeAttemptSucceeds([&] { return SendAlone({.topic = "t", .value = "a"}).ok(); }));
  StopLeader();
  EXPECT_TRUE(absl::IsDeadlineExceeded(SendAlone({.topic = "t", .value = "b"}).status()));
  leader_ = std::thread([this] {
    io_.restart();
    io_.run();
  });
  absl::StatusOr<int64_t> offset = absl::UnknownError("");
  while (!offset.ok()) offset = SendAlone({.topic = "t", .value = "c"});
  const std::vector<std::string> written = Written("t");
  EXPECT_EQ(written.front(), "a");
  EXPECT_EQ(written.back(), "c");
  EXPECT_LE(std::ranges::count(written, "b"), 1);
}

// The leader gives these errors after it has appended the record too. Its sequence then went to the next record, which
// the leader took for the same one and confirmed, but never wrote.
TEST_F(ProducerTest, ARecordBehindOneOfUnknownFateIsWritten) {
  constexpr KafkaError kLost = KafkaError::kNetworkException;  // no response at all
  const std::vector<KafkaError> errors = {KafkaError::kNotLeaderOrFollower, KafkaError::kUnknownTopicOrPartition,
                                          KafkaError::kUnknownTopicId,      KafkaError::kKafkaStorageError,
                                          KafkaError::kRequestTimedOut,     KafkaError::kNotEnoughReplicasAfterAppend,
                                          KafkaError::kUnknownServerError,  kLost};
  for (const KafkaError error : errors) {
    const std::string topic = KafkaErrorName(error);
    Create(topic);
    const ProduceFault appended =
        error == kLost ? ProduceFault{.lose_response = true} : ProduceFault{.error = error, .append = true};
    // Without a further try for those that are not retriable.
    faulty_.faults.push_back(appended);
    if (IsRetriable(error)) faulty_.faults.push_back(error == kLost ? appended : ProduceFault{.error = error});
    faulty_.faults.insert(faulty_.faults.end(), 2, {.pass = true});  // the records behind it
  }
  config_.retries = 1;
  config_.linger = std::chrono::milliseconds(0);
  Start();
  for (const KafkaError error : errors) {
    const std::string topic = KafkaErrorName(error);
    SCOPED_TRACE(topic);
    const absl::StatusOr<int64_t> one = SendAlone({.topic = topic, .value = "one"});
    EXPECT_TRUE(MayBeWritten(one.status())) << one.status();
    EXPECT_EQ(*SendAlone({.topic = topic, .value = "two"}), 1);
    EXPECT_EQ(*SendAlone({.topic = topic, .value = "three"}), 2);
  }
  producer_->Close();
  StopLeader();
  for (const KafkaError error : errors)
    EXPECT_THAT(Records(*catalog_->Find(KafkaErrorName(error))->Find(0)), ElementsAre("one", "two", "three"));
}

TEST_F(ProducerTest, ARefusedRecordIsKnownNotToBeWritten) {
  Create("t");
  faulty_.faults = {{.error = KafkaError::kInvalidRecord}};
  Start();
  const absl::Status refused = SendAlone({.topic = "t", .value = "one"}).status();
  EXPECT_FALSE(refused.ok());
  EXPECT_FALSE(MayBeWritten(refused)) << refused;
  EXPECT_EQ(*SendAlone({.topic = "t", .value = "two"}), 0);
}

TEST_F(ProducerTest, FullMemoryMakesSendWaitAndThenFail) {
  Create("t");
  config_.buffer_memory = 2'000;
  config_.batch_size = 1'000;
  config_.max_block = std::chrono::milliseconds(300);
  config_.linger = std::chrono::milliseconds(0);
  Start();
  ASSERT_TRUE(SomeAttemptSucceeds([&] { return producer_->PartitionCount("t").ok(); }));
  StopLeader();
  absl::Status sent;
  for (int i = 0; i < 5 && sent.ok(); ++i) sent = producer_->Send({.topic = "t", .value = std::string(900, 'v')});
  EXPECT_TRUE(absl::IsResourceExhausted(sent)) << sent;
  producer_->Close(std::chrono::milliseconds(0));
}

TEST_F(ProducerTest, ClosingFailsWhatIsNotDelivered) {
  Create("t");
  Start();
  ASSERT_TRUE(producer_->PartitionCount("t").ok());
  StopLeader();
  absl::Status result;
  ASSERT_TRUE(producer_->Send({.topic = "t", .value = "v"}, [&](const auto& sent) { result = sent.status(); }).ok());
  producer_->Close(std::chrono::milliseconds(1));
  EXPECT_TRUE(absl::IsCancelled(result)) << result;
  EXPECT_TRUE(absl::IsCancelled(producer_->Send({.topic = "t", .value = "v"})));
}

TEST_F(ProducerTest, ACallbackMaySend) {
  Create("t");
  Start();
  std::promise<void> done;
  ASSERT_TRUE(
      producer_
          ->Send({.topic = "t", .value = "first"},
                 [&](const auto&) {
                   SLIP_CHECK(
                       producer_->Send({.topic = "t", .value = "second"}, [&](const auto&) { done.set_value(); }).ok());
                 })
          .ok());
  done.get_future().get();
  EXPECT_THAT(Written("t"), ElementsAre("first", "second"));
}

TEST(ProducerConfig, ContradictionsAreNamed) {
  ProducerConfig config;
  config.bootstrap = {{"h", 1}};
  EXPECT_TRUE(config.Validate().ok());
  EXPECT_TRUE(config.idempotent());
  config.acks = 1;
  EXPECT_TRUE(config.Validate().ok());
  EXPECT_FALSE(config.idempotent());
  config.enable_idempotence = true;
  EXPECT_THAT(std::string(config.Validate().message()), HasSubstr("acks must be all"));
  config.acks = -1;
  config.max_in_flight_requests = 6;
  EXPECT_THAT(std::string(config.Validate().message()), HasSubstr("at most 5"));
}

TEST(Serializers, BytesAreJavas) {
  const ProducerRecord record = MakeRecord<std::string, int64_t>("t", "k", 258);
  EXPECT_EQ(record.key, "k");
  EXPECT_EQ(record.value, std::string("\0\0\0\0\0\0\1\2", 8));
  EXPECT_EQ(Serializer<double>::Serialize(1.0), std::string("\x3f\xf0\0\0\0\0\0\0", 8));
  EXPECT_EQ(Serializer<Uuid>::Serialize({0x0102030405060708, 0x090a0b0c0d0e0f10}),
            "01020304-0506-0708-090a-0b0c0d0e0f10");
  EXPECT_EQ((MakeRecord<std::nullptr_t, int32_t>("t", nullptr, 1).key), std::nullopt);
}

}  // namespace
}  // namespace slipstream
