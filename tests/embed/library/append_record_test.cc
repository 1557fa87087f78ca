// Replicas::AppendRecord: records share batches, and each has its own result.
#include <format>
#include <ranges>

#include "log/record/record_batch.h"
#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {
namespace {

class AppendRecordTest : public EmbeddedBrokers {
 protected:
  static constexpr size_t kRounds = 300;  // the calls come so fast that some records share a batch

  void StartAlone(std::map<std::string, std::string> properties = {}) {
    Replicas::Options options = OptionsOf(1);
    options.properties = std::move(properties);
    Open(options);
    state_.replicas = state_.isr = {1};
    Announce({1});
  }

  std::future<AppendResult> StartRecord(Replicas::RecordRequest request) {
    const auto result = std::make_shared<std::promise<AppendResult>>();
    std::future<AppendResult> future = result->get_future();
    if (request.partition.topic.empty()) request.partition = state_.partition;
    broker(1).AppendRecord(request, [result](const Status& status, int64_t offset) {
      result->set_value({status, {.offset = offset}});
    });
    return future;
  }

  std::vector<size_t> BatchSizes() {
    const ReadResult read = Read(1);
    std::vector<size_t> sizes;
    for (BatchWalker walker(read.records.batches); walker.Next();) sizes.push_back(walker.batch().bytes().size());
    return sizes;
  }

  std::vector<std::future<AppendResult>> results_;
};

TEST_F(AppendRecordTest, AFollowerGetsKeyValueTimeAndHeaders) {
  StartTwo();
  int64_t offset = -1;
  const Replicas::RecordRequest request{
      .partition = state_.partition, .key = "", .timestamp = 1234, .headers = {{"from", "shop"}, {"null"}}};
  ASSERT_THAT(broker(1).AppendRecord(request, offset), Succeeds());
  EXPECT_EQ(offset, 0);

  const ReadResult read = Read(2, {.wait = kLong});
  RecordReader reader(read.records.batches, 0, {});
  RecordReader::Record record;
  ASSERT_TRUE(reader.Next(record));
  EXPECT_EQ(record.key, "");
  EXPECT_EQ(record.value, std::nullopt);
  EXPECT_EQ(record.timestamp, 1234);
  ASSERT_EQ(record.headers.size(), 2U);
  EXPECT_EQ(record.headers[0].value, "shop");
  EXPECT_EQ(record.headers[1].value, std::nullopt);
}

TEST_F(AppendRecordTest, RecordsShareBatchesThatFitTheTopicsLimit) {
  StartAlone({{"max.message.bytes", "1000"}});
  for (size_t i = 0; i < 10 * kRounds; ++i) results_.push_back(StartRecord({.value = std::string(100, 'v')}));
  for (size_t i = 0; i < results_.size(); ++i) ASSERT_EQ(results_[i].get().offset, i);

  EXPECT_LT(BatchSizes().size(), results_.size());
  EXPECT_THAT(BatchSizes(), testing::Each(testing::Le(1000U)));
  EXPECT_EQ(broker(1).counters().appends, results_.size());
}

TEST_F(AppendRecordTest, NoRecordOvertakesABatchOrOtherAcks) {
  StartAlone();
  for (size_t round = 0; round < kRounds; ++round) {
    results_.push_back(StartRecord({.value = "a"}));
    results_.push_back(StartAppend(1, BatchOf("b")));
    results_.push_back(StartRecord({.value = "c"}));
    results_.push_back(StartRecord({.value = "d", .acks = Replicas::Acks::kLeader}));
  }
  for (size_t i = 0; i < results_.size(); ++i) ASSERT_EQ(results_[i].get().offset, i);
}

TEST_F(AppendRecordTest, ARefusedRecordFailsAlone) {
  StartAlone({{"cleanup.policy", "compact"}, {"max.message.bytes", "1000"}});
  const std::string too_large(2000, 'x');
  const std::vector<Replicas::RecordRequest> refused = {{.value = "has no key"},
                                                        {.key = "k", .value = too_large},
                                                        {.key = "k", .value = "of an old epoch", .leader_epoch = 1},
                                                        {.partition = {"other", 0}, .key = "k"}};
  for (size_t round = 0; round < kRounds; ++round) {
    results_.push_back(StartRecord({.key = "k", .value = "a"}));
    results_.push_back(StartRecord(refused[round % refused.size()]));
  }

  for (size_t round = 0; round < kRounds; ++round) {
    ASSERT_EQ(results_[2 * round].get().offset, round);
    const AppendResult result = results_[2 * round + 1].get();
    ASSERT_FALSE(result.ok());
    ASSERT_EQ(result.offset, -1);
  }
  EXPECT_EQ(ValuesOf(Read(1).records.batches), std::string(kRounds, 'a'));
}

TEST_F(AppendRecordTest, EachThreadsRecordsKeepTheirOrderAndGetTheirOwnOffsets) {
  constexpr int kThreads = 3, kRecords = 2000;
  StartTwo();
  std::vector<std::string> values(size_t{kThreads} * kRecords);
  const auto produce = [&](int thread) {
    std::vector<std::future<AppendResult>> results;
    results.reserve(kRecords);
    for (int i = 0; i < kRecords; ++i)
      results.push_back(StartRecord({.value = std::format("{}:{} ", thread, i), .timeout = kLong}));

    int64_t before = -1;
    for (int i = 0; i < kRecords; ++i) {
      const int64_t offset = results[i].get().offset;
      ASSERT_GT(offset, std::exchange(before, offset));
      values.at(offset) = std::format("{}:{} ", thread, i);
    }
  };
  {
    std::vector<std::jthread> threads;
    threads.reserve(kThreads);
    for (int thread = 0; thread < kThreads; ++thread) threads.emplace_back(produce, thread);
  }
  EXPECT_EQ(ValuesOf(Read(1).records.batches), values | std::views::join | std::ranges::to<std::string>());
}

TEST_F(AppendRecordTest, ACloseEndsRecordsThatWait) {
  Open(1);
  Announce({1});  // broker 2 stays in the ISR, and never fetches
  std::future<AppendResult> waiting = StartRecord({.value = "a", .timeout = kLong});
  ASSERT_THAT(broker(1).Close(), Succeeds());
  EXPECT_FALSE(waiting.get().ok());
  EXPECT_EQ(StartRecord({.value = "b"}).get().offset, -1);
}

}  // namespace
}  // namespace slipstream
