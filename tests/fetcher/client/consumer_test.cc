#include "fetcher/client/consumer.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/support/batches.h"
#include "tests/support/run.h"
#include "tests/support/scripted_leader.h"

namespace slipstream {
namespace {

class ConsumerTest : public testing::Test, private Consumer::Events {
 protected:
  using Kind = ReadEvent::Kind;

  ConsumerTest() {
    metadata_.brokers[BrokerId{1}] = leader_.endpoint();
    for (const int32_t partition : {0, 1}) metadata_.topics["t"].partitions[partition] = {BrokerId{1}, LeaderEpoch{4}};
    for (Cursor* const cursor : {&first_, &second_}) cursor->Seek(kId, Offset{10}, LeaderEpoch{3});
  }
  void TearDown() override {
    consumer_.Close();
    io_.run();
  }

  void AwaitFetch(size_t count) {
    RunUntil(io_, [&] { return leader_.fetches.size() == count; });
  }
  ReadEvent AwaitEvent() {
    RunUntil(io_, [&] { return !events_.empty(); });
    ReadEvent event = events_.at(0);
    events_.pop_front();
    return event;
  }
  void BeOld(EpochAnswer answer) {
    leader_.topic_ids = leader_.truncation_on_fetch = false;
    answer.partition = first_.partition();
    leader_.on_epoch_look_up = [answer](const auto&) { return std::vector{answer}; };
  }

  static constexpr Uuid kId{1, 2};
  asio::io_context io_;
  ClusterMetadata metadata_;
  std::unique_ptr<ScriptedLeader> endpoint_ = std::make_unique<ScriptedLeader>(io_, BrokerId{1});
  ScriptedLeader& leader_ = *endpoint_;
  Cursor first_{{"t", 0}}, second_{{"t", 1}};
  Consumer consumer_{
      io_,
      {.fetch_wait_max = std::chrono::milliseconds(300), .connect = [this](BrokerId) { return std::move(endpoint_); }},
      metadata_,
      *this};
  std::deque<ReadEvent> events_;
  size_t bytes_ = 0;

 private:
  void OnRecords(Cursor&, const PartitionData& data, const ResponseMemory&) override {
    bytes_ += data.records.bytes.size();
  }
  void OnEvent(Cursor& cursor, const ReadEvent& event) override {
    events_.push_back(event);
    if (event.kind == Kind::kOutOfRange || event.kind == Kind::kDiverged || event.kind == Kind::kUnverified)
      cursor.Withdraw();
  }
  void OnMetadataNeeded() override {}
  void OnHeldBack(const std::string&) override {}
};

TEST_F(ConsumerTest, LearnsWhereAPartitionEndsWithoutWaitingForRecords) {
  consumer_.Assign(first_);
  leader_.Say({});
  AwaitFetch(2);
  consumer_.Assign(second_);
  leader_.Say({});
  leader_.Say({});
  AwaitFetch(4);
  std::vector<int32_t> waits;
  for (const SeenFetch& fetch : leader_.fetches) waits.push_back(fetch.request.max_wait_ms);
  EXPECT_EQ(waits, (std::vector<int32_t>{0, 300, 0, 300}));
  EXPECT_EQ(leader_.Asked(first_.partition())->current_leader_epoch, LeaderEpoch{4});
}

TEST_F(ConsumerTest, DropsTheResponseToAnOlderCursor) {
  consumer_.Assign(first_);
  AwaitFetch(1);
  first_.Seek(kId, Offset{20}, LeaderEpoch{});
  leader_.Say({{{first_.partition(), MakeBatch({.base_offset = 10}), 30}}});
  AwaitFetch(2);
  EXPECT_EQ(bytes_, 0);
  EXPECT_EQ(leader_.Asked(first_.partition())->fetch_offset, Offset{20});
}

TEST_F(ConsumerTest, ALeavingCursorStillGetsTheResponseUnderWay) {
  for (Cursor* const cursor : {&first_, &second_}) consumer_.Assign(*cursor);
  AwaitFetch(1);
  for (Cursor* const cursor : {&first_, &second_}) cursor->WithdrawSoon();
  consumer_.Assign(second_);
  leader_.Say({{{first_.partition(), MakeBatch({.base_offset = 10}), 30}}});
  AwaitFetch(2);
  EXPECT_GT(bytes_, 0);
  EXPECT_FALSE(leader_.Asked(first_.partition()).has_value());
  EXPECT_TRUE(leader_.Asked(second_.partition()).has_value());
  EXPECT_FALSE(leader_.fetches.back().full);
}

TEST_F(ConsumerTest, AsksForLessOnANewConnectionOnceItHasShrunk) {
  const ConsumerConfig before;
  consumer_.Assign(first_);
  AwaitFetch(1);
  consumer_.Shrink(before.responses_bytes);
  EXPECT_TRUE(first_.is_fetched());
  consumer_.Shrink(before.responses_bytes / 4);
  EXPECT_FALSE(first_.is_fetched());
  endpoint_ = std::make_unique<ScriptedLeader>(io_, BrokerId{1});
  const ScriptedLeader& next = *endpoint_;
  consumer_.Assign(first_);
  RunUntil(io_, [&] { return !next.fetches.empty(); });
  EXPECT_EQ(next.fetches[0].request.max_bytes, before.response_bytes_max / 4);
  EXPECT_EQ(next.Asked(first_.partition())->fetch_offset, Offset{10});
}

TEST_F(ConsumerTest, KnowsWhichErrorsPassAndWhichEndFetching) {
  for (const auto& [error, kind, is_fetched] :
       {std::tuple(KafkaError::kPolicyViolation, Kind::kInterrupted, true),
        std::tuple(KafkaError::kUnknownServerError, Kind::kInterrupted, true),
        std::tuple(KafkaError::kNotLeaderOrFollower, Kind::kInterrupted, false),
        std::tuple(KafkaError::kUnknownLeaderEpoch, Kind::kInterrupted, false),
        std::tuple(KafkaError::kTopicAuthorizationFailed, Kind::kRefused, false)}) {
    consumer_.Assign(first_);
    leader_.Say({{{.partition = first_.partition(), .error = error}}});
    EXPECT_EQ(AwaitEvent().kind, kind) << KafkaErrorName(error);
    EXPECT_EQ(first_.is_fetched(), is_fetched) << KafkaErrorName(error);
  }
}

TEST_F(ConsumerTest, NamesTheLogStartOfAnOffsetOutOfRange) {
  leader_.on_list_offset = [](Timestamp) { return OffsetAnswer{.offset = Offset{15}}; };
  consumer_.Assign(first_);
  leader_.Say({{{.partition = first_.partition(), .error = KafkaError::kOffsetOutOfRange}}});
  EXPECT_EQ(AwaitEvent().log_start_offset, Offset{15});
}

TEST_F(ConsumerTest, AsksAnOldLeaderForLostRecordsBeforeFetching) {
  BeOld({.end = {LeaderEpoch{3}, Offset{7}}});
  consumer_.Assign(first_);
  const ReadEvent event = AwaitEvent();
  EXPECT_EQ(event.kind, Kind::kDiverged);
  EXPECT_EQ(event.diverging.end_offset, Offset{7});
  EXPECT_TRUE(leader_.fetches.empty());
}

TEST_F(ConsumerTest, DoubtsATopicWithoutIdUntilTheNextSeek) {
  BeOld({.error = KafkaError::kClusterAuthorizationFailed});
  consumer_.Assign(first_);
  leader_.Say({.transport = absl::UnavailableError("reset")});
  EXPECT_EQ(AwaitEvent().kind, Kind::kInterrupted);
  EXPECT_EQ(AwaitEvent().kind, Kind::kUnverified);
  consumer_.Assign(first_);
  EXPECT_EQ(AwaitEvent().kind, Kind::kUnverified);
  first_.Seek(kId, Offset{10}, LeaderEpoch{3});
  consumer_.Assign(first_);
  AwaitFetch(2);
  EXPECT_TRUE(events_.empty());
}

}  // namespace
}  // namespace slipstream
