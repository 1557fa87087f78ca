// What a Consumer costs a broker that walks a whole session for each fetch, as Kafka does. Time is virtual.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "fetcher/client/consumer.h"
#include "log/base/async_event.h"
#include "log/record/record_batch.h"
#include "tests/support/batches.h"
#include "tests/support/virtual_clock.h"

namespace slipstream {
namespace {

// A broker with the partitions of one topic. Each batch has one record, and a response has one of each partition.
struct WalkingBroker {
  struct Fetch {
    size_t partitions = 0;  // in its session
  };
  class Link;

  std::vector<int64_t> ends;
  bool has_sessions = true, is_old = false;
  size_t links_max = 100, connects = 0, epoch_queries = 0;
  std::vector<Link*> links;
  std::vector<Fetch> fetches;
};

class WalkingBroker::Link final : public LeaderEndpoint {
 public:
  Link(asio::io_context& io, Clock& clock, WalkingBroker& broker)
      : clock_(clock),
        broker_(broker),
        sleep_(io.get_executor(), clock),
        is_broken_(broker.links.size() >= broker.links_max) {
    ++broker_.connects;
    broker_.links.push_back(this);
  }
  ~Link() override { std::erase(broker_.links, this); }

  size_t partitions() const { return session_.size(); }
  void Wake() { sleep_.Interrupt(); }

  BrokerId broker_id() const override { return BrokerId{1}; }
  const Endpoint& endpoint() const override { return endpoint_; }
  asio::awaitable<absl::StatusOr<bool>> SupportsTopicIds() override {
    if (is_broken_) co_return absl::UnavailableError("refused");
    co_return !broker_.is_old;
  }
  asio::awaitable<absl::StatusOr<bool>> SupportsTruncationOnFetch() override { co_return !broker_.is_old; }
  asio::awaitable<absl::Status> Fetch(FetchExchange& exchange, int16_t /*version_max*/) override {
    Take(exchange.request);
    const Clock::TimePoint until = clock_.Now() + std::chrono::milliseconds(exchange.request.max_wait_ms);
    while (!is_broken_ && !HasRecords() && clock_.Now() < until) co_await sleep_.For(until - clock_.Now());
    if (is_broken_) co_return absl::UnavailableError("reset");
    Respond(exchange);
    co_return absl::OkStatus();
  }
  asio::awaitable<absl::StatusOr<std::vector<EpochAnswer>>> OffsetsForLeaderEpoch(
      std::vector<EpochQuery> queries) override {
    broker_.epoch_queries += queries.size();
    co_return std::vector<EpochAnswer>();
  }
  asio::awaitable<absl::StatusOr<std::optional<OffsetAnswer>>> ListOffset(TopicPartition, LeaderEpoch,
                                                                          Timestamp) override {
    co_return std::nullopt;
  }
  void Close() override {
    is_broken_ = true;
    Wake();
  }

 private:
  struct Entry {
    int64_t offset = 0, told_end = -1;
  };

  int64_t EndOf(int32_t partition) const { return broker_.ends[static_cast<size_t>(partition)]; }
  bool HasRecords() const {
    return std::ranges::any_of(session_, [&](const auto& each) { return each.second.offset < EndOf(each.first); });
  }
  void Take(const FetchRequest& request) {
    if (request.session_epoch <= 0) session_.clear();
    for (const FetchTopic& topic : request.topics)
      for (const FetchPartition& each : topic.partitions) session_[each.partition].offset = each.fetch_offset.value;
    for (const ForgottenTopic& topic : request.forgotten_topics_data)
      for (const int32_t partition : topic.partitions) session_.erase(partition);
    broker_.fetches.push_back({session_.size()});
  }
  void Respond(FetchExchange& exchange) {
    const auto batches = std::make_shared<std::deque<std::vector<std::byte>>>();
    exchange.frame = batches;
    exchange.response = {};
    exchange.response.session_id = broker_.has_sessions ? 7 : 0;
    FetchableTopicResponse& topic = exchange.response.responses.emplace_back();
    topic.topic = "t";
    topic.topic_id = Uuid{1, 2};
    for (auto& [partition, entry] : session_) {
      const int64_t end = EndOf(partition);
      if (std::exchange(entry.told_end, end) == end && entry.offset == end) continue;
      PartitionData& data = topic.partitions.emplace_back();
      data.partition_index = partition;
      data.high_watermark = data.last_stable_offset = Offset{end};
      if (entry.offset < end) data.records.bytes = batches->emplace_back(MakeBatch({.base_offset = entry.offset}));
    }
  }

  Clock& clock_;
  WalkingBroker& broker_;
  const Endpoint endpoint_{"walking", 9092};
  InterruptibleSleep sleep_;
  std::map<int32_t, Entry> session_;
  bool is_broken_;
};

class QuietPartitionsTest : public testing::Test, private Consumer::Events {
 protected:
  static constexpr size_t kMany = 100;

  void Start(size_t partitions, ConsumerConfig config = {}) {
    metadata_.brokers[BrokerId{1}] = {"walking", 9092};
    broker_.ends.resize(partitions);
    config.clock = &clock_;
    config.connect = [this](BrokerId) { return std::make_unique<WalkingBroker::Link>(io_, clock_, broker_); };
    Consumer::Events& events = *this;
    consumer_.emplace(io_, std::move(config), metadata_, events);
    for (int32_t number = 0; std::cmp_less(number, partitions); ++number) {
      metadata_.topics["t"].partitions[number] = {BrokerId{1}, LeaderEpoch{0}};
      Cursor& cursor = cursors_.emplace_back(TopicPartition{"t", number});
      cursor.Seek(Uuid{1, 2}, Offset{0}, LeaderEpoch{});
      consumer_->Assign(cursor);
    }
    Pass(2'110);
    broker_.fetches.clear();
  }
  void TearDown() override {
    consumer_->Close();
    Pass(0);
  }

  void Pass(int milliseconds) {
    const Clock::TimePoint until = clock_.Now() + std::chrono::milliseconds(milliseconds);
    while (true) {
      io_.restart();
      io_.poll();
      if (clock_.Now() == until) return;
      clock_.AdvanceTo(std::min(until, clock_.NextAlarm().value_or(until)));
    }
  }
  void Append(size_t partition, int64_t records = 1) {
    broker_.ends[partition] += records;
    for (WalkingBroker::Link* const link : broker_.links) link->Wake();
    Pass(0);
  }
  // Appends a record to partition 0 every 5 ms.
  void Trickle(int milliseconds) {
    for (int passed = 0; passed < milliseconds; passed += 5) {
      Append(0);
      Pass(5);
    }
  }
  int64_t Lag(size_t partition) const { return broker_.ends[partition] - cursors_[partition].offset().value; }
  size_t FetchesOfAtLeast(size_t partitions) const {
    return static_cast<size_t>(
        std::ranges::count_if(broker_.fetches, [&](const auto& fetch) { return fetch.partitions >= partitions; }));
  }
  std::vector<size_t> Sessions() const {
    std::vector<size_t> sizes;
    sizes.reserve(broker_.links.size());
    for (const WalkingBroker::Link* const link : broker_.links) sizes.push_back(link->partitions());
    return sizes;
  }

  VirtualClock clock_;
  WalkingBroker broker_;
  asio::io_context io_;
  ClusterMetadata metadata_;
  std::deque<Cursor> cursors_;
  std::optional<Consumer> consumer_;
  std::map<ReadEvent::Kind, size_t> events_;
  size_t ends_told_ = 0;
  bool has_room_ = true;
  AsyncEvent room_{io_.get_executor()};

 private:
  void OnRecords(Cursor& cursor, const PartitionData& data, const ResponseMemory&) override {
    ++ends_told_;
    if (data.records.bytes.empty()) return;
    const RecordBatchView batch(data.records.bytes);
    EXPECT_EQ(batch.base_offset(), cursor.offset());
    cursor.Advance(batch.next_offset(), LeaderEpoch{0});
  }
  void OnEvent(Cursor&, const ReadEvent& event) override { ++events_[event.kind]; }
  void OnMetadataNeeded() override {}
  void OnHeldBack(const std::string& line) override { ADD_FAILURE() << line; }
  asio::awaitable<void> WaitForRoom(size_t) override {
    while (!has_room_) co_await room_.Wait();
  }
};

// The rules hold with and without fetch sessions, and with and without topic ids.
class QuietPartitionsOfAnyBrokerTest : public QuietPartitionsTest,
                                       public testing::WithParamInterface<std::tuple<bool, bool>> {
 protected:
  QuietPartitionsOfAnyBrokerTest() { std::tie(broker_.has_sessions, broker_.is_old) = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(Brokers, QuietPartitionsOfAnyBrokerTest, testing::Combine(testing::Bool(), testing::Bool()));

TEST_P(QuietPartitionsOfAnyBrokerTest, ABusyPartitionHasASessionOfItsOwn) {
  Start(kMany);
  Trickle(100);
  broker_.fetches.clear();
  Trickle(2'000);
  EXPECT_THAT(Sessions(), testing::ElementsAre(1, kMany - 1));
  EXPECT_EQ(FetchesOfAtLeast(2), 4);
  EXPECT_EQ(FetchesOfAtLeast(1), 404);
  EXPECT_EQ(Lag(0), 0);
  Pass(2'000);
  broker_.fetches.clear();
  Pass(2'000);
  EXPECT_EQ(broker_.fetches.size(), 4) << "it is quiet again";
  EXPECT_EQ(FetchesOfAtLeast(kMany), 4);
  EXPECT_THAT(events_, testing::IsEmpty());
  EXPECT_EQ(broker_.epoch_queries, 0);
}

TEST_P(QuietPartitionsOfAnyBrokerTest, TheFirstRecordsOfAQuietPartitionComeAtOnce) {
  Start(kMany);
  Trickle(100);
  for (int record = 0; record < 2; ++record) {
    Append(7);
    EXPECT_EQ(Lag(7), 0);
  }
  Append(8, 50);
  Pass(20);
  EXPECT_EQ(Lag(8), 0) << "a burst waits for one fetch of the busy session at most";
}

TEST_P(QuietPartitionsOfAnyBrokerTest, APausedPartitionResumesSoonAndUnchecked) {
  Start(kMany);
  Trickle(100);
  for (const size_t partition : {size_t{0}, size_t{9}}) {
    Append(1, 3);  // another busy one, so that a fetch is under way
    cursors_[partition].Withdraw();
    Append(partition, 5);
    Pass(100);
    broker_.fetches.clear();
    consumer_->Assign(cursors_[partition]);
    Pass(20);
    EXPECT_EQ(Lag(partition), 0);
    EXPECT_EQ(FetchesOfAtLeast(4), 0);
  }
  EXPECT_THAT(events_, testing::IsEmpty());
  EXPECT_EQ(broker_.epoch_queries, 0);
}

TEST_P(QuietPartitionsOfAnyBrokerTest, AFailureOfTheIdleConnectionIsReportedAndLosesNothing) {
  Start(kMany);
  broker_.links.back()->Close();
  Append(3);
  EXPECT_EQ(events_[ReadEvent::Kind::kInterrupted], kMany);
  EXPECT_EQ(events_[ReadEvent::Kind::kUnverified], broker_.is_old ? kMany : 0);
  EXPECT_EQ(Lag(3), 0);
  Pass(2'000);
  EXPECT_EQ(broker_.links.back()->partitions(), kMany);
  EXPECT_EQ(broker_.connects, 3);
}

TEST_F(QuietPartitionsTest, SporadicRecordsMoveNoPartition) {
  Start(kMany);
  for (size_t record = 0; record < 3 * kMany; ++record) {
    Append(record % kMany);
    EXPECT_EQ(Lag(record % kMany), 0);
    Pass(20);
  }
  EXPECT_EQ(broker_.fetches.size(), 3 * kMany);
  EXPECT_EQ(FetchesOfAtLeast(kMany), 3 * kMany);
}

TEST_F(QuietPartitionsTest, ALargeSessionIsFetchedNoFasterThanKafkaWalksIt) {
  Start(1'000);
  for (size_t partition = 0; partition < 100; ++partition) {
    Append(partition);
    Pass(1);
  }
  EXPECT_THAT(broker_.fetches.size(), testing::AllOf(testing::Ge(20), testing::Le(21)));
  Pass(5);
  EXPECT_EQ(Lag(99), 0);
}

TEST_F(QuietPartitionsTest, AFewPartitionsKeepOneConnectionAndTheLongPoll) {
  Start(50);
  Trickle(2'000);
  broker_.fetches.clear();
  Pass(2'000);
  EXPECT_EQ(broker_.fetches.size(), 4);
  EXPECT_EQ(broker_.connects, 1);
}

TEST_F(QuietPartitionsTest, APausedPartitionOfAFewWaitsForNoLongPoll) {
  Start(3);
  Append(0);
  cursors_[0].Withdraw();
  Append(0, 5);
  Pass(100);
  consumer_->Assign(cursors_[0]);
  Pass(20);
  EXPECT_EQ(Lag(0), 0);
}

TEST_F(QuietPartitionsTest, AShortPauseInALargeSessionCostsNoFullRequest) {
  Start(300, {.is_fixed_source = true});
  ends_told_ = 0;
  cursors_[0].Withdraw();
  consumer_->Assign(cursors_[0]);
  cursors_[1].Seek(Uuid{1, 2}, Offset{0}, LeaderEpoch{});
  Append(2);
  EXPECT_EQ(ends_told_, 3);
  Append(0);
  Append(1);
  EXPECT_EQ(Lag(0) + Lag(1), 0);
}

TEST_F(QuietPartitionsTest, AFixedSourceHasOneConnection) {
  Start(kMany, {.is_fixed_source = true});
  EXPECT_EQ(broker_.connects, 1);
}

TEST_F(QuietPartitionsTest, ARefusedIdleConnectionIsNoTroubleAndIsTriedRarely) {
  broker_.links_max = 1;
  Start(kMany);
  Trickle(100);
  Pass(20'000);
  EXPECT_EQ(Lag(0), 0);
  EXPECT_EQ(broker_.connects, 2);
  EXPECT_THAT(events_, testing::IsEmpty());
}

TEST_F(QuietPartitionsTest, ASeekOfAnIdleCursorTellsItsEndAtOnce) {
  Start(kMany);
  ends_told_ = 0;
  cursors_[5].Seek(Uuid{1, 2}, Offset{0}, LeaderEpoch{});
  Pass(0);
  EXPECT_EQ(ends_told_, 1);
  EXPECT_EQ(FetchesOfAtLeast(2), 0);
}

TEST_F(QuietPartitionsTest, AllTopicsWithoutIdAreInDoubtAfterALongPause) {
  broker_.is_old = true;
  Start(kMany);
  Pass(3'000);
  Trickle(100);
  has_room_ = false;
  Pass(6'000);
  has_room_ = true;
  room_.NotifyAll();
  Pass(0);
  EXPECT_EQ(events_[ReadEvent::Kind::kUnverified], kMany);
}

TEST_F(QuietPartitionsTest, AnUnusedConnectionIsKeptOpenWithoutASession) {
  Start(kMany);
  Pass(60'000);
  EXPECT_EQ(broker_.fetches.size() - FetchesOfAtLeast(1), 2);
  EXPECT_THAT(Sessions(), testing::ElementsAre(0, kMany));
  Append(0, 5);
  EXPECT_EQ(Lag(0), 0);
}

TEST_F(QuietPartitionsTest, AFetchIntervalHoldsOnlyWhileNobodyWaits) {
  Start(3, {.fetch_interval = std::chrono::milliseconds(250)});
  Trickle(10);
  Pass(1'000);
  broker_.fetches.clear();
  Append(0);
  Pass(250);
  for (int record = 0; record < 3; ++record) Append(static_cast<size_t>(record));
  EXPECT_EQ(Lag(2), 1);
  EXPECT_LE(broker_.fetches.size(), 2);
  Append(1, 40);
  consumer_->FetchNow();
  Pass(0);
  EXPECT_EQ(Lag(1) + Lag(2), 0) << "it does not pause while it is behind";
  Append(2);
  EXPECT_EQ(Lag(2), 1);
  Pass(250);
  EXPECT_EQ(Lag(2), 0);
}

}  // namespace
}  // namespace slipstream
