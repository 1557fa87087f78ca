// Connections that break, sessions that a leader refuses, and exceptions: FT-25, FT-26, FM-15, FM-16.
#include "tests/fetcher/lane/lane_fixture.h"

namespace slipstream {
namespace {

using ::testing::ElementsAre;
using ::testing::SizeIs;

using FetchLaneConnectionTest = LaneFixture;

TEST_F(FetchLaneConnectionTest, Ft25_AfterATransportErrorEverythingIsAskedAnew) {
  StartWith({kP0, kP1});
  Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  ASSERT_THAT(leader_.fetches.back().told, SizeIs(1));
  Serve({.transport = absl::UnavailableError("connection lost")});
  EXPECT_TRUE(leader_.fetches.back().full);
  EXPECT_THAT(leader_.fetches.back().told, SizeIs(2));
  EXPECT_EQ(AskedAt(kP0), 3);
  EXPECT_THAT(events_.in_doubt, ElementsAre("connection lost"));
  Serve({{{.partition = kP0, .records = Batch(3, 1)}}});
  EXPECT_EQ(End(kP0), 4);
}

TEST_F(FetchLaneConnectionTest, Fm15_AFetchThatFailsIsARequestToo) {
  const LaneCounters& counted = lane_counters_[static_cast<size_t>(LaneKind::kBulk)];
  StartWith({kP0, kP1});
  EXPECT_EQ(counted.requests.load(), 1u);
  EXPECT_EQ(counted.partitions.load(), 2u);
  Serve({.transport = absl::UnavailableError("connection lost")});
  EXPECT_EQ(counted.requests.load(), 2u);
  const std::vector<std::byte> batch = Batch(0, 3);
  Serve({{{.partition = kP0, .records = batch}}});
  EXPECT_EQ(counted.bytes.load(), batch.size());
  lane_->Remove({kP0}, [] {});
  RunUntil([&] { return counted.partitions.load() == 1; });
}

TEST_F(FetchLaneConnectionTest, ALeaderIsLostWhenTryingAgainFailsTooAndToldOfWhenItAnswers) {
  StartWith({kP0});
  Serve({});
  EXPECT_THAT(events_.leader, ElementsAre("reached"));
  Serve({.transport = absl::UnavailableError("connection lost")});
  Serve({});
  EXPECT_THAT(events_.leader, SizeIs(1)) << "the second connection opens at once, so no user has to hear of it";
  for (const char* why : {"connection lost", "refused", "refused"}) Serve({.transport = absl::UnavailableError(why)});
  EXPECT_THAT(events_.leader, ElementsAre("reached", "lost: refused", "lost: refused"));
  for (int i = 0; i < 2; ++i) Serve({});
  EXPECT_THAT(events_.leader, ElementsAre("reached", "lost: refused", "lost: refused", "reached"));
}

TEST_F(FetchLaneConnectionTest, ALeaderThatStaysSilentIsLostAtOnce) {
  StartWith({kP0});
  Serve({.transport = absl::DeadlineExceededError("no answer within 30000 ms")});
  EXPECT_THAT(events_.leader, ElementsAre("lost: no answer within 30000 ms"));
}

TEST_F(FetchLaneConnectionTest, ALeaderThatRefusesASessionIsThere) {
  StartWith({kP0});
  for (int i = 0; i < 3; ++i) Serve({.error = KafkaError::kFetchSessionIdNotFound});
  EXPECT_THAT(events_.leader, ElementsAre("reached"));
}

TEST_F(FetchLaneConnectionTest, Ft26_SessionErrorsInARowAreBackedOffAndThenAskedInFull) {
  StartWith({kP0});
  const auto begin = std::chrono::steady_clock::now();
  Serve({.error = KafkaError::kInvalidFetchSessionEpoch});
  EXPECT_TRUE(leader_.fetches.back().full);
  Serve({.error = KafkaError::kFetchSessionIdNotFound});
  EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(150))
      << "the second pause is twice the first";
  EXPECT_TRUE(leader_.fetches.back().full);
  EXPECT_EQ(leader_.fetches.back().request.session_id, 0);
  EXPECT_EQ(stale_answers(), 2u);
  Serve({{{.partition = kP0, .records = Batch(0, 3)}}});
  EXPECT_EQ(End(kP0), 3);
}

// KAFKA-9137: sessions that drive each other out of the leader's cache, again and again.
TEST_F(FetchLaneConnectionTest, Ft26_Rel25_ASessionThatIsEvictedAgainAndAgainLosesNothing) {
  StartWith({kP0, kP1});
  for (int64_t round = 0; round < 3; ++round) {
    Serve({{{.partition = kP0, .records = Batch(2 * round, 1)}, {.partition = kP1, .records = Batch(round, 1)}}});
    Serve({{{.partition = kP0, .records = Batch(2 * round + 1, 1)}}});
    const size_t fetches = leader_.fetches.size();
    const auto begin = std::chrono::steady_clock::now();
    Serve({.error = KafkaError::kFetchSessionIdNotFound});
    EXPECT_GE(std::chrono::steady_clock::now() - begin, std::chrono::milliseconds(50)) << "asked again without a pause";
    ASSERT_EQ(leader_.fetches.size(), fetches + 1);
    EXPECT_TRUE(leader_.fetches.back().full);
    EXPECT_THAT(leader_.fetches.back().told, SizeIs(2));
  }
  EXPECT_EQ(End(kP0), 6);
  EXPECT_EQ(End(kP1), 3);
  EXPECT_THAT(events_.leader, ElementsAre("reached"));
}

// The lane ends its fetch before it passes an exception on: destroying it with a fetch under way fails a check.
TEST_F(FetchLaneConnectionTest, Fm16_AnExceptionLeavesOnceNothingIsUnderWay) {
  StartWith({kP0});
  bool asked = false;
  queue_.before_write = [&] {
    if (!std::exchange(asked, true)) lane_->Remove({kP1}, [] { throw std::runtime_error("no memory to remove"); });
  };
  leader_.Say({{{.partition = kP0, .records = Batch(0, 3)}}});  // and the next fetch leaves ahead of the write
  EXPECT_THROW(RunUntil([] { return false; }), std::runtime_error);
  EXPECT_FALSE(leader_.waiting());
  EXPECT_EQ(End(kP0), 3);
  lane_.reset();
}

TEST_F(FetchLaneConnectionTest, Fm16_AnExceptionInAQuestionEndsTheLane) {
  StartWith({kP0, kP1});
  leader_.on_list_offset = [](Timestamp) -> OffsetAnswer { throw std::runtime_error("no memory for an answer"); };
  leader_.Say({{{.partition = kP0, .error = KafkaError::kOffsetOutOfRange}}});
  EXPECT_THROW(RunUntil([] { return false; }), std::runtime_error);
  EXPECT_FALSE(leader_.waiting());
  lane_.reset();
}

}  // namespace
}  // namespace slipstream
