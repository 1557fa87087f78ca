// Random histories of writes and faults. A table that serves must equal a plain map as it once was. A table that has
// caught up must equal the map as it is. SLIPSTREAM_TABLE_SEEDS sets the number of histories of each kind.
#include <cstdlib>
#include <random>
#include <set>

#include "tests/embed/table/tabled_brokers.h"

namespace slipstream {
namespace {

class TableHistoryTest : public TabledBrokers, public ::testing::WithParamInterface<std::tuple<TableKind, int>> {
 protected:
  using Step = std::pair<const char*, std::function<void()>>;
  static constexpr int kKeys = 12;

  TableHistoryTest() : TabledBrokers(std::get<0>(GetParam())), random_(std::get<1>(GetParam())) {}

  int Below(int bound) { return static_cast<int>(random_() % static_cast<unsigned>(bound)); }
  int32_t AnyBroker() { return 1 + Below(2); }
  int32_t follower() const { return 3 - state_.leader; }

  Replicas::Record AnyRecord(const std::string& prefix = "k") {
    Replicas::Record record{.key = prefix + std::to_string(Below(kKeys))};
    if (Below(4) > 0) record.value = std::to_string(++values_made_);
    return record;
  }
  void Note(const Replicas::Record& record) {
    model_.erase(*record.key);
    if (record.value) model_[*record.key] = *record.value;
  }
  void WriteBatches(const std::string& prefix = "k") {
    for (int batches = 1 + Below(3); batches > 0; --batches) {
      std::vector<Replicas::Record> records;
      for (int count = 1 + Below(4); count > 0; --count) Note(records.emplace_back(AnyRecord(prefix)));
      past_.insert(model_);
      ASSERT_THAT(Append(state_.leader, Replicas::MakeBatch(records)), Succeeds());
    }
  }
  void WriteTransaction(bool commit) {
    ++producer_epoch_;
    for (int32_t sequence = 0; sequence < 2; ++sequence) {
      const Replicas::Record record = AnyRecord();
      if (commit) Note(record);
      past_.insert(model_);
      PutInTransaction(*record.key, record.value, producer_epoch_, sequence);
      WriteBatches();
      for (const int32_t id : {1, 2}) Observe(id);
    }
    EndTransaction(producer_epoch_, commit);
  }
  // Rounds enough to remove the tombstones and markers that were written before.
  void Compact() {
    Put(state_, "mark", std::nullopt);
    ASSERT_TRUE(Eventually([&] {
      AwaitCompactions(state_, 1);
      return HasFailure() || std::ranges::count(ReadCommitted(state_), "mark") == 0;
    }));
  }

  // The follower returns, and has all records once the write is acknowledged.
  void Rejoin() {
    Lead(state_.leader, {1, 2});
    OpenTable(follower());
    Observe(follower());
    WriteBatches();
  }
  void Kill(int32_t id) {
    WriteBatches();
    if (HasTable(id)) KillTable(id);
    CrashAndStart(id);
    Lead(3 - id, {3 - id});
    WriteBatches();
    Rejoin();
  }
  void LoseFollowersLog() {
    StopBroker(follower());
    std::filesystem::remove_all(OptionsOf(follower()).log_dirs[0]);
    Lead(state_.leader, {state_.leader});
    Start(follower());
    Rejoin();
  }
  // The lost records have keys of their own. Otherwise compaction could drop an older value for one of them, and the
  // two logs would differ.
  void ElectUncleanly() {
    const int32_t loser = state_.leader, winner = follower();
    StopBroker(winner);
    Lead(loser, {loser});
    const Values kept = model_;
    WriteBatches("k-lost");
    if (!HasTable(loser)) OpenTable(loser);
    Compare(loser);
    const bool is_table_open = Below(2) == 0;
    if (!is_table_open) CloseTable(loser);

    model_ = kept;
    Start(winner);
    Lead(winner, {winner});
    OpenTable(winner);
    if (Below(2) == 0) WriteBatches();
    Lead(winner, {1, 2});
    WriteBatches();
    if (!is_table_open) OpenTable(loser);
  }
  void CreateTopicAgain() {
    for (const int32_t id : {follower(), state_.leader}) ASSERT_THAT(broker(id).Remove(state_), Succeeds());
    model_.clear();
    ++state_.topic_id[0];
    Announce({1, 2});
    WriteBatches();
  }
  void CompactPastAClosedTable() {
    const int32_t id = AnyBroker();
    CloseTable(id);
    WriteBatches();
    WriteTransaction(/*commit=*/false);
    Compact();
    OpenTable(id);
  }

  void Observe(int32_t id) {
    const std::optional<Values> values = HasTable(id) ? Scan(id) : std::nullopt;
    EXPECT_TRUE(!values || past_.contains(*values)) << "broker " << id << ": " << testing::PrintToString(values);
  }
  void Compare(int32_t id) {
    const int64_t last = LastOffset();
    std::optional<Values> values;
    Status status;
    ASSERT_TRUE(Eventually([&] {
      Observe(id);
      status = table(id).WaitFor(last, std::chrono::milliseconds(0));
      if (status.ok()) values = Scan(id);
      return values || (!status.ok() && status.code != Code::kTimeout);
    })) << status.message;
    ASSERT_THAT(status, Succeeds());
    ASSERT_EQ(*values, model_) << "broker " << id;

    const std::string key = *AnyRecord().key;
    std::optional<std::string> value;
    ASSERT_THAT(table(id).Peek(key, value), Succeeds());
    ASSERT_EQ(value, model_.contains(key) ? std::optional(model_.at(key)) : std::nullopt);
  }

  // Each kind of step once, in a random order.
  std::vector<Step> Plan() {
    const std::vector<Step> kinds = {
        {"write", [this] { WriteBatches(); }},
        {"commit", [this] { WriteTransaction(true); }},
        {"abort", [this] { WriteTransaction(false); }},
        {"compact", [this] { Compact(); }},
        {"compact past a closed table", [this] { CompactPastAClosedTable(); }},
        {"close a table", [this] { CloseTable(AnyBroker()); }},
        {"elect",
         [this] {
           Lead(follower(), {1, 2});
         }},
        {"kill", [this] { Kill(AnyBroker()); }},
        {"lose a log", [this] { LoseFollowersLog(); }},
        {"elect uncleanly", [this] { ElectUncleanly(); }},
        {"create again", [this] { CreateTopicAgain(); }},
    };
    std::vector<Step> plan;
    for (const Step& step : kinds) plan.insert(plan.begin() + Below(static_cast<int>(plan.size()) + 1), step);
    return plan;
  }

  std::mt19937 random_;
  Values model_;
  std::set<Values> past_ = {{}};
  int values_made_ = 0;
  int16_t producer_epoch_ = 0;
};

TEST_P(TableHistoryTest, ATableEqualsAPlainMap) {
  properties_ = CompactsAtOnce();
  properties_["replica.fetch.backoff.ms"] = "10";
  for (const int32_t id : {1, 2}) Start(id);
  Announce({1, 2});
  for (const int32_t id : {1, 2}) OpenTable(id);

  std::string history;
  for (const auto& [name, step] : Plan()) {
    SCOPED_TRACE(history.append(name).append("; "));
    step();
    for (const int32_t id : {1, 2})
      if (HasTable(id) && !HasFailure()) Compare(id);
    if (HasFailure()) return;
  }
  for (const int32_t id : {1, 2}) {
    OpenTable(id);
    Compare(id);
  }
}

int TableSeeds() {
  const char* const seeds = std::getenv("SLIPSTREAM_TABLE_SEEDS");  // NOLINT(concurrency-mt-unsafe): before main
  return seeds == nullptr ? 2 : std::stoi(seeds);
}

INSTANTIATE_TEST_SUITE_P(Seeds, TableHistoryTest,
                         ::testing::Combine(AllTableKinds(), ::testing::Range(0, TableSeeds())));

}  // namespace
}  // namespace slipstream
