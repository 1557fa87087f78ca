// The leader's rules for commits, and the bytes between nodes.
#include <boost/asio/co_spawn.hpp>

#include "embed/node/calls/key_turns.h"
#include "embed/node/leader/table_writer.h"
#include "embed/replicas/conversions.h"
#include "tests/embed/node/open_nodes.h"

namespace slipstream::node {
namespace {

using enum CommitRound::Verdict;

class CommitRules : public ::testing::Test {
 protected:
  // A higher `number` is younger.
  static Commit Made(uint64_t number, Values reads, Values writes, int32_t conflicts = 0) {
    return {.write = {.batch = writes.empty() ? nullptr : std::make_shared<Bytes>(),
                      .reads = std::move(reads),
                      .transaction = number,
                      .conflicts = conflicts},
            .writes = std::move(writes),
            .began_at = Time() + std::chrono::seconds(number)};
  }
  CommitRound::Verdict Judge(const Commit& commit) {
    hints_.clear();
    for (const auto& [key, value] : commit.write.reads) hints_[key] = table_[key];
    return round_->Judge(commit, hints_);
  }

  Values table_ = {{"a", "1"}}, hints_;
  std::optional<KeyClaim> claim_;
  std::optional<CommitRound> round_{std::in_place, claim_, Time()};
};

TEST_F(CommitRules, AReadOfAPendingWriteConflictsAndLearnsItsValue) {
  EXPECT_EQ(Judge(Made(1, {{"a", "1"}}, {{"a", "2"}})), kAppend);
  EXPECT_EQ(Judge(Made(2, {{"a", "1"}}, {{"b", "1"}})), kConflict);
  EXPECT_EQ(hints_, (Values{{"a", "2"}}));
  EXPECT_EQ(Judge(Made(3, {{"a", "2"}}, {{"b", "2"}})), kConflict);  // the log may still refuse the first
  EXPECT_EQ(Judge(Made(4, {{"a", "1"}}, {})), kConfirmed);
}

TEST_F(CommitRules, AWriteOfAKeyThatAPendingCommitHasReadWaits) {
  EXPECT_EQ(Judge(Made(1, {{"a", "1"}, {"c", std::nullopt}}, {{"b", "1"}})), kAppend);
  EXPECT_EQ(Judge(Made(2, {}, {{"c", "1"}})), kLater);
  EXPECT_EQ(Judge(Made(3, {{"a", "1"}}, {{"d", "1"}})), kAppend);
}

TEST_F(CommitRules, ASecondConflictKeepsYoungerWritesAwayForAWhile) {
  EXPECT_EQ(Judge(Made(5, {{"a", "0"}}, {{"a", "1"}}, /*conflicts=*/1)), kConflict);
  EXPECT_EQ(Judge(Made(6, {{"a", "1"}}, {{"a", "2"}})), kLater);
  EXPECT_EQ(Judge(Made(4, {}, {{"a", "2"}})), kAppend);

  round_.emplace(claim_, Time() + 2s);
  EXPECT_EQ(Judge(Made(6, {{"a", "1"}}, {{"a", "2"}})), kAppend);
}

// Sends requests to the writer of a cluster of one, in an order that a network could cause.
class LateCommits : public OpenNodes {
 protected:
  void SetUp() override {
    ASSERT_THAT(Node::Open({.directory = dir_.path() / "0", .listen = "127.0.0.1:0"}, nodes_[0]), Works());
    ASSERT_THAT(node(0).CreateTable(kTable.topic), Works());
    ASSERT_THAT(Increment(0, "a"), Works());
    Node::Cluster::Partition partition;
    ASSERT_THAT(node(0).cluster().DescribePartition(kTable, partition), Works());
    term_ = {kTable, ToUuid(partition.state.topic_id), partition.state.leader_epoch};

    Replicas& replicas = node(0).replicas();
    std::unique_ptr<Table> table;
    ASSERT_THAT(Table::Open(replicas, {kTable}, table), Works());
    ASSERT_THAT(table->WaitFor(0, kPatience), Works());
    writer_ = std::make_shared<TableWriter>(io_, replicas, std::move(table));
  }
  void TearDown() override {
    writer_ = nullptr;
    nodes_.clear();
  }

  // Sets "a", if it is `from`.
  Response Send(int64_t producer, int64_t send_number, const std::string& from, const std::string& to) {
    Bytes batch;
    EXPECT_THAT(Replicas::MakeProducerBatch({producer}, {{"a", to}}, batch), Works());
    Response result;
    writer_->Submit({.term = term_,
                     .batch = std::make_shared<Bytes>(batch),
                     .producer = producer,
                     .send_number = send_number,
                     .is_repeated = send_number > 1,
                     .reads = {{"a", from}},
                     .transaction = 1},
                    [&](Response response) { result = std::move(response); });
    io_.restart();
    io_.run();
    return result;
  }

  asio::io_context io_;
  Term term_;
  std::shared_ptr<TableWriter> writer_;
};

TEST_F(LateCommits, ARepeatedCommitSucceedsWithoutASecondEffect) {
  EXPECT_EQ(Send(7, 1, "1", "2").number, 1);
  const Response again = Send(7, 2, "1", "2");
  EXPECT_THAT(again.status, Works());
  EXPECT_EQ(again.number, 1);
}

TEST_F(LateCommits, ARequestThatArrivesAfterItsConflictIsNotAppended) {
  EXPECT_THAT(Send(7, 2, "5", "6").status, FailsWith(Code::kStale, ""));
  EXPECT_THAT(Send(8, 1, "1", "5").status, Works());
  EXPECT_EQ(Send(7, 1, "5", "6").outcome, Outcome::kNotDone);
  EXPECT_EQ(Get(0, "a"), "5");
}

TEST(KeyTurns, LosersOfAKeyRunOneAfterTheOtherAndLearnItsNewestValue) {
  asio::io_context io;
  KeyTurns turns(io, 1h);
  std::vector<std::string> runs;
  const auto lose = [&](uint64_t transaction, std::string key) -> asio::awaitable<void> {
    const Write write{.reads = {{key, "read"}}, .transaction = transaction};
    Values values = {{key, "lost"}};
    co_await turns.Take(write, values, Time::max());
    runs.push_back(std::format("{} {}", transaction, *values[key]));
  };
  for (const uint64_t transaction : {1, 2, 3}) asio::co_spawn(io, lose(transaction, "hot"), RethrowException{});
  asio::co_spawn(io, lose(4, "other"), RethrowException{});
  io.poll();
  EXPECT_THAT(std::exchange(runs, {}), ::testing::UnorderedElementsAre("1 lost", "4 lost"));

  turns.Pass(1, {{"hot", "written"}});
  io.poll();
  EXPECT_THAT(std::exchange(runs, {}), ::testing::ElementsAre("2 written"));

  turns.Close();
  io.run();
  EXPECT_THAT(runs, ::testing::ElementsAre("3 written"));
}

TEST(NodeMessages, EachShortenedRequestIsRefused) {
  const Write write{
      .term = {{"a", 3}}, .batch = std::make_shared<Bytes>(9), .reads = {{"k", "v"}, {"l", std::nullopt}}};
  const Bytes whole = JoinRequests({Encode(write), Encode(Order(Replace{1, 2}))});
  const absl::StatusOr<std::vector<Request>> requests = DecodeRequests(whole);
  ASSERT_TRUE(requests.ok());
  EXPECT_EQ(std::get<Write>(requests->front()).reads, write.reads);
  EXPECT_EQ(std::get<Replace>(std::get<Order>(requests->back())).new_id, 2);

  for (size_t bytes = 0; bytes < whole.size(); ++bytes) EXPECT_FALSE(DecodeRequests(ByteSpan(whole).first(bytes)).ok());
}

}  // namespace
}  // namespace slipstream::node
