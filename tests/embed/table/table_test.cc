// What <slipstream/table.h> promises, case by case.
#include <fstream>

#include "tests/embed/table/tabled_brokers.h"

namespace slipstream {
namespace {

using ::testing::HasSubstr;
using ::testing::Optional;

class TableTest : public TabledBrokers, public ::testing::WithParamInterface<TableKind> {
 protected:
  static constexpr std::chrono::milliseconds kBrief{30};

  TableTest() : TabledBrokers(GetParam()) {}

  void ExpectRebuilt(int32_t id, std::string_view why, const Values& values) {
    EXPECT_THAT(Await(id), Optional(values));
    EXPECT_EQ(table(id).progress().rebuilds, 1U);
    EXPECT_TRUE(Eventually([&] { return CountEvents(Severity::kInfo, why) > 0; }));
  }

  std::optional<std::string> value_;
  int32_t leader_epoch_ = -1;
};

TEST_P(TableTest, GetsAndScansTheLastValues) {
  StartBoth();
  for (const char* key : {"k2", "k1", "k", "j", "l", "", "p"}) Write(key, "old");
  Write("k1", "");
  Write("k2", std::nullopt);
  ASSERT_THAT(Append(1, BatchOf("without a key")), Succeeds());

  for (const int32_t id : {1, 2}) {
    EXPECT_THAT(Await(id), Optional(Values{{"k", "old"}, {"k1", ""}}));
    EXPECT_THAT(table(id).Peek("", value_), Succeeds());
    EXPECT_EQ(value_, "old");
    EXPECT_THAT(table(id).Peek("k2", value_), Succeeds());
    EXPECT_EQ(value_, std::nullopt);
  }
  std::string keys;
  const auto first_three = [&](std::string_view key, std::string_view) {
    return keys.append(key).append(",").size() < 5;
  };
  EXPECT_THAT(table(1).PeekScan("", first_three), Succeeds());
  EXPECT_EQ(keys, ",j,k,");
}

TEST_P(TableTest, ContinuesAfterAKill) {
  StartAlone();
  Write("k1", "1");
  ASSERT_TRUE(Await(1));
  KillTable(1);
  CrashAndStart(1);
  Lead(1, {1});
  Write("k2", "2");

  OpenTable(1);
  EXPECT_THAT(Await(1), Optional(Values{{"k1", "1"}, {"k2", "2"}}));
  EXPECT_EQ(table(1).progress().records, 1U);
}

TEST_P(TableTest, NeitherAFollowersRestartNorAnElectionReloadsIt) {
  StartBoth();
  Write("k", "1");
  ASSERT_TRUE(Await(2));
  StopBroker(2);
  Lead(1, {1});
  Start(2);
  OpenTable(2);
  Lead(1, {1, 2});
  ASSERT_THAT(table(1).Barrier(kLong, leader_epoch_), Succeeds());
  EXPECT_EQ(leader_epoch_, state_.leader_epoch);

  Lead(2, {1, 2});
  EXPECT_THAT(table(1).Barrier(kLong, leader_epoch_), FailsWith(Code::kNotLeader, KafkaError::kNotLeaderOrFollower));
  ASSERT_THAT(table(2).Barrier(kLong, leader_epoch_), Succeeds());
  EXPECT_THAT(Scan(2), Optional(Values{{"k", "1"}}));
  EXPECT_EQ(table(1).progress().records, 1U);
  EXPECT_EQ(table(2).progress().records, 0U);
}

TEST_P(TableTest, ANewLeaderCatchesUpOnlyWithItsIsr) {
  StartBoth();
  StopBroker(2);
  ASSERT_THAT(Append(1, Replicas::MakeBatch({{.key = "k", .value = "1"}}), {.acks = Replicas::Acks::kLeader}),
              Succeeds());
  Elect(1, {1, 2});
  Announce({1});
  const Status early = table(1).Barrier(kBrief, leader_epoch_);
  EXPECT_THAT(early, FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));

  Start(2);
  Announce({2});
  ASSERT_THAT(table(1).Barrier(kLong, leader_epoch_), Succeeds());
  EXPECT_THAT(Scan(1), Optional(Values{{"k", "1"}}));
}

TEST_P(TableTest, AnOpenTransactionHoldsItBack) {
  StartAlone();
  ASSERT_TRUE(Await(1));
  PutInTransaction("k1", "aborted", 0, 0);
  Write("k2", "2");
  EXPECT_THAT(table(1).Barrier(kBrief, leader_epoch_), FailsWith(Code::kTimeout, KafkaError::kRequestTimedOut));
  EXPECT_THAT(Scan(1), Optional(Values{}));

  EndTransaction(0, /*commit=*/false);
  EXPECT_THAT(Await(1), Optional(Values{{"k2", "2"}}));
}

TEST_P(TableTest, AnUncleanElectionTakesLostRecordsBack) {
  StartBoth();
  Write("k", "kept");
  StopBroker(2);
  Lead(1, {1});
  Write("k", "lost");
  ASSERT_TRUE(Await(1));
  CloseTable(1);

  Start(2);
  Lead(2, {2});
  Write("k2", "new");
  Lead(2, {1, 2});
  Write("k3", "new");
  OpenTable(1);
  ExpectRebuilt(1, "another leader has replaced records", {{"k", "kept"}, {"k2", "new"}, {"k3", "new"}});
}

TEST_P(TableTest, ATopicThatIsCreatedAgainBeginsEmpty) {
  StartAlone();
  Write("k1", "1");
  ASSERT_TRUE(Await(1));
  ASSERT_THAT(broker(1).Remove(state_), Succeeds());
  EXPECT_TRUE(Eventually([&] { return table(1).Peek("k1", value_).code == Code::kNotFound; }));

  state_.topic_id = {2};
  Announce({1});
  Write("k2", "2");
  ExpectRebuilt(1, "the topic was created again", {{"k2", "2"}});
}

TEST_P(TableTest, OtherRecordsInTheSameEpochAreNoticed) {
  StartAlone();
  Write("k1", "1");
  ASSERT_TRUE(Await(1));
  StopBroker(1);
  std::filesystem::remove_all(OptionsOf(1).log_dirs[0]);

  Start(1);
  Announce({1});
  Write("k2", "2");
  OpenTable(1);
  ExpectRebuilt(1, "other records at the same offsets", {{"k2", "2"}});
}

TEST_P(TableTest, ATombstoneThatWasRemovedUnreadStillDeletes) {
  properties_ = CompactsAtOnce();
  StartAlone();
  Write("k", "erased");
  ASSERT_TRUE(Await(1));
  CloseTable(1);
  Write("k", std::nullopt);
  ASSERT_TRUE(Eventually([&] {
    AwaitCompactions(state_, 1);
    return std::ranges::count(ReadCommitted(state_), "k") == 0;
  }));
  CrashAndStart(1);
  Lead(1, {1});

  OpenTable(1);
  EXPECT_THAT(Await(1), Optional(Values{}));
  EXPECT_TRUE(Eventually([&] { return CountEvents(Severity::kInfo, "may have removed tombstones") > 0; }));
}

TEST_P(TableTest, CompactionThatRemovesNoTombstoneKeepsIt) {
  properties_ = CompactsAtOnce();
  properties_["delete.retention.ms"] = "86400000";
  StartAlone();
  Write("k1", "erased");
  ASSERT_TRUE(Await(1));
  CloseTable(1);
  Write("k1", std::nullopt);
  Write("k2", "2");
  AwaitCompactions(state_, 3);
  StopBroker(1);

  Start(1);
  Lead(1, {1});
  OpenTable(1);
  EXPECT_THAT(Await(1), Optional(Values{{"k2", "2"}}));
  EXPECT_EQ(table(1).progress().rebuilds, 0U);
}

TEST_P(TableTest, TakesAKeyAsLongAsABatch) {
  const std::string key(1'000'000, 'k');
  StartAlone();
  Write(key, "long");
  Write("k", "short");
  ASSERT_TRUE(Await(1));
  OpenTable(1);
  EXPECT_TRUE(Await(1) == (Values{{"k", "short"}, {key, "long"}}));
  EXPECT_EQ(table(1).progress().records, 0U);

  Write(key, std::nullopt);
  EXPECT_TRUE(Await(1) == (Values{{"k", "short"}}));
}

TEST_P(TableTest, RefusesADirectoryInALogDir) {
  StartAlone();
  const std::filesystem::path log_dir = OptionsOf(1).log_dirs[0], link = dir_.path() / "link";
  std::filesystem::create_directory_symlink(log_dir, link);
  Table::Options options = TableOptions(1);
  std::unique_ptr<Table> other;
  for (const std::filesystem::path& directory :
       {log_dir, log_dir / "tables" / "orders-0", log_dir / "table-1", link / "t"}) {
    options.directory = directory;
    const Status refused = Table::Open(broker(1), options, other);
    EXPECT_EQ(refused.code, Code::kRefused);
    EXPECT_THAT(refused.message, HasSubstr("is in the log dir"));
  }
  options.directory = log_dir.native() + "-table";
  EXPECT_THAT(Table::Open(broker(1), options, other), Succeeds());
}

TEST_P(TableTest, RefusesReadsWhileItsTopicDeletesOldRecords) {
  StartAlone();
  for (const std::string policy : {"compact", "compact,delete", "delete", "compact"}) {
    SCOPED_TRACE(policy);
    ASSERT_THAT(broker(1).Configure("orders", {{"cleanup.policy", policy}, {"retention.bytes", "1000000"}}),
                Succeeds());
    Write("k", policy);
    const Code expected = policy == "compact" ? Code::kOk : Code::kRefused;
    EXPECT_EQ(table(1).Get("k", kLong, value_).code, expected);
    EXPECT_EQ(value_, expected == Code::kOk ? std::optional(policy) : std::nullopt);
    EXPECT_TRUE(Eventually([&] { return table(1).Peek("k", value_).code == expected; }));
  }
  EXPECT_TRUE(Eventually([&] { return CountEvents(Severity::kError, "by age or size") == 1; }));
}

TEST_P(TableTest, FailsOnlyIfItNeedsDeletedRecords) {
  StartAlone();
  Write("k1", "1");
  ASSERT_TRUE(Await(1));
  CloseTable(1);
  Write("k2", "2");
  ASSERT_THAT(broker(1).DeleteRecords(state_.partition, 1), Succeeds());
  OpenTable(1);
  EXPECT_THAT(Await(1), Optional(Values{{"k1", "1"}, {"k2", "2"}}));

  CloseTable(1);
  Write("k3", "3");
  ASSERT_THAT(broker(1).DeleteRecords(state_.partition, 3), Succeeds());
  OpenTable(1);
  const Status failed = table(1).WaitFor(2, kLong);
  EXPECT_THAT(failed, FailsWith(Code::kOutOfRange, KafkaError::kOffsetOutOfRange));
  EXPECT_THAT(failed.message, HasSubstr("from offset 2 on, but the log has deleted those below 3"));
  EXPECT_EQ(table(1).Peek("k1", value_).code, Code::kOutOfRange);
  EXPECT_TRUE(Eventually([&] { return CountEvents(Severity::kError, "gap") == 1; }));
}

TEST_P(TableTest, DamagedFilesAreBuiltAgain) {
  StartAlone();
  Write("k", "1");
  ASSERT_TRUE(Await(1));
  CloseTable(1);
  for (const auto& file : std::filesystem::recursive_directory_iterator(TableDirectory(1)))
    if (file.is_regular_file()) std::ofstream(file.path()) << "damaged";

  OpenTable(1);
  ExpectRebuilt(1, "is built again", {{"k", "1"}});
}

TEST_P(TableTest, ItsFilesDoNotGrowWithTheLog) {
  constexpr int kWrites = 100;
  const std::string value(100'000, 'v');
  StartAlone();
  for (int i = 0; i < kWrites; ++i) {
    Write("k", value + std::to_string(i));
    ASSERT_THAT(table(1).WaitFor(i, kLong), Succeeds());
  }
  OpenTable(1);
  EXPECT_THAT(Await(1), Optional(Values{{"k", value + std::to_string(kWrites - 1)}}));
  EXPECT_EQ(table(1).progress().records, 0U);
  if (GetParam() == TableKind::kHeap) {
    EXPECT_LT(std::filesystem::file_size(TableDirectory(1) / "heap"), 10 * value.size());
  }
}

TEST_P(TableTest, ADirectoryBelongsToOneTable) {
  StartAlone();
  Write("k", "1");
  ASSERT_TRUE(Await(1));
  std::unique_ptr<Table> other;
  Table::Options options = TableOptions(1);
  EXPECT_THAT(Table::Open(broker(1), options, other).message, HasSubstr("is in use"));

  ASSERT_THAT(table(1).Close(), Succeeds());
  options.partition.index = 1;
  const Status refused = Table::Open(broker(1), options, other);
  EXPECT_EQ(refused.code, Code::kRefused);
  EXPECT_THAT(refused.message, HasSubstr("has the table of orders-0"));
}

TEST_P(TableTest, OnlyTheHeapNeedsNoDirectory) {
  StartAlone();
  Write("k", "1");
  Table::Options options = TableOptions(1);
  options.directory.clear();
  std::unique_ptr<Table> in_memory;
  const Status opened = Table::Open(broker(1), options, in_memory);
  ASSERT_EQ(opened.code, GetParam() == TableKind::kHeap ? Code::kOk : Code::kInvalidArgument);
  if (!opened.ok()) return;

  ASSERT_THAT(in_memory->WaitFor(0, kLong), Succeeds());
  EXPECT_THAT(in_memory->Peek("k", value_), Succeeds());
  EXPECT_EQ(value_, "1");
}

TEST_P(TableTest, ClosingTheTableOrItsBrokerEndsAWait) {
  StartBoth();
  std::future<Status> first = std::async(std::launch::async, [&] { return table(1).WaitFor(9, kLong); });
  std::future<Status> second = std::async(std::launch::async, [&] { return table(2).WaitFor(9, kLong); });
  EXPECT_THAT(table(1).Close(), Succeeds());
  EXPECT_THAT(broker(2).Close(), Succeeds());
  EXPECT_EQ(first.get().code, Code::kClosed);
  EXPECT_EQ(second.get().code, Code::kClosed);
  EXPECT_EQ(table(1).Peek("k", value_).code, Code::kClosed);
}

TEST_P(TableTest, NeedsNoCallbacksOfAnOwnEventLoop) {
  state_.replicas = state_.isr = {1};
  Replicas::Options options = OptionsOf(1);
  options.own_event_loop = true;
  Open(options);
  OpenTable(1);
  Announce({1});

  Bytes batch = Replicas::MakeBatch({{.key = "k", .value = "1"}});
  int64_t offset = -1;
  ASSERT_THAT(broker(1).Append(state_.partition, batch, Replicas::Acks::kAll, kLong, offset), Succeeds());
  EXPECT_THAT(Await(1), Optional(Values{{"k", "1"}}));
}

INSTANTIATE_TEST_SUITE_P(Kinds, TableTest, AllTableKinds());

}  // namespace
}  // namespace slipstream
