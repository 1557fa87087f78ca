// What the operator of a broker on <slipstream/replicas.h> needs: counters, replication quotas, fsync.
#include <fstream>
#include <sstream>

#include "tests/embed/library/embedded_brokers.h"

namespace slipstream {
namespace {

class EmbeddedOperationTest : public EmbeddedBrokers {
 protected:
  // Broker 2 has to catch up on 40 MB, which is more than one response.
  void ExpectThrottled(int32_t id, const std::string& side, const Replicas::Quotas& quotas) {
    constexpr int64_t kBatches = 80;
    Open(1);
    Open(2);
    EXPECT_THAT(broker(id).Configure("orders", {{side + ".replication.throttled.replicas", "0:" + std::to_string(id)}}),
                Succeeds());
    EXPECT_THAT(broker(id).SetQuotas(quotas), Succeeds());
    state_.isr = {1};
    Announce({1});
    const Bytes batch = BatchOf(std::string(500'000, 'a'));
    for (int64_t i = 0; i < kBatches; ++i) ASSERT_THAT(Append(1, batch), Succeeds());
    Announce({2});
    const auto copied = [&] { return broker(2).replicas().at(0).log_end; };
    ASSERT_TRUE(Eventually([&] { return broker(2).counters().follower_lag_max > 0; }));
    std::this_thread::sleep_for(std::chrono::milliseconds(700));
    EXPECT_LT(copied(), kBatches);
    EXPECT_THAT(broker(id).SetQuotas({}), Succeeds());
    EXPECT_TRUE(Eventually([&] { return copied() == kBatches; }));
  }
  std::string RecoveryPoints() const {
    std::ostringstream text;
    text << std::ifstream(dir_.path() / "1" / "recovery-point-offset-checkpoint").rdbuf();
    return text.str();
  }
};

TEST_F(EmbeddedOperationTest, CountersFollowRecordsAndReplicas) {
  Replicas::Options options = OptionsOf(1);
  options.properties = {{"min.insync.replicas", "2"}};
  Open(options);
  Open(2);
  Announce({1, 2});
  const uint64_t bytes = BatchOf("a").size();
  EXPECT_THAT(Append(1, BatchOf("a")), Succeeds());
  EXPECT_FALSE(Append(1, {}).ok());
  EXPECT_THAT(Read(1), Succeeds());
  EXPECT_THAT(Read(1, {.as_region = true}), Succeeds());
  EXPECT_FALSE(Read(1, {.offset = 9}).ok());
  Replicas::Counters leader = broker(1).counters();
  EXPECT_EQ(std::tuple(leader.appends, leader.appended_bytes, leader.failed_appends), std::tuple(1, bytes, 1));
  EXPECT_EQ(std::tuple(leader.reads, leader.read_bytes, leader.failed_reads), std::tuple(2, 2 * bytes, 1));
  EXPECT_EQ(std::tuple(leader.leaders, leader.followers, leader.under_replicated), std::tuple(1, 0, 0));
  EXPECT_EQ(leader.replication_bytes_out, bytes);
  EXPECT_TRUE(Eventually([&] { return broker(2).counters().replication_bytes_in == bytes; }));
  EXPECT_EQ(broker(2).counters().followers, 1);

  EXPECT_THAT(broker(2).Stop(state_.partition), Succeeds());
  [[maybe_unused]] const auto waiting = StartAppend(1, BatchOf("b"), {.timeout = kLong});
  EXPECT_TRUE(Eventually([&] { return broker(1).counters().waiting_appends == 1; }));
  state_.isr = {1};
  ++state_.partition_epoch;
  Announce({1});
  leader = broker(1).counters();
  EXPECT_EQ(std::tuple(leader.isr_shrinks, leader.under_replicated, leader.under_min_isr), std::tuple(1, 1, 1));
  state_.isr = {1, 2};
  ++state_.partition_epoch;
  Announce({1});
  state_.topic_id = {2};
  EXPECT_FALSE(broker(1).Become(state_).ok());
  leader = broker(1).counters();
  EXPECT_EQ(std::tuple(leader.isr_expansions, leader.under_min_isr, leader.failed_replicas), std::tuple(1, 0, 1));
  EXPECT_THAT(broker(1).Close(), Succeeds());
  EXPECT_EQ(broker(1).counters().appends, 0);
}

TEST_F(EmbeddedOperationTest, TheLeadersQuotaHoldsANewReplicaBack) { ExpectThrottled(1, "leader", {.leader = 1000}); }

TEST_F(EmbeddedOperationTest, TheFollowersQuotaHoldsANewReplicaBack) {
  ExpectThrottled(2, "follower", {.follower = 1000});
}

TEST_F(EmbeddedOperationTest, AMemberOfTheIsrCountsOnce) {
  Open(1);
  state_.isr = {1, 1};
  EXPECT_EQ(broker(1).Become(state_).code, Code::kInvalidArgument);
}

// No read ever has `bytes_min`, because each batch gets a segment of its own.
TEST_F(EmbeddedOperationTest, NoReadWaitsAtTheEndOfASegment) {
  StartTwo();
  for (const int32_t id : {1, 2})
    EXPECT_THAT(broker(id).Configure("orders", {{"segment.bytes", "1048576"}}), Succeeds());
  const Bytes batch = BatchOf(std::string(600'000, 'a'));
  const Replicas::ReadRequest request{.bytes_min = 700'000, .wait = std::chrono::milliseconds::max()};
  EXPECT_THAT(Append(1, batch), Succeeds());
  std::future<ReadResult> waiting[] = {StartRead(1, request), StartRead(2, request)};
  EXPECT_THAT(Append(1, batch), Succeeds());
  for (std::future<ReadResult>& read : waiting) EXPECT_EQ(read.get().records.next_offset, 1);
  for (const int32_t id : {1, 2}) EXPECT_EQ(Read(id, request).records.next_offset, 1);
}

TEST_F(EmbeddedOperationTest, QuotasMustLetSomethingThrough) {
  Open(1);
  EXPECT_THAT(broker(1).SetQuotas({.leader = 0}), FailsWith(Code::kInvalidArgument, KafkaError::kInvalidConfig));
  EXPECT_THAT(broker(1).SetQuotas({.follower = -2}), FailsWith(Code::kInvalidArgument, KafkaError::kInvalidConfig));
}

// Only an fsync raises the recovery point, which the next checkpoint shows.
TEST_F(EmbeddedOperationTest, AnAppendCanDemandAnFsync) {
  base_properties_["flush.messages"] = "none";
  Open(1);
  state_.isr = {1};
  Announce({1});
  EXPECT_THAT(Append(1, BatchOf("a")), Succeeds());
  EXPECT_THAT(Append(1, BatchOf("b"), {.acks = Replicas::Acks::kLeader, .flush = true}), Succeeds());
  EXPECT_THAT(Append(1, BatchOf("c")), Succeeds());
  EXPECT_EQ(ValuesOf(Read(1).records.batches), "abc");
  // Without an awaited fsync nothing flushes so small a log. After one, a flush of all files follows in the background.
  EXPECT_TRUE(Eventually([&] { return RecoveryPoints().find("orders 0 3\n") != std::string::npos; }))
      << RecoveryPoints();
}

}  // namespace
}  // namespace slipstream
