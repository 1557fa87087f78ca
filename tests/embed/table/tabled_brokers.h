// Two brokers that each have a Table of one kind, stored in a directory.
#pragma once

#include "slipstream/table.h"
#include "tests/embed/library/watched_brokers.h"

namespace slipstream {

enum class TableKind { kHeap, kRocksDb };
inline void PrintTo(TableKind kind, std::ostream* out) { *out << (kind == TableKind::kHeap ? "heap" : "RocksDB"); }

inline auto AllTableKinds() {
#ifdef SLIPSTREAM_WITHOUT_ROCKSDB
  return ::testing::Values(TableKind::kHeap);
#else
  return ::testing::Values(TableKind::kHeap, TableKind::kRocksDb);
#endif
}

class TabledBrokers : public WatchedBrokers {
 protected:
  using Values = std::map<std::string, std::string>;

  explicit TabledBrokers(TableKind kind) : kind_(kind) {}

  std::filesystem::path TableDirectory(int32_t id) const { return dir_.path() / ("table-" + std::to_string(id)); }
  Table::Options TableOptions(int32_t id) const {
    Table::Options options{state_.partition, TableDirectory(id)};
#ifndef SLIPSTREAM_WITHOUT_ROCKSDB
    if (kind_ == TableKind::kRocksDb) options.backend = Table::OnRocksDb(1 << 20);
#endif
    return options;
  }
  void OpenTable(int32_t id) {
    CloseTable(id);
    ASSERT_THAT(Table::Open(broker(id), TableOptions(id), tables_[id]), Succeeds());
  }
  void CloseTable(int32_t id) { tables_.erase(id); }
  bool HasTable(int32_t id) const { return tables_.contains(id); }
  Table& table(int32_t id) { return *tables_.at(id); }

  void StartBoth() {
    for (const int32_t id : {1, 2}) Start(id);
    Announce({1, 2});
    for (const int32_t id : {1, 2}) OpenTable(id);
  }
  void StartAlone() {
    state_.replicas = state_.isr = {1};
    Start(1);
    Announce({1});
    OpenTable(1);
  }
  void Write(const std::string& key, const std::optional<std::string>& value) { Put(state_, key, value); }

  // Leaves the table's files as a kill would: without all that Close writes.
  void KillTable(int32_t id) {
    const std::filesystem::path copy = dir_.path() / "killed";
    ASSERT_TRUE(Eventually([&] {
      std::error_code error;  // the table may rename a file meanwhile
      std::filesystem::remove_all(copy);
      std::filesystem::copy(TableDirectory(id), copy, std::filesystem::copy_options::recursive, error);
      return !error;
    }));
    CloseTable(id);
    std::filesystem::remove_all(TableDirectory(id));
    std::filesystem::rename(copy, TableDirectory(id));
  }
  void StopBroker(int32_t id) {
    CloseTable(id);
    ASSERT_THAT(broker(id).Close(), Succeeds());
  }
  void Lead(int32_t leader, const std::vector<int32_t>& isr) {
    Elect(leader, isr);
    Announce(isr);
  }

  // Both are of producer 7, on the leader.
  void PutInTransaction(const std::string& key, const std::optional<std::string>& value, int16_t epoch,
                        int32_t sequence) {
    Bytes batch;
    ASSERT_THAT(Replicas::MakeProducerBatch({7, epoch, sequence, true}, {{.key = key, .value = value}}, batch),
                Succeeds());
    ASSERT_THAT(Append(state_.leader, batch, {.transactional_id = "t"}), Succeeds());
  }
  void EndTransaction(int16_t epoch, bool commit) {
    const auto result = std::make_shared<std::promise<Status>>();
    std::future<Status> ended = result->get_future();
    broker(state_.leader).WriteMarker({state_.partition, 7, epoch, commit}, [result](const Status& status) {
      result->set_value(status);
    });
    ASSERT_THAT(ended.get(), Succeeds());
  }

  // Returns the keys that begin with "k"; nullopt: the table does not serve.
  std::optional<Values> Scan(int32_t id) {
    Values values;
    const Status status = table(id).PeekScan(
        "k", [&](std::string_view key, std::string_view value) { return values.emplace(key, value).second; });
    return status.ok() ? std::optional(values) : std::nullopt;
  }
  int64_t LastOffset() { return broker(state_.leader).replicas().at(0).log_end - 1; }
  // Waits until the table has all that the leader has.
  std::optional<Values> Await(int32_t id) {
    EXPECT_THAT(table(id).WaitFor(LastOffset(), kLong), Succeeds());
    return Scan(id);
  }

 private:
  [[maybe_unused]] const TableKind kind_;
  std::map<int32_t, std::unique_ptr<Table>> tables_;  // destroyed before the brokers
};

}  // namespace slipstream
