// AppendAll and ReadAll, with one of the leader_threads and with several.
#include <deque>

#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {
namespace {

class ManyPartitionsTest : public EmbeddedBrokers, public testing::WithParamInterface<int32_t> {
 protected:
  using Appends = std::vector<Replicas::AppendResult>;
  using Reads = std::vector<Replicas::ReadResult>;
  static constexpr int32_t kPartitions = 4;
  static constexpr std::chrono::milliseconds kForEver = std::chrono::milliseconds::max();

  // Broker 1 leads all partitions, and 2 follows it.
  void SetUp() override {
    for (const int32_t id : {1, 2}) {
      Replicas::Options options = OptionsOf(id);
      options.leader_threads = GetParam();
      Open(options);
    }
    for (int32_t i = kPartitions; i-- > 0;) {
      state_.partition.index = i;
      Announce({1, 2});
    }
  }
  void TearDown() override { (void)broker(1).Close(); }  // it may still use `batches_`

  Replicas::AppendRequest To(int32_t index, const std::string& value, const BatchOptions& options = {}) {
    return {.partition = {"orders", index},
            .batch = batches_.emplace_back(BatchOf(value, options)),
            .timeout = kLong,
            .transactional_id = options.is_transactional ? "t" : ""};
  }
  static BatchOptions InTransaction(int32_t sequence) {
    BatchOptions options;
    options.producer_id = 7;
    options.producer_epoch = 0;
    options.base_sequence = sequence;
    options.is_transactional = true;
    return options;
  }
  static std::vector<Replicas::ReadRequest> FromAll(const Replicas::ReadRequest& request = {}) {
    std::vector<Replicas::ReadRequest> requests(kPartitions, request);
    for (int32_t i = 0; i < kPartitions; ++i) requests[i].partition = {"orders", i};
    return requests;
  }

  std::future<Appends> AppendAll(std::vector<Replicas::AppendRequest> requests, int32_t id = 1) {
    const auto promise = std::make_shared<std::promise<Appends>>();
    std::future<Appends> future = promise->get_future();
    broker(id).AppendAll(std::move(requests), [promise](Appends& all) { promise->set_value(std::move(all)); });
    return future;
  }
  std::future<Reads> ReadAll(int32_t id, const Replicas::ReadLimits& limits = {},
                             std::vector<Replicas::ReadRequest> requests = FromAll()) {
    const auto promise = std::make_shared<std::promise<Reads>>();
    std::future<Reads> future = promise->get_future();
    broker(id).ReadAll(std::move(requests), limits, [promise](Reads& all) { promise->set_value(std::move(all)); });
    return future;
  }
  // Returns once the call has begun on all threads.
  std::future<Reads> WaitFor(int32_t id, size_t bytes = 1, const Replicas::ReadRequest& request = {}) {
    std::future<Reads> future = ReadAll(id, {.bytes_min = bytes, .wait = kForEver}, FromAll(request));
    EXPECT_EQ(broker(id).counters().waiting_reads, kPartitions);
    return future;
  }
  // Returns the values or the error of each partition, such as "ab,,c,,".
  static std::string Values(std::future<Reads> reads) {
    if (reads.wait_for(kLong) != std::future_status::ready) return "it still waits";
    std::string values;
    for (const auto& [status, fetched] : reads.get())
      values += status.message + ValuesOf(fetched.records.batches) + ",";
    return values;
  }

  const size_t batch_bytes_ = BatchOf("a").size();
  std::deque<Bytes> batches_;
};

TEST_P(ManyPartitionsTest, EachAppendHasItsOwnResult) {
  std::vector requests = {To(3, "a"), To(9, "x"), To(0, "b"), To(1, "x"), To(3, "c"), To(2, "x")};
  requests[3].leader_epoch = 1;
  batches_[5].back() ^= std::byte{1};
  const Appends results = AppendAll(requests).get();

  std::vector<int64_t> offsets;
  for (const auto& [status, appended] : results) offsets.push_back(appended.offset);
  ASSERT_THAT(offsets, testing::ElementsAre(0, -1, 0, -1, 1, -1));
  EXPECT_THAT(results[0].status, Succeeds());
  EXPECT_EQ(results[1].status.code, Code::kNotFound);
  EXPECT_EQ(results[3].status.code, Code::kStale);
  EXPECT_EQ(results[5].status.code, Code::kInvalidArgument);
  EXPECT_EQ(Values(ReadAll(1)), "b,,,ac,");
}

TEST_P(ManyPartitionsTest, CallsWithoutRequestsEndAtOnce) {
  broker(1).AppendAll({}, nullptr);
  EXPECT_TRUE(AppendAll({}).get().empty());
  EXPECT_EQ(Values(ReadAll(1, {.wait = kForEver}, {})), "");
}

TEST_P(ManyPartitionsTest, AppendsKeepTheirOrderAmongSingleOnes) {
  std::string expected;
  for (int round = 0; round < 50; ++round) {
    const std::string first(round % 10 == 0 ? 150'000 : 1, 'a');
    broker(1).AppendAll({To(0, first), To(1, "x"), To(0, "b")}, nullptr);
    broker(1).Append(To(0, "c"), nullptr);
    expected += first + "bc";
  }
  AppendAll({To(0, "d")}).get();
  EXPECT_TRUE(ValuesOf(Read(1).records.batches) == expected + "d");
}

TEST_P(ManyPartitionsTest, ATransactionCheckDelaysOnlyItsOwnPartition) {
  answers_at_once_ = false;
  auto first = AppendAll({To(0, "a", InTransaction(0)), To(3, "x")});
  broker(1).Append(To(0, "b", InTransaction(1)), nullptr);
  auto last = AppendAll({To(0, "c", InTransaction(2))});
  EXPECT_EQ(Values(ReadAll(1, {.wait = kForEver})), ",,,x,");

  ASSERT_TRUE(Eventually([&] { return !checks().empty(); }));
  answers_at_once_ = true;
  broker(1).AnswerCheck(checks().front().id, 0);
  EXPECT_THAT(first.get()[0].status, Succeeds());
  EXPECT_THAT(last.get()[0].status, Succeeds());
  EXPECT_EQ(Values(ReadAll(1, {}, FromAll({.read_committed = false}))), "abc,,,x,");
}

TEST_P(ManyPartitionsTest, AnyPartitionEndsTheWait) {
  auto on_leader = WaitFor(1), on_follower = WaitFor(2);
  AppendAll({To(2, "a")}).get();
  EXPECT_EQ(Values(std::move(on_leader)), ",,a,,");
  EXPECT_EQ(Values(std::move(on_follower)), ",,a,,");
  EXPECT_EQ(broker(1).counters().waiting_reads, 0);
}

TEST_P(ManyPartitionsTest, TheMinimumCountsAllPartitions) {
  auto on_leader = WaitFor(1, 4 * batch_bytes_), on_follower = WaitFor(2, 4 * batch_bytes_);
  for (const int32_t index : {1, 2, 1, 1}) AppendAll({To(index, "a")}).get();
  EXPECT_EQ(Values(std::move(on_leader)), ",aaa,a,,");
  EXPECT_EQ(Values(std::move(on_follower)), ",aaa,a,,");
}

TEST_P(ManyPartitionsTest, AfterTheWaitItReturnsLessThanTheMinimum) {
  AppendAll({To(1, "a")}).get();
  EXPECT_EQ(Values(ReadAll(1, {.bytes_min = 1000, .wait = std::chrono::milliseconds(20)})), ",a,,,");
}

TEST_P(ManyPartitionsTest, OnlyTheFirstBatchExceedsALimit) {
  AppendAll({To(1, "a"), To(1, "b"), To(2, "c"), To(2, "d"), To(3, "e")}).get();
  EXPECT_EQ(Values(ReadAll(1, {.bytes_max = 0})), ",a,,,");
  EXPECT_EQ(Values(ReadAll(1, {}, FromAll({.bytes_max = 1}))), ",a,,,");
  EXPECT_EQ(Values(ReadAll(1, {}, FromAll({.bytes_max = batch_bytes_}))), ",a,c,e,");
  EXPECT_EQ(Values(ReadAll(1, {.bytes_max = 3 * batch_bytes_})), ",ab,c,,");
  EXPECT_EQ(Values(ReadAll(1, {.bytes_max = 3 * batch_bytes_ - 1})), ",ab,,,");

  const Reads regions = ReadAll(1, {.bytes_max = 3 * batch_bytes_ - 1}, FromAll({.as_region = true})).get();
  EXPECT_EQ(regions[1].fetched.region.bytes, 2 * batch_bytes_);
  EXPECT_EQ(regions[2].fetched.region.descriptor, -1);
  EXPECT_EQ(regions[3].fetched.high_watermark, 1);
}

TEST_P(ManyPartitionsTest, ACommittedReadWaitsForTheMarker) {
  AppendAll({To(1, "a", InTransaction(0))}).get();
  auto reads = WaitFor(1, 1, {.read_committed = true});
  broker(1).WriteMarker({.partition = {"orders", 1}, .producer_id = 7, .producer_epoch = 0}, nullptr);
  EXPECT_THAT(reads.get()[1].fetched.aborted, testing::ElementsAre(Replicas::AbortedRange{7, 0}));
}

// The second read of each kind finds a partition that has not changed since the first.
TEST_P(ManyPartitionsTest, IdlePartitionsHaveTheResultsOfSingleReads) {
  const auto describe = [](const Status& status, const Replicas::Fetched& fetched) {
    return std::tuple(status.kafka_error, fetched.log_start, fetched.high_watermark, fetched.last_stable_offset,
                      fetched.diverging.end_offset, fetched.records.next_offset, fetched.knows_end,
                      ValuesOf(fetched.records.batches));
  };
  const auto compare = [&](int64_t log_start, int64_t end) {
    for (const int32_t id : {1, 2}) {
      ASSERT_TRUE(Eventually([&] {
        const ReadResult read = Read(id, {.offset = end});
        return read.high_watermark == end && read.log_start == log_start;
      }));
      for (int64_t offset = end + 1; offset >= -1; --offset)
        for (const int32_t last_epoch : {-1, 2, 3, 4})
          for (const bool committed : {false, true, false, true}) {
            const Replicas::ReadRequest request{.partition = {"orders", 0},
                                                .offset = offset,
                                                .read_committed = committed,
                                                .last_fetched_epoch = last_epoch};
            const Replicas::ReadResult of_all = ReadAll(id, {}, {request}).get().front();
            const ReadResult single = Read(id, request);
            EXPECT_EQ(describe(of_all.status, of_all.fetched), describe(single, single))
                << "broker " << id << ", offset " << offset << ", epoch " << last_epoch << ", committed " << committed;
          }
    }
  };

  compare(0, 0);
  AppendAll({To(0, "a"), To(0, "b", InTransaction(0))}).get();
  compare(0, 2);
  ASSERT_THAT(broker(1).DeleteRecords({"orders", 0}, 1), Succeeds());
  compare(1, 2);
  broker(1).WriteMarker({.partition = {"orders", 0}, .producer_id = 7, .producer_epoch = 0}, nullptr);
  compare(1, 3);
}

TEST_P(ManyPartitionsTest, APartitionThatWasIdleEndsTheNextWait) {
  for (int64_t offset = 0; offset < 3; ++offset) {
    std::vector requests = FromAll();
    requests[2].offset = offset;
    for (const int32_t id : {1, 2}) EXPECT_EQ(Values(ReadAll(id, {}, requests)), ",,,,");
    auto on_leader = ReadAll(1, {.wait = kForEver}, requests), on_follower = ReadAll(2, {.wait = kForEver}, requests);
    AppendAll({To(2, "a")}).get();
    EXPECT_EQ(Values(std::move(on_leader)), ",,a,,");
    EXPECT_EQ(Values(std::move(on_follower)), ",,a,,");
  }

  EXPECT_EQ(Values(ReadAll(2)), ",,aaa,,");
  ASSERT_THAT(broker(2).Stop({"orders", 1}), Succeeds());
  EXPECT_EQ(ReadAll(2, {.wait = kForEver}).get()[1].status.code, Code::kNotLeader);
}

TEST_P(ManyPartitionsTest, AnErrorEndsTheWait) {
  std::vector requests = FromAll();
  requests[1].offset = 5;
  const Reads results = ReadAll(1, {.wait = kForEver}, requests).get();
  EXPECT_THAT(results[0].status, Succeeds());
  EXPECT_EQ(results[1].status.code, Code::kOutOfRange);
  EXPECT_EQ(results[1].fetched.records.next_offset, 5);
}

TEST_P(ManyPartitionsTest, AnElectionEndsTheWaitOfAnEpoch) {
  auto on_leader = WaitFor(1, 1, {.leader_epoch = 3}), on_follower = WaitFor(2, 1, {.leader_epoch = 3});
  Elect(1, {1, 2});
  Announce({1, 2});
  EXPECT_EQ(on_leader.get()[0].status.code, Code::kStale);
  EXPECT_EQ(on_follower.get()[0].status.code, Code::kStale);
}

TEST_P(ManyPartitionsTest, AWaitWithoutAnEpochOutlastsAnElection) {
  auto on_old = WaitFor(1), on_new = WaitFor(2);
  Elect(2, {1, 2});
  Announce({2, 1});
  AppendAll({To(0, "a")}, 2).get();
  EXPECT_EQ(Values(std::move(on_old)), "a,,,,");
  EXPECT_EQ(Values(std::move(on_new)), "a,,,,");
}

TEST_P(ManyPartitionsTest, StopAndDeleteEndTheWait) {
  auto on_leader = WaitFor(1), on_follower = WaitFor(2);
  ASSERT_THAT(broker(2).Stop({"orders", 1}), Succeeds());
  ASSERT_THAT(broker(1).Delete({"orders", 2}), Succeeds());
  EXPECT_EQ(on_follower.get()[1].status.code, Code::kNotLeader);
  EXPECT_FALSE(on_leader.get()[2].status.ok());
}

TEST_P(ManyPartitionsTest, CloseEndsBothCalls) {
  ASSERT_THAT(broker(2).Close(), Succeeds());
  auto appends = AppendAll({To(0, "a"), To(1, "b")});
  auto reads = WaitFor(1);
  ASSERT_THAT(broker(1).Close(), Succeeds());
  ASSERT_EQ(reads.wait_for(std::chrono::seconds(0)), std::future_status::ready);

  // The first partition that closes ends the wait. Others may still be read.
  std::vector<Code> codes;
  for (const auto& result : reads.get()) codes.push_back(result.status.code);
  EXPECT_THAT(codes, testing::Contains(Code::kClosed));
  EXPECT_THAT(codes, testing::Each(testing::AnyOf(Code::kOk, Code::kClosed)));
  for (const auto& result : appends.get()) EXPECT_EQ(result.status.code, Code::kClosed);
  EXPECT_EQ(AppendAll({To(0, "a")}).get()[0].status.code, Code::kClosed);
  EXPECT_EQ(Values(ReadAll(1)), "closed,closed,closed,closed,");
}

INSTANTIATE_TEST_SUITE_P(Threads, ManyPartitionsTest, testing::Values(1, 3), testing::PrintToStringParamName());

}  // namespace
}  // namespace slipstream
