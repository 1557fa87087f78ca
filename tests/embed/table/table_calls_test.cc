// The waits and scans of a table: what they cover, and that none holds up another.
#include <random>

#include "tests/embed/table/tabled_brokers.h"

namespace slipstream {
namespace {

class TableCallsTest : public TabledBrokers, public ::testing::WithParamInterface<TableKind> {
 protected:
  static constexpr std::chrono::milliseconds kBrief{30};

  TableCallsTest() : TabledBrokers(GetParam()) {}

  // Leaves a record in the leader's log that its dead follower keeps from being committed.
  void WriteWithoutFollower(Replicas::Acks acks) {
    StartBoth();
    Write("k", "old");
    StopBroker(2);
    const AppendResult appended =
        Append(1, Replicas::MakeBatch({{.key = "k", .value = "new"}}), {.acks = acks, .timeout = kBrief});
    ASSERT_EQ(appended.code, acks == Replicas::Acks::kAll ? Code::kTimeout : Code::kOk);
  }
  void ShrinkIsr() {
    state_.isr = {1};
    ++state_.partition_epoch;
    Announce({1});
  }
  std::future<Status> StartBarrier() {
    const auto result = std::make_shared<std::promise<Status>>();
    table(1).AsyncBarrier(kLong, [result](const Status& status, int32_t) { result->set_value(status); });
    return result->get_future();
  }

  int32_t leader_epoch_ = -1;
};

TEST_P(TableCallsTest, ABarrierCoversAnAppendThatTimedOut) {
  WriteWithoutFollower(Replicas::Acks::kAll);
  EXPECT_THAT(table(1).Barrier(kBrief, leader_epoch_), FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));
  EXPECT_EQ(leader_epoch_, -1);

  ShrinkIsr();
  ASSERT_THAT(table(1).Barrier(kLong, leader_epoch_), Succeeds());
  EXPECT_EQ(leader_epoch_, state_.leader_epoch);
  EXPECT_EQ(Scan(1), (Values{{"k", "new"}}));
}

TEST_P(TableCallsTest, ABarrierEndsWithItsLeadership) {
  WriteWithoutFollower(Replicas::Acks::kAll);
  std::future<Status> barrier = StartBarrier();
  Elect(2, {2});
  Announce({1});
  EXPECT_THAT(barrier.get(), FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));
}

TEST_P(TableCallsTest, ABarrierContinuesInTheNextEpochOfItsLeader) {
  WriteWithoutFollower(Replicas::Acks::kAll);
  std::future<Status> barrier = StartBarrier();
  ASSERT_EQ(table(1).Barrier(kBrief, leader_epoch_).code, Code::kTimeout);  // so the first one has seen this epoch

  Lead(1, {1});
  EXPECT_THAT(barrier.get(), Succeeds());
  EXPECT_EQ(Scan(1), (Values{{"k", "new"}}));
}

TEST_P(TableCallsTest, GetCoversWritesThatOnlyTheLeaderAcknowledged) {
  WriteWithoutFollower(Replicas::Acks::kLeader);
  std::optional<std::string> value;
  EXPECT_THAT(table(1).Get("k", kBrief, value), FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));

  ShrinkIsr();
  ASSERT_THAT(table(1).Get("k", kLong, value), Succeeds());
  EXPECT_EQ(value, "new");
}

TEST_P(TableCallsTest, GetAndScanSeeTheLastAppendAndAppendNothing) {
  constexpr int kWrites = 50;
  StartBoth();
  std::optional<std::string> value;
  const auto take = [&](std::string_view, std::string_view seen) { return (value = seen).has_value(); };
  for (int number = 0; number < kWrites; ++number) {
    Write("k", std::to_string(number));
    ASSERT_THAT(number % 2 == 0 ? table(1).Get("k", kLong, value) : table(1).Scan("k", kLong, take), Succeeds());
    ASSERT_EQ(value, std::to_string(number));
  }

  EXPECT_EQ(LastOffset(), kWrites - 1);
  EXPECT_THAT(table(2).Get("k", kLong, value), FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));
}

TEST_P(TableCallsTest, AReplacedLeaderPassesNoBarrier) {
  StartBoth();
  Write("k", "old");
  ASSERT_THAT(table(1).Barrier(kLong, leader_epoch_), Succeeds());
  Lead(2, {2});  // broker 1 does not hear of it
  Write("k", "new");

  std::optional<std::string> value;
  const Status status = table(1).Get("k", std::chrono::seconds(1), value);
  EXPECT_THAT(status, FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));
  EXPECT_THAT(status.message, ::testing::HasSubstr("cannot prove that it still leads"));
  EXPECT_EQ(Scan(1), (Values{{"k", "old"}}));
}

TEST_P(TableCallsTest, AnIsrBelowItsMinimumProvesNothing) {
  base_properties_.clear();
  StartBoth();
  ASSERT_THAT(table(1).Barrier(kLong, leader_epoch_), Succeeds());
  ShrinkIsr();  // broker 2 still fetches
  EXPECT_EQ(table(1).Barrier(kBrief, leader_epoch_).code, Code::kTimeout);

  std::future<Status> barrier = StartBarrier();
  state_.isr = {1, 2};
  ++state_.partition_epoch;
  Announce({1});
  EXPECT_THAT(barrier.get(), Succeeds());
}

TEST_P(TableCallsTest, AnUnansweredRoundShrinksTheIsrAfterItsTimeout) {
  properties_["replica.lag.time.max.ms"] = "1000";
  StartBoth();
  Write("k", "v");
  StopBroker(2);
  EXPECT_EQ(table(1).Barrier(kBrief, leader_epoch_).code, Code::kTimeout);
  EXPECT_TRUE(Eventually([&] { return has_isr_change(); }));
}

TEST_P(TableCallsTest, WaitsEndInTheOrderOfTheirOffsets) {
  constexpr int64_t kWaits = 2'000, kRecords = 20;
  StartAlone();
  const auto succeeded = std::make_shared<std::atomic<int64_t>>();
  for (int64_t offset = kWaits - 1; offset >= 0; --offset)
    table(1).AsyncWaitFor(offset, kLong, [succeeded, offset](const Status& status) {
      EXPECT_EQ(status.code, offset < kRecords ? Code::kOk : Code::kClosed);
      EXPECT_TRUE(!status.ok() || offset == (*succeeded)++);
    });
  ASSERT_EQ(table(1).WaitFor(kWaits, kBrief).code, Code::kTimeout);  // so all have had their first look

  for (int64_t offset = 0; offset < kRecords; ++offset) Write("k", "v");
  EXPECT_TRUE(Eventually([&] { return *succeeded == kRecords; }));
}

TEST_P(TableCallsTest, EachDoneRunsOnceInTheOwnEventLoop) {
  state_.replicas = state_.isr = {1};
  Replicas::Options options = OptionsOf(1);
  options.own_event_loop = true;
  Open(options);
  OpenTable(1);
  Announce({1});

  std::multimap<std::string, Code> results;
  const auto note = [&results, loop = std::this_thread::get_id()](const char* name) {
    return [&results, loop, name](const Status& status, auto... /*leader_epoch*/) {
      EXPECT_EQ(std::this_thread::get_id(), loop);
      results.emplace(name, status.code);
    };
  };
  table(1).AsyncWaitFor(0, kLong, note("first record"));
  table(1).AsyncWaitFor(9, kBrief, note("too brief"));
  table(1).AsyncWaitFor(9, kLong, note("until the end"));
  table(1).AsyncBarrier(kLong, note("barrier"));
  table(1).AsyncBarrier(kLong, nullptr);
  Bytes batch = Replicas::MakeBatch({{.key = "k", .value = "1"}});
  int64_t offset = -1;
  ASSERT_THAT(broker(1).Append(state_.partition, batch, Replicas::Acks::kAll, kLong, offset), Succeeds());
  EXPECT_TRUE(Eventually([&] {
    broker(1).RunCallbacks();
    return results.size() == 3;
  }));

  ASSERT_THAT(broker(1).Close(), Succeeds());
  EXPECT_EQ(results, (std::multimap<std::string, Code>{{"first record", Code::kOk},
                                                       {"too brief", Code::kTimeout},
                                                       {"until the end", Code::kClosed},
                                                       {"barrier", Code::kOk}}));
}

TEST_P(TableCallsTest, AScanBeginsAtAKey) {
  StartAlone();
  for (const char* key : {"j", "k1", "k2", "k3", "l"}) Write(key, "v");
  ASSERT_TRUE(Await(1));

  const std::pair<std::string, std::string> cases[] = {
      {"", "k1k2k3"}, {"k2", "k2k3"}, {std::string("k2\0", 3), "k3"}, {"l", ""}};
  for (const auto& [start, expected] : cases) {
    std::string keys;
    EXPECT_THAT(table(1).PeekScanFrom(
                    "k", start, [&](std::string_view key, std::string_view) { return !keys.append(key).empty(); }),
                Succeeds());
    EXPECT_EQ(keys, expected) << start;
  }
}

// The visitor writes, waits for the table and reads it. It could not if the scan held any of that up.
TEST_P(TableCallsTest, AScanSeesOneStateWhileTheTableChanges) {
  StartAlone();
  std::mt19937 random;
  Values model;
  const auto change = [&](int count) {
    std::vector<Replicas::Record> records;
    for (; count > 0; --count) {
      Replicas::Record& record = records.emplace_back(Replicas::Record{.key = "k" + std::to_string(random() % 600)});
      model.erase(*record.key);
      if (random() % 3 > 0) record.value = model[*record.key] = std::to_string(random());
    }
    ASSERT_THAT(Append(1, Replicas::MakeBatch(records)), Succeeds());
    ASSERT_EQ(Await(1), model);
  };
  change(600);

  const std::vector<std::pair<std::string, std::string>> expected(model.begin(), model.end());
  std::vector<std::pair<std::string, std::string>> seen;
  const Status scanned = table(1).PeekScan("k", [&](std::string_view key, std::string_view value) {
    if (seen.size() % 20 == 0) change(100);
    seen.emplace_back(key, value);
    return true;
  });
  EXPECT_THAT(scanned, Succeeds());
  EXPECT_EQ(seen, expected);
}

TEST_P(TableCallsTest, CloseEndsAScanWithoutWaitingForIt) {
  StartAlone();
  for (int key = 0; key < 20; ++key) Write("k" + std::to_string(key), "v");
  ASSERT_TRUE(Await(1));

  const Status scanned =
      table(1).PeekScan("k", [&](std::string_view, std::string_view) { return table(1).Close().ok(); });
  EXPECT_EQ(scanned.code, Code::kClosed);
}

TEST_P(TableCallsTest, ManyTablesShareOneBackend) {
  StartAlone();
  Table::Options options = TableOptions(1);
  std::vector<std::unique_ptr<Table>> tables(9);  // more than it has threads
  for (size_t i = 0; i < tables.size(); ++i) {
    options.directory = dir_.path() / ("shared" + std::to_string(i));
    ASSERT_THAT(Table::Open(broker(1), options, tables[i]), Succeeds());
  }

  for (; !tables.empty(); tables.pop_back()) {
    const std::string written = std::to_string(tables.size());
    Write("k", written);
    for (const std::unique_ptr<Table>& each : tables) {
      std::optional<std::string> value;
      ASSERT_THAT(each->Get("k", kLong, value), Succeeds());
      EXPECT_EQ(value, written);
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Kinds, TableCallsTest, AllTableKinds());

}  // namespace
}  // namespace slipstream
